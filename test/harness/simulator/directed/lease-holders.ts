/**
 * Directed worlds in which the holder of a read lease falls silent, and the others replace it as
 * early as they can. Its lease must have ended by then.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

/** Longer than an election timeout, so that only the lease delays the next election. */
const LEASE_MS = 800;
const core = { ...DEFAULT_REPLICA_LIMITS.core, leaseGrantMs: LEASE_MS };

type Strike = (
  holder: SimulatedReplica,
  others: readonly SimulatedReplica[],
  director: Director,
) => void;

function replacedAfter(strike: Strike): DirectedWorld {
  return {
    plan: { limits: { ...DEFAULT_REPLICA_LIMITS, core } },
    run(director) {
      const { replicas } = director.world;
      // A plan may turn off the leases of the last replica.
      const holder = director.random.pick(replicas.slice(0, -1));
      const others = without(replicas, holder);
      // A replica that has just started takes over from nobody.
      director.wait(LEASE_MS);
      director.handOver(replicas, holder);
      director.until(
        'the leader has a lease',
        () => holder.host?.replica?.requests.readLease.isHeld === true,
      );
      strike(holder, others, director);
      director.isolate(holder);
      director.settle(others);
      director.wait(LEASE_MS / 4);
      holder.wake();
    },
  };
}

export const HOLDER_DISCONNECTS = replacedAfter((holder, others, director) => {
  const { network, plan } = director.world;
  holder.pause(Number.POSITIVE_INFINITY);
  // Its last heartbeat arrives first.
  director.wait(plan.limits.tickMs);
  for (const { id } of others) network.closeLink(id, holder.id);
});

export const GRANTERS_RESTART = replacedAfter((holder, others) => {
  holder.pause(Number.POSITIVE_INFINITY);
  for (const replica of others) {
    replica.crash('kill');
    replica.start();
  }
});

/** Its monotonic clock stops too. */
export const HOLDER_SUSPENDED = replacedAfter((holder) => holder.standStill(3 * LEASE_MS));

/** It freezes while grants are on their way, and receives them when another replica has a lease. */
export const LATE_GRANTS = replacedAfter((holder, others, director) => {
  const { network, plan } = director.world;
  const heartbeatMs = core.heartbeatTicks * plan.limits.tickMs;
  const links = others.map(({ id }) => network.link(id, holder.id));
  for (const link of links) link.calmMs += 2 * heartbeatMs;
  director.wait(2 * heartbeatMs);
  holder.pause(Number.POSITIVE_INFINITY);
  for (const link of links) link.calmMs -= 2 * heartbeatMs;
});
