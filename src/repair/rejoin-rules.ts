/** Who may have forgotten votes, and who rejoins under a new incarnation (data directory id). */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { type Incarnation, memberOf, type Membership } from '../paxos/membership.ts';

/**
 * The rule for an old disk. Replicas and the `witness` file only ever report durable writes, so a
 * log that is shorter than it was once seen has lost some.
 */
export function hasLostWrites(sequence: number, witnessed: number): boolean {
  return sequence < witnessed;
}

export interface Standing {
  readonly self: ReplicaId;
  readonly incarnation: Incarnation;
  readonly isSuspect: boolean;
  readonly autoRejoin: boolean;
  /** The latest membership that this replica knows. */
  readonly known: Membership;
}

/**
 * What a peer's membership means for this replica, if it names another directory in its place:
 *
 * - `readmitted` if that is the one with which it asks to rejoin;
 * - `outdated` if it will ask, once the leader probes it; `replaced` if only an operator can help.
 */
export function judgeMembership(
  { autoRejoin, incarnation, isSuspect, known, self }: Standing,
  shown: Membership,
  nextIncarnation: () => Incarnation,
): 'readmitted' | 'outdated' | 'replaced' | undefined {
  const named = memberOf(shown, self)?.incarnation;
  if (shown.clusterId !== known.clusterId) return undefined;
  if (named === undefined || named === incarnation) return undefined;
  const isOutdated = autoRejoin && shown.epoch >= known.epoch;
  if ((isSuspect || isOutdated) && named === nextIncarnation()) return 'readmitted';
  if (isOutdated) return 'outdated';
  // A new member that replays older epochs may hear of its predecessor.
  return memberOf(known, self)?.incarnation === incarnation ? 'replaced' : undefined;
}

export interface KnownMember {
  readonly role: string;
  readonly reachable: boolean;
  readonly appliedUpTo: Slot;
}

/**
 * Whether the leader may give a silent member's place to an empty replica. The lost disk may have
 * held one of the votes for any slot, so a quorum of the other voters must have applied the log up
 * to `logEnd`. With a majority lost there is no such quorum, and nothing is replaced.
 */
export function judgeEmptyReplica(
  { quorums }: Pick<Membership, 'quorums'>,
  members: readonly KnownMember[],
  logEnd: Slot,
): 'readmit' | 'wait' | { readonly needed: number; readonly able: number } {
  const needed = Math.max(quorums.phase1, quorums.phase2);
  const able = members.filter(({ reachable, role }) => reachable && role === 'voter');
  if (able.length < needed) return { needed, able: able.length };
  return able.filter(({ appliedUpTo }) => appliedUpTo >= logEnd).length < needed
    ? 'wait'
    : 'readmit';
}
