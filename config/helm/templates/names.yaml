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
{{- /*
The hook checks this too, because Argo CD cannot look anything up. But after a refusal by the hook,
Helm keeps the renamed manifests as its last revision, and would uninstall those.
*/}}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace (include "synod.nameRecord" .)).data }}
{{- if ne .name $name }}
{{- fail (printf "the cluster %s cannot be renamed to %s, which would start without its data: set nameOverride and fullnameOverride back" .name $name) }}
{{- end }}
{{- end }}
{{- range list .Values.commonLabels .Values.podLabels .Values.archive.podLabels .Values.hooks.podLabels }}
{{- range $label, $_ := pick (. | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "synod/serving" }}
{{- fail (printf "remove the label %s from commonLabels and podLabels: the chart selects its pods by it" $label) }}
{{- end }}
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
