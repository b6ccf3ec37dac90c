/**
 * A directed world in which a log has no gap, and still cannot stand in for a lost state.
 *
 * A leader that is cut off fills its log with proposals that are never chosen. The others choose
 * other commands for those slots and trim them, so it later gets their state instead. Its next vote
 * records that all these slots are chosen. Then it loses that state. It must fetch one again, and
 * not apply what its log holds.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';
import { appliedBy, idsOf } from '../replica/replica-status.ts';
import { type DirectedWorld, without } from './director.ts';

/** A shorter log is not trimmed, and the old leader's stays shorter. */
const CHAIN_BYTES = 20_000;
const logMargins = { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: CHAIN_BYTES };

export const UNCHOSEN_LOG: DirectedWorld = {
  // Each write gets a slot of its own.
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, logMargins, slotBytes: 1, trimMs: 50 } },
  run(director) {
    const { clients, partitions, plan, replicas } = director.world;
    const former = director.settle(replicas);
    const others = without(replicas, former);
    director.write(former);
    const shared = appliedBy(former);
    partitions.cut('isolated', idsOf([former, ...others]));
    for (let slot = 0; slot < plan.limits.core.proposalWindow; slot += 1) {
      clients.write(former, () => undefined);
    }
    const leader = director.settle(others);
    director.write(leader);
    director.write(leader, 2 * CHAIN_BYTES);
    director.trim(others, shared);
    partitions.mend();
    director.settle(replicas);
    director.write(former);
    former.loseState();
    former.start();
  },
};
