{{- $secret := print (include "synod.name" .Subcharts.synod) "-token-shop" -}}
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ .Release.Name }}-web }
data: {{- (.Files.Glob "shop.mjs").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ .Release.Name }}-web }
spec:
  selector: { app: {{ .Release.Name }}-web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Release.Name }}-web }
spec:
  selector:
    matchLabels: { app: {{ .Release.Name }}-web }
  template:
    metadata:
      labels: { app: {{ .Release.Name }}-web }
    spec:
      automountServiceAccountToken: false
      # Gives the pod an init, because `command` replaces that of the image.
      shareProcessNamespace: true
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        # Synod's image stands in for the application's, because it has Node and the client.
        - name: web
          image: {{ include "synod.image" .Subcharts.synod | quote }}
          imagePullPolicy: {{ .Values.synod.imagePullPolicy }}
          command: [node, /app/shop/shop.mjs]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - name: SYNOD_ENDPOINTS
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: endpoint } }
            - { name: SYNOD_TOKEN_FILE, value: /etc/synod/token }
            - { name: SYNOD_CACERT, value: /etc/synod/ca.crt }
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 2 }
          volumeMounts:
            - { name: code, mountPath: /app/shop }
            - { name: synod, mountPath: /etc/synod, readOnly: true }
      volumes:
        - { name: code, configMap: { name: {{ .Release.Name }}-web } }
        - { name: synod, secret: { secretName: {{ $secret }} } }
