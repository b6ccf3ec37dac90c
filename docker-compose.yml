# Three replicas on one machine. Start them with Compose v2: docker compose up --wait
#
# Clients connect to ports 7600, 7610 and 7620 of this machine. Peer ports are not published. The
# replicas start in any order. `docker compose down` keeps the data, `docker compose down -v` deletes it.
# The profile "archive" adds continuous backups: see docs/guide/containers.md.
name: synod

x-hardened: &hardened
  build: .
  init: true
  read_only: true
  tmpfs:
    - /tmp
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  logging:
    driver: local
    options: { max-size: 20m, max-file: '5' }

x-replica: &replica
  <<: *hardened
  restart: unless-stopped
  stop_grace_period: 15s
  # On a busy machine, get more CPU time than other containers, which have 1024.
  cpu_shares: 10240
  depends_on:
    secret:
      condition: service_completed_successfully

# These settings come from your shell, if they are set there:
#   SYNOD_ADMIN_TOKEN=... docker compose up --wait
# A file that one of them names must be in the containers: add a volume for it. This file itself
# decides the members, addresses, directories and the secret.
x-from-shell: &from-shell
  SYNOD_ADMIN_TOKEN:
  SYNOD_SECRET:
  SYNOD_PREVIOUS_SECRET:
  SYNOD_PREVIOUS_SECRET_FILE:
  SYNOD_ADMIN_TOKEN_FILE:
  SYNOD_JWT_ISSUERS:
  SYNOD_ALLOWED_HOSTS:
  SYNOD_TLS_MIN_VERSION:
  SYNOD_TLS_CLIENT_CERT_FILE:
  SYNOD_TLS_CLIENT_KEY_FILE:
  SYNOD_TLS_CLIENT_CA_FILE:
  SYNOD_TLS_CLIENT_REQUIRE_CERTIFICATE:
  SYNOD_TLS_CLIENT_ALLOW_PLAIN_TEXT:
  SYNOD_TLS_PEER_CERT_FILE:
  SYNOD_TLS_PEER_KEY_FILE:
  SYNOD_TLS_PEER_CA_FILE:
  SYNOD_TLS_PEER_REQUIRE_CERTIFICATE:
  SYNOD_TLS_PEER_ALLOW_PLAIN_TEXT:
  SYNOD_QUORUMS_PHASE1:
  SYNOD_QUORUMS_PHASE2:
  SYNOD_RELATIVE_PATHS:
  SYNOD_MAY_FOUND:
  SYNOD_AUTO_REJOIN:
  SYNOD_LEASE_READS:
  SYNOD_DEFAULT_CONSISTENCY:
  SYNOD_TIMING_TICK_MS:
  SYNOD_TIMING_HEARTBEAT_MS:
  SYNOD_TIMING_REST_MS:
  SYNOD_TIMING_LEADER_TIMEOUT_MS:
  SYNOD_TIMING_MAX_TIMEOUT_FACTOR:
  SYNOD_TIMING_LEASE_DRIFT_PER_MILLE:
  SYNOD_TIMING_REQUEST_MS:
  SYNOD_TIMING_STATE_FLUSH_MS:
  SYNOD_TIMING_HISTORY_MS:
  SYNOD_TIMING_LOG_AGE_MS:
  SYNOD_TIMING_SNAPSHOT_IDLE_MS:
  SYNOD_TIMING_CLOSE_MS:
  SYNOD_LIMITS_VALUE_BYTES:
  SYNOD_LIMITS_ETCD_TXN_OPERATIONS:
  SYNOD_LIMITS_SLOT_BYTES:
  SYNOD_LIMITS_PROPOSAL_WINDOW:
  SYNOD_LIMITS_PENDING_BYTES:
  SYNOD_LIMITS_PEER_QUEUE_BYTES:
  SYNOD_LIMITS_STATE_CACHE_BYTES:
  SYNOD_LIMITS_HISTORY_REVISIONS:
  SYNOD_LIMITS_HISTORY_BYTES:
  SYNOD_LIMITS_LOG_SLOTS:
  SYNOD_LIMITS_LOG_BYTES:
  SYNOD_LIMITS_LOG_CHAIN_BYTES:
  SYNOD_LIMITS_LOG_HELD_BYTES:
  SYNOD_LIMITS_SNAPSHOT_CHUNK_BYTES:
  SYNOD_LIMITS_SNAPSHOT_BYTES_PER_SECOND:
  SYNOD_LIMITS_LIST_ITEMS:
  SYNOD_LIMITS_DISK_RESERVE_BYTES:
  SYNOD_LIMITS_MEMORY_BYTES:
  SYNOD_LIMITS_CLIENT_CONNECTIONS:
  SYNOD_LIMITS_WATCHES:
  SYNOD_LOG_LEVEL:
  SYNOD_LOG_FORMAT:
  OTEL_SDK_DISABLED:
  OTEL_SERVICE_NAME:
  OTEL_RESOURCE_ATTRIBUTES:
  OTEL_TRACES_EXPORTER:
  OTEL_TRACES_SAMPLER:
  OTEL_TRACES_SAMPLER_ARG:
  OTEL_EXPORTER_OTLP_ENDPOINT:
  OTEL_EXPORTER_OTLP_PROTOCOL:
  OTEL_EXPORTER_OTLP_HEADERS:
  OTEL_EXPORTER_OTLP_COMPRESSION:
  OTEL_EXPORTER_OTLP_TIMEOUT:
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:
  OTEL_EXPORTER_OTLP_TRACES_PROTOCOL:
  OTEL_EXPORTER_OTLP_TRACES_HEADERS:
  OTEL_EXPORTER_OTLP_TRACES_COMPRESSION:
  OTEL_EXPORTER_OTLP_TRACES_TIMEOUT:
  OTEL_BSP_MAX_QUEUE_SIZE:
  OTEL_BSP_MAX_EXPORT_BATCH_SIZE:
  OTEL_BSP_SCHEDULE_DELAY:
  OTEL_BSP_EXPORT_TIMEOUT:

