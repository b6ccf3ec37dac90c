/**
 * L2 for reads over links that are slow but healthy. Confirmations arrive after they were asked for
 * again, and must still count. test/replica/thorough/slow-links.test.ts compares single reads and writes.
 */
import { isNoopChosen } from '../../../../src/paxos/core-state.ts';
import { check } from '../ghost/invariant.ts';
import type { Plan } from '../plan/plan.ts';
import { idsOf, isLeading, isReady, reasonsOf } from '../replica/replica-status.ts';
import type { LivenessBounds } from './bounds.ts';
import type { HealedWorld } from './healed-world.ts';
import { repairHiddenDamage } from './hidden-damage.ts';

/** The share of the possible worlds that do this. */
const FAR = 0.5;
/** The delay of one direction, in longest retry intervals. A round trip outlasts the retry. */
const ONE_WAY = [0.6, 0.6, 1.5, 4];
/**
 * A follower's request takes three if it waits for the leader's round before its own. A read may
 * wait for one earlier request, and then for the heartbeat that announces its slot.
 */
const ROUND_TRIPS = 7;
/** A heartbeat may be late by this many ticks, plus `SPARE_MS` for a disk. */
const SPARE_TICKS = 2;
const SPARE_MS = 10;

/** Returns whether the links have been made slow. */
export function checkReadsOverLongLinks(world: HealedWorld, bounds: LivenessBounds): boolean {
  const { ghost, network, plan, probes, replicas, runWhile, record, time } = world;
  const random = world.streams.of('far reads');
  const lengths = ONE_WAY.map((share) => share * longestRetryMs(plan));
  const possible = lengths.filter((ms) => isPossible(world, ms));
  if (!random.chance(FAR) || possible.length === 0 || !world.choices.makes('farLinks'))
    return false;
  repairHiddenDamage(world, bounds);
  finishFailover(world, bounds);
  const oneWayMs = random.pick(possible);
  record('fault', `each link takes ${Math.round(oneWayMs)} ms from now on`);
  network.lengthen(idsOf(replicas), oneWayMs);
  const withinMs = 2 * ROUND_TRIPS * oneWayMs;
  const untilMs = time.nowMs() + withinMs;
  const waiting = new Set(replicas.map((replica) => replica.id));
  const refused: string[] = [];
  const { damagedStates } = ghost;
  const mayRestart = (): boolean => mayBeDamaged(plan) || ghost.damagedStates > damagedStates;
  for (const { host, id } of replicas) {
    host?.read({ consistency: 'linearizable', deadlineMs: 2 * withinMs }, (grant) => {
      waiting.delete(id);
      if (grant.type === 'refused' && !(grant.reason === 'notReady' && mayRestart()))
        refused.push(`${id}: ${grant.reason}`);
    });
  }
  runWhile(() => waiting.size > 0 && time.nowMs() < untilMs);
  probes.reached('farReads');
  const problem = [...refused, ...[...waiting].map((id) => `${id}: no answer`)].join(', ');
  check(problem === '', 'L2: reads take a few round trips, even over very slow links', problem);
  return true;
}

/**
 * A new leader serves reads only once its `NOOP` is delivered, which waits for a holder of a read
 * lease that missed it in a restart. That time belongs to the failover, and has its own bound.
 */
function finishFailover(world: HealedWorld, bounds: LivenessBounds): void {
  const { ghost, replicas, runWhile, time } = world;
  const isOver = (): boolean =>
    replicas.some(({ host }) => host?.replica !== undefined && isNoopChosen(host.replica.core));
  const untilMs = time.nowMs() + bounds.recoveryMs(ghost.chosen.size);
  runWhile(() => !isOver() && time.nowMs() < untilMs);
  check(isOver(), 'L1: a new leader delivers its first slot', reasonsOf(replicas));
}

/** A replica that finds damage in its state only now stops serving and fetches a new state. */
function mayBeDamaged({ flippedBitEveryMs, flippedStaging }: Plan): boolean {
  return flippedBitEveryMs > 0 || flippedStaging > 0;
}

function longestRetryMs({ limits }: Plan): number {
  return Math.max(limits.core.retransmitTicks * limits.tickMs, limits.readRetryMs);
}

/**
 * All replicas are ready, one leads, and it can keep its leadership, since heartbeats arrive as
 * often as before.
 */
function isPossible({ plan, replicas }: HealedWorld, oneWayMs: number): boolean {
  const { clockDrift, limits, orderEveryMs, stopEveryMs } = plan;
  const { core, tickMs } = limits;
  const patienceMs = (core.leaderTimeoutTicks * tickMs) / (1 + clockDrift);
  const heartbeatMs = ((core.heartbeatTicks + SPARE_TICKS) * tickMs) / (1 - clockDrift);
  const silenceMs = heartbeatMs + 2 * oneWayMs + SPARE_MS;
  return (
    silenceMs < patienceMs &&
    orderEveryMs === 0 &&
    stopEveryMs === 0 &&
    replicas.every(isReady) &&
    replicas.some(isLeading)
  );
}
