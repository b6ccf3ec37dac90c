# docs/guide/containers.md has the commands. NAME is the name of the release, followed by "-synod"
# unless it contains that word. It has at most 47 characters.

# Required: the image that you have built, such as registry.example/synod:0.7.0.
image: ''
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The number of voters: 3 to 9, or 1 for a trial.
replicas: 3

# Settings of docs/guide/configuration.md. The chart refuses those that it decides itself: ports,
# replicaId, members, quorums, dataDir, mayFound and adminTokenFile.
settings:
  autoRejoin: true
  timing: { historyMs: 86400000 }
  limits: { historyRevisions: 1000000000 }

# Kubernetes does not let an upgrade change these. To enlarge a volume, edit its claim.
storage:
  size: 20Gi
  className: ''

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

auth:
  # A Secret with the keys `secret` and `admin-token`. By default, NAME-auth is generated.
  existingSecret: ''

tls:
  # A Secret with `ca.crt`, `tls.crt` and `tls.key`. By default, NAME-tls is generated. The
  # certificate needs the usages "server auth" and "client auth", and the names NAME.NAMESPACE.svc
  # and *.NAME-replicas.NAMESPACE.svc.
  existingSecret: ''
  # More names and IP addresses for the generated certificate.
  extraHosts: []

etcd:
  # Serves etcd's API on port 2379.
  enabled: false

serviceMonitor:
  # For the Prometheus operator. Serves the metrics on port 7603, without TLS and without tokens.
  enabled: false
  # Adds a PrometheusRule. It covers all clusters, so one release for each Prometheus is enough.
  alerts: true
  labels: {}

archive:
  # s3://BUCKET/PATH turns the archive on. Each cluster writes to PATH/ID, with its own id.
  to: ''
  # Public keys of age.
  encryptTo: []
  every: 1d
  retain: 7d
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

restore:
  # An archive or a backup in S3, or a file that you will copy to /data of the first pod.
  from: ''
  # A revision or a time. By default, the end of the archive.
  to: ''
  # If the release has a cluster already: its id. All of that cluster's data is replaced.
  replaces: ''
  # A Secret whose key `backup.key` decrypts the source.
  identitySecret: ''

# Access to S3: for the archiver, and while restore.from is set, for the replicas' init containers.
s3:
  # A Secret with variables such as AWS_ACCESS_KEY_ID.
  existingSecret: ''
  # More variables, such as AWS_REGION.
  env: {}
  # For a workload identity, such as eks.amazonaws.com/role-arn. The service accounts are
  # NAME-archive and NAME.
  serviceAccountAnnotations: {}

# OpenTelemetry, for the replicas.
tracing:
  # Variables such as OTEL_EXPORTER_OTLP_ENDPOINT.
  env: {}
  # A Secret with more of them, such as OTEL_EXPORTER_OTLP_HEADERS.
  existingSecret: ''

hooks:
  # A hook gives up after this time. Helm has a --timeout of its own.
  timeoutSeconds: 3600
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }

# For the replicas' pods. Without an affinity of yours, they prefer different nodes and zones.
topologySpreadConstraints: []
affinity: {}
podAnnotations: {}

# For all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ''
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
