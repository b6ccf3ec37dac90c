/**
 * The gRPC health service. As in etcd, an empty service name checks only the process. A named
 * service mirrors `/health`.
 */
import { CODE, Failure } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import type { PortContext } from '../port-context.ts';
import { METHODS } from '../protocol/methods.ts';

const STATUS = { serving: 1, notServing: 2, serviceUnknown: 3 } as const;
const SERVICES: ReadonlySet<string> = new Set(Object.values(METHODS).map(({ service }) => service));
const UNKNOWN_SERVICE = new Failure(CODE.notFound, 'unknown service');
const POLL_MS = 250;

export const HEALTH_SERVICE: Handlers = {
  Check({ service }, call) {
    const status = statusOf(call.port, service);
    if (status === STATUS.serviceUnknown) call.fail(UNKNOWN_SERVICE);
    else call.respond({ status });
  },
  HealthWatch: ({ service }, call) => watch(service, call),
};

/** Why the replica is unhealthy, or an empty string. Kept vague, because anyone may ask. */
export function illnessOf({ isClosing, replica }: PortContext): string {
  const { leader, ready } = replica.status();
  if (leader === undefined) return 'RAFT NO LEADER';
  return ready && !isClosing ? '' : 'NOT READY';
}

function statusOf(port: PortContext, service: string): number {
  if (service !== '' && !SERVICES.has(service)) return STATUS.serviceUnknown;
  const isWell = service === '' ? !port.replica.isRemoved() : illnessOf(port) === '';
  return isWell ? STATUS.serving : STATUS.notServing;
}

function watch(service: string, call: CallOf<'HealthWatch'>): void {
  let told: number | undefined;
  const look = (): void => {
    const status = statusOf(call.port, service);
    if (status !== told) call.send({ status });
    told = status;
  };
  const timer = setInterval(look, POLL_MS);
  call.onEnd(() => clearInterval(timer));
  look();
}
