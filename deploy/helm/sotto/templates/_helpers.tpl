{{/* The templates that take a list get the root context and a component: core, kms or identity. */}}

{{- define "sotto.selector" -}}
app.kubernetes.io/name: sotto
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "sotto.labels" -}}
{{ include "sotto.selector" . }}
app.kubernetes.io/version: {{ include "sotto.tag" (first .) | quote }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{- define "sotto.tag" }}{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}

{{- define "sotto.url" }}{{ required "set url, such as https://meet.example.org" .Values.url }}{{ end }}

{{- define "sotto.domain" }}{{ required "set domain, or accounts=false" .Values.domain }}{{ end }}

{{- define "sotto.container" -}}
image: "{{ required "set image.repository" .Values.image.repository }}:{{ include "sotto.tag" . }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{- define "sotto.pod" -}}
{{- $root := first . }}
{{- $values := get $root.Values (last .) -}}
automountServiceAccountToken: false
# Variables such as SOTTO_KMS_PORT would be read as configuration.
enableServiceLinks: false
imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  # Otherwise every start would make the private files readable by the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- end }}

{{- define "sotto.claim" -}}
- metadata:
    name: data
  spec:
    accessModes: [ReadWriteOnce]
    {{- with (first .).Values.storageClass }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests:
        storage: {{ (get (first .).Values (last .)).storage }}
{{- end }}

{{- define "sotto.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ (first .).Release.Name }}-{{ last . }}
  labels: {{- include "sotto.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "sotto.selector" . | nindent 6 }}
{{- end }}

{{/* A TOML value. Helm's toToml writes every number of a values file as a float. */}}
{{- define "sotto.toml" -}}
{{- if kindIs "map" . -}}
{{- $pairs := list }}{{ range $key, $value := . }}{{ $pairs = append $pairs (printf "%s = %s" (toJson $key) (include "sotto.toml" $value)) }}{{ end -}}
{{ printf "{%s}" (join ", " $pairs) }}
{{- else if kindIs "slice" . -}}
{{- $items := list }}{{ range . }}{{ $items = append $items (include "sotto.toml" .) }}{{ end -}}
[{{ join ", " $items }}]
{{- else -}}
{{ toJson . }}
{{- end -}}
{{- end }}

{{/* The configuration file of the appliance. core.config takes precedence. */}}
{{- define "sotto.config" -}}
{{- $core := .Values.core }}
{{- $config := dict
  "server" (dict "url" (include "sotto.url" .) "listen" (printf ":%d" (int $core.port)) "admin_listen" (printf "%s:%d" $core.adminAddress (int $core.adminPort)))
  "media" (dict "port" $core.port)
  "cluster" (dict "listen" (printf ":%d" (int $core.clusterPort)))
  "log" (dict "format" .Values.logFormat) }}
{{- if .Values.tls.secretName }}
{{- $_ := set $config "tls" (dict "cert_file" "/run/tls/tls.crt" "key_file" "/run/tls/tls.key") }}
{{- else }}
{{- $_ := set $config.server "http_listen" "off" }}
{{- $_ := set $config "acme" (dict "mode" "on") }}
{{- end }}
{{- range list "kms" "identity" }}
{{- if $.Values.accounts }}
{{- $_ := set $config . (dict "domain" (include "sotto.domain" $) "relay_token_file" (printf "/run/secret/%s-token" .) "roots_file" (printf "/run/secret/%s.crt" .)) }}
{{- else }}
{{- $_ := set $config . (dict "domain" "") }}
{{- end }}
{{- end }}
{{- range $table, $keys := mergeOverwrite $config (deepCopy $core.config) }}
[{{ $table }}]
{{- range $key, $value := $keys }}
{{ $key }} = {{ include "sotto.toml" $value }}
{{- end }}
{{- end }}
{{- end }}
