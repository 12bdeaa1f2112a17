# A stand-in for the CSI drivers of Ceph, which a lab cannot run. ceph-fuse mounts the real shared file system on each host, and
# local-path-provisioner answers the claims of both classes with folders in it.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: mount, namespace: rook-ceph }
spec:
  selector: { matchLabels: { app: mount } }
  template:
    metadata: { labels: { app: mount } }
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 5
      tolerations: [{ operator: Exists }]
      containers:
        - name: mount
          image: quay.io/ceph/ceph:v20.2.4
          securityContext: { privileged: true }
          command: [sh, -c]
          args:
            - |
              while umount -lc /mnt/ceph; do :; done
              # Without Ceph, a write must fail, and must not go to the disk of the host.
              mkdir -p /mnt/ceph && mount -t tmpfs -o ro none /mnt/ceph
              while sleep 3; do
                ceph-fuse -f -c /dev/null -m "$(sed 's/[a-z]*=//g' /monitors/data)" --keyfile /keys/ceph-secret /mnt/ceph
              done
          startupProbe:
            exec: { command: [grep, -q, fuse.ceph-fuse, /proc/mounts] }
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 100
          volumeMounts:
            - { name: host, mountPath: /mnt, mountPropagation: Bidirectional }
            - { name: keys, mountPath: /keys }
            - { name: monitors, mountPath: /monitors }
      volumes:
        - { name: host, hostPath: { path: /mnt } }
        - { name: keys, secret: { secretName: rook-ceph-mon } }
        - { name: monitors, configMap: { name: rook-ceph-mon-endpoints } }
