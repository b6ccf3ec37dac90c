{{/* What the pods of the replicas, the archiver and the Jobs have in common. */}}

{{/* Takes the context, the values of this kind of pod, the chart's own annotations, and a component. */}}
{{- define "synod.podMetadata" -}}
{{- $own := index . 1 -}}
{{- with mergeOverwrite dict ((first .).Values.commonPodAnnotations | default dict) (index . 2) ($own.podAnnotations | default dict) -}}
annotations: {{- toYaml . | nindent 2 }}
{{ end -}}
labels: {{- mergeOverwrite (include "synod.labels" . | fromYaml) ($own.podLabels | default dict) | toYaml | nindent 2 }}
{{- end }}

{{/* Continues a list with the items of another. */}}
{{- define "synod.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes a map from the values, and its defaults as YAML. */}}
{{- define "synod.over" -}}
{{ mergeOverwrite (fromYaml (last .)) (first . | default dict) | toJson }}
{{- end }}

{{- define "synod.image" -}}
{{- $image := required "name the image: --set image=REGISTRY/synod:VERSION" .Values.image -}}
{{- if kindIs "string" $image -}}
{{ $image }}
{{- else -}}
{{ required "name the image: --set image.repository=REGISTRY/synod" $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end -}}
{{- end }}

{{- define "synod.pod" -}}
enableServiceLinks: false
{{- /* As PID 1, a process would not reap orphans, and could not kill itself if its disk hangs. */}}
shareProcessNamespace: true
{{- $context := .Values.podSecurityContext | default dict }}
{{- if .Values.openShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
securityContext: {{ include "synod.withoutNulls" $context }}
{{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "synod.container" -}}
image: {{ include "synod.image" . | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- $strict := "{ allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }" }}
securityContext: {{ include "synod.over" (list .Values.securityContext $strict) }}
{{- end }}

{{/* Not .Release.Namespace, which would lead a copy of the namespace to the original cluster. */}}
{{- define "synod.namespaceVariable" -}}
- { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
{{- end }}

{{- define "synod.clientVariables" -}}
- { name: SYNOD_TOKEN_FILE, value: /etc/synod/auth/admin-token }
- { name: SYNOD_CACERT, value: /etc/synod/tls/ca.crt }
- { name: SYNOD_CERT, value: /etc/synod/tls/tls.crt }
- { name: SYNOD_CERT_KEY, value: /etc/synod/tls/tls.key }
{{- end }}

{{/* Leaves out the key of the CA. */}}
{{- define "synod.tlsVolume" -}}
- name: tls
  secret:
    secretName: {{ include "synod.tlsSecret" . | quote }}
    defaultMode: 0400
    items:
      - { key: ca.crt, path: ca.crt }
      - { key: tls.crt, path: tls.crt }
      - { key: tls.key, path: tls.key }
{{- end }}
