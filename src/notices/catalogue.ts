/**
 * The code of every warning, reason for not being ready and refusal, with its English text. `{name}`
 * declares a value. Programs rely on the codes and on the names of their values, so these never
 * change. A new code also needs a Chinese text in the web UI, and an entry in docs/guide/codes.md.
 */
import { ALARMS } from '../paxos/alarms.ts';
import { ROLE_CAUSES } from '../paxos/leadership/role-causes.ts';

export const SUSPECT_ADVICE =
  'the replica may have forgotten votes, so it no longer votes. It rejoins the cluster by itself once the leader can reach a quorum of the other replicas';

export const CATALOGUE = {
  // Not ready: before the replica belongs to a cluster.
  awaiting_members:
    'the cluster is not founded yet: waiting for replica {replicas}. If the cluster exists already, add this replica to it with "synod members add"',
  awaiting_versions:
    'the cluster is not founded yet: waiting for the version of replica {replicas} at {peerUrls}',
  awaiting_founder:
    'waiting for replica {replica} to found the cluster; its /v1/cluster or /readyz says what it is waiting for',
  awaiting_admission:
    'the data directory is empty and mayFound is off, so this replica waits until a running cluster admits it. If it is new, add it with "synod members add". If most replicas have lost their data, nothing is replaced automatically: restore a backup or recover the cluster, as docs/guide/backup.md describes',
  data_missing:
    'the data directory is empty, but this replica belongs to cluster {clusterId}, so it founds no other and waits for that one. If a disk is not mounted, mount it and restart the replica. If most replicas have lost their data, restore a backup or recover the cluster, as docs/guide/backup.md describes. To start an empty cluster on purpose, delete {file} on every machine, and restart the replicas',
  awaiting_rejoin:
    "this member has lost its data directory. It rejoins as soon as a leader with autoRejoin has a quorum of other voters that are up to date. If the leader refuses it, as for a full disk, the leader's log says why. If most replicas have lost their data, nothing is replaced automatically: restore a backup or recover the cluster, as docs/guide/backup.md describes",
  refused_until_added:
    'replica {replica} of cluster {clusterId} refused this replica: {cause}. To let it join, add it like a new replica, with "synod members add"',
  refused_until_replaced:
    'replica {replica} of cluster {clusterId} refused this replica: {cause}. If it was removed from the cluster, add it like a new replica. To use this empty replica as the replacement, run: {command}',

  // Not ready: while it starts, or repairs its data.
  opening: 'opening the log and the state',
  awaiting_disk_space:
    'the disk is full, so the replica has stopped. Free some space or inodes on the disk of its data directory, and it goes on by itself',
  checking_state: 'checking the state on the disk',
  installing_snapshot: 'restarting from a downloaded snapshot',
  diverged: 'it has diverged from the cluster; setting its data aside',
  replacing_state: 'its state was damaged or wrong; fetching a new copy from a peer',
  fetching_first_state: 'joining in epoch {epoch}; fetching the state from a peer',
  missed_epoch: 'epoch {epoch} began while it was offline; fetching the state from a peer',
  missing_base:
    'its state ends at slot {slot}, but the state that was installed at slot {base}, or had diverged there, is missing; fetching the state from a peer',
  missing_slots:
    'its state ends at slot {slot}, but its log begins above slot {floor}; fetching the state from a peer',

  // Not ready: while it takes over the data of an old version.
  conversion_needs_disk:
    'converting its data from an old format needs {diskMiB} MiB of disk space. Nothing has changed. Free {moreMiB} MiB more, which includes the space that a replica always keeps free, and it goes on by itself',
  conversion_needs_memory:
    'converting its data from an old format needs {memoryMiB} MiB of memory for keys, but it has {keyMemoryMiB} MiB. Nothing has changed. Give it more memory and restart it',
  upgrade_waits:
    'its cluster is too old for a rolling upgrade, so it leaves its data unchanged until {missing} more of the replicas {replicas} can convert theirs to version {version}. Either start all replicas with this version: that pauses the service, and then the only way back is a backup. Or, without a pause, start the old version here again, upgrade to 0.8.0, run "synod upgrade finish", and wait until no migration is left. If one of them already runs this version, its log says what it lacks. If too few still have their data, use "synod recover"',
  converting: 'converting its data from an old format: {percent} % done',
  raising_level: 'the cluster is at the old level {level}, which its next leader raises',

  // Not ready: while it runs.
  removed:
    'removed: this replica has not been a member of its cluster since epoch {epoch}; shut it down once the other replicas have a leader in that epoch',
  suspect: `suspect: {cause}; ${SUSPECT_ADVICE}`,
  joining: 'joining: it has no vote until the leader has promoted it',
  in_doubt: 'its state is in doubt until a majority shares it; start all voters',
  closing: 'shutting down',
  stopped: 'stopped after an error; see the log for details',
  disk_hung: 'the disk has not answered for several seconds',
  quorum_disks_hung:
    'too few voters can write: the disk has not answered for several seconds at replica {replicas}',
  no_leader: 'no leader is known',
  too_far_behind: 'too far behind for the logs of its peers; fetching a snapshot from one of them',
  catching_up: 'catching up from slot {slot} to {goal}',
  behind: 'catching up',
  report_missing: 'it is heard, but does not answer its peers; check the network to its peer port',
  unheard: 'the leader does not hear this replica; check the network from here to its peer port',
  access_required:
    'other machines can reach this replica, and its cluster has access control off, so it serves nobody without a token. Turn access control on, or restart the replica with listen.client.open set to true',

  // Warnings: the cluster.
  voters_missing:
    'voters that do not answer: {silent}; that cannot vote: {suspect}; {spare} more may fail',
  upgrade_ready:
    'the upgrade is unfinished: the cluster is at level {level} of {newest}. Every replica supports level {newest}; finish the upgrade with "synod upgrade finish"',
  upgrade_blocked:
    'the upgrade is unfinished: the cluster is at level {level} of {newest}. {cause}; then finish the upgrade with "synod upgrade finish"',
  read_lease_missing: 'replica {replica} stays without its read lease',
  state_differs: 'its state differs from that of replica {replicas} at slot {slots}',
  log_forked:
    'the log of replica {replica} differs from that of replica {replicas}; each may hold acknowledged writes, so delete no data directory, and start all voters',
  diverged_data_kept:
    'replica {replica} had diverged from the cluster, which may lack acknowledged writes that {folder} holds; read that folder with "synod recover --dir", then move it away or delete it',
  directory_outdated:
    'replica {replica} has an outdated data directory, so its peers ignore it. Start it with its newest one, or start it empty and run "synod members replace"',
  backup_overdue:
    'backups have stopped: the last good one is from {time}. Check that "synod backup" is running, and read its log',
  backup_in_future:
    'the last backup is dated in the future ({time}), so its age is unknown. Check the clocks of the replicas, and run "synod backup"',
  destination_overdue:
    'backups have stopped at {destination}: the last good one is from {time}. Check that "synod backup" is running, and read its log. If they ended on purpose, run "synod backup retire"',
  destination_failing:
    'no backup to {destination} has succeeded since the first attempt at {time}. Read the log of "synod backup". If it was a mistake, run "synod backup retire"',
  destination_in_future:
    'the last backup to {destination} is dated in the future ({time}), so its age is unknown until the next one. Check the clocks of the replicas',
  backup_missing: 'this cluster has had no backup since it was restored: run "synod backup"',
  replica_not_ready: 'replica {replica} is not ready: {causes}',

  // Warnings: resources.
  disk_low: 'the disk is filling up: free space is below the soft watermark',
  disk_full:
    'the disk is nearly full: free space is below the hard watermark. If a quorum needs this replica, writes that add data are refused until space is freed; deletes are still accepted',
  disk_slow:
    'the disk of replica {replica} is too slow: syncs of its log take 100 ms or more, and writes wait for them. Give it a faster disk, or move other programs off this one',
  processor_slow:
    'the processor of replica {replica} is too slow: the process stalls for 100 ms or more at a time. Give it more CPU time or fewer requests, and check that its machine does not swap',
  memory_low:
    'the memory for keys is filling up, and new keys will be refused when it is nearly full: delete keys, or restart the replicas with more memory (limits.memoryBytes)',
  memory_full:
    'the memory for keys is nearly full, so new keys are refused while this replica votes: delete keys, or restart the replicas with more memory (limits.memoryBytes)',
  response_memory_low:
    'the responses stored for retries fill their share of the memory, so puts and increments with a new `Idempotency-Key` are refused while this replica votes',
  response_memory_full:
    'the responses stored for retries fill their share of the memory, so all writes with a new `Idempotency-Key` are refused while this replica votes',
  limit_reached:
    'replica {replica} turns clients away at the limit {limit} of the {ports} port: {detail}',
  history_limited:
    'undo reaches back less than half of timing.historyMs, because the history has filled {setting}. Find the writer with "synod load" and limit its rate, or raise that setting',
  history_lacks_disk:
    'undo reaches back less than half of timing.historyMs, because history was dropped to free disk space. Give the replica a larger disk',
  history_lacks_memory:
    'undo reaches back less than half of timing.historyMs, because history was dropped to free memory. Raise limits.memoryBytes',
  quotas_nearly_full: '{count} quotas are at least {percent}% used: {prefixes}',

  // Warnings: settings.
  settings_invalid:
    'the configuration has become invalid, so this replica would not start again: {detail}',
  restart_needed: 'restart this replica to apply the change of {settings}',
  members_ignored:
    '`members` in the configuration is ignored: the stored members are {replicas} at {peerUrls}',
  setting_exceeds_memory:
    '{setting} is more than a quarter of the memory limit of {limitMiB} MiB, so the replica may exceed that limit: lower or remove the setting',
  memory_limit_too_high:
    'limits.memoryBytes is {limitMiB} MiB, but the system allows only {allowedMiB} MiB, so the replica may be killed: lower or remove the setting',
  heap_too_large:
    'Node has sized its heap for {assumedMiB} MiB, so garbage may exceed the memory limit of {limitMiB} MiB: put the limit on the replica\'s own cgroup, or start it with NODE_OPTIONS="{nodeOptions}"',

  // Warnings: access and certificates.
  port_open: 'other machines can reach the {name} port, {port}, without {settings}',
  access_off:
    'clients need no token, although this replica has an admin token: an admin has turned access control off. Turn it on with PUT /v1/access and {"enabled":true}',
  token_expiring:
    'the token "{name}" is in use, and expires soon: "synod access" shows when. Run "synod access renew {name} --overlap 1h", and give its clients the new secret',
  old_secret_expiring:
    'an old secret of the token "{name}" is still in use, and expires soon: give its clients the new one',
  token_expired:
    'the token "{name}" has expired, and its clients are refused: run "synod access renew {name}", and give them the new secret',
  old_secret_expired:
    'an old secret of the token "{name}" has expired, and its clients are refused: give them the new one',
  certificate_expiring: '{setting}: the certificate of {subject} in {file} expires on {time}',
  certificate_expired: '{setting}: the certificate of {subject} in {file} expired on {time}',
  certificate_not_yet_valid:
    '{setting}: the certificate of {subject} in {file} is not valid before {time}',
  certificate_wrong_host:
    '{setting}: the certificate in {file} is for {names}, but others connect to {host}: make one with this name',
  certificate_without_alt_name:
    '{setting}: the certificate in {file} names {host} only as its common name, which etcdctl and browsers refuse: make one with a subjectAltName',
  certificate_without_issuer:
    "{setting}: the first certificate in {file} comes from {issuer}, but its issuer is not in the file: append that CA's certificate",
  certificate_refused: '{setting}: {detail}',
  client_certificate_expiring: 'the client certificate of {subject} expires on {time}',
  client_certificate_expired: 'the client certificate of {subject} expired on {time}',
  jwt_keys_unavailable:
    'the keys of the issuer {issuer} cannot be loaded: {detail}. Known keys that keep working: {keys}',
  jwt_not_reloaded:
    '{detail}; this replica keeps its issuers and their rules until the next SIGHUP',
  jwt_unused:
    'jwt.issuers is set, but access control is off, so clients need neither a JWT nor a token. Set adminTokenFile, or turn it on again',
  secret_not_reloaded: '{detail}',
  certificate_not_reloaded: '{detail}',

  // Warnings: peers.
  peer_old_secret: 'replicas {replicas} still use the previous secret of the cluster',
  peer_other_secret:
    '{peer} has another secret: start all replicas of the cluster with the same one',
  peer_other_version: '{peer} runs an incompatible version: upgrade the older replica',
  peer_other_cluster:
    '{peer} belongs to another cluster: check its data directory and the addresses of the members',
  peer_unexpected:
    '{peer} is not the replica that is expected there: check the addresses of the members',
  peer_needs_tls: '{peer} only accepts TLS: change its peerUrl to https://',
  peer_refuses_certificate:
    '{peer} refuses the certificate of this replica: check tls.peer.certFile here and tls.peer.caFile there',
  peer_connection_failed: '{peer} {detail}',

  // Warnings about a change of members or leader.
  member_disk_low: 'the disk of replica {replica} is nearly full',
  member_other_version:
    'replica {replica} runs version {version}, and the leader runs {leaderVersion}',
  member_clock_differs:
    "the wall clock of replica {replica} differs from the leader's by {seconds} s",
  leader_leaves: 'replica {replica} is the leader; another one will be elected',
  quorum_disks_full: 'writes that add data will be refused: the disk of replica {replicas} is full',
  no_spare_for_writes: 'the cluster will stop if any voter fails',
  no_spare_for_elections: 'no new leader can be elected if any voter fails',
  change_stalls_writes:
    'this change stalls writes for up to {stallMs} ms, because replica {replicas} has its read lease on and does not follow the leader',
  priority_without_vote:
    'replica {replica} has no vote, so its priority has no effect until it is promoted',
  priority_undoes_transfer:
    'replica {preferred} has a higher priority, so it takes over from replica {replica} whenever it is healthy; to prevent that, run "synod members priority {replica} {priority}"',
  already_leader: 'replica {replica} is already the leader',
  successor_unreachable: 'this replica cannot reach replica {replica}, so the transfer may fail',
  member_down: 'replica {replica} does not answer; start it, or take it off the list',

  // Refusals of a change of members or leader.
  member_silent:
    'replica {replica} did not answer at {peerUrl}; check that it runs there with this id, with the same version of the peer protocol and with the secret of this cluster',
  cluster_would_stop:
    'the cluster would stop: of the voters {voters}, the leader can only reach {reachable}, and {needed} are needed',
  change_overtaken: 'another membership change came first; try again',
  membership_invalid: 'the new membership would be invalid: {detail}',
  not_a_member: 'replica {replica} is not a member of the cluster',
  already_member: 'replica {replica} is already a member',
  already_voter: 'replica {replica} is already a voter',
  already_replacing: 'replica {by} is already replacing replica {replica}',
  already_at_address: 'replica {replica} already has this address',
  already_at_level: 'the cluster is already at level {level}',
  nothing_to_replace:
    'replica {replica} still has its data directory, so there is nothing to replace',
  client_url_shared: 'replicas {replicas} would have the same clientUrl',
  directory_unknown: 'replica {replica} did not answer, so its data directory is not known',
  directory_superseded:
    'replica {replica} is a member with another data directory (incarnation {incarnation})',
  directory_not_moved:
    'the replica that answers at the new address does not have the data directory of replica {replica}',
  member_other_cluster:
    'replica {replica} belongs to cluster {otherClusterId}, not to {clusterId}; start it with an empty data directory',
  member_disk_full: 'the disk of replica {replica} is full; free some space first',
  member_too_old:
    'replica {replica} runs version {version}, which does not support level {level} of this cluster; install version {neededVersion} or later there',
  member_suspect:
    'replica {replica} may have forgotten votes; wait until it has rejoined, or replace it',
  member_unreachable: 'the leader cannot reach replica {replica}',
  member_behind:
    'replica {replica} is {lag} slots behind; it can become a voter when it is at most {maxLag} behind',
  versions_unknown:
    'replica {replicas} does not answer, so its version is not known; start it, or remove it from the cluster',
  versions_too_old:
    'replica {replicas} runs version {versions}; upgrade to version {neededVersion} or later first',
  read_lease_too_short: 'a read lease of {lengthMs} ms is too short: use at least {minMs} ms',
  read_lease_too_long:
    'a read lease of {lengthMs} ms is longer than the {maxMs} ms that timing.requestMs allows',
  not_joined: 'this replica has not joined its cluster yet',
  not_a_voter: 'replica {replica} is not a voter: only a voter can lead',
  successor_suspect:
    'replica {replica} may have lost votes: it cannot vote or lead until it has rejoined the cluster',
  successor_behind:
    'replica {replica} needs a snapshot: wait until it has caught up, or choose another replica',
  successor_disk_hung:
    'the disk of replica {replica} does not answer in time: check that disk, or choose another replica',
  election_impossible:
    'an election needs {needed} voters, and only {able} can take part, so the cluster would be left without a leader; bring back those that "synod health" names',
  transfer_timed_out: 'replica {replica} did not take over in time',

  // Refusals of access.
  right_missing: 'this token lacks the right "{right}": GET /v1/access/self lists its rules',
  token_unchecked:
    'this replica cannot check the token, because it was removed from its cluster or has lost touch with it: use another replica',
  jwt_expired: 'the JWT has expired: get a new one from its issuer',
  access_must_stay:
    'other machines can reach this replica, so access control stays on. If they may read and change all data, first restart every replica with listen.client.open set to true',
  admin_token_missing:
    'this replica has no admin token: set `adminTokenFile` or SYNOD_ADMIN_TOKEN and restart it first',

  // Events, causes and notes.
  stranger: 'replica {replica} is not a member',
  directory_lost:
    'replica {replica} is already a member with another data directory; the one it has now is empty or belongs to another replica. Restore its own data directory, or replace replica {replica} by a new member',
  rejoining_without_data:
    'this data directory is outdated: replica {replica} has another one in epoch {epoch}. The replica will rejoin without its data, and keep that in {folder} until you delete it',
  rejoin_refused: 'replica {replica} cannot rejoin: {cause}',
  rejoin_lacks_voters:
    'the quorums need {needed} voters, and only {able} answer; start the others or, if a quorum needs every voter, run "synod members replace"',
  address_unreached:
    'no peer has reached this process at the address of its member. Start the other replicas; if the address has changed, run "synod members move"; if this data directory is a copy, stop this process',
  divergence_found: 'diverged: {cause}; setting its data aside, and fetching the state from a peer',
  log_differs_from_leader: 'its log differs from that of the leader at slot {slot}',
  log_differs_from_majority:
    'its log differs from that of replica {replica} at slot {slot}, and a majority holds that history',
  log_differs_from_snapshot: "its log differs from a peer's snapshot at slot {slot}",
  log_behind_witness:
    'its log ends at write {sequence}, but the witness file says that write {witnessed} was durable',
  log_behind_peer:
    'its log ends at write {sequence}, but replica {replica} knows that write {witnessed} was durable',
  log_write_failed: 'a write of its log failed: {detail}',
  log_lacks_command:
    'the command of slot {slot} is missing in its log, which says that it was chosen',
  log_damaged: '{detail}',
  cause_unreadable: 'the reason is unknown, because {file} is damaged',
  state_unreadable: '{detail}',
  state_set_aside: 'the state on the disk was damaged, and was moved aside',
  state_salvageable:
    'its own state was damaged and was moved aside; if no peer has a complete one, `synod recover` can read what is left of it',
  state_not_offered: 'peers cannot fetch its state either: {cause}',
  other: '{detail}',

  ...ALARMS,
  ...ROLE_CAUSES,
} as const;
