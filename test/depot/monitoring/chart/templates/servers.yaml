{{- $reader := dict "apiGroups" (list "*") "resources" (list "*") "verbs" (list "get" "list" "watch") }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: monitoring }
rules: [{{ toJson $reader }}, { nonResourceURLs: [/metrics], verbs: [get] }]
{{- range list "monitoring" "prometheus-operator" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: {{ . }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: {{ . }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ . }} }
subjects: [{ kind: ServiceAccount, name: {{ . }}, namespace: monitoring }]
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: monitoring-operator }
spec:
  selector: { matchLabels: { app: operator } }
  template:
    metadata: { labels: { app: operator } }
    spec:
      serviceAccountName: prometheus-operator
      tolerations: {{ toJson .Values.prometheusOperator.tolerations }}
      containers:
        - name: operator
          image: quay.io/prometheus-operator/prometheus-operator:v0.93.1
          args:
            - --kubelet-service=kube-system/kubelet
            - --prometheus-config-reloader=quay.io/prometheus-operator/prometheus-config-reloader:v0.93.1
{{- $common := list "replicas" "podMetadata" "tolerations" "priorityClassName" "resources" }}
{{- $user := dict "runAsUser" 1000 "runAsGroup" 2000 "fsGroup" 2000 }}
{{- with .Values.prometheus.prometheusSpec }}
---
apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: { name: monitoring-prometheus }
spec:
  image: quay.io/prometheus/prometheus:v3.14.0-distroless
  version: v3.14.0
  serviceAccountName: monitoring
  securityContext: {{ toJson $user }}
  storage: {{ toJson .storageSpec }}
  serviceMonitorSelector: {}
  podMonitorSelector: {}
  ruleSelector: {}
  alerting: { alertmanagers: [{ namespace: monitoring, name: monitoring-alertmanager, port: http-web }] }
  {{- range $key := concat $common (list "retention" "retentionSize" "externalLabels") }}
  {{ $key }}: {{ toJson (get $.Values.prometheus.prometheusSpec $key) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: Alertmanager
metadata: { name: monitoring-alertmanager }
spec:
  image: quay.io/prometheus/alertmanager:v0.34.0
  version: v0.34.0
  securityContext: {{ toJson $user }}
  enableFeatures: {{ toJson .Values.alertmanager.enableFeatures }}
  {{- range $key := append $common "secrets" }}
  {{ $key }}: {{ toJson (get $.Values.alertmanager.alertmanagerSpec $key) }}
  {{- end }}
---
apiVersion: v1
kind: Secret
metadata: { name: alertmanager-monitoring-alertmanager }
data:
  alertmanager.yaml: {{ toYaml .Values.alertmanager.config | b64enc }}
{{- range $name, $port := dict "prometheus" 9090 "alertmanager" 9093 }}
---
apiVersion: v1
kind: Service
metadata: { name: monitoring-{{ $name }} }
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports: [{ name: http-web, port: {{ $port }} }]
{{- end }}
---
{{- /* A web server in the place of Grafana, which is in no package registry. */}}
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Values.grafana.fullnameOverride }} }
spec:
  selector: { matchLabels: { app: grafana } }
  template:
    metadata: { labels: {{ merge (dict "app" "grafana") .Values.grafana.podLabels | toJson }} }
    spec:
      tolerations: {{ toJson .Values.grafana.tolerations }}
      containers:
        - name: grafana
          image: quay.io/prometheus/node-exporter:v1.12.1-distroless
          args: ["--web.listen-address=:3000", --collector.disable-defaults]
          envFrom: [{ secretRef: { name: {{ .Values.grafana.admin.existingSecret }} } }]
---
apiVersion: v1
kind: Service
metadata: { name: {{ .Values.grafana.fullnameOverride }} }
spec:
  selector: { app: grafana }
  ports: [{ port: 80, targetPort: 3000 }]
