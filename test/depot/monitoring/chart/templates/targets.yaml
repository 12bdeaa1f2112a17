{{- $exporter := index .Values "prometheus-node-exporter" }}
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: node-exporter }
spec:
  selector: { matchLabels: { app: node-exporter } }
  template:
    metadata: { labels: { app: node-exporter } }
    spec:
      hostNetwork: true
      hostPID: true
      priorityClassName: {{ $exporter.priorityClassName }}
      tolerations: {{ toJson $exporter.tolerations }}
      securityContext: { runAsUser: 65534 }
      containers:
        - name: node-exporter
          image: quay.io/prometheus/node-exporter:v1.12.1-distroless
          args: {{ append $exporter.extraArgs "--path.rootfs=/host/root" | toJson }}
          volumeMounts: [{ name: root, mountPath: /host/root, readOnly: true, mountPropagation: HostToContainer }]
      volumes: [{ name: root, hostPath: { path: / } }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: kube-state-metrics }
spec:
  selector: { matchLabels: { app: kube-state-metrics } }
  template:
    metadata: { labels: { app: kube-state-metrics } }
    spec:
      serviceAccountName: monitoring
      priorityClassName: {{ (index .Values "kube-state-metrics").priorityClassName }}
      containers: [{ name: main, image: "registry.k8s.io/kube-state-metrics/kube-state-metrics:v2.20.0" }]
{{- $token := "/var/run/secrets/kubernetes.io/serviceaccount" }}
{{- $pods := dict "node-exporter" "app 9100 http" "kube-state-metrics" "app 8080 http" "kube-proxy" "k8s-app 10249 http" "coredns" "k8s-app 9153 http kube-dns" }}
{{- $planes := dict "kube-etcd" "component 2381 http etcd" "kube-scheduler" "component 10259 https" "kube-controller-manager" "component 10257 https" "apiserver" "component 6443 https kube-apiserver" }}
{{- range $job, $row := merge $pods $planes }}
{{- $word := append (splitList " " $row) $job }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $job }}, namespace: {{ eq (index $word 0) "app" | ternary "monitoring" "kube-system" }}, labels: { job: {{ $job }} } }
spec:
  clusterIP: None
  selector: { {{ index $word 0 }}: {{ index $word 3 }} }
  ports: [{ name: metrics, port: {{ index $word 1 }} }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: {{ $job }} }
spec:
  namespaceSelector: { any: true }
  selector: { matchLabels: { job: {{ $job }} } }
  endpoints:
    - port: metrics
      scheme: {{ index $word 2 }}
      honorLabels: true
      bearerTokenFile: {{ $token }}/token
      tlsConfig: { insecureSkipVerify: true }
      {{- if eq $job "node-exporter" }}
      relabelings: {{ toJson $exporter.prometheus.monitor.relabelings }}
      {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: kubelet }
spec:
  jobLabel: k8s-app
  namespaceSelector: { matchNames: [kube-system] }
  selector: { matchLabels: { app.kubernetes.io/name: kubelet } }
  endpoints:
    - port: https-metrics
      scheme: https
      bearerTokenFile: {{ $token }}/token
      tlsConfig: { caFile: {{ $token }}/ca.crt, insecureSkipVerify: {{ .Values.kubelet.serviceMonitor.insecureSkipVerify }} }
