{{- define "sotto.usesHostNetwork" }}{{ if or (eq (last .) "sip") (dig "config" "streaming" "ingest_listen" "" (get (first .).Values (last .))) }}true{{ end }}{{ end }}
{{/* The configuration file of the SIP gateway, or of the streaming or captions connector. */}}
{{- define "sotto.connectorConfig" -}}
{{- $root := first . }}
{{- $own := dict "server_url" (include "sotto.url" $root) "server_token_file" "/run/secret/token" }}
{{- $config := dict (last .) $own "kms" (dict "domain" "") }}
{{- if $root.Values.tls.privateCA }}{{ $_ := set $own "server_ca_file" "/run/ca/ca.crt" }}{{ end }}
{{- if eq (last .) "sip" }}{{ $_ := merge $own (dict "database_file" "/run/secret/database" "secret_key_file" "/run/secret/secret-key") }}{{ end }}
{{- if eq (last .) "sip" }}{{ with include "sotto.backup" . | fromJson }}{{ $_ := set $config "backup" . }}{{ end }}{{ end }}
{{- if $root.Values.accounts }}{{ $_ := set $config "kms" (dict "domain" (include "sotto.domain" $root) "roots_file" "/run/roots/kms.crt") }}{{ end }}
{{- with and (include "sotto.usesHostNetwork" .) (include "sotto.stunServer" $root) }}{{ $_ := set $config "media" (dict "public_addresses" (list .)) }}{{ end }}
{{- include "sotto.tables" (mergeOverwrite $config (deepCopy ((get $root.Values (last .)).config | default dict))) }}
{{- end }}
{{- range $service, $socket := dict "sip" "ops.sock" "content" "ops.sock" "inbound" "ops.sock" "recorder" "recorder.sock" "streaming" "streaming.sock" "captions" "captions.sock" }}
{{- $component := list $ $service }}
{{- if include "sotto.enabled" $component }}
{{- $name := printf "%s-%s" $.Release.Name $service }}
{{- $values := get $.Values $service }}
{{- $dir := printf "/var/lib/sotto/%s" $service }}
{{- $config := "" }}
{{- if has $service (list "sip" "streaming") | or (and (eq $service "captions") $.Values.accounts) }}
{{- $config = include "sotto.connectorConfig" $component }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $component | nindent 4 }}
data:
  sotto.toml: | {{- $config | trim | nindent 4 }}
{{- else if not $.Values.accounts }}
{{- fail (printf "%s.enabled needs accounts" $service) }}
{{- end }}
{{- if and (eq $service "streaming") (not $values.image) }}{{ fail "set streaming.image to an image that also has ffmpeg" }}{{ end }}
{{- $hostNetwork := include "sotto.usesHostNetwork" $component }}
{{- $readsNode := and $hostNetwork (include "sotto.usesExternalIP" $) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "sotto.labels" $component | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "sotto.selector" $component | nindent 4 }}
{{- if eq $service "inbound" }}
{{- $type := dig "service" "type" "LoadBalancer" $values }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-webhooks
  labels: {{- include "sotto.labels" $component | nindent 4 }}
  annotations: {{ dig "service" "annotations" dict $values | toJson }}
spec:
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  # Keeps the senders' addresses, which the rate limits need.
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{- include "sotto.selector" $component | nindent 4 }}
  ports:
    - {name: https, port: {{ dig "service" "port" 443 $values }}, targetPort: 8448}
    {{- if $values.smtp }}
    - {name: smtp, port: 25, targetPort: 2525}
    {{- end }}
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
  replicas: {{ dig "replicas" 2 $values }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sotto.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "sotto.labels" $component | nindent 8 }}
      annotations: {{ merge (dict "checksum/config" (sha256sum $config)) ($values.podAnnotations | default dict) | toJson }}
    spec:
      {{- include "sotto.pod" $component | nindent 6 }}
      {{- if $hostNetwork }}
      # Telephones and encoders send media to the address of one node.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "sotto.selector" $component | nindent 18 }}
      {{- end }}
      {{- if $readsNode }}
      serviceAccountName: {{ $.Release.Name }}-core
      initContainers:
        {{- include "sotto.zoneContainer" $component | nindent 8 }}
      {{- end }}
      containers:
        - name: sotto
          args:
            - {{ ternary "recording" $service (eq $service "recorder") }}
            - serve
            - --{{ ternary "dir" "data" (has $service (list "content" "inbound")) }}={{ $dir }}
            {{- if not $config }}
            - --domain={{ include "sotto.domain" $ }}
            - --kms-roots=/run/roots/kms.crt
            - --server={{ include "sotto.url" $ }}
            - --token-file=/run/secret/token
            {{- if $.Values.tls.privateCA }}
            - --server-roots=/run/ca/ca.crt
            {{- end }}
            {{- end }}
            {{- if eq $service "inbound" }}
            - --cert=/run/tls/tls.crt
            - --key=/run/tls/tls.key
            {{- if $values.smtp }}
            - --smtp-listen=:2525
            {{- end }}
            {{- end }}
            {{- range $values.args }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: SOTTO_LOG_FORMAT, value: {{ quote $.Values.logFormat }}}
            {{- if $config }}
            - {name: SOTTO_CONFIG, value: /etc/sotto/sotto.toml}
            {{- end }}
            {{- if eq $service "sip" }}
            - {name: SOTTO_SIP_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- end }}
            {{- range $values.env }}
            - {{ toJson . }}
            {{- end }}
          {{- include "sotto.container" $component | nindent 10 }}
          {{- include "sotto.probes" (list (printf "%s/%s" $dir $socket)) | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sotto}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secret, readOnly: true}
            {{- if eq $service "inbound" }}
            - {name: tls, mountPath: /run/tls, readOnly: true}
            {{- end }}
            {{- if $config }}
            - {name: {{ if $readsNode }}pod-{{ end }}config, mountPath: /etc/sotto, readOnly: true}
            {{- end }}
            {{- if $.Values.accounts }}
            - {name: roots, mountPath: /run/roots, readOnly: true}
            {{- end }}
            {{- if $.Values.tls.privateCA }}
            - {name: ca, mountPath: /run/ca, readOnly: true}
            {{- end }}
      volumes:
        # In memory, because it can hold plaintext.
        - {name: tmp, emptyDir: {medium: Memory}}
        - {name: secret, secret: {secretName: {{ $name }}, defaultMode: 288}}
        {{- if eq $service "inbound" }}
        - {name: tls, secret: {secretName: {{ required "set inbound.tlsSecretName" $values.tlsSecretName | quote }}, defaultMode: 288}}
        {{- end }}
        {{- if $config }}
        - {name: config, configMap: {name: {{ $name }}}}
        {{- end }}
        {{- if $.Values.accounts }}
        - name: roots
          secret:
            secretName: {{ $.Release.Name }}-core
            items: [{key: kms.crt, path: kms.crt}, {key: identity.crt, path: identity.crt}]
        {{- end }}
        {{- if $readsNode }}
        - {name: pod-config, emptyDir: {}}
        {{- include "sotto.apiVolume" $ | nindent 8 }}
        {{- end }}
        {{- include "sotto.caVolume" $ | nindent 8 }}
  volumeClaimTemplates: {{- include "sotto.claim" $component | nindent 4 }}
{{- end }}
{{- end }}
