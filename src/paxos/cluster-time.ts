/**
 * Cluster time: the highest stamp known to a new leader plus the monotonic time that has passed
 * since it became leader. It does not depend on wall clocks. Only a leader advances it, so it
 * stands still while there is none.
 *
 * Every command in the log has a stamp. From cluster level 2 on, so does every heartbeat. Otherwise
 * a new leader of an idle store would continue from the last command, and client leases would
 * regain time that had already passed.
 */
import type { CoreState } from './core-state.ts';
import type { Turn } from './turn.ts';

/** Records a stamp from the log, from an inherited proposal or from a heartbeat. */
export function noteStamp(core: CoreState, stampMs: number): void {
  core.stampMs = Math.max(core.stampMs, stampMs);
}

/** Continues from the highest stamp that the new leader knows. */
export function startClusterTime(turn: Turn): void {
  turn.core.leadingSince = { stampMs: turn.core.stampMs, atMs: turn.nowMs };
}

/** The stamp that the leader would give to a command now. */
export function peekClusterTimeMs({ stampMs, leadingSince }: CoreState, nowMs: number): number {
  const sinceMs = Math.max(0, Math.floor(nowMs - leadingSince.atMs));
  return Math.max(stampMs, leadingSince.stampMs + sinceMs);
}

/** The leader's stamp for its next command, in whole milliseconds. It never decreases. */
export function clusterTimeMs(turn: Turn): number {
  const { core } = turn;
  noteStamp(core, peekClusterTimeMs(core, turn.nowMs));
  return core.stampMs;
}
