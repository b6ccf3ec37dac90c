# docs/guide/containers.md has the commands.
#
# To remove a default of podSecurityContext or of any `resources`, set it to ''. null does the same,
# but Helm 4.2 ignores it in the values.yaml of a parent chart.

enabled: true

# NAME below is the name of the release, followed by "-synod" unless it contains that word. It has
# at most 47 characters. nameOverride replaces "synod", and fullnameOverride all of it. A second
# alias in a release needs one of them. Neither can change after the install.
nameOverride: ''
fullnameOverride: ''

# Required: the image that you have built, of the chart's version. Write it in either way:
#   image: registry.example/synod:0.10.0
#   image: { repository: registry.example/synod, tag: 0.10.0 }
# The tag defaults to the chart's version, and a `digest` may follow it.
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

# Each token arrives in a Secret with the keys `token`, `ca.crt` and `endpoint`. The fields are the
# options of `synod access add`. An empty ConfigMap of the same name
# owns each Secret, so that Helm deletes it.
#   web:
#     read: ['keys:flags/']
#     write: ['keys:web/', 'locks:web/', 'leases:own']
#     rate: 500
#     byteRate: 1MiB
#     secretName: web-synod # by default, NAME-token-web
# With a serviceAccount, as NAME or NAMESPACE/NAME, the pods of that account sign in with their own
# JWT, and there is no Secret unless you give a secretName too.
#   worker: { serviceAccount: worker, write: ['keys:jobs/'] }
tokens: {}

#   - { prefix: web/, keys: 10000, bytes: 100MiB }
quotas: []

# By the number of the pod.
#   '1': { priority: 1, readLeaseMs: 1000 }
members: {}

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
  # and *.NAME-replicas.NAMESPACE.svc. With `tokens`, it needs NAME too, and the Deployment
  # NAME-ca copies a renewed ca.crt into their Secrets.
  existingSecret: ''
  # More names and IP addresses for the generated certificate.
  extraHosts: []

# The Service for clients. Add a name that they use from outside to tls.extraHosts.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

# Admits only the chart's own pods to the peer port. Outgoing traffic is not restricted.
networkPolicy:
  enabled: false
  # Entries of `from`, for the client and etcd ports. By default, all pods of the namespace.
  clients: []
  # The same for the metrics. By default, the pods of all namespaces.
  metrics: []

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
  podLabels: {}
  podAnnotations: {}

# A cluster that is too old for a rolling upgrade is refused. With the version that the refusal
# names, all its replicas stop at once instead. Other upgrades ignore this.
pauseFor: ''

restore:
  # An archive or a backup in S3, or a file that you will copy to /data of the first pod.
  from: ''
  # A revision or a time. By default, the end of the archive.
  to: ''
  # If the release has a cluster already: its id. All of that cluster's data is replaced.
  replaces: ''
  # As `synod restore --old-rights`: brings back what was revoked after that moment.
  oldRights: false
  # As `synod restore --short-revisions`: for clients in Lua, with a source from below level 8.
  shortRevisions: false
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

# The hooks, the Job NAME-apply, and the Deployment NAME-ca.
hooks:
  # Each Job gives up after this time. Helm has a --timeout of its own.
  timeoutSeconds: 3600
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  podLabels: {}
  # With a service mesh, turn its sidecar off here unless it ends with the Job.
  podAnnotations: {}
  # What these refer to must exist before the install, as must imagePullSecrets.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# For the replicas' pods. Without an affinity of yours, they prefer different nodes and zones.
topologySpreadConstraints: []
affinity: {}
podLabels: {}
podAnnotations: {}
podDisruptionBudget: { enabled: true, maxUnavailable: 1 }
# Each takes initialDelaySeconds, periodSeconds, timeoutSeconds and failureThreshold. By default, a
# replica has five minutes to start, and is restarted after a minute without a response.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}

# For the replicas, their init containers and the archiver.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# For all objects and pods, except the volumes' claims.
commonLabels: {}

# For all pods.
commonPodAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ''
# Of each container. It adds to a read-only root file system, and to dropping all privileges.
securityContext: {}
# Leaves out runAsUser, runAsGroup and fsGroup, which OpenShift chooses itself.
openShift: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  # Lets a new runAsUser read the files of the former one.
  fsGroupChangePolicy: Always
  seccompProfile: { type: RuntimeDefault }
