/**
 * Cluster time: the latest timestamp known to a new leader plus the monotonic time elapsed since it
 * became leader. It does not depend on wall clocks. Only a leader advances it, so it stands still
 * while there is none.
 *
 * Every command in the log has a timestamp, and so does every heartbeat of an established leader.
 * Otherwise a new leader of an idle store would continue from the last command, and client leases
 * would regain time that had already passed.
 *
 * A deposed leader's clock keeps running while cluster time stands still for the others, so its
 * timestamps are ahead of its successor's. Timestamps are therefore compared by ballot first. The
 * core cannot see a batch's ballot, so it reads the store's time once the batch is applied.
 *
 * A higher ballot only outranks a lower one once its `NOOP` is chosen. Until then, missed commands
 * of the lower ballot can still enter the log, and time must continue from their timestamps.
 */
import { type Ballot, isHigher, isSame } from '../ballot.ts';
import type { Command, Proposal } from '../command.ts';
import type { CoreState } from '../core-state.ts';
import type { StepContext } from '../step-context.ts';

/**
 * Updates cluster time from the timestamp of an established leader (one whose initial `NOOP` is
 * chosen). A timestamp from a higher ballot wins even if it is earlier.
 */
export function noteStamp(core: CoreState, ballot: Ballot, stampMs: number): void {
  if (isHigher(core.stampBallot, ballot)) return;
  core.stampMs = isSame(core.stampBallot, ballot) ? Math.max(core.stampMs, stampMs) : stampMs;
  core.stampBallot = ballot;
}

/** Updates cluster time from a command chosen in this epoch, if it is a `NOOP`. */
export function noteCommand(core: CoreState, command: Command): void {
  if (command.type === 'noop') noteStamp(core, command.ballot, command.timeMs);
}

/** Advances cluster time, and a leader's running clock, to at least the store's time. */
export function noteStoreTime({ core, nowMs }: StepContext, timeMs: number): void {
  if (core.role.name === 'leader' && timeMs > peekClusterTimeMs(core, nowMs)) {
    core.leadingSince = { stampMs: timeMs, atMs: nowMs };
  }
  core.stampMs = Math.max(core.stampMs, timeMs);
}

/** Initializes a new leader's cluster time from the highest ballot in its inherited log. */
export function startClusterTime(context: StepContext, inherited: Iterable<Proposal>): void {
  const { core } = context;
  let highest = core.stampBallot;
  for (const { command } of inherited) {
    if (command.type !== 'noop' || !isHigher(command.ballot, highest)) continue;
    highest = command.ballot;
    core.stampMs = command.timeMs;
  }
  core.leadingSince = { stampMs: core.stampMs, atMs: context.nowMs };
}

/** The leader's current cluster time. */
export function peekClusterTimeMs({ stampMs, leadingSince }: CoreState, nowMs: number): number {
  const sinceMs = Math.max(0, Math.floor(nowMs - leadingSince.atMs));
  return Math.max(stampMs, leadingSince.stampMs + sinceMs);
}

/** The timestamp for the leader's next command, in whole milliseconds. It never decreases. */
export function clusterTimeMs(context: StepContext): number {
  const { core } = context;
  core.stampMs = peekClusterTimeMs(core, context.nowMs);
  return core.stampMs;
}
