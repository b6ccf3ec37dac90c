/** The metrics that are read from a replica and its process at each scrape. */
import type { Validity } from '../../certificates/validity.ts';
import type { ReplicaApi, ReplicaStatus } from '../../host/api.ts';
import { hasCode, isNotice } from '../../notices/notice.ts';
import { usableBytesOf } from '../../replica/capacity/memory-shares.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DiskMonitor } from '../../storage/directory/disk-monitor.ts';
import { counter, gauge, labelled, type MetricTable, MS_PER_S } from './metrics.ts';

const US_PER_S = 1_000_000;
const BY_MEMBER = { type: 'gauge', label: 'member' } as const;
const BY_CODE = { type: 'gauge', label: 'code' } as const;

export function statusMetrics(replica: ReplicaApi): MetricTable {
  const status = () => replica.status();
  // The status of a starting replica has zeros, which would look like lost data.
  const progress = (help: string, read: (known: ReplicaStatus) => number) =>
    gauge(`${help} Absent while the replica starts.`, () => {
      const current = status();
      return current.role === 'starting' ? undefined : read(current);
    });
  return {
    synod_ready: gauge('1 if this replica can serve requests, else 0.', () =>
      Number(status().ready),
    ),
    synod_not_ready: labelled(
      BY_CODE,
      '1 for each reason why this replica is not ready. Absent while it is ready.',
      () => byCode(status().reasonCodes),
    ),
    synod_warning: labelled(
      BY_CODE,
      '1 for each kind of warning that this replica has. Absent without warnings.',
      () => byCode(status().warningCodes.flatMap((one) => [one, one.values.note])),
    ),
    synod_leader: gauge('1 if this replica is the leader, else 0.', () => {
      const { reasonCodes, role } = status();
      return Number(role === 'leader' && !hasCode(reasonCodes, 'stopped'));
    }),
    synod_ballot_round: progress(
      'Round of the highest ballot that this replica has promised.',
      ({ ballot }) => ballot.round,
    ),
    synod_epoch: progress('Epoch of the membership that this replica uses.', ({ epoch }) => epoch),
    synod_chosen_slot: progress(
      'Last slot up to which this replica knows every slot to be chosen.',
      ({ chosenUpTo }) => chosenUpTo,
    ),
    synod_applied_slot: progress(
      'Last slot that this replica has applied.',
      ({ appliedUpTo }) => appliedUpTo,
    ),
    synod_log_floor_slot: progress(
      'Last slot that has been removed from the log of this replica.',
      ({ floor }) => floor,
    ),
    synod_revision: progress(
      'Revision of the store. It can jump, as in a restore, so take no rate of it.',
      ({ revision }) => revision,
    ),
    synod_cluster_time_seconds: progress(
      'Cluster time, by which keys and leases expire.',
      () => replica.clusterTimeMs() / MS_PER_S,
    ),
    synod_member_lag_slots: labelled(
      BY_MEMBER,
      'Chosen slots that a member has not applied yet.',
      () => status().members.map(({ id, lag }) => [id, lag]),
    ),
    synod_member_reachable: labelled(
      BY_MEMBER,
      '1 if this replica can reach the member, else 0.',
      () => status().members.map(({ id, reachable }) => [id, Number(reachable)]),
    ),
    synod_member_read_lease_held: labelled(
      BY_MEMBER,
      '1 if the member holds its read lease, else 0. Absent if its read lease is off.',
      () =>
        status()
          .members.filter(({ readLeaseMs }) => readLeaseMs > 0)
          .map(({ holdsReadLease, id }) => [id, Number(holdsReadLease)]),
    ),
    process_start_time_seconds: gauge(
      'When the process started, in seconds since 1970.',
      () => performance.timeOrigin / MS_PER_S,
    ),
    process_resident_memory_bytes: gauge('Resident memory of the process.', () =>
      process.memoryUsage.rss(),
    ),
    process_cpu_seconds_total: counter('CPU time used by the process.', () => {
      const { system, user } = process.cpuUsage();
      return (system + user) / US_PER_S;
    }),
  };
}

/** Only the codes: texts and values can name files, keys and tokens. */
function byCode(notices: readonly unknown[]): readonly (readonly [string, number])[] {
  return [...new Map(notices.filter(isNotice).map(({ code }) => [code, 1]))];
}

interface Server {
  readonly replica: Pick<ReplicaApi, 'status'>;
  readonly version: string;
  readonly diskSpace: Pick<DiskMonitor, 'measuredBytes' | 'spareBytes'>;
  readonly memoryBytes: number;
}

