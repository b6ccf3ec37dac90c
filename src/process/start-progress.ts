/**
 * Decides when a replica's start is over. `systemctl restart` returns then, and whoever restarts one
 * machine after the other goes on to the next. So a start lasts while the replica gets closer to
 * serving, and ends without it only if waiting will not help.
 */
import type { ReplicaStatus } from '../host/api.ts';
import { hasCode } from '../notices/notice.ts';

/** How long a start goes on without progress. */
const PATIENCE_MS = {
  /** Somebody has yet to start the other machines, to add this one, or to make room. */
  forOperator: 3_000,
  withoutMajority: 10_000,
  withMajority: 60_000,
} as const;

const FOR_OPERATOR = [
  'awaiting_members',
  'awaiting_versions',
  'refused_until_added',
  'upgrade_waits',
  'awaiting_disk_space',
  'conversion_needs_disk',
  'conversion_needs_memory',
] as const;

export class StartProgress {
  #movedAtMs: number | undefined;
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #slot = 0;
  #fetchedBytes = 0;

  isOver(status: ReplicaStatus, nowMs: number): boolean {
    const { reasonCodes: reasons } = status;
    if (status.ready || hasCode(reasons, 'removed')) return true;
    if (this.#hasMoved(status) || this.#movedAtMs === undefined) this.#movedAtMs = nowMs;
    if (hearsMajority(status)) this.#heardAtMs = nowMs;
    const needsOperator = hasCode(reasons, ...FOR_OPERATOR);
    const aloneMs = nowMs - Math.max(this.#movedAtMs, this.#heardAtMs);
    return (
      aloneMs >= (needsOperator ? PATIENCE_MS.forOperator : PATIENCE_MS.withoutMajority) ||
      nowMs - this.#movedAtMs >= PATIENCE_MS.withMajority
    );
  }

  #hasMoved({ appliedUpTo, reasonCodes: reasons, transfers }: ReplicaStatus): boolean {
    const [slot, fetchedBytes] = [this.#slot, this.#fetchedBytes];
    this.#slot = appliedUpTo;
    // A download that keeps starting over makes no progress.
    const download = transfers.find(({ direction }) => direction === 'from');
    this.#fetchedBytes = Math.max(fetchedBytes, download?.bytes ?? 0);
    return (
      hasCode(
        reasons,
        'opening',
        'checking_state',
        'converting',
        'installing_snapshot',
        'diverged',
      ) ||
      this.#fetchedBytes > fetchedBytes ||
      // A replica that may not vote applies slots too, but gets no closer to serving by that.
      (hasCode(reasons, 'catching_up') && appliedUpTo > slot)
    );
  }
}

function hearsMajority(status: ReplicaStatus): boolean {
  const { leader, members, reasonCodes, replicaId, transfers } = status;
  const voters = members.filter(({ role }) => role === 'voter');
  const heard = voters.filter(({ id, reachable }) => reachable || id === replicaId);
  return (
    leader !== undefined ||
    2 * heard.length > voters.length ||
    // Without a state it has no list of members, but these show that the cluster answers.
    transfers.length > 0 ||
    hasCode(reasonCodes, 'awaiting_rejoin')
  );
}
