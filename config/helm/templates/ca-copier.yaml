{{- $secrets := list }}
{{- if and (include "synod.isEnabled" .) .Values.tls.existingSecret }}
{{- range include "synod.tokensWithSecret" . | fromYaml }}{{ $secrets = append $secrets .secretName }}{{ end }}
{{- end }}
{{- if $secrets }}
{{- $name := include "synod.name" . }}
{{- $metadata := include "synod.metadata" (list . "-ca" "ca") | nindent 2 -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - { apiGroups: [''], resources: [secrets], verbs: [get], resourceNames: [{{ quote .Values.tls.existingSecret }}] }
  - { apiGroups: [''], resources: [secrets], verbs: [get, patch], resourceNames: {{ toJson $secrets }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-ca }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-ca, namespace: {{ quote .Release.Namespace }} }
---
# Copies a renewed CA into the tokens' Secrets. It is no CronJob, because a CA with a new key must
# reach the applications as soon as it reaches the replicas.
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "synod.selector" (list . "ca") | nindent 6 }}
  template:
    metadata: {{- include "synod.podMetadata" (list . .Values.hooks dict "ca") | nindent 6 }}
    spec:
      {{- include "synod.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-ca
      containers:
        - name: ca
          {{- include "synod.container" . | nindent 10 }}
          command: [node, /app/dist/src/kubernetes/main.js, ca]
          args: {{ concat (list $name .Values.tls.existingSecret) $secrets | toJson }}
          env:
            {{- include "synod.namespaceVariable" . | nindent 12 }}
            {{- include "synod.items" .Values.hooks.extraEnv | indent 12 }}
          resources: {{ include "synod.withoutNulls" .Values.hooks.resources }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            {{- include "synod.items" .Values.hooks.extraVolumeMounts | indent 12 }}
      volumes:
        - { name: tmp, emptyDir: { medium: Memory } }
        {{- include "synod.items" .Values.hooks.extraVolumes | indent 8 }}
{{- end }}
