{{- if include "synod.isEnabled" . }}
# For clients. A Job takes a pod out of this Service by its label synod/serving.
apiVersion: v1
kind: Service
metadata:
  {{- include "synod.metadata" (list . "" "clients") | nindent 2 }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- range $field, $value := omit (.Values.service | default dict) "annotations" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "synod.selector" (list . "replica") | nindent 4 }}
    synod/serving: 'true'
  ports:
    - { name: client, port: 7600, targetPort: client }
    {{- if .Values.etcd.enabled }}
    - { name: etcd, port: 2379, targetPort: etcd }
    {{- end }}
---
# Gives each replica a DNS name. Replicas must find each other before they are ready.
apiVersion: v1
kind: Service
metadata: {{- include "synod.metadata" (list . "-replicas" "replica") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "synod.selector" (list . "replica") | nindent 4 }}
  ports:
    - { name: client, port: 7600, targetPort: client }
    - { name: peer, port: 7601, targetPort: peer }
    {{- if .Values.serviceMonitor.enabled }}
    - { name: metrics, port: 7603, targetPort: metrics }
    {{- end }}
{{- end }}
