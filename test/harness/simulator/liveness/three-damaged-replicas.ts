/**
 * Damages each of three healthy replicas in a different way: one is behind, one loses its state
 * together with slots that are in no log any more, and one gets an unreadable log. The state of
 * this last one is then the only copy of those slots, and all three must recover with it.
 */
import type { Slot } from '../../../../src/paxos/command.ts';
import { trimsLogs } from './bounds.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { appliedBy } from '../replica/replica-status.ts';
import type { HealedWorld } from './healed-world.ts';

interface Victims {
  readonly withoutLog: SimulatedReplica;
  readonly withoutState: SimulatedReplica;
  readonly behind: SimulatedReplica;
}

/** The share of the possible worlds that do this. */
const DAMAGED = 0.5;
/** Enough to make a log unreadable. */
const FLIPPED_BITS = 40;

/** Returns the replicas that are now down and must be healed. */
export function damageThreeReplicas(
  world: HealedWorld,
  withinMs: number,
): readonly SimulatedReplica[] {
  const random = world.streams.of('helix');
  const [withoutLog, withoutState, behind] = random.shuffle(world.replicas);
  if (!random.chance(DAMAGED) || !isPossible(world) || !world.choices.makes('helix')) return [];
  if (withoutLog === undefined || withoutState === undefined || behind === undefined) return [];
  const victims = { withoutLog, withoutState, behind };
  const from = appliedBy(behind);
  behind.staysDown = true;
  behind.crash('kill');
  writeUntil(world, victims, { isDone: () => canDamage(victims, from), withinMs });
  behind.staysDown = false;
  if (!canDamage(victims, from)) return [behind];
  world.record('fault', `replica ${withoutLog.id} loses its log, ${withoutState.id} its state`);
  withoutLog.crash('kill');
  for (let bit = 0; bit < FLIPPED_BITS; bit += 1) withoutLog.flipBit('log');
  withoutState.loseState();
  world.probes.reached('faultHelix');
  return [withoutLog, withoutState, behind];
}

/**
 * Requires three healthy replicas, none of which is needed more than another, and logs that are
 * trimmed.
 */
function isPossible({ ghost, plan, replicas }: HealedWorld): boolean {
  const isSteady = plan.orderEveryMs === 0 && plan.stopEveryMs === 0 && plan.quorums === undefined;
  const isTrimmed = trimsLogs(plan);
  const areSound = replicas.every(({ isAtRisk, isFounded }) => isFounded && !isAtRisk);
  return (
    replicas.length === 3 &&
    isSteady &&
    isTrimmed &&
    areSound &&
    ghost.epochs.joining().length === 0
  );
}

/**
 * Whether the loser's log no longer holds slots that the third replica never had, and the other's
 * state has them on disk.
 */
function canDamage({ withoutLog, withoutState }: Victims, behind: Slot): boolean {
  const lender = withoutLog.host?.replica;
  const loser = withoutState.host?.replica;
  if (lender === undefined || loser === undefined) return false;
  const gone = Math.max(loser.log.floor, loser.store.base);
  return gone > behind && lender.store.durablyApplied >= gone;
}

function writeUntil(
  { clients, plan, runWhile, streams, time }: HealedWorld,
  { withoutLog, withoutState }: Victims,
  { isDone, withinMs }: { readonly isDone: () => boolean; readonly withinMs: number },
): void {
  const random = streams.of('helix writes');
  const untilMs = time.nowMs() + withinMs;
  let isWriting = false;
  runWhile(() => {
    if (time.nowMs() >= untilMs || isDone()) return false;
    if (!isWriting) {
      isWriting = true;
      clients.write(random.pick([withoutLog, withoutState]), () => {
        time.after(plan.limits.tickMs, () => {
          isWriting = false;
        });
      });
    }
    return true;
  });
}
