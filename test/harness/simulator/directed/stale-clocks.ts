/**
 * Directed worlds in which the clocks of a deposed leader mislead it.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { idsOf, isLeading } from '../replica/replica-status.ts';
import { type DirectedWorld, without } from './director.ts';

/** More slots than the successor has used. */
const STALE_WRITES = 6;
/** Long enough for a write to get a slot of its own. */
const WRITE_GAP_MS = 25;

/**
 * The deposed leader leads again. Its clock ran on during the election that replaced it, while
 * cluster time stood still, so its stamps are ahead of its successor's.
 */
function leadsAgain(staleWrites: number): DirectedWorld {
  return {
    plan: {},
    run(director) {
      const { clients, partitions, plan, replicas } = director.world;
      const former = director.settle(replicas);
      const others = without(replicas, former);
      // Its heartbeats carry the time only once its NOOP is chosen.
      director.write(former);
      former.pause(Number.POSITIVE_INFINITY);
      partitions.cut('isolated', idsOf([former, ...others]));
      const successor = director.settle(others);
      director.write(successor);
      // I24 counts from a write that follows the chosen NOOP, which the first one may not.
      director.write(successor);
      former.wake();
      for (let write = 0; write < staleWrites; write += 1) {
        clients.write(former, () => undefined);
        director.wait(WRITE_GAP_MS);
      }
      director.wait((plan.limits.core.heartbeatTicks + 1) * plan.limits.tickMs);
      partitions.mend();
      successor.host?.transferLeadership(former.id, () => undefined);
      director.until(
        'the former leader leads again',
        () => isLeading(former) && !isLeading(successor),
      );
      director.write(former);
    },
  };
}

/** It has stamped heartbeats that nobody heard. */
export const STALE_HEARTBEATS = leadsAgain(0);

/** It has also stamped commands, which it now inherits from itself. */
export const STALE_COMMANDS = leadsAgain(STALE_WRITES);

const LEASES = { ...DEFAULT_REPLICA_LIMITS.core, leaseGrantMs: 300, leaseDriftPerMille: 50 };
const SET_BACK_MS = 60_000;

/** The leader has a read lease when its wall clock is set back and it freezes. The lease must end. */
export const WALL_CLOCK_SET_BACK: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, core: LEASES } },
  run(director) {
    const { replicas } = director.world;
    const former = director.settle(replicas);
    director.until(
      'the leader has a lease',
      () => former.host?.replica?.requests.readLease.isHeld === true,
    );
    former.clock.setWall(-SET_BACK_MS);
    former.pause(Number.POSITIVE_INFINITY);
    director.write(director.settle(without(replicas, former)));
    former.wake();
  },
};
