{{- if include "synod.isEnabled" . }}
{{- $name := include "synod.name" . }}
{{- $tokens := include "synod.tokensWithSecret" . | fromYaml }}
{{- $names := include "synod.names" . | fromJsonArray }}
{{- range $tokens }}
{{- if has .secretName (list (include "synod.authSecret" $) (include "synod.tlsSecret" $) (print $name "-cluster")) }}
{{- fail (printf "tokens.%s.secretName: the chart needs the name %s for something else" .name .secretName) }}
{{- end }}
{{- end }}
{{- /*
The hook checks the name, the selector and the storage too, because Argo CD cannot look anything up. But after a
refusal by the hook, Helm keeps the refused manifests as its last revision, and would uninstall
those. An upgrade that has forgotten all its values is often refused for one of these.
*/}}
{{- $former := dig "data" "name" $name (lookup "v1" "ConfigMap" .Release.Namespace (include "synod.nameRecord" .)) }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /* A new alias has no record yet. It is a renaming if another cluster leaves the release. */}}
{{- if and .Release.IsUpgrade (not $set) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $isOwn := eq (dig "labels" "app.kubernetes.io/instance" "" .metadata) $.Release.Name }}
{{- if and $isOwn (dig "annotations" "synod/checksum" "" .metadata) (not (has .metadata.name $names)) }}{{ $former = .metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- if ne $former $name }}
{{- fail (printf "the cluster %s cannot be renamed to %s, which would start without its data: set nameOverride and fullnameOverride back. To replace it with an empty one, remove it in an upgrade of its own" $former $name) }}
{{- end }}
{{- with $set.spec }}
{{- $release := get .selector.matchLabels "app.kubernetes.io/instance" }}
{{- if ne $release $.Release.Name }}
{{- fail (printf "%s belongs to the release %s, whose name selects its pods: keep that name, or uninstall that release first, which keeps the data" $name $release) }}
{{- end }}
{{- $label := get .selector.matchLabels "app.kubernetes.io/name" }}
{{- if ne $label (include "synod.nameLabel" $) }}
{{- fail (printf "the pods of %s are selected by the name %s: set nameOverride back" $name $label) }}
{{- end }}
{{- $claim := (first .volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- $class := $claim.storageClassName | default "" }}
{{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $bytes := list }}
{{- /* Kubernetes rewrites a quantity. If it chose another unit than these, the hook decides. */}}
{{- range $quantity := list $size $.Values.storage.size }}
{{- with get $units (regexFind "[A-Za-z]*$" $quantity) }}{{ $bytes = append $bytes (mulf . (regexFind "^[0-9.]+" $quantity)) }}{{ end }}
{{- end }}
{{- if or (gt (len (uniq $bytes)) 1) (ne $class $.Values.storage.className) }}
{{- fail (printf "Kubernetes does not let an upgrade change storage: keep storage.size=%s and storage.className=%q. To enlarge a volume: kubectl edit pvc data-%s-1" $size $class $name) }}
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
{{- if eq $name (first $names) }}
---
# The same for a change of the alias. A release has only one of these.
apiVersion: v1
kind: ConfigMap
metadata: {{- set $metadata "name" (include "synod.namesRecord" .) | toYaml | nindent 2 }}
data: { names: {{ join " " $names | quote }} }
{{- end }}
{{- range $tokens }}
---
# Owns the token's Secret, so that both are deleted together.
apiVersion: v1
kind: ConfigMap
metadata: {{- set $metadata "name" .secretName | toYaml | nindent 2 }}
{{- end }}
{{- end }}