x-environment: &environment
  <<: *from-shell
  SYNOD_LISTEN_CLIENT_HOST: 0.0.0.0
  # The ports are published on 127.0.0.1 only. Remove this line before you publish them any further.
  SYNOD_LISTEN_CLIENT_OPEN: ${SYNOD_LISTEN_CLIENT_OPEN:-true}
  SYNOD_LISTEN_PEER_HOST: 0.0.0.0
  SYNOD_SECRET_FILE: /secret/secret
  # While this volume exists, replicas that miss their data found no empty cluster.
  SYNOD_FOUNDED_FILE: /founded/cluster.id
  # For the command: docker compose exec replica-1 synod status
  SYNOD_ENDPOINTS: http://replica-1:7600,http://replica-2:7600,http://replica-3:7600
  # The client URLs must work on this machine, because clients may be redirected to them.
  SYNOD_MEMBERS: >-
    [{"id": 1, "peerUrl": "http://replica-1:7601", "clientUrl": "http://127.0.0.1:7600"},
    {"id": 2, "peerUrl": "http://replica-2:7601", "clientUrl": "http://127.0.0.1:7610"},
    {"id": 3, "peerUrl": "http://replica-3:7601", "clientUrl": "http://127.0.0.1:7620"}]

x-client: &client
  <<: *hardened
  # The command `synod` takes a token only from a file.
  entrypoint:
    - sh
    - -ec
    - |
      export SYNOD_TOKEN_FILE="$${SYNOD_TOKEN_FILE:-$$SYNOD_ADMIN_TOKEN_FILE}"
      if [ -z "$$SYNOD_TOKEN_FILE" ] && [ -n "$$SYNOD_ADMIN_TOKEN" ]; then
        SYNOD_TOKEN_FILE=/dev/shm/token
        printenv SYNOD_ADMIN_TOKEN > $$SYNOD_TOKEN_FILE
      fi
      exec "$$@"
    - sh

x-s3: &s3
  AWS_ACCESS_KEY_ID:
  AWS_SECRET_ACCESS_KEY:
  AWS_SESSION_TOKEN:
  AWS_REGION:
  AWS_DEFAULT_REGION:
  AWS_ENDPOINT_URL:
  AWS_ENDPOINT_URL_S3:
  AWS_S3_ADDRESSING_STYLE:
  AWS_S3_PART_MIB:
  AWS_SERVER_SIDE_ENCRYPTION:
  AWS_SSE_KMS_KEY_ID:

