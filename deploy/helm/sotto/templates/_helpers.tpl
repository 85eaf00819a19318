{{/*
The templates that take a list get the root context and a component, such as core.
A value that chart 0.1 lacks may be missing, because `helm upgrade --reuse-values` keeps the old defaults.
*/}}

{{- define "sotto.enabled" }}{{ if (get (first .).Values (last .) | default dict).enabled }}true{{ end }}{{ end }}

{{/* The pod spec of a component's installed StatefulSet, as JSON. It is empty without an API server. */}}
{{- define "sotto.installedPod" -}}
{{- $release := (first .).Release }}
{{- lookup "apps/v1" "StatefulSet" $release.Namespace (printf "%s-%s" $release.Name (last .)) | dig "spec" "template" "spec" dict | toJson }}
{{- end }}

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

{{- define "sotto.program" -}}
{{- $program := .Values.program | default "sotto" }}
{{- if not (has $program (list "sotto" "sotto-edge")) }}{{ fail "set program to sotto or sotto-edge" }}{{ end }}
{{- if eq $program "sotto-edge" }}
{{- if .Values.accounts }}{{ fail "set accounts=false: sotto-edge has none" }}{{ end }}
{{- range list "sip" "content" "inbound" "recorder" "streaming" "captions" }}
{{- if include "sotto.enabled" (list $ .) }}{{ fail (printf "set %s.enabled=false, or program=sotto: sotto-edge has no such service" .) }}{{ end }}
{{- end }}
{{- end }}
{{- $program }}
{{- end }}

{{- define "sotto.url" }}{{ required "set url, such as https://meet.example.org" .Values.url }}{{ end }}

{{- define "sotto.domain" }}{{ required "set domain, or accounts=false" .Values.domain }}{{ end }}

