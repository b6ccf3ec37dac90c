/** A directed world in which things go wrong while the cluster rests (replica/rest.ts). */
import { check } from '../ghost/invariant.ts';
import { isLeading } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

const NOBODY_PAYS = 'L10: no client pays for a rest';
/** More than a failover takes in a cluster that is awake, and less than what is left of a rest. */
const FAILOVER_MS = 750;
const MOMENT_MS = 100;

/** Returns the leader, just after a period of rest has begun. */
function rest(director: Director): SimulatedReplica {
  const { replicas } = director.world;
  const leader = director.settle(replicas);
  director.until('all rest', () => replicas.every(({ host }) => host?.replica?.isResting));
  const beat = (): unknown => without(replicas, leader)[0]?.host?.replica?.core.election.beat;
  const before = beat();
  director.until('the next heartbeat', () => beat() !== before);
  director.wait(MOMENT_MS / 10);
  return leader;
}

function within(director: Director, ms: number, what: string, isDone: () => boolean): void {
  const { runWhile, time } = director.world;
  const untilMs = time.nowMs() + ms;
  runWhile(() => !isDone() && time.nowMs() < untilMs);
  check(isDone(), NOBODY_PAYS, `${what} took more than ${ms} ms`);
}

export const FAILURES_IN_REST: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, network, partitions, plan, replicas } = director.world;
    const followerOf = (leader: SimulatedReplica): SimulatedReplica =>
      director.random.pick(without(replicas, leader));

    let leader = rest(director);
    let isApplied = false;
    clients.write(leader, ({ type }) => (isApplied = type === 'applied'));
    const isKnown = (): boolean => new Set(replicas.map(({ host }) => host?.revision)).size === 1;
    within(director, 2 * MOMENT_MS, 'the news of a write', () => isApplied && isKnown());

    leader = rest(director);
    leader.pause(Number.POSITIVE_INFINITY);
    isApplied = false;
    clients.write(followerOf(leader), ({ type }) => (isApplied = type === 'applied'));
    within(director, FAILOVER_MS, 'a write after the leader froze', () => isApplied);
    leader.wake();

    leader = rest(director);
    director.isolate(leader);
    const others = without(replicas, leader);
    const lateMs = plan.limits.restMs + FAILOVER_MS;
    within(director, lateMs, 'an election that no client asked for', () => others.some(isLeading));
    partitions.mend();

    leader = rest(director);
    const cutOff = followerOf(leader);
    network.cut([[cutOff.id, leader.id]]);
    clients.write(cutOff, () => undefined);
    for (let ms = 0; ms < 3 * lateMs; ms += MOMENT_MS) {
      director.wait(MOMENT_MS);
      check(isLeading(leader), NOBODY_PAYS, 'one cut link deposed the leader');
    }
    network.cut([]);
  },
};
