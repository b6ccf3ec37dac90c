/**
 * Exports metrics under the names and labels that etcd's dashboard and alerts use, wherever Synod
 * has an equivalent. They appear only on the etcd port's `/metrics` page.
 */
import {
  counter,
  gauge,
  type Labels,
  type Metric,
  type MetricTable,
  MetricSet,
  type Renaming,
} from '../monitoring/metrics/metrics.ts';
import { CODE } from './failures.ts';
import type { Load } from './listener/load.ts';
import type { PortContext } from './port-context.ts';
import {
  grpcPathOf,
  type Method,
  METHOD_NAMES,
  type MethodName,
  METHODS,
} from './protocol/methods.ts';

interface Sources {
  readonly load: Load;
  readonly stateBytes: () => Promise<number>;
  readonly traffic: () => { readonly received: number; readonly sent: number };
}

const GRPC_LABELS = ['grpc_type', 'grpc_service', 'grpc_method'];
const TYPES = { both: 'bidi_stream', responses: 'server_stream', none: 'unary' } as const;
const CODE_NAMES = new Map<number, string>(
  Object.entries(CODE).map(([name, code]) => [
    code,
    code === CODE.ok ? 'OK' : name.replace(/^./, (first) => first.toUpperCase()),
  ]),
);

const calls = (help: string, labelNames: readonly string[], read: Metric['read']): Metric => ({
  type: 'counter',
  help,
  labelNames,
  read,
});

/** Synod metrics that are also exported under an etcd name, keyed by that name. */
const RENAMED: Readonly<Record<string, Renaming>> = {
  etcd_server_is_leader: { from: 'synod_leader' },
  etcd_server_leader_changes_seen_total: { from: 'synod_elections_total' },
  etcd_server_proposals_committed_total: { from: 'synod_chosen_slot' },
  etcd_server_proposals_applied_total: { from: 'synod_applied_slot' },
  etcd_debugging_mvcc_keys_total: { from: 'synod_keys' },
  etcd_debugging_mvcc_current_revision: { from: 'synod_revision' },
  etcd_disk_wal_fsync_duration_seconds: { from: 'synod_log_sync_seconds' },
  etcd_network_peer_round_trip_time_seconds: {
    from: 'synod_peer_round_trip_seconds',
    // Formats a member id in hexadecimal, as etcd does.
    labelsOf: ({ member }) => ({ To: Number(member).toString(16) }),
  },
  grpc_server_handling_seconds: {
    from: 'synod_request_duration_seconds',
    labelsOf({ kind, port }) {
      const method = port === 'etcd' ? METHOD_NAMES.find((name) => name === kind) : undefined;
      return method && labelsOf(method);
    },
  },
};

/** Returns a function that renders this port's `/metrics` page. */
export function metricsPage(
  port: PortContext,
  sources: Sources,
): (namesCallers: boolean) => Promise<string> {
  const { callerMetrics, metrics, pathMetrics } = port.api;
  const own = new MetricSet();
  let stateBytes = 0;
  own.add(tableOf(port, sources, () => stateBytes));
  return async (namesCallers) => {
    stateBytes = await sources.stateBytes();
    const texts = [
      await metrics.text(),
      ...(namesCallers ? [await callerMetrics.text()] : []),
      await pathMetrics.text(),
      await metrics.textOfRenamed(RENAMED),
      await own.text(),
    ];
    return texts.join('\n');
  };
}

function tableOf(
  { replica, version }: PortContext,
  { load, traffic }: Sources,
  stateBytes: () => number,
): MetricTable {
  const size = gauge('Size of the state files.', stateBytes);
  return {
    etcd_server_has_leader: gauge('1 if this replica knows a leader, else 0.', () =>
      Number(replica.leader() !== undefined),
    ),
    etcd_server_version: {
      type: 'gauge',
      help: 'The version of etcd that this port reports.',
      labelNames: ['server_version'],
      read: () => [[{ server_version: version }, 1]],
    },
    etcd_mvcc_db_total_size_in_bytes: size,
    etcd_network_client_grpc_received_bytes_total: counter(
      'Bytes that this port has received.',
      () => traffic().received,
    ),
    etcd_network_client_grpc_sent_bytes_total: counter(
      'Bytes that this port has sent.',
      () => traffic().sent,
    ),
    grpc_server_started_total: calls('Calls that have begun.', GRPC_LABELS, () =>
      METHOD_NAMES.map((method) => [labelsOf(method), load.begun.get(method) ?? 0]),
    ),
    // etcd's dashboard subtracts handled calls from started ones, so every method needs a value.
    grpc_server_handled_total: calls('Calls that have ended.', [...GRPC_LABELS, 'grpc_code'], () =>
      METHOD_NAMES.flatMap((method) =>
        [...new Map([[CODE.ok, 0], ...(load.ended.get(method) ?? [])])].map(
          ([code, count]) =>
            [{ ...labelsOf(method), grpc_code: CODE_NAMES.get(code) ?? '' }, count] as const,
        ),
      ),
    ),
  };
}

function labelsOf(name: MethodName): Labels {
  const { service, streams = 'none' }: Omit<Method, 'streams'> & { streams?: keyof typeof TYPES } =
    METHODS[name];
  return {
    grpc_type: TYPES[streams],
    grpc_service: service,
    grpc_method: grpcPathOf(name).split('/')[2] ?? name,
  };
}
