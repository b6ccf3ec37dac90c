/** The steps from the members that a cluster has to those that are declared. */
import type { Client } from '../../../client/client.ts';
import type {
  ChangeOptions,
  ClusterStatus,
  Member,
  MemberAddress,
} from '../../../client/routes/cluster.ts';
import type { Notice } from '../../../notices/notice.ts';
import { unreachable } from '../../../runtime/assert.ts';
import { UsageError } from '../../../process/exit-status.ts';
import type { DeclaredMember } from './declared-members.ts';

export type Cluster = Client['cluster'];

export type Step = { readonly id: number } & (
  | ({ readonly type: 'add'; readonly role: 'voter' | 'nonVoting' } & MemberAddress)
  | ({ readonly type: 'move' } & MemberAddress)
  | { readonly type: 'promote' | 'lead' | 'remove' }
  | { readonly type: 'priority'; readonly priority: number }
  | { readonly type: 'readLease'; readonly readLeaseMs: number }
);

/** A move comes first, because it brings a silent voter back. Removals follow all of these. */
const ORDER: readonly Step['type'][] = ['move', 'add', 'promote', 'priority', 'readLease'];

export function stepsTo(declared: readonly DeclaredMember[], view: ClusterStatus): readonly Step[] {
  const changes = declared
    .flatMap((member) => stepsOf(member, memberIn(view, member.id)))
    .toSorted((a, b) => ORDER.indexOf(a.type) - ORDER.indexOf(b.type));
  // Removing a live voter before a dead one could cost the quorum.
  const worth = ({ id, reachable, role }: Member): number =>
    id === view.leader ? 3 : Number(reachable) + Number(reachable && role === 'voter');
  const removals = view.members
    .filter(({ id }) => !declared.some((one) => one.id === id))
    .toSorted((a, b) => worth(a) - worth(b) || b.id - a.id)
    .flatMap(({ id }): Step[] => [
      ...(id === view.leader ? handover(declared, view) : []),
      { type: 'remove', id },
    ]);
  return [...changes, ...removals];
}

function stepsOf(declared: DeclaredMember, member: Member | undefined): readonly Step[] {
  const { clientUrl, id, peerUrl, priority, readLeaseMs, role = 'voter' } = declared;
  if (role === 'nonVoting' && (member?.role === 'voter' || member?.role === 'joining')) {
    throw new UsageError(
      `replica ${id} is declared as nonVoting, but a voter cannot give up its vote`,
      'apply the list without this replica first, and then with it',
    );
  }
  const steps: Step[] = [];
  if (member === undefined) steps.push({ type: 'add', id, peerUrl, clientUrl, role });
  else if (!isAt(member, declared)) steps.push({ type: 'move', id, peerUrl, clientUrl });
  if (role === 'voter' && member?.role === 'nonVoting') steps.push({ type: 'promote', id });
  if (priority !== undefined && priority !== (member?.priority ?? 0)) {
    steps.push({ type: 'priority', id, priority });
  }
  if (readLeaseMs !== undefined && readLeaseMs !== (member?.readLeaseMs ?? 0)) {
    steps.push({ type: 'readLease', id, readLeaseMs });
  }
  return steps;
}

/** Picks the voter with the highest priority, which would take over anyway. */
function handover(declared: readonly DeclaredMember[], view: ClusterStatus): readonly Step[] {
  const priorityOf = (one: DeclaredMember): number =>
    one.priority ?? memberIn(view, one.id)?.priority ?? 0;
  const [successor] = declared
    .filter(({ role }) => role !== 'nonVoting')
    .toSorted((a, b) => priorityOf(b) - priorityOf(a));
  return successor === undefined ? [] : [{ type: 'lead', id: successor.id }];
}

export function memberIn({ members }: ClusterStatus, id: number): Member | undefined {
  return members.find((member) => member.id === id);
}

/** Compares origins, because `members add` stores a URL as it was typed. */
export function isAt(member: MemberAddress, address: MemberAddress): boolean {
  return (['peerUrl', 'clientUrl'] as const).every(
    (url) => new URL(member[url]).origin === new URL(address[url]).origin,
  );
}

export function sendStep(
  cluster: Cluster,
  step: Step,
  options: ChangeOptions,
): Promise<{ readonly warnings?: readonly string[]; readonly warningCodes?: readonly Notice[] }> {
  const { id } = step;
  switch (step.type) {
    case 'add': {
      const { clientUrl, peerUrl, role } = step;
      return cluster.memberAdd({ id, peerUrl, clientUrl, role }, options);
    }
    case 'move':
      return cluster.memberUpdate(
        id,
        { peerUrl: step.peerUrl, clientUrl: step.clientUrl },
        options,
      );
    case 'promote':
      return cluster.memberPromote(id, options);
    case 'priority':
      return cluster.setPriority(id, step.priority, options);
    case 'readLease':
      return step.readLeaseMs === 0
        ? cluster.removeReadLease(id, options)
        : cluster.setReadLease(id, { lengthMs: step.readLeaseMs, ...options });
    case 'lead':
      return cluster.moveLeader(id, options);
    case 'remove':
      return cluster.memberRemove(id, options);
    default:
      return unreachable(step);
  }
}

export function describeStep(step: Step): string {
  const replica = `replica ${step.id}`;
  switch (step.type) {
    case 'add':
      return `add ${replica} at ${step.peerUrl}${step.role === 'voter' ? '' : ', without a vote'}`;
    case 'move':
      return `move ${replica} to ${step.peerUrl} and ${step.clientUrl}`;
    case 'promote':
    case 'remove':
      return `${step.type} ${replica}`;
    case 'priority':
      return `give ${replica} the priority ${step.priority}`;
    case 'readLease':
      return step.readLeaseMs === 0
        ? `end the read lease of ${replica}`
        : `give ${replica} a read lease of ${step.readLeaseMs} ms`;
    case 'lead':
      return `transfer leadership to ${replica}`;
    default:
      return unreachable(step);
  }
}
