/**
 * L1 with disks that are slow but healthy. A promise waits for two writes, one after the other. If
 * these take longer than a first campaign waits, a leader is only elected if campaigns become more
 * patient.
 */
import { check } from '../ghost/invariant.ts';
import { isChanging } from './final-checks.ts';
import type { LivenessBounds } from './bounds.ts';
import { appliedBy, isLeading, isReady } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { HealedWorld } from './healed-world.ts';
import { repairHiddenDamage } from './hidden-damage.ts';

/** The share of the possible worlds that do this. */
const SLOW = 0.5;
/** The duration of one disk operation, as a multiple of a follower's timeout. */
const OPERATION = 1.2;
/** A write may wait for two others. */
const QUEUE = 3;
/**
 * By then, campaigns wait long enough, and one of them has no rival. This has no room for a long
 * snapshot: a rare world whose quorum needs one fails, although its transfer goes on.
 */
const TIMEOUTS = 150;

/** Returns whether the disks have been made slow. */
export function checkElectionOnSlowDisks(world: HealedWorld, bounds: LivenessBounds): boolean {
  const { timeoutMs } = bounds;
  const { choices, probes, replicas, streams, record, runWhile, time } = world;
  const operationMs = OPERATION * timeoutMs;
  if (!streams.of('slow disks').chance(SLOW) || !isPossible(world, operationMs)) return false;
  // With the leader down, a replica that finds damage might leave the rest without a quorum.
  repairHiddenDamage(world, bounds);
  // Watches that catch up may still be reading. A real replica keeps such reads out of the way
  // of its log (disk-files.ts), but a simulated disk has one queue.
  const untilMs = time.nowMs() + TIMEOUTS * timeoutMs;
  runWhile(() => replicas.some(({ disk }) => disk.queued > QUEUE) && time.nowMs() < untilMs);
  const leader = replicas.find(isLeading);
  if (leader === undefined || !choices.makes('slowDisks')) return false;
  const others = replicas.filter((replica) => replica !== leader);
  record(
    'fault',
    `each disk operation takes ${Math.round(operationMs)} ms, and the leader goes down`,
  );
  for (const replica of replicas) {
    replica.disk.calmMs = operationMs;
    // A receiver writes each chunk before it asks for the next. No valid `timing.snapshotIdleMs` is
    // below the time that a healthy disk may take for that, but some worlds draw such a value.
    replica.keepSnapshotsFor(world.plan.limits.diskTimeoutMs);
  }
  leader.retire();
  awaitSlowElection(world, others, timeoutMs);
  probes.reached('slowElection');
  return true;
}

/** One of these replicas must become leader, and apply a new slot. */
export function awaitSlowElection(
  { runWhile, time }: HealedWorld,
  replicas: readonly SimulatedReplica[],
  timeoutMs: number,
): void {
  const before = Math.max(...replicas.map(appliedBy));
  const untilMs = time.nowMs() + TIMEOUTS * timeoutMs;
  const isLed = (): boolean =>
    replicas.some((replica) => isLeading(replica) && appliedBy(replica) > before);
  runWhile(() => !isLed() && time.nowMs() < untilMs);
  check(
    isLed(),
    'L1: a leader is elected even with very slow disks',
    `not in ${TIMEOUTS} timeouts`,
  );
}

/**
 * All replicas vote, so that the others are a quorum, and the disks are fast enough for a leader.
 */
function isPossible({ ghost, plan, replicas }: HealedWorld, operationMs: number): boolean {
  const { clockDrift, limits, orderEveryMs, quorums, stopEveryMs } = plan;
  return (
    QUEUE * operationMs * (1 + clockDrift) < limits.diskTimeoutMs &&
    quorums === undefined &&
    orderEveryMs === 0 &&
    stopEveryMs === 0 &&
    replicas.length > 2 &&
    !isChanging(ghost, replicas) &&
    replicas.every(isReady)
  );
}
