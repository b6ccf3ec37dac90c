{{- /*
All charts of a release share .Release, which lets one alias notice another. Helm renders the
deepest paths first, so the other templates see the claims of all aliases, even of one in a subchart
that is a level higher.
*/}}
{{- if include "synod.isEnabled" . }}
{{- $claims := list (print "the name " (include "synod.name" .)) (print "the label " (include "synod.nameLabel" .)) }}
{{- range include "synod.tokensWithSecret" . | fromYaml }}
{{- $claims = append $claims (print "the Secret " .secretName) }}
{{- end }}
{{- range $claims }}
{{- if hasKey $.Release (print "synod: " .) }}
{{- fail (printf "%s is used twice in this release: give each further alias a nameOverride, and each token its own secretName" .) }}
{{- end }}
{{- $_ := set $.Release (print "synod: " .) true }}
{{- end }}
{{- end }}
