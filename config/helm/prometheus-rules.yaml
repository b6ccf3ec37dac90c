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

      # A replica that is ready has a leader, even if Prometheus cannot scrape that one.
      - alert: SynodNoLeader
        expr: sum by (job) (synod_leader) == 0 unless on (job) synod_ready == 1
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

      # A replica that ends before it is scraped raises SynodReplicaDown instead.
      - alert: SynodCrashLoop
        expr: changes(process_start_time_seconds[15m]) >= 3 and on (job, instance) synod:up
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps restarting.'
          description: Its log says why it ends. If the log just stops, the system may have killed it for lack of memory.
          runbook: docs/guide/operations.md#a-replica-does-not-respond

      - alert: SynodNotReady
        expr: synod_ready == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot serve.'
          description: >-
            Its /readyz?verbose explains the reasons:
            {{- range printf "synod_not_ready{job=%q,instance=%q}" $labels.job $labels.instance | query }}
            {{ .Labels.code }}{{ end }}
          runbook: docs/guide/operations.md#a-replica-is-not-ready-or-lags

      # A replica that is cut off would blame all others, so it counts only if none is ready.
      - alert: SynodMemberUnreachable
        expr: >-
          min by (job, member) (synod_member_reachable
          unless on (job, instance) (synod_ready == 0 and on (job) synod_ready == 1)) == 0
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
        expr: max by (job, member) (synod_member_lag_slots unless synod_member_reachable == 0) > 1000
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
          or max without (code) (synod_warning{code="disk_slow"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Syncs of {{ $labels.instance }} often take more than 100 ms.'
          description: Unless SynodProcessorSlow fires too, give it a faster disk or one of its own.
          runbook: docs/guide/operations.md#why-is-it-slow

      - alert: SynodProcessorSlow
        expr: >-
          rate(synod_event_loop_delay_seconds_bucket{le="0.1"}[5m])
          / ignoring (le) rate(synod_event_loop_delay_seconds_count[5m]) < 0.99
          or max without (code) (synod_warning{code="processor_slow"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} often stalls for more than 100 ms.'
          description: Give it more CPU time or fewer requests, and check for swapping.
          runbook: docs/guide/operations.md#why-is-it-slow

      # Includes a full disk, since one that alternates between low and full would raise neither alert.
      - alert: SynodDiskLow
        expr: max without (code) (synod_warning{code=~"disk_low|disk_full"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is filling up.'
          description: Enlarge it, or delete keys, before writes are refused.
          runbook: docs/guide/operations.md#a-disk-is-full

      - alert: SynodDiskFull
        expr: synod_warning{code="disk_full"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full.'
          description: If a quorum needs this replica, writes that add data are refused. Enlarge the disk, or delete keys.
          runbook: docs/guide/operations.md#a-disk-is-full

      - alert: SynodMemoryLow
        expr: synod_key_memory_bytes / synod_key_memory_limit_bytes > 0.75
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The keys of {{ $labels.instance }} take {{ $value | humanizePercentage }} of their memory.'
          description: New keys are refused at 90%. Delete keys, or add memory.
          runbook: docs/guide/operations.md#memory-is-full

      - alert: SynodMemoryFull
        expr: synod_warning{code="memory_full"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The memory for keys of {{ $labels.instance }} is full.'
          description: New keys are refused while it votes. Delete keys, or add memory.
          runbook: docs/guide/operations.md#memory-is-full

      - alert: SynodResponseMemoryFull
        expr: max without (code) (synod_warning{code=~"response_memory_low|response_memory_full"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The responses that {{ $labels.instance }} stores for retries fill their memory.'
          description: Writes with a new Idempotency-Key are refused. Add memory, or write more slowly.
          runbook: docs/guide/operations.md#memory-is-full

      - alert: SynodLimitReached
        expr: synod_warning{code="limit_reached"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} turns clients away at a limit.'
          description: '"synod health" names the limit, and "synod load" the callers.'
          runbook: docs/guide/operations.md#a-limit-turns-clients-away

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
          or on (job, instance) synod_warning{code=~"certificate_expiring|certificate_expired"}
        labels: { severity: warning }
        annotations:
          summary: 'A {{ with $labels.port }}{{ . }} {{ end }}certificate of {{ $labels.instance }} expires soon, or has expired.'
          description: Replace its files. The replica reads them within ten seconds.
          runbook: docs/guide/operations.md#renew-the-certificates

      - alert: SynodClientCertificateExpires
        expr: max by (job) (synod_warning{code=~"client_certificate_expiring|client_certificate_expired"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of a client of {{ $labels.job }} expires soon, or has expired.'
          description: '"synod health" names the client. Give it a new certificate.'
          runbook: docs/guide/tls.md#certificates-of-clients

      - alert: SynodCertificateInvalid
        expr: synod_warning{code=~"certificate_(not_yet_valid|wrong_host|without_.*|refused|not_reloaded)"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} has a fault: {{ $labels.code }}.'
          description: '"synod health" names the file, and says what to do.'
          runbook: docs/guide/tls.md#what-errors-mean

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

      # Leaves out the refusals that a starting, busy or stalled replica causes.
      - alert: SynodPeerRefused
        expr: >-
          sum by (job, instance, reason)
          (rate(synod_peer_refusals_total{reason!~"unavailable|tooSlow"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses a peer: {{ $labels.reason }}.'
          description: A replica has the wrong secret or version, or an unknown client is using the peer port.
          runbook: docs/guide/operations.md#a-peer-cannot-work-with-the-others

      - alert: SynodPeerMisconfigured
        expr: synod_warning{code=~"peer_(other_.*|unexpected|needs_tls|refuses_certificate|connection_failed)"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot work with a peer: {{ $labels.code }}.'
          description: '"synod health" names the peer, and says what to do.'
          runbook: docs/guide/operations.md#a-peer-cannot-work-with-the-others

      - alert: SynodClustersMixed
        expr: count by (job) (group by (job, cluster_id) (synod_info{cluster_id!=""})) > 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The replicas of {{ $labels.job }} belong to different clusters.'
          description: synod_info has the cluster of each. Stop those of the wrong one, or scrape each cluster as its own job.
          runbook: docs/guide/operations.md#a-peer-cannot-work-with-the-others

      - alert: SynodDiverged
        expr: synod_warning{code=~"state_differs|log_forked|diverged_data_kept"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The data of {{ $labels.instance }} differs or differed from that of its peers: {{ $labels.code }}.'
          description: Acknowledged writes may be at stake. Delete no data directory, and read "synod health".
          runbook: docs/guide/operations.md#a-replica-has-diverged

      - alert: SynodDirectoryOutdated
        expr: synod_warning{code="directory_outdated"}
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has an outdated data directory, so its peers ignore it.'
          description: Start it with its newest one, or replace it.
          runbook: docs/guide/operations.md#replace-a-replica

      - alert: SynodAccessOpen
        expr: synod_warning{code=~"port_open|access_off|jwt_unused"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} serves clients without TLS or without access control: {{ $labels.code }}.'
          description: '"synod health" says what is missing.'
          runbook: docs/guide/access-control.md#turn-it-on

      - alert: SynodJwtKeysUnavailable
        expr: synod_warning{code="jwt_keys_unavailable"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot load the keys of an issuer of JWTs.'
          description: '"synod health" says why. New keys do not work, and withdrawn ones still do.'
          runbook: docs/guide/access-control.md#sign-in-with-a-jwt

      - alert: SynodSettingsNeedAttention
        expr: synod_warning{code=~"settings_invalid|restart_needed|secret_not_reloaded|jwt_not_reloaded|setting_exceeds_memory|memory_limit_too_high|heap_too_large"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A setting of {{ $labels.instance }} is not in force, or does not fit its memory: {{ $labels.code }}.'
          description: '"synod health" names the setting, and says what to do.'
          runbook: docs/guide/operations.md#look-at-the-cluster

      - alert: SynodSecretChangeUnfinished
        expr: max by (job) (synod_warning{code="peer_old_secret"})
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'Replicas of {{ $labels.job }} still use the previous secret.'
          description: '"synod health" names them. Give them the new one.'
          runbook: docs/guide/operations.md#change-the-secret

      - alert: SynodUpgradeUnfinished
        expr: max by (job) (synod_warning{code=~"upgrade_ready|upgrade_blocked"})
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: 'The upgrade of {{ $labels.job }} has been unfinished for a day.'
          description: '"synod health" says what it waits for. Finish it with "synod upgrade finish".'
          runbook: docs/guide/upgrading.md#upgrade-a-cluster

      - alert: SynodLogLinesLost
        expr: rate(synod_log_dropped_lines_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is dropping log lines.'
          description: The disk of the log is full, or whatever reads the log has stopped.
          runbook: docs/guide/operations.md#log-lines-are-lost
