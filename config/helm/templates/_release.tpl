{{/*
The input of the programs in src/kubernetes. An upgrade with --reuse-values lacks the defaults that
values.yaml has gained since, so all templates must work without the values added after 0.6.0.
*/}}

{{- define "synod.isEnabled" -}}
{{ if ne (toString .Values.enabled) "false" }}true{{ end }}
{{- end }}

{{/*
Helm does not tell a manifest that it is applied in a rollback, so that has a hook of its own.
Argo CD runs "apply" in each sync, and waits for it without the help of "after".
*/}}
{{- define "synod.jobs" -}}
before: { program: check, account: hook, helm: 'pre-install,pre-upgrade', argo: PreSync }
before-rollback: { program: check, account: hook, helm: pre-rollback, argo: Skip }
apply: { program: apply, account: apply, argo: Sync }
after: { program: after, account: apply, helm: 'post-install,post-upgrade,post-rollback', argo: Skip }
{{- end }}

{{- define "synod.jobNames" -}}
{{- $names := list -}}
{{- range include "synod.jobs" . | fromYaml | keys | sortAlpha -}}
{{- $names = append $names (print (include "synod.name" $) "-" .) -}}
{{- end -}}
{{ toJson $names }}
{{- end }}

{{/*
Helm keeps a null if no default is there to remove, and it means the same. So does '', because Helm
4.2 drops the nulls in the values.yaml of a parent chart.
*/}}
{{- define "synod.withoutNulls" -}}
{{- $kept := dict -}}
{{- range $key, $value := . -}}
{{- if kindIs "map" $value }}{{ $value = include "synod.withoutNulls" $value | fromJson }}{{ end -}}
{{- if not (has $value (list nil "")) }}{{ $_ := set $kept $key $value }}{{ end -}}
{{- end -}}
{{ toJson $kept }}
{{- end }}

{{- define "synod.tokens" -}}
{{- range $name, $token := include "synod.withoutNulls" .Values.tokens | fromJson }}
{{- if not $token.serviceAccount }}{{ $_ := merge $token (dict "secretName" (print (include "synod.name" $) "-token-" $name)) }}{{ end }}
{{ quote $name }}: {{ set $token "name" $name | toJson }}
{{- end }}
{{- end }}

{{- define "synod.tokensWithSecret" -}}
{{- range $name, $token := include "synod.tokens" . | fromYaml }}
{{- if $token.secretName }}
{{ quote $name }}: {{ toJson $token }}
{{- end }}
{{- end }}
{{- end }}

{{/* Empty unless a token names a service account. The audience is that of this cluster alone. */}}
{{- define "synod.signIn" -}}
{{- $accounts := dict -}}
{{- $taken := dict -}}
{{- range $name, $token := include "synod.tokens" . | fromYaml -}}
{{- with $token.serviceAccount -}}
{{- if not (regexMatch "^([a-z0-9]([a-z0-9-]*[a-z0-9])?/)?[a-z0-9]([a-z0-9.-]*[a-z0-9])?$" .) -}}
{{- fail (printf "tokens.%s.serviceAccount: %q is no service account: write NAME, or NAMESPACE/NAME" $name .) -}}
{{- end -}}
{{- $account := trimPrefix (print $.Release.Namespace "/") . -}}
{{- with get $taken $account -}}
{{- fail (printf "tokens.%s and tokens.%s name the service account %s, which can sign in as only one: merge their rules, or give each its own account" . $name $account) -}}
{{- end -}}
{{- $_ := set $taken $account $name -}}
{{- $_ := set $accounts $name . -}}
{{- end -}}
{{- end -}}
{{- with $accounts }}{{ dict "audience" (printf "%s.%s.svc" (include "synod.name" $) $.Release.Namespace) "accounts" . | toJson }}{{ end -}}
{{- end }}

{{- define "synod.ownSettings" -}}
dataDir: /data/replica
mayFound: false
secretFile: /etc/synod/auth/secret
adminTokenFile: /etc/synod/auth/admin-token
listen:
  client: { host: '::' }
  peer: { host: '::' }
  {{- if .Values.etcd.enabled }}
  etcd: { port: 2379 }
  {{- end }}
  {{- if .Values.serviceMonitor.enabled }}
  probe: { port: 7603, open: true }
  {{- end }}
