{{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- $config := include "sotto-turn.config" . }}
{{- $image := printf "%s:%s" (required "set image.repository" .Values.image.repository) (.Values.image.tag | default .Chart.AppVersion | toString) }}
{{- $keepsData := ne (toString .Values.keepAllocations) "false" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
data:
  sotto-turn.toml: | {{- $config | trim | nindent 4 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ merge (dict "checksum/config" (sha256sum $config)) .Values.podAnnotations | toJson }}
    spec:
      # A Service cannot carry the range of relayed ports.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      # The variables of a Service named sotto would be read as configuration.
      enableServiceLinks: false
      priorityClassName: {{ quote .Values.priorityClassName }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      {{- if $keepsData }}
      # Kubernetes creates the directory on the node for root, and does not apply fsGroup to it.
      initContainers:
        - name: assign-data
          image: {{ quote $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/bin/sotto-turn]
          args: [kube, assign-data, /var/lib/sotto, "65532"]
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN]}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sotto}
      {{- end }}
      containers:
        - name: sotto-turn
          image: {{ quote $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --admin]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- if eq (toString .Values.kernelForwarding) "true" }}
              add: [BPF, NET_ADMIN, PERFMON]
          # A user other than root gets added capabilities only through this file's own.
          command: [/usr/bin/sotto-with-ebpf]
          {{- end }}
          resources: {{ toJson .Values.resources }}
          ports:
            - {name: turn-udp, containerPort: {{ .Values.port }}, protocol: UDP}
            - {name: turn-tcp, containerPort: {{ .Values.port }}}
            - {name: admin, containerPort: {{ .Values.adminPort }}}
            {{- if .Values.tls.secretName }}
            - {name: turn-dtls, containerPort: {{ .Values.tls.port }}, protocol: UDP}
            - {name: turn-tls, containerPort: {{ .Values.tls.port }}}
            {{- end }}
          startupProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /livez}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /livez}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {scheme: HTTPS, host: 127.0.0.1, port: admin, path: /readyz}
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/sotto}
            - {name: config, mountPath: /etc/sotto-turn, readOnly: true}
            - {name: secret, mountPath: /run/secret, readOnly: true}
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /run/tls, readOnly: true}
            {{- end }}
      volumes:
        {{- if $keepsData }}
        # The next pod on this node restores the allocations from there.
        - name: data
          hostPath:
            path: {{ .Values.dataPath | default (printf "/var/lib/sotto-turn-pods/%s/%s" .Release.Namespace .Release.Name) | quote }}
            type: DirectoryOrCreate
        {{- else }}
        - {name: data, emptyDir: {}}
        {{- end }}
        - {name: config, configMap: {name: {{ .Release.Name }}}}
        - {name: secret, secret: {secretName: {{ required "set secretName" .Values.secretName | quote }}, defaultMode: 288}}
        {{- with .Values.tls.secretName }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
