/** The etcd port's metrics. Both client ports export them along with the replica's metrics. */
import { gauge, type MetricTable } from '../monitoring/metrics/metrics.ts';
import type { Listener } from './listener/listener.ts';
import type { Load } from './listener/load.ts';
import type { PortContext } from './port-context.ts';

export function metricsOf(port: PortContext, load: Load, listener: Listener): MetricTable {
  return {
    synod_etcd_connections: gauge('Connections to the etcd port.', () => listener.connections),
    synod_etcd_requests: gauge('Calls in flight on the etcd port.', () => port.inFlight.requests),
    synod_etcd_streams: gauge(
      'Open streams on the etcd port, and calls that wait for a lock or an election.',
      () => port.longLived.size,
    ),
    synod_etcd_request_bytes: gauge(
      'Bytes of requests to the etcd port held in memory.',
      () => port.inFlight.bodyBytes,
    ),
    synod_etcd_unsent_bytes: gauge(
      'Bytes of responses on the etcd port that clients have not read yet.',
      () => load.unsentBytes,
    ),
    synod_etcd_calls_total: {
      type: 'counter',
      help: 'Calls that have ended on the etcd port, by method and gRPC status code.',
      labelNames: ['method', 'code'],
      read: () =>
        [...load.ended].flatMap(([method, codes]) =>
          [...codes].map(([code, count]) => [{ method, code }, count] as const),
        ),
    },
  };
}
