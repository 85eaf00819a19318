{{/* A TOML value. Helm's toToml writes every number of a values file as a float. */}}
{{- define "sotto-turn.value" -}}
{{- if kindIs "map" . -}}
{{- $pairs := list }}{{ range $key, $value := . }}{{ $pairs = append $pairs (printf "%s = %s" (toJson $key) (include "sotto-turn.value" $value)) }}{{ end -}}
{{ printf "{%s}" (join ", " $pairs) }}
{{- else if kindIs "slice" . -}}
{{- $items := list }}{{ range . }}{{ $items = append $items (include "sotto-turn.value" .) }}{{ end -}}
[{{ join ", " $items }}]
{{- else -}}
{{ toJson . }}
{{- end -}}
{{- end }}

{{/* The configuration file. The value config takes precedence. */}}
{{- define "sotto-turn.config" -}}
{{- $config := dict
  "server" (dict "admin_listen" (printf "%s:%d" .Values.adminAddress (int .Values.adminPort)))
  "turn" (dict "enabled" true "listen" (printf ":%d" (int .Values.port)) "tls_listen" "" "secrets_file" "/run/secret/secrets") }}
{{- with .Values.publicAddress }}{{ $_ := set $config "media" (dict "public_addresses" (list .)) }}{{ end }}
{{- if .Values.tls.secretName }}
{{- $_ := set $config.turn "tls_listen" (printf ":%d" (int .Values.tls.port)) }}
{{- $_ := set $config "tls" (dict "cert_file" "/run/tls/tls.crt" "key_file" "/run/tls/tls.key") }}
{{- end }}
{{- range $table, $keys := mergeOverwrite $config (deepCopy (.Values.config | default dict)) }}
[{{ $table }}]
{{- range $key, $value := $keys }}
{{ $key }} = {{ include "sotto-turn.value" $value }}
{{- end }}
{{- end }}
{{- end }}
