{{- define "sotto.serviceMounts" -}}
volumeMounts:
  - {name: data, mountPath: /var/lib/sotto}
  - {name: tmp, mountPath: /tmp}
  - {name: memory, mountPath: /run/memory}
  - {name: secret, mountPath: /run/secret, readOnly: true}
  {{- if .Values.tls.privateCA }}
  - {name: ca, mountPath: /run/ca, readOnly: true}
  {{- end }}
{{- end }}
{{- if .Values.accounts }}
{{- $ownToken := regexMatch "(identity|verifier)-token-file" (toJson (list .Values.kms.args .Values.identity.args)) }}
{{- range $service := list "identity" "kms" }}
{{- $component := list $ $service }}
{{- $name := printf "%s-%s" $.Release.Name $service }}
{{- $values := get $.Values $service }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $component | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "sotto.selector" $component | nindent 4 }}
  {{- if eq $service "identity" }}
  ports:
    - {name: https, port: 8443}
  {{- end }}
---
{{ include "sotto.budget" $component }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $component | nindent 4 }}
spec:
  replicas: {{ $values.replicas }}
  serviceName: {{ $name }}
  # The first pod initializes the database.
  podManagementPolicy: OrderedReady
  selector:
    matchLabels: {{- include "sotto.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "sotto.labels" $component | nindent 8 }}
      annotations: {{ toJson $values.podAnnotations }}
    spec:
      {{- include "sotto.pod" $component | nindent 6 }}
      initContainers:
        - name: copy-secret
          {{- if eq $service "kms" }}
          args: [kube, copy-secret, /run/secret/seal-key, /run/memory/seal/key]
          {{- else }}
          args: [kube, copy-secret, /run/secret/seed, /var/lib/sotto/identity/seed]
          {{- end }}
          {{- include "sotto.container" $component | nindent 10 }}
          {{- include "sotto.serviceMounts" $ | nindent 10 }}
        - name: verifier-token
          args: [kube, verifier-token, /run/kms/relay-token, /run/memory/verifier-token]
          {{- include "sotto.container" $component | nindent 10 }}
          volumeMounts:
            - {name: memory, mountPath: /run/memory}
            - {name: kms-token, mountPath: /run/kms, readOnly: true}
      containers:
        - name: sotto
          args:
            - {{ $service }}
            - serve
            - --domain={{ include "sotto.domain" $ }}
            - --cert=/run/secret/tls.crt
            - --key=/run/secret/tls.key
            - --relay=wss://{{ $.Release.Name }}-core:{{ $.Values.core.port }}
            - --relay-server-name={{ (include "sotto.url" $ | urlParse).hostname }}
            - --relay-token-file=/run/secret/relay-token
            {{- if $.Values.tls.privateCA }}
            - --relay-roots=/run/ca/ca.crt
            {{- end }}
            {{- if eq $service "kms" }}
            - --seal-key=/run/memory/seal/key
            - --identity=https://{{ $.Release.Name }}-identity:8443
            {{- else }}
            - --kms-roots=/run/secret/kms.crt
            - --listen=:8443
            {{- end }}
            {{- if and (not $ownToken) (eq $service "kms") }}
            - --identity-token-file=/run/memory/verifier-token
            {{- else if not $ownToken }}
            - --verifier-token-file=/run/memory/verifier-token
            {{- end }}
            {{- with include "sotto.backup" $component | fromJson }}
            - {{ print "--backup-key=" (first .keys) | quote }}
            - {{ print "--backup-to=" (first .to) | quote }}
            - --backup-credentials={{ .credentials_file }}
            - --backup-keep={{ mul 24 (int .keep_days) }}h
            {{- end }}
            {{- range $values.args }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: SOTTO_{{ upper $service }}_DATABASE_FILE, value: /run/secret/database}
            - {name: SOTTO_LOG_FORMAT, value: {{ quote $.Values.logFormat }}}
            {{- if eq $service "kms" }}
            # Trusted in addition to the public roots in /etc/ssl/certs.
            - {name: SSL_CERT_FILE, value: /run/secret/identity.crt}
            {{- end }}
            {{- range $values.env }}
            - {{ toJson . }}
            {{- end }}
          {{- include "sotto.container" $component | nindent 10 }}
          {{- include "sotto.serviceMounts" $ | nindent 10 }}
          {{- $socket := printf "/var/lib/sotto/%s/%s.sock" $service (ternary "ops" "admin" (eq $service "kms")) }}
          {{- include "sotto.probes" (list $socket "--database-file=/run/secret/database") | nindent 10 }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory}}
        - {name: secret, secret: {secretName: {{ $name }}, defaultMode: 288}}
        - {name: kms-token, secret: {secretName: {{ $.Release.Name }}-kms, defaultMode: 288, items: [{key: relay-token, path: relay-token}]}}
        {{- include "sotto.caVolume" $ | nindent 8 }}
  volumeClaimTemplates: {{- include "sotto.claim" $component | nindent 4 }}
{{- end }}
{{- end }}
