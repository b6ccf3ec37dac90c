{{- with and (include "synod.isEnabled" .) (.Values.networkPolicy).enabled .Values.networkPolicy }}
{{- $own := include "synod.selector" (list $ "replica") | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "synod.metadata" (list $ "" "replica") | nindent 2 }}
spec:
  podSelector: { matchLabels: {{ toJson $own }} }
  policyTypes: [Ingress]
  ingress:
    # The replicas, the Jobs and the archiver.
    - from: [{ podSelector: { matchLabels: {{ omit $own "app.kubernetes.io/component" | toJson }} } }]
      ports: [{ port: 7600, protocol: TCP }, { port: 7601, protocol: TCP }]
    - from: {{ .clients | default (list (dict "podSelector" dict)) | toJson }}
      ports:
        - { port: 7600, protocol: TCP }
        {{- if $.Values.etcd.enabled }}
        - { port: 2379, protocol: TCP }
        {{- end }}
    {{- if $.Values.serviceMonitor.enabled }}
    - from: {{ .metrics | default (list (dict "namespaceSelector" dict)) | toJson }}
      ports: [{ port: 7603, protocol: TCP }]
    {{- end }}
{{- end }}