/** Metrics of the server around the replica. It has them while the replica starts, too. */
export function serverMetrics({ diskSpace, memoryBytes, replica, version }: Server): MetricTable {
  return {
    synod_info: {
      type: 'gauge',
      help: 'Always 1. The labels say which replica this is. `cluster_id` is empty until it has joined.',
      labelNames: ['cluster_id', 'member', 'version'],
      read() {
        const { clusterId = '', replicaId } = replica.status();
        return [[{ cluster_id: clusterId, member: replicaId, version }, 1]];
      },
    },
    synod_disk_free_bytes: gauge(
      'Free space on the disk of the data directory.',
      () => diskSpace.measuredBytes,
    ),
    synod_disk_spare_bytes: gauge(
      'Disk space that is left for data: the free space less the hard watermark and its margins.',
      () => (diskSpace.measuredBytes === undefined ? undefined : diskSpace.spareBytes),
    ),
    synod_memory_limit_bytes: gauge('Memory limit of the process.', () => memoryBytes),
  };
}

export type { Validity };

/** Metrics for each port's certificate dates. The etcd port uses the client port's certificate. */
export function certificateMetrics(read: () => Readonly<Record<string, Validity>>): MetricTable {
  const date = (field: keyof Validity, what: string) =>
    labelled(
      { type: 'gauge', label: 'port' },
      `When the certificate of a port ${what}, in seconds since 1970. If a CA that the port needs expires earlier, this is the CA's date.`,
      () => Object.entries(read()).map(([port, dates]) => [port, dates[field] / MS_PER_S]),
    );
  return {
    synod_certificate_valid_from_seconds: date('validFromMs', 'became valid'),
    synod_certificate_valid_until_seconds: date('validUntilMs', 'expires'),
  };
}

/** Metrics of the running replica. They have no value while no replica is running. */
export function runningMetrics(host: { readonly replica: Replica | undefined }): MetricTable {
  const late = 'After a start or a snapshot it is absent until the state has been read once.';
  return {
    synod_resubmitted_writes_total: counter(
      'Writes that this replica submitted again after a change of leader.',
      () => host.replica?.resubmittedWrites,
    ),
    synod_leader_timeout_seconds: gauge(
      'Adaptive election timeout: how long this replica waits for a silent leader.',
      () =>
        host.replica === undefined
          ? undefined
          : host.replica.health.adaptiveTimeout.timeoutMs / MS_PER_S,
    ),
    synod_resting: gauge(
      '1 while the cluster rests: nothing is stuck, and heartbeats are rare.',
      () => host.replica && Number(host.replica.isResting),
    ),
    synod_keys: gauge(`Keys in the store. ${late}`, () => host.replica?.store.size.keys),
    synod_data_bytes: gauge(
      'Size of all keys with their current values and metadata. An estimate of their disk ' +
        `space. ${late}`,
      () => host.replica?.store.size.bytes,
    ),
    synod_history_bytes: gauge(
      'Size of the older values that are kept, as of the last flush. An estimate of their disk space.',
      () => host.replica?.store.historyBytes,
    ),
    synod_key_memory_bytes: gauge(
      'Memory used by keys, including deleted keys that are still in the history.',
      () => host.replica?.health.memoryPressure.shares.keyBytes,
    ),
    synod_key_memory_limit_bytes: gauge(
      'Memory limit for keys. New keys are refused at 90% of it.',
      () => host.replica?.health.memoryPressure.limitBytes,
    ),
    synod_key_memory_free_bytes: gauge('Memory that is left until new keys are refused.', () => {
      const memory = host.replica?.health.memoryPressure;
      return memory && Math.max(0, usableBytesOf(memory.limitBytes) - memory.shares.chargedBytes);
    }),
    synod_stored_responses: gauge(
      'Responses that are stored for retries with an Idempotency-Key.',
      () => host.replica?.health.memoryPressure.shares.responses,
    ),
    synod_response_memory_bytes: gauge(
      'Memory used by stored responses.',
      () => host.replica?.health.memoryPressure.shares.responseBytes,
    ),
    synod_response_memory_limit_bytes: gauge(
      'Memory limit for stored responses. Above it, puts with a new Idempotency-Key are refused.',
      () => host.replica?.health.memoryPressure.shares.responseLimitBytes,
    ),
    synod_log_bytes: gauge(
      'Size of the records in the log. An estimate of their disk space.',
      () => host.replica?.log.bytes,
    ),
  };
}
