{{- $labels := dict "app.kubernetes.io/name" "traefik" | toJson }}
{{- $v := .Values }}
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  - { apiGroups: [""], resources: [services, secrets, configmaps, namespaces, nodes, pods], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [networking.k8s.io, gateway.networking.k8s.io], resources: ["*"], verbs: [get, list, watch, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: {{ .Release.Namespace }} }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: { name: traefik }
spec: { controllerName: traefik.io/gateway-controller }
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: traefik, annotations: { ingressclass.kubernetes.io/is-default-class: "true" } }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: Service
metadata: { name: traefik, annotations: {{ toJson $v.service.annotations }} }
spec:
  {{- toYaml $v.service.spec | nindent 2 }}
  selector: {{ $labels }}
  ports: [{ name: web, port: 80, targetPort: web }, { name: websecure, port: 443, targetPort: websecure }]
{{- if ($v.podDisruptionBudget).enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: traefik }
spec: { maxUnavailable: {{ $v.podDisruptionBudget.maxUnavailable }}, selector: { matchLabels: {{ $labels }} } }
{{- end }}
---
apiVersion: apps/v1
kind: {{ $v.deployment.kind }}
metadata: { name: traefik }
spec:
  {{- with $v.deployment.replicas }}
  replicas: {{ . }}
  {{- end }}
  selector: { matchLabels: {{ $labels }} }
  template:
    metadata: { labels: {{ merge (fromJson $labels) ($v.deployment.podLabels | default dict) | toJson }} }
    spec:
      serviceAccountName: traefik
      {{- pick $v "hostNetwork" "affinity" "tolerations" "priorityClassName" | toYaml | nindent 6 }}
      securityContext: {{ $v.podSecurityContext | default (dict "runAsNonRoot" true "runAsUser" 65532 "seccompProfile" (dict "type" "RuntimeDefault")) | toJson }}
      volumes: [{ name: tmp, emptyDir: {} }]
      containers:
        - name: traefik
          image: docker.io/traefik:{{ .Chart.AppVersion }}
          resources: {{ toJson $v.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL], add: {{ (($v.securityContext).capabilities).add | toJson }} }
          readinessProbe: { httpGet: { path: /ping, port: traefik }, periodSeconds: 3 }
          ports:
            {{- range $name, $port := $v.ports }}
            - { name: {{ $name }}, containerPort: {{ $port.port }} }
            {{- end }}
          args:
            {{- range $name, $port := $v.ports }}
            - --entryPoints.{{ $name }}.address=:{{ $port.port }}
            {{- end }}
            - --entryPoints.web.allowACMEByPass={{ $v.ports.web.allowACMEByPass }}
            - --entryPoints.web.http.redirections.entryPoint.to=:443
            - --entryPoints.websecure.asDefault={{ $v.ports.websecure.asDefault }}
            - --entryPoints.websecure.http.tls=true
            - --global.checkNewVersion={{ $v.global.checkNewVersion }}
            - --log.level={{ ($v.log).level | default "INFO" }}
            - --ping=true
            - --providers.kubernetesIngress
            - --providers.kubernetesGateway.statusAddress.service.namespace={{ .Release.Namespace }}
            - --providers.kubernetesGateway.statusAddress.service.name=traefik
