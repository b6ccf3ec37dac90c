{{- if include "synod.isEnabled" . }}
{{- $name := include "synod.name" . }}
{{- $labels := include "synod.selector" (list . "replica") }}
{{- $signIn := include "synod.signIn" . }}
{{- $identity := and .Values.restore.from .Values.restore.identitySecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "synod.metadata" (list . "" "replica") | nindent 2 }}
  annotations:
    synod/checksum: {{ include "synod.checksum" . }}
    synod/name-record: {{ include "synod.nameRecord" . }}
spec:
  serviceName: {{ $name }}-replicas
  replicas: {{ .Values.replicas }}
  ordinals: { start: 1 }
  # A replica cannot become ready without a quorum, so the pods start together. A rolling update
  # would then delete one while another is down. The Job "apply" evicts them instead.
  podManagementPolicy: Parallel
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    {{- $annotations := dict "kubectl.kubernetes.io/default-container" "synod" }}
    {{- /* Only a new pod gets a new workload identity. */}}
    {{- with and .Values.restore.from .Values.s3.serviceAccountAnnotations }}
    {{- $_ := set $annotations "synod/identity" (toJson . | sha256sum) }}
    {{- end }}
    metadata:
      {{- include "synod.podMetadata" (list . .Values $annotations "replica") | nindent 6 }}
        synod/serving: 'true'
    spec:
      {{- include "synod.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      # Only the init container gets a token{{ if $signIn }}, and the replica, to fetch the API server's keys{{ end }}.
      automountServiceAccountToken: false
      # timing.closeMs, 5 s of preStop, and a margin.
      terminationGracePeriodSeconds: {{ div (dig "timing" "closeMs" 10000 .Values.settings) 1000 | add 20 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- if not .Values.affinity }}
      # Spread constraints would ignore nodes that have no zone.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
            {{- end }}
      {{- end }}
      initContainers:
        # Checks the volume against the record, and writes the configuration. The settings are not
        # in a ConfigMap, so that a pod keeps its own until it is replaced.
        - name: volume
          {{- include "synod.container" . | nindent 10 }}
          command: [node, /app/dist/src/kubernetes/main.js, volume]
          args: [{{ include "synod.release" . | fromYaml | toJson | quote }}]
          env:
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- include "synod.namespaceVariable" . | nindent 12 }}
            {{- include "synod.items" .Values.extraEnv | indent 12 }}
            {{- if $identity }}
            - { name: IDENTITY_FILE, value: /etc/synod/identity/backup.key }
            {{- end }}
          {{- if .Values.restore.from }}
            {{- if .Values.restore.oldRights }}
            - { name: OLD_RIGHTS, value: 'true' }
            {{- end }}
            {{- if .Values.restore.shortRevisions }}
            - { name: SHORT_REVISIONS, value: 'true' }
            {{- end }}
            {{- range $variable, $value := .Values.s3.env }}
            - { name: {{ $variable }}, value: {{ quote $value }} }
            {{- end }}
          {{- with .Values.s3.existingSecret }}
          # The Secrets of a restore are optional, so that pods still start once they are deleted.
          envFrom:
            - secretRef: { name: {{ quote . }}, optional: true }
          {{- end }}
          {{- end }}
          resources: {{ include "synod.withoutNulls" .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/synod/config }
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
            - { name: pod, mountPath: /etc/synod/pod, readOnly: true }
            {{- if $identity }}
            - { name: identity, mountPath: /etc/synod/identity, readOnly: true }
            {{- end }}
            {{- include "synod.items" .Values.extraVolumeMounts | indent 12 }}
      containers:
        - name: synod
          {{- include "synod.container" . | nindent 10 }}
          env:
            - { name: SYNOD_CONFIG, value: /etc/synod/config/config.json }
            # The others are for `kubectl exec POD -- synod status`.
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            {{- include "synod.namespaceVariable" . | nindent 12 }}
            - name: SYNOD_ENDPOINTS
              value: https://$(POD_NAME).{{ $name }}-replicas.$(POD_NAMESPACE).svc:7600
            {{- include "synod.clientVariables" . | nindent 12 }}
            {{- range $variable, $value := (.Values.tracing).env }}
            - { name: {{ $variable }}, value: {{ quote $value }} }
            {{- end }}
            {{- include "synod.items" .Values.extraEnv | indent 12 }}
          {{- with (.Values.tracing).existingSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          ports:
            - { name: client, containerPort: 7600 }
            - { name: peer, containerPort: 7601 }
            {{- if .Values.etcd.enabled }}
            - { name: etcd, containerPort: 2379 }
            {{- end }}
            {{- if .Values.serviceMonitor.enabled }}
            - { name: metrics, containerPort: 7603 }
            {{- end }}
          # The client port answers these without TLS. Checking a large database may take minutes.
          startupProbe: {{ include "synod.over" (list .Values.startupProbe "{ httpGet: { path: /livez, port: client }, periodSeconds: 2, failureThreshold: 150 }") }}
          livenessProbe: {{ include "synod.over" (list .Values.livenessProbe "{ httpGet: { path: /livez, port: client }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }") }}
          readinessProbe: {{ include "synod.over" (list .Values.readinessProbe "{ httpGet: { path: /readyz, port: client }, periodSeconds: 5, timeoutSeconds: 2 }") }}
          # The Service stops sending clients here before the replica gets SIGTERM.
          lifecycle:
            preStop:
              exec: { command: [sleep, '5'] }
          resources: {{ include "synod.withoutNulls" .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/synod/config, readOnly: true }
            - { name: auth, mountPath: /etc/synod/auth, readOnly: true }
            - { name: tls, mountPath: /etc/synod/tls, readOnly: true }
            {{- if $signIn }}
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
            {{- end }}
            {{- include "synod.items" .Values.extraVolumeMounts | indent 12 }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: config, emptyDir: {} }
        - name: auth
          secret: { secretName: {{ include "synod.authSecret" . | quote }}, defaultMode: 0400 }
        {{- include "synod.tlsVolume" . | nindent 8 }}
        - name: pod
          downwardAPI:
            items: [{ path: serving, fieldRef: { fieldPath: "metadata.labels['synod/serving']" } }]
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        {{- with $identity }}
        - name: identity
          secret: { secretName: {{ quote . }}, defaultMode: 0400, optional: true }
        {{- end }}
        {{- include "synod.items" .Values.extraVolumes | indent 8 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
{{- $budget := include "synod.over" (list .Values.podDisruptionBudget "{ enabled: true, maxUnavailable: 1 }") | fromJson }}
{{- if $budget.enabled }}
{{- $spare := div (sub .Values.replicas 1) 2 | max 1 }}
{{- if gt (int $budget.maxUnavailable) $spare }}
{{- fail (printf "podDisruptionBudget.maxUnavailable would let a drain take the majority: set it to at most %d" $spare) }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "synod.metadata" (list . "" "replica") | nindent 2 }}
spec:
  {{- omit $budget "enabled" | toYaml | nindent 2 }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
{{- end }}