services:
  # Creates the secret of the cluster, and exits.
  secret:
    <<: *hardened
    command: [node, dist/scripts/draw-secret.js, /secret/secret]
    restart: 'no'
    network_mode: none
    tmpfs:
      - /tmp
      - /data
    healthcheck:
      disable: true
    volumes:
      - secret:/secret

  # scripts/fault fill-disk changes the watermarks through these variables, so that a disk counts as full.
  replica-1:
    <<: *replica
    environment:
      <<: *environment
      SYNOD_REPLICA_ID: '1'
      SYNOD_LIMITS_DISK_SOFT_BYTES: ${REPLICA_1_DISK_SOFT_BYTES:-${SYNOD_LIMITS_DISK_SOFT_BYTES:-1073741824}}
      SYNOD_LIMITS_DISK_HARD_BYTES: ${REPLICA_1_DISK_HARD_BYTES:-${SYNOD_LIMITS_DISK_HARD_BYTES:-134217728}}
    ports:
      - 127.0.0.1:7600:7600
    volumes:
      - secret:/secret:ro
      - founded:/founded
      - replica-1:/data

  replica-2:
    <<: *replica
    environment:
      <<: *environment
      SYNOD_REPLICA_ID: '2'
      SYNOD_LIMITS_DISK_SOFT_BYTES: ${REPLICA_2_DISK_SOFT_BYTES:-${SYNOD_LIMITS_DISK_SOFT_BYTES:-1073741824}}
      SYNOD_LIMITS_DISK_HARD_BYTES: ${REPLICA_2_DISK_HARD_BYTES:-${SYNOD_LIMITS_DISK_HARD_BYTES:-134217728}}
    ports:
      - 127.0.0.1:7610:7600
    volumes:
      - secret:/secret:ro
      - founded:/founded
      - replica-2:/data

  replica-3:
    <<: *replica
    environment:
      <<: *environment
      SYNOD_REPLICA_ID: '3'
      SYNOD_LIMITS_DISK_SOFT_BYTES: ${REPLICA_3_DISK_SOFT_BYTES:-${SYNOD_LIMITS_DISK_SOFT_BYTES:-1073741824}}
      SYNOD_LIMITS_DISK_HARD_BYTES: ${REPLICA_3_DISK_HARD_BYTES:-${SYNOD_LIMITS_DISK_HARD_BYTES:-134217728}}
    ports:
      - 127.0.0.1:7620:7600
    volumes:
      - secret:/secret:ro
      - founded:/founded
      - replica-3:/data

  archiver:
    <<: *client
    profiles: [archive]
    command: synod backup --follow ${ARCHIVE:-/archive/1} ${ARCHIVE_OPTIONS:-}
    restart: unless-stopped
    # It stops before the replicas, so that it can store the last writes.
    depends_on: [replica-1, replica-2, replica-3]
    # It exits if its destination or its token is wrong, so `up --wait` checks that it stays up.
    # `synod health` says whether the archive is current.
    healthcheck:
      test: [CMD, sleep, '5']
      timeout: 30s
    environment:
      <<: *s3
      SYNOD_ADMIN_TOKEN:
      SYNOD_ADMIN_TOKEN_FILE:
      SYNOD_ENDPOINTS: http://replica-1:7600,http://replica-2:7600,http://replica-3:7600
    tmpfs:
      - /tmp
      - /data
    volumes:
      - archive:/archive

  # For one command at a time: docker compose run --rm cli synod status
  # It has the settings and the volume of replica 1, which is where a restore goes.
  cli:
    <<: *client
    profiles: [cli]
    command: synod status
    healthcheck:
      disable: true
    environment:
      <<: [*environment, *s3]
      SYNOD_REPLICA_ID: '1'
    # /tmp is on disk, because a restore or a large undo may not fit into memory.
    tmpfs: []
    volumes:
      - /tmp
      - archive:/archive
      - secret:/secret:ro
      - replica-1:/data

  # Here scripts/fault loses and delays messages between replicas. They only pass through this service from the
  # first link fault until `scripts/fault heal`.
  links:
    <<: *hardened
    command:
      - node
      - dist/scripts/links.js
      - --door=/tmp
      - --host=0.0.0.0
      - --link=1=7601:replica-1:7601
      - --link=2=7611:replica-2:7601
      - --link=3=7621:replica-3:7601
    restart: unless-stopped
    tmpfs:
      - /tmp
      - /data
    healthcheck:
      test: [CMD, bash, -c, 'test -S /tmp/links.sock && exec 3<>/dev/tcp/127.0.0.1/7601']
      interval: 10s
      timeout: 5s
      start_period: 30s

volumes:
  secret:
  founded:
  replica-1:
  replica-2:
  replica-3:
  # External, so that `docker compose down -v` does not delete the backups with the data.
  archive:
    external: true
    name: ${COMPOSE_PROJECT_NAME:-synod}_archive
