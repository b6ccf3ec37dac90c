/** The services of the etcd port, one a line. Each is made once, and may keep state for all its calls. */
import { AUTH_SERVICE } from './auth-service.ts';
import { clusterService } from './cluster/cluster-service.ts';
import { HEALTH_SERVICE } from './cluster/health-service.ts';
import { maintenanceService } from './cluster/maintenance-service.ts';
import type { MemberUrls } from './cluster/member-urls.ts';
import type { Handlers } from './handlers.ts';
import { kvService } from './kv/kv-service.ts';
import type { RangeCounter } from './kv/range-counter.ts';
import { leaseService } from './leases/lease-service.ts';
import { electionService } from './locks/election-service.ts';
import { lockService } from './locks/lock-service.ts';
import { watchService } from './watch/watch-service.ts';

export interface ServiceParts {
  readonly counter: RangeCounter;
  readonly urls: MemberUrls;
  readonly stateBytes: () => Promise<number>;
}

export function handlersOf(parts: ServiceParts): Handlers {
  return {
    ...watchService(),
    ...leaseService(),
    ...lockService(),
    ...electionService(),
    ...kvService(parts.counter),
    ...clusterService(parts.urls),
    ...maintenanceService(parts.stateBytes),
    ...AUTH_SERVICE,
    ...HEALTH_SERVICE,
  };
}
