{{- if include "synod.isEnabled" . }}
{{- $name := include "synod.name" . }}
{{- $tokens := include "synod.tokens" . | fromYaml }}
{{- $claims := list (print "the name " $name) (print "the label " (include "synod.nameLabel" .)) }}
{{- range $tokens }}
{{- $claims = append $claims (print "the Secret " .secretName) }}
{{- if has .secretName (list (include "synod.authSecret" $) (include "synod.tlsSecret" $) (print $name "-cluster")) }}
{{- fail (printf "tokens.%s.secretName: the chart needs the name %s for something else" .name .secretName) }}
{{- end }}
{{- end }}
{{- /* All charts of a release share .Release, which lets one alias notice another. */}}
{{- range $claims }}
{{- if hasKey $.Release (print "synod: " .) }}
{{- fail (printf "%s is used twice in this release: give each further alias a nameOverride, and each token its own secretName" .) }}
{{- end }}
{{- $_ := set $.Release (print "synod: " .) true }}
{{- end }}
{{- $metadata := include "synod.metadata" (list . "" "state") | fromYaml }}
# Lets the next upgrade notice that an override would rename the cluster.
apiVersion: v1
kind: ConfigMap
metadata: {{- set $metadata "name" (include "synod.nameRecord" .) | toYaml | nindent 2 }}
data: { name: {{ quote $name }} }
{{- range $tokens }}
---
# Owns the token's Secret, so that both are deleted together.
apiVersion: v1
kind: ConfigMap
metadata: {{- set $metadata "name" .secretName | toYaml | nindent 2 }}
{{- end }}
{{- end }}
