{{- if and (include "synod.isEnabled" .) .Values.serviceMonitor.enabled }}
{{- $job := printf "%s/%s" .Release.Namespace (include "synod.name" .) }}
{{- $metadata := include "synod.metadata" (list . "" "monitoring") | fromYaml }}
{{- $metadata = mergeOverwrite $metadata (pick .Values.serviceMonitor "labels") | toYaml | nindent 2 -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- $metadata }}
spec:
  selector:
    matchLabels: {{- include "synod.selector" (list . "replica") | nindent 6 }}
  endpoints:
    - port: metrics
      # The alerts take a job for a cluster, and an instance for a replica.
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ $job }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- if .Values.serviceMonitor.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- $metadata }}
{{- /* The file is a copy of the one in config, because npm packs no links. A test compares them. */}}
spec: {{- .Files.Get "prometheus-rules.yaml" | replace `job="synod"` (printf "job=%q" $job) | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- end }}
