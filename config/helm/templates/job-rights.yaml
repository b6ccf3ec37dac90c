{{- if include "synod.isEnabled" . }}
{{- $name := include "synod.name" . }}
{{- $pods := list }}
{{- $claims := list }}
{{- range untilStep 1 10 1 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end }}
{{- $generated := list }}
{{- range list "auth" "tls" }}
{{- if not (get $.Values .).existingSecret }}{{ $generated = append $generated (print $name "-" .) }}{{ end }}
{{- end }}
{{- $ofTokens := list }}
{{- range include "synod.tokensWithSecret" . | fromYaml }}{{ $ofTokens = append $ofTokens .secretName }}{{ end }}
{{- $secrets := concat (list (include "synod.authSecret" .) (include "synod.tlsSecret" .)) $ofTokens }}
{{- /* "hook" is the account of the hook "before", and "apply" that of the other Jobs. */}}
{{- range $account := list "hook" "apply" }}
{{- range $kind, $weight := dict "ServiceAccount" -2 "Role" -2 "RoleBinding" -1 }}
---
apiVersion: {{ ternary "v1" "rbac.authorization.k8s.io/v1" (eq $kind "ServiceAccount") }}
kind: {{ $kind }}
metadata:
  {{- include "synod.metadata" (list $ (print "-" $account) "hook") | nindent 2 }}
  {{- if eq $account "hook" }}
  # These rights are hooks too, so Helm deletes them afterwards.
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: {{ quote $weight }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
    argocd.argoproj.io/sync-wave: {{ quote $weight }}
  {{- end }}
{{- if eq $kind "RoleBinding" }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-{{ $account }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-{{ $account }}, namespace: {{ quote $.Release.Namespace }} }
{{- else if eq $kind "Role" }}
rules:
  - { apiGroups: [''], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-cluster] }
  - { apiGroups: [''], resources: [secrets], verbs: [get], resourceNames: {{ toJson $secrets }} }
  - { apiGroups: [''], resources: [pods], verbs: [get, patch], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ list $name (include "synod.defaultName" $) | uniq | toJson }} }
  {{- if eq $account "hook" }}
  - { apiGroups: [''], resources: [configmaps], verbs: [get], resourceNames: [{{ include "synod.nameRecord" $ }}, {{ include "synod.namesRecord" $ }}] }
  - { apiGroups: [''], resources: [persistentvolumeclaims], verbs: [get], resourceNames: {{ toJson $claims }} }
  - { apiGroups: [batch], resources: [jobs], verbs: [get, delete], resourceNames: {{ include "synod.jobNames" $ }} }
  # RBAC cannot restrict the name in a POST, which alone never replaces an object.
  - { apiGroups: [''], resources: [configmaps], verbs: [create] }
  {{- with $generated }}
  - { apiGroups: [''], resources: [secrets], verbs: [create] }
  - { apiGroups: [''], resources: [secrets], verbs: [patch], resourceNames: {{ toJson . }} }
  {{- end }}
  {{- else }}
  - { apiGroups: [''], resources: [pods], verbs: [delete], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [''], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [apps], resources: [deployments], verbs: [get, delete], resourceNames: [{{ $name }}-archive] }
  - { apiGroups: [batch], resources: [jobs], verbs: [get], resourceNames: [{{ $name }}-apply] }
  {{- with $ofTokens }}
  - { apiGroups: [''], resources: [configmaps], verbs: [get], resourceNames: {{ toJson . }} }
  # On OpenShift, only who may delete an object may change its owner.
  - { apiGroups: [''], resources: [secrets], verbs: [create, patch, delete], resourceNames: {{ toJson . }} }
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
