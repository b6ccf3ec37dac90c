/** Fails pending requests that have passed their deadline or waited too long for a leader. */
import type { CoreState } from '../paxos/core-state.ts';
import type { NotDoneReason } from './outcomes.ts';
import type { PendingReads } from './reads/pending-reads.ts';
import type { PendingWrites } from './writes/pending-writes.ts';

interface Request {
  readonly requiresLeader?: boolean | undefined;
}

export interface Swept {
  readonly writes: PendingWrites;
  readonly reads: PendingReads;
  readonly limits: { readonly noLeaderMs: number };
}

/** Whether a request waits until its deadline for a leader to be elected, or fails early. */
export function waitsForLeader({ requiresLeader }: Request): boolean {
  return requiresLeader !== true;
}

/** Fails overdue requests. `leaderlessMs` is how long this replica has been without a leader. */
export function sweepRequests(
  { limits, reads, writes }: Swept,
  core: CoreState,
  { leaderlessMs, nowMs }: { readonly leaderlessMs: number; readonly nowMs: number },
): void {
  const late = leaderlessMs > 0 ? 'noLeader' : 'deadline';
  writes.expire(nowMs, late);
  reads.expire(nowMs, late);
  if (leaderlessMs <= limits.noLeaderMs) return;
  const reason: NotDoneReason = core.isNamed ? 'noLeader' : 'removed';
  const isRefused = (request: Request): boolean => !core.isNamed || !waitsForLeader(request);
  writes.refuse(reason, isRefused);
  reads.refuse(reason, isRefused);
}
