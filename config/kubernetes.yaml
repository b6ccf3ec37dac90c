# Three replicas in Kubernetes 1.28 or later. The chart in helm/ adds backups and scaling.
#
# 1. Build the image from the Dockerfile, push it to your registry, and put its name below.
# 2. Create the secret of the cluster, the admin token and the certificate. Keep certs/ca.key safe.
#
#      kubectl create secret generic synod \
#        --from-literal=secret="$(openssl rand -hex 32)" \
#        --from-literal=admin-token="$(openssl rand -hex 32)"
#      synod certs certs --name tls --days 3650 \
#        --host synod synod.NAMESPACE.svc $(seq -f 'synod-%g.synod-replicas' 9)
#      kubectl create secret generic synod-tls --from-file=certs/ca.crt,certs/tls.crt,certs/tls.key
#
# 3. kubectl apply -f kubernetes.yaml && sh kubernetes-update.sh
#
# Repeat step 3 for each change of the image or of the pods.
#
# Clients use https://synod:7600 or https://synod.NAMESPACE.svc:7600, with certs/ca.crt.
# A cluster that runs without TLS needs the steps in docs/guide/containers.md in place of step 3.

# One configuration for all pods. Only the id differs, which each pod gets from its name.
apiVersion: v1
kind: ConfigMap
metadata:
  name: synod-config
  labels: { app: synod }
data:
  config.json: |
    {
      "dataDir": "/data/replica",
      "listen": { "client": { "host": "::" }, "peer": { "host": "::" } },
      "secretFile": "/etc/synod/secrets/secret",
      "adminTokenFile": "/etc/synod/secrets/admin-token",
      "tls": {
        "client": { "certFile": "/etc/synod/tls/tls.crt", "keyFile": "/etc/synod/tls/tls.key" },
        "peer": {
          "certFile": "/etc/synod/tls/tls.crt",
          "keyFile": "/etc/synod/tls/tls.key",
          "caFile": "/etc/synod/tls/ca.crt",
          "requireCertificate": true
        }
      },
      "members": [
        { "id": 1, "peerUrl": "https://synod-1.synod-replicas:7601", "clientUrl": "https://synod-1.synod-replicas:7600" },
        { "id": 2, "peerUrl": "https://synod-2.synod-replicas:7601", "clientUrl": "https://synod-2.synod-replicas:7600" },
        { "id": 3, "peerUrl": "https://synod-3.synod-replicas:7601", "clientUrl": "https://synod-3.synod-replicas:7600" }
      ]
    }
---
# The client Service, which routes to any ready replica.
apiVersion: v1
kind: Service
metadata:
  name: synod
  labels: { app: synod }
spec:
  selector: { app: synod }
  ports:
    - { name: client, port: 7600, targetPort: client }
---
# Headless Service: gives each replica a DNS name. Replicas must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: synod-replicas
  labels: { app: synod }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: synod }
  ports:
    - { name: client, port: 7600, targetPort: client }
    - { name: peer, port: 7601, targetPort: peer }
---
# Nodes are drained, and pods updated, one after the other. A cluster of three can lose one replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: synod
  labels: { app: synod }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: synod }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: synod
  labels: { app: synod }
spec:
  serviceName: synod-replicas
  replicas: 3
  # The ids of replicas start at 1, so the pods are synod-1, synod-2 and synod-3.
  ordinals: { start: 1 }
  # Start the pods in parallel, because a replica cannot become ready without a quorum.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update deletes a pod although another one is down, whatever the
  # disruption budget says. kubernetes-update.sh restarts the pods instead.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels: { app: synod }
  template:
    metadata:
      labels: { app: synod }
    spec:
      # Stop Kubernetes from injecting Service variables such as SYNOD_PORT.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Keep the replica from being PID 1, so that it can kill itself if its disk hangs.
      shareProcessNamespace: true
      # 5 s of the container's preStop, 10 s of timing.closeMs, and a margin.
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: synod }
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: synod
          image: registry.example/synod:0.10.0
          env:
            - name: SYNOD_CONFIG
              value: /etc/synod/config/config.json
            - name: SYNOD_REPLICA_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # kubernetes-update.sh creates this ConfigMap once the cluster exists. From then on, pods
            # that miss their data found no empty cluster.
            - name: SYNOD_MAY_FOUND
              valueFrom:
                configMapKeyRef: { name: synod-founded, key: mayFound, optional: true }
            # For `kubectl exec synod-1 -- synod status`.
            - name: SYNOD_ENDPOINTS
              value: https://synod-1.synod-replicas:7600,https://synod-2.synod-replicas:7600,https://synod-3.synod-replicas:7600
            - name: SYNOD_TOKEN_FILE
              value: /etc/synod/secrets/admin-token
            - name: SYNOD_CACERT
              value: /etc/synod/tls/ca.crt
          ports:
            - { name: client, containerPort: 7600 }
            - { name: peer, containerPort: 7601 }
          # The startup check of a large database may take minutes.
          startupProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 5
            timeoutSeconds: 2
          # First the Service stops sending clients here. Then SIGTERM makes the replica hand
          # leadership over, finish the requests in flight, and exit.
          lifecycle:
            preStop:
              exec: { command: [sleep, '5'] }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # For the CLI, as in a large `synod undo`.
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/synod/config, readOnly: true }
            - { name: secrets, mountPath: /etc/synod/secrets, readOnly: true }
            - { name: tls, mountPath: /etc/synod/tls, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: config
          configMap: { name: synod-config }
        - name: secrets
          secret: { secretName: synod, defaultMode: 0400 }
        - name: tls
          secret: { secretName: synod-tls, defaultMode: 0400 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
