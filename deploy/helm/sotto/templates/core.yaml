{{- $core := list . "core" }}
{{- $name := printf "%s-core" .Release.Name }}
{{- define "sotto.coreSettings" -}}
env:
  - name: SOTTO_CONFIG
    value: /etc/sotto/sotto.toml
  - name: SOTTO_CLUSTER_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: SOTTO_CLUSTER_ADVERTISE
    valueFrom: {fieldRef: {fieldPath: status.hostIP}}
  - name: SOTTO_STORE_DATABASE_FILE
    value: /run/secret/database
  {{- range .Values.core.env }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/sotto}
  - {name: tmp, mountPath: /tmp}
  - {name: pod-config, mountPath: /etc/sotto, readOnly: true}
  - {name: secret, mountPath: /run/secret, readOnly: true}
  {{- range list "content" "inbound" "recorder" }}
  {{- if include "sotto.enabled" (list $ .) }}
  - {name: {{ . }}, mountPath: /run/{{ . }}, readOnly: true}
  {{- end }}
  {{- end }}
  {{- if .Values.tls.secretName }}
  - {name: tls, mountPath: /run/tls, readOnly: true}
  {{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $core | nindent 4 }}
data:
  sotto.toml: | {{- include "sotto.config" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "sotto.labels" $core | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  # Keeps the clients' addresses, which the rate limits need.
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{- include "sotto.selector" $core | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.service.port }}, targetPort: https}
---
# New core pods, the key service and the identity service connect to every address of this name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $core | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "sotto.selector" $core | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.core.port }}}
    - {name: admin, port: {{ .Values.core.adminPort }}}
---
{{ include "sotto.budget" $core }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $core | nindent 4 }}
spec:
  replicas: {{ .Values.core.replicas }}
  serviceName: {{ $name }}
  # A node is ready only while it reaches most of the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sotto.selector" $core | nindent 6 }}
  template:
    metadata:
      labels: {{- include "sotto.labels" $core | nindent 8 }}
      annotations: {{ merge (dict "checksum/config" (include "sotto.config" . | sha256sum)) .Values.core.podAnnotations | toJson }}
    spec:
      {{- include "sotto.pod" $core | nindent 6 }}
      # Clients send media to the address of one node. The ports also keep two pods off one host.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      terminationGracePeriodSeconds: {{ add .Values.core.drainSeconds 20 }}
      {{- if include "sotto.readsNode" . }}
      serviceAccountName: {{ $name }}
      {{- end }}
      initContainers:
        {{- include "sotto.zoneContainer" $core | nindent 8 }}
        - name: join
          args: [kube, await-join, --key-file=/run/secret/join-key, --peers={{ $name }}, --founder={{ $name }}-0]
          {{- include "sotto.container" $core | nindent 10 }}
          {{- include "sotto.coreSettings" . | nindent 10 }}
      containers:
        - name: sotto
          args: [serve]
          {{- $container := include "sotto.container" $core | fromYaml }}
          {{- if eq (toString .Values.core.kernelForwarding) "true" }}
          {{- $_ := set $container.securityContext.capabilities "add" (list "BPF" "NET_ADMIN" "PERFMON") }}
          # A user other than root gets added capabilities only through this file's own.
          command: [/usr/bin/sotto-with-ebpf]
          {{- end }}
          {{- toYaml $container | nindent 10 }}
          {{- include "sotto.coreSettings" . | nindent 10 }}
          ports:
            - {name: https, containerPort: {{ .Values.core.port }}}
            - {name: media, containerPort: {{ .Values.core.port }}, protocol: UDP}
            - {name: admin, containerPort: {{ .Values.core.adminPort }}}
            - {name: links, containerPort: {{ .Values.core.clusterPort }}}
            - {name: gossip, containerPort: {{ .Values.core.clusterPort }}, protocol: UDP}
          startupProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /livez}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /livez}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /readyz}
            periodSeconds: 2
            timeoutSeconds: 2
            # Lets every meeting get a standby again before the next pod is replaced or evicted. Older
            # versions of Kubernetes ignore minReadySeconds with the policy Parallel.
            successThreshold: 8
          lifecycle:
            preStop:
              exec:
                command: [{{ include "sotto.program" . }}, ctl, node, drain, "--timeout={{ .Values.core.drainSeconds }}s"]
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: secret, secret: {secretName: {{ $name }}, defaultMode: 288}}
        - {name: pod-config, emptyDir: {}}
        {{- range list "content" "inbound" "recorder" }}
        {{- if include "sotto.enabled" (list $ .) }}
        - {name: {{ . }}, secret: {secretName: {{ $.Release.Name }}-{{ . }}, defaultMode: 288, items: [{key: token, path: token}]}}
        {{- end }}
        {{- end }}
        {{- if include "sotto.readsNode" . }}
        {{- include "sotto.apiVolume" . | nindent 8 }}
        {{- end }}
        {{- with .Values.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
  volumeClaimTemplates: {{- include "sotto.claim" $core | nindent 4 }}
