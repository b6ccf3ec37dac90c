/** A member's catch-up progress, as shown by the CLI and the web UI. */
import type { Member, MemberReport } from './routes/cluster.ts';

export type CatchUp =
  | { readonly type: 'slots'; readonly slot: number; readonly goal: number }
  | {
      readonly type: 'snapshot';
      readonly from: number;
      readonly bytes: number;
      readonly expectedBytes: number | undefined;
    };

/** Returns a member's progress, or `undefined` if it is not known to be catching up. */
export function catchUpOf(
  member: Member,
  members: readonly Member[],
  reports: readonly MemberReport[],
): CatchUp | undefined {
  const own = reports.find(({ id }) => id === member.id)?.report ?? undefined;
  if (own === undefined) return snapshotSentTo(member, reports);
  const received = own.transfers?.find(({ direction }) => direction === 'from');
  if (received !== undefined) {
    const { bytes, expectedBytes, peer } = received;
    return { type: 'snapshot', from: peer, bytes, expectedBytes };
  }
  if (own.catchingUp !== true) return undefined;
  const goal = Math.max(...members.map(({ chosenUpTo }) => chosenUpTo));
  return { type: 'slots', slot: member.appliedUpTo, goal };
}

/** Gets snapshot transfer progress from the sender: a receiver that lost its state reports none. */
function snapshotSentTo(member: Member, reports: readonly MemberReport[]): CatchUp | undefined {
  for (const { id, report } of reports) {
    for (const { bytes, direction, expectedBytes, peer } of report?.transfers ?? []) {
      if (direction !== 'to' || peer !== member.id) continue;
      return { type: 'snapshot', from: id, bytes, expectedBytes };
    }
  }
  return undefined;
}
