# A pod that appends a number to a file twice a second, and prints it after it was synced. It prefers worker-0.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: diary }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: diary }
spec:
  selector: { matchLabels: { app: diary } }
  template:
    metadata: { labels: { app: diary } }
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{ key: node.kubernetes.io/unreachable, effect: NoExecute, operator: Exists, tolerationSeconds: 5 }]
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 100, preference: { matchFields: [{ key: metadata.name, operator: In, values: [worker-0] }] } }
      containers:
        - name: diary
          image: docker.io/library/busybox:1.37.0
          command: [sh, -ec]
          args:
            - for i in $(seq 20000); do echo "$(hostname) $i" >>/data/diary; sync /data/diary /data; echo "$(hostname) $i"; sleep 0.5; done
          volumeMounts: [{ name: data, mountPath: /data, subPath: pages }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: diary } }]
