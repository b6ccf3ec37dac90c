/** Directed worlds in which two replicas want to lead. */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { check } from '../ghost/invariant.ts';
import { LivenessBounds } from '../liveness/bounds.ts';
import { awaitSlowElection } from '../liveness/slow-disks.ts';
import { idsOf } from '../replica/replica-status.ts';
import { type DirectedWorld, without } from './director.ts';

/** In timeouts. An election would have begun by then. */
const PEACE_TIMEOUTS = 4;

/**
 * The leader freezes and is cut off, and the others elect a new one. It comes back in the belief
 * that it leads, and its heartbeats are refused. The others are well, so no election may follow.
 */
export const LEADER_RETURNS: DirectedWorld = {
  plan: {},
  run(director) {
    const { ghost, partitions, plan, replicas } = director.world;
    const { timeoutMs } = new LivenessBounds(plan);
    const former = director.settle(replicas);
    const others = without(replicas, former);
    former.pause(Number.POSITIVE_INFINITY);
    partitions.cut('isolated', idsOf([former, ...others]));
    director.write(director.settle(others));
    director.wait(director.random.next() * timeoutMs);
    const { leaders } = ghost;
    partitions.mend();
    former.wake();
    director.wait(PEACE_TIMEOUTS * timeoutMs);
    const changes = ghost.leaders - leaders;
    check(
      changes === 0,
      'L3: a returning replica does not depose the leader',
      `${changes} changes`,
    );
  },
};

/** In timeouts: longer than a leader waits for its quorum and then for its next campaign. */
const SLOW_OPERATION = 3;

/**
 * Two replicas reach each other only through a third, whose disk is slow. One of them only leads if
 * it waits for the third's promise for longer than a write takes. The timeouts are fixed, so that
 * only failed campaigns make it more patient. The third cannot campaign: it would win, because it
 * does not count the time of its own writes.
 */
export const SLOW_GO_BETWEEN: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, maxTimeoutFactor: 1, diskTimeoutMs: 5_000 } },
  run(director) {
    const { world } = director;
    const { network, partitions, plan, record, replicas } = world;
    const { timeoutMs } = new LivenessBounds(plan);
    const leader = director.settle(replicas);
    const middle = director.random.pick(without(replicas, leader));
    const links = without(replicas, middle).map(({ id }) => network.link(middle.id, id));
    for (const link of links) link.mutedType = 'checkCampaign';
    const { calmMs } = middle.disk;
    middle.disk.calmMs = SLOW_OPERATION * timeoutMs;
    record('fault', `each disk operation of replica ${middle.id} takes ${middle.disk.calmMs} ms`);
    partitions.cut('chain', idsOf([leader, middle, ...without(replicas, leader, middle)]));
    leader.crash('kill');
    leader.start();
    awaitSlowElection(world, replicas, timeoutMs);
    middle.disk.calmMs = calmMs;
    for (const link of links) link.mutedType = undefined;
  },
};
