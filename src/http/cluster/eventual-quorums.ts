/** The quorums that a change of the members leads to, once the leader has promoted the newcomers. */
import { hasCode, isNotice } from '../../notices/notice.ts';
import type { Membership } from '../../paxos/membership.ts';
import { reportOf } from '../../replica/membership/change-rules.ts';
import { planChange } from '../../replica/membership/membership-plan.ts';
import type {
  ChangeReport,
  QuorumReport,
  RequestedChange,
} from '../../transport/membership-request.ts';

/** Quorums do not depend on the id of a newcomer's data directory, which only the leader knows. */
const ANY_INCARNATION = 'f'.repeat(32);

/**
 * `undefined` if no member will be joining, or if this replica has another epoch than the one in
 * which the leader planned.
 */
export function eventualQuorums(
  present: Membership | undefined,
  order: RequestedChange,
  { after, epoch, warningCodes }: ChangeReport,
): QuorumReport | undefined {
  if (present?.epoch !== epoch - 1) return undefined;
  let planned = planChange(present, order, ANY_INCARNATION);
  if (isNotice(planned)) return undefined;
  const joining = planned.members.filter(({ role }) => role === 'joining').map(({ id }) => id);
  if (joining.length === 0) return undefined;
  for (const id of joining) {
    planned = planChange(planned, { type: 'promote', id }, undefined);
    if (isNotice(planned)) return undefined;
  }
  const isSilent = (id: number): boolean =>
    warningCodes.some((one) => one.values['replica'] === id && hasCode(one, 'member_silent'));
  const answering = [...after.reachable, ...joining.filter((id) => !isSilent(id))];
  return reportOf(
    planned,
    answering.map((id) => ({ id, reachable: true, role: 'voter' })),
  );
}