tls:
  client:
    certFile: /etc/synod/tls/tls.crt
    keyFile: /etc/synod/tls/tls.key
  peer:
    certFile: /etc/synod/tls/tls.crt
    keyFile: /etc/synod/tls/tls.key
    caFile: /etc/synod/tls/ca.crt
    requireCertificate: true
{{- end }}

{{- define "synod.release" -}}
{{- range list "replicaId" "members" "quorums" "dataDir" "mayFound" "adminTokenFile" -}}
{{- if hasKey $.Values.settings . }}{{ fail (printf "remove settings.%s: the chart decides it" .) }}{{ end -}}
{{- end -}}
{{- range $port, $listen := .Values.settings.listen -}}
{{- if hasKey $listen "port" }}{{ fail (printf "remove settings.listen.%s.port: the chart decides it" $port) }}{{ end -}}
{{- end -}}
name: {{ include "synod.name" . }}
namespace: {{ .Release.Namespace | quote }}
settings: {{ mergeOverwrite (include "synod.ownSettings" . | fromYaml) .Values.settings | toJson }}
{{- with include "synod.signIn" . }}
signIn: {{ . }}
{{- end }}
{{- end }}

{{- define "synod.checksum" -}}
{{ list .Chart.Version .Values | toJson | sha256sum | quote }}
{{- end }}

{{- define "synod.plan" -}}
{{- $name := include "synod.name" . -}}
{{- $namespace := .Release.Namespace -}}
{{- if and (not .Values.restore.from) (or .Values.restore.to .Values.restore.replaces) -}}
{{- fail "restore.to and restore.replaces need restore.from: set it, or clear them" -}}
{{- end -}}
{{- if and .Values.tls.existingSecret .Values.tls.extraHosts -}}
{{- fail "tls.extraHosts cannot change the certificate in tls.existingSecret: remove one of them" -}}
{{- end -}}
{{- $members := include "synod.withoutNulls" .Values.members | fromJson -}}
{{- range $id, $_ := $members -}}
{{- if gt (int $id) (int $.Values.replicas) }}{{ fail (printf "remove members.%s: there are %v replicas" $id $.Values.replicas) }}{{ end -}}
{{- end -}}
{{ include "synod.release" . }}
defaultName: {{ include "synod.defaultName" . }}
nameRecord: {{ include "synod.nameRecord" . }}
names: {{ include "synod.names" . }}
namesRecord: {{ include "synod.namesRecord" . }}
labels: {{- include "synod.labels" (list . "state") | nindent 2 }}
storage: {{ toJson .Values.storage }}
archive: { to: {{ trimSuffix "/" .Values.archive.to | quote }}, name: {{ include "synod.destination" . | quote }} }
tokens: {{ include "synod.tokens" . | fromYaml | toJson }}
quotas: {{ .Values.quotas | default list | toJson }}
members: {{ toJson $members }}
replicas: {{ .Values.replicas }}
checksum: {{ include "synod.checksum" . }}
restore: {{ toJson .Values.restore }}
pauseFor: {{ .Values.pauseFor | default "" | quote }}
timeoutSeconds: {{ int .Values.hooks.timeoutSeconds }}
auth:
  name: {{ include "synod.authSecret" . | quote }}
  isGenerated: {{ not .Values.auth.existingSecret }}
tls:
  name: {{ include "synod.tlsSecret" . | quote }}
  isGenerated: {{ not .Values.tls.existingSecret }}
  hosts:
    - {{ $name }}
    {{- range list $namespace (printf "%s.svc" $namespace) (printf "%s.svc.cluster.local" $namespace) }}
    - {{ $name }}.{{ . }}
    - '*.{{ $name }}-replicas.{{ . }}'
    {{- end }}
    {{- range .Values.tls.extraHosts }}
    - {{ quote . }}
    {{- end }}
{{- end }}
