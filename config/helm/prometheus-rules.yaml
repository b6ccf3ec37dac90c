# Alerts for Prometheus. Scrape all replicas of a cluster as one job, such as `synod`, and name this
# file under `rule_files`. The annotation `runbook` names the remedy in Synod's manual.
groups:
  - name: synod
    rules:
      # The targets that are replicas: those of the job `synod`, and any that ever responded as one.
      # The rule refers to itself, so a target stays known for as long as Prometheus scrapes it.
      - record: synod:up
        expr: >-
          up and on (job, instance)
          (up{job="synod"} or synod_ready or last_over_time(synod:up[1d]))

      # Also covers targets that service discovery has dropped, for a day.
      - alert: SynodClusterDown
        expr: >-
          count by (job) (last_over_time(synod:up[1d])) unless on (job) (synod:up == 1)
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: 'No replica of {{ $labels.job }} responds.'
          description: Start the replicas, or check the network, token and certificates of Prometheus.
          runbook: docs/guide/operations.md#there-is-no-leader

      - alert: SynodNoLeader
        expr: sum by (job) (synod_leader) == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has no leader: nothing can be written.'
          description: A majority of the voters must run and reach each other.
          runbook: docs/guide/operations.md#there-is-no-leader

      - alert: SynodReplicaDown
        expr: synod:up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not respond.'
          description: Start it again, or replace it before another replica fails.
          runbook: docs/guide/operations.md#a-replica-does-not-respond

      - alert: SynodNotReady
        expr: synod_ready == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot serve.'
          description: Its /readyz?verbose has the reasons.
          runbook: docs/guide/operations.md#a-replica-is-not-ready-or-lags

      - alert: SynodMemberUnreachable
        expr: min by (job, member) (synod_member_reachable) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Replica {{ $labels.member }} of {{ $labels.job }} is unreachable from a peer.'
          description: One more failure may stop the cluster.
          runbook: docs/guide/operations.md#a-replica-does-not-respond

      - alert: SynodReadLeaseMissing
        expr: max by (job, member) (avg_over_time(synod_member_read_lease_held[5m])) < 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Replica {{ $labels.member }} of {{ $labels.job }} is mostly without its read lease.'
          description: It is down, slow or too far away. Repair it, lengthen the lease, or turn the lease off.
          runbook: docs/guide/operations.md#give-a-replica-a-read-lease

      - alert: SynodMemberBehind
        expr: max by (job, member) (synod_member_lag_slots) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Replica {{ $labels.member }} of {{ $labels.job }} is lagging.'
          description: It is {{ $value }} slots behind. Its disk or its network may be slow.
          runbook: docs/guide/operations.md#a-replica-is-not-ready-or-lags

      - alert: SynodManyElections
        expr: max by (job) (increase(synod_elections_total[10m])) > 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} has frequent leader elections.'
          description: The log of each replica names the cause of each election.
          runbook: docs/guide/operations.md#why-is-it-slow

      - alert: SynodDiskSlow
        expr: >-
          rate(synod_log_sync_seconds_bucket{le="0.1"}[5m])
          / ignoring (le) rate(synod_log_sync_seconds_count[5m]) < 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'One in ten syncs of {{ $labels.instance }} takes more than 100 ms.'
          description: Unless SynodProcessorSlow fires too, give it a faster disk or one of its own.
          runbook: docs/guide/operations.md#why-is-it-slow

      - alert: SynodProcessorSlow
        expr: >-
          rate(synod_event_loop_delay_seconds_bucket{le="0.1"}[5m])
          / ignoring (le) rate(synod_event_loop_delay_seconds_count[5m]) < 0.99
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} often stalls for more than 100 ms.'
          description: Give it more CPU time or fewer requests, and check for swapping.
          runbook: docs/guide/operations.md#why-is-it-slow

      - alert: SynodMemoryLow
        expr: synod_key_memory_bytes / synod_key_memory_limit_bytes > 0.75
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The keys of {{ $labels.instance }} take {{ $value | humanizePercentage }} of their memory.'
          description: New keys are refused at 90%. Delete keys, or add memory.
          runbook: docs/guide/operations.md#memory-is-full

      # An open probe port names no prefixes, and has only the highest ratio.
      - alert: SynodQuotaNearlyFull
        expr: >-
          (max by (job, prefix) (synod_quota_usage_ratio)
          or on (job) max by (job) (synod_quota_highest_usage_ratio)) >= 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'A quota of {{ $labels.job }}{{ with $labels.prefix }} on {{ . }}{{ end }} is {{ $value | humanizePercentage }} used.'
          description: Writes beyond it are refused. See "synod quota", and delete keys or raise the limit.
          runbook: docs/guide/teams.md#monitoring

      - alert: SynodRequestsFail
        expr: sum by (job) (rate(synod_http_answers_total{status=~"50[347]"}[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} refuses requests.'
          description: 503 and 504 mean that the cluster cannot serve in time, 507 that disks or memory are full.
          runbook: docs/guide/operations.md#requests-fail

      # The gRPC codes: deadline exceeded, resource exhausted, internal, unavailable.
      - alert: SynodEtcdCallsFail
        expr: sum by (job) (rate(synod_etcd_calls_total{code=~"4|8|13|14"}[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Calls to the etcd port of {{ $labels.job }} fail.'
          description: The cluster cannot serve in time, is overloaded, or has full disks or memory.
          runbook: docs/guide/operations.md#requests-fail

      # Fires when a certificate has under 14 days and a fifth of its lifetime left, like the replica's warning.
      - alert: SynodCertificateExpires
        expr: >-
          synod_certificate_valid_until_seconds - time() < 14 * 86400
          unless synod_certificate_valid_until_seconds - time()
          > (synod_certificate_valid_until_seconds - synod_certificate_valid_from_seconds) / 5
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.port }} certificate of {{ $labels.instance }} expires soon, or has expired.'
          description: Replace its files. The replica reads them within ten seconds.
          runbook: docs/guide/operations.md#renew-the-certificates

      # Backups from cron have no schedule that the cluster knows, so they are expected daily.
      - alert: SynodBackupIsOld
        expr: >-
          min by (job, destination) (synod_backup_destination_overdue) == 1
          or on (job) min by (job) (synod_backup_overdue) == 1
          or on (job) min by (job) (synod_backup_age_seconds unless synod_backup_overdue) > 26 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The backups of {{ $labels.job }}{{ with $labels.destination }} to {{ . }}{{ end }} have stopped.'
          description: Check that "synod backup" is running, and read its log. After a restore, an archive needs a new path. If they ended on purpose, run "synod backup retire".
          runbook: docs/guide/operations.md#backups-have-stopped

      # The clusters that ever had a backup. Like `synod:up`, the rule refers to itself.
      - record: synod:backed_up
        expr: >-
          group by (job) (synod_backup_age_seconds)
          or (last_over_time(synod:backed_up[1d]) and on (job) last_over_time(synod:up[1d]))

      # The record of the last backup is part of the data, so it vanishes only with the data.
      - alert: SynodBackupForgotten
        expr: >-
          synod:backed_up and on (job) (synod_ready == 1)
          unless on (job) (synod_backup_age_seconds or synod_backup_overdue)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} had backups, and now knows of none: it may have lost its data.'
          description: If its keys are gone, restore it. If it is a new cluster on purpose, take a backup.
          runbook: docs/guide/operations.md#backups-have-stopped

      - alert: SynodHistoryCutShort
        expr: max by (job) (synod_history_cut_short) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Undo in {{ $labels.job }} reaches back less than half of timing.historyMs.'
          description: '"synod health" names the limit. Find the writer with "synod load" and limit its rate, or raise the limit.'
          runbook: docs/guide/operations.md#the-history-is-cut-short

      - alert: SynodTokenExpiresSoon
        expr: max by (job) (synod_tokens_expiring) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A token that clients of {{ $labels.job }} use expires soon, or has expired.'
          description: '"synod health" names it. Renew it with "synod access renew NAME --overlap 1h", and give its clients the new secret.'
          runbook: docs/guide/access-control.md#tokens-that-expire

      - alert: SynodPeerRefused
        expr: sum by (job, instance, reason) (rate(synod_peer_refusals_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses a peer: {{ $labels.reason }}.'
          description: A replica has the wrong secret or version, or an unknown client is using the peer port.
          runbook: docs/guide/operations.md#a-peer-cannot-work-with-the-others

      - alert: SynodLogLinesLost
        expr: rate(synod_log_dropped_lines_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is dropping log lines.'
          description: The disk of the log is full, or whatever reads the log has stopped.
          runbook: docs/guide/operations.md#log-lines-are-lost