{{- define "sotto.container" -}}
{{- $root := first . }}
{{- $values := get $root.Values (last .) }}
{{- /* Not in values.yaml, where Helm would merge the requests with an operator's lower limits. */}}
{{- $requests := ternary (dict "cpu" "100m" "memory" "256Mi") (dict "cpu" "500m" "memory" "512Mi") (has (last .) (list "kms" "identity" "inbound")) -}}
image: {{ $values.image | default (printf "%s:%s" (required "set image.repository" $root.Values.image.repository) (include "sotto.tag" $root)) | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
resources: {{ $values.resources | default (dict "requests" $requests) | toJson }}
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
{{- with $values.priorityClassName | default $root.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
nodeSelector: {{ $values.nodeSelector | default dict | toJson }}
tolerations: {{ $values.tolerations | default list | toJson }}
topologySpreadConstraints: {{- include "sotto.spread" . | trim | nindent 2 }}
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

{{- define "sotto.spread" -}}
{{- $spread := (first .).Values.spread | default dict }}
{{- $machines := "required" }}
{{- /* Pods that were allowed to share a machine may have their volumes on it. */}}
{{- range (include "sotto.installedPod" . | fromJson).topologySpreadConstraints }}
{{- if and (eq .topologyKey "kubernetes.io/hostname") (eq .whenUnsatisfiable "ScheduleAnyway") }}{{ $machines = "preferred" }}{{ end }}
{{- end }}
{{- range $key, $mode := dict "kubernetes.io/hostname" ($spread.machines | default $machines) "topology.kubernetes.io/zone" ($spread.zones | default "preferred") }}
- topologyKey: {{ $key }}
  maxSkew: 1
  whenUnsatisfiable: {{ get (dict "required" "DoNotSchedule" "preferred" "ScheduleAnyway") (toString $mode) | required "set spread.machines and spread.zones to required or preferred" }}
  # A dead machine or zone must not keep its pods from being replaced elsewhere.
  nodeTaintsPolicy: Honor
  labelSelector:
    matchLabels: {{- include "sotto.selector" $ | nindent 6 }}
{{- end }}
{{- end }}

{{/* The probes of a service. It takes the list of arguments of `sotto kube probe`. */}}
{{- define "sotto.probes" -}}
{{- $command := concat (list "sotto" "kube" "probe") . -}}
startupProbe:
  exec: {command: {{ append $command "--live" | toJson }}}
  periodSeconds: 3
  timeoutSeconds: 15
  failureThreshold: 100
livenessProbe:
  exec: {command: {{ append $command "--live" | toJson }}}
  periodSeconds: 15
  timeoutSeconds: 15
  failureThreshold: 4
readinessProbe:
  exec: {command: {{ toJson $command }}}
  periodSeconds: 10
  timeoutSeconds: 10
  failureThreshold: 2
{{- end }}

{{- define "sotto.usesExternalIP" }}{{ if eq (toString .Values.publicAddress) "ExternalIP" }}true{{ end }}{{ end }}

{{- define "sotto.readsNode" }}{{ if or .Values.core.zoneLookup (include "sotto.usesExternalIP" .) }}true{{ end }}{{ end }}

{{- define "sotto.stunServer" -}}
{{- $value := .Values.publicAddress | default "" | toString }}
{{- if hasPrefix "stun:" $value }}{{ $value }}
{{- else if not (has $value (list "" "ExternalIP")) }}{{ fail "set publicAddress to ExternalIP or stun:HOST" }}
{{- end }}
{{- end }}

{{/* The init container that adds the machine's zone and public address to the configuration file. */}}
{{- define "sotto.zoneContainer" -}}
{{- $readsNode := include "sotto.readsNode" (first .) -}}
- name: zone
  args: [kube, set-zone, /run/config/sotto.toml, /etc/sotto/sotto.toml{{ if $readsNode }}, --credentials=/run/api{{ end }}{{ if include "sotto.usesExternalIP" (first .) }}, --external-ip{{ end }}]
  {{- include "sotto.container" . | nindent 2 }}
  env:
    - {name: POD_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
    - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
  volumeMounts:
    - {name: config, mountPath: /run/config, readOnly: true}
    - {name: pod-config, mountPath: /etc/sotto}
    {{- if $readsNode }}
    - {name: api, mountPath: /run/api, readOnly: true}
    {{- end }}
{{- end }}

{{- define "sotto.apiVolume" -}}
- name: api
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 600}
      - configMap: {name: kube-root-ca.crt}
{{- end }}

{{- define "sotto.caVolume" -}}
{{- if .Values.tls.privateCA -}}
- name: ca
  secret:
    secretName: {{ required "tls.privateCA needs tls.secretName" .Values.tls.secretName | quote }}
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end }}

{{/* Kubernetes refuses any change of this, and of a selector, serviceName or podManagementPolicy. */}}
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
        storage: {{ (get (first .).Values (last .)).storage | default (ternary "10Gi" "2Gi" (eq (last .) "recorder")) }}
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

{{/* The keys of the table [backup] that the chart sets for a component, as JSON. It may have none. */}}
{{- define "sotto.backup" -}}
{{- $backup := (first .).Values.backup | default dict }}
{{- $values := get (first .).Values (last .) }}
{{- $hasOwn := or (dig "backup" "to" "" ($values.config | default dict)) (regexMatch "-backup-to|SOTTO_BACKUP_TO" (toJson (list $values.args $values.env))) }}
{{- if or $hasOwn (eq (toString $backup.enabled) "false") -}}
{}
{{- else }}
{{- if not (and $backup.key $backup.to) }}
{{- fail (printf "set backup.key and backup.to, or backup.enabled=false: %s would have no backups" (last .)) }}
{{- else if not (hasPrefix "age1" (toString $backup.key)) }}
{{- fail "set backup.key to one public key (age1…), as age-keygen prints it" }}
{{- else if not (regexMatch "^https://[^/@]+/[^/?]" (toString $backup.to)) }}
{{- fail "set backup.to to https://HOST/BUCKET/PREFIX: the pods share no directory" }}
{{- end }}
{{- dict "keys" (list $backup.key) "to" (list $backup.to) "credentials_file" "/run/secret/backup-credentials" "keep_days" (int ($backup.keepDays | default 21)) | toJson }}
{{- end }}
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
{{- with include "sotto.stunServer" . }}{{ $_ := set $config.media "public_addresses" (list .) }}{{ end }}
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
{{- if include "sotto.enabled" (list . "content") }}
{{- $_ := set $config "messaging" (dict "content_token_file" "/run/content/token") }}
{{- end }}
{{- if include "sotto.enabled" (list . "inbound") }}
{{- $url := required "set inbound.url, such as https://hooks.example.org" .Values.inbound.url }}
{{- $_ := merge $config (dict "messaging" (dict "inbound_url" $url "inbound_token_file" "/run/inbound/token")) }}
{{- end }}
{{- if include "sotto.enabled" (list . "recorder") }}
{{- $_ := set $config "recording" (dict "enabled" true "connector_token_file" "/run/recorder/token") }}
{{- end }}
{{- with include "sotto.backup" (list . "core") | fromJson }}
{{- $_ := set $config "backup" . }}
{{- if eq (include "sotto.program" $) "sotto" }}{{ $_ := set . "recordings" true }}{{ end }}
{{- end }}
{{- include "sotto.tables" (mergeOverwrite $config (deepCopy $core.config)) }}
{{- end }}

{{- define "sotto.tables" -}}
{{- range $table, $keys := . }}
[{{ $table }}]
{{- range $key, $value := $keys }}
{{ $key }} = {{ include "sotto.toml" $value }}
{{- end }}
{{- end }}
{{- end }}
