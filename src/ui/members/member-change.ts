/** Membership, leader and quorum changes, and the API request for each. */
import type { Call } from '../../client/routes/call.ts';
import {
  type ChangeOptions,
  type ChangeReport,
  CLUSTER,
  type ClusterStatus,
  type LeaderMoved,
  type Member,
} from '../../client/routes/cluster.ts';
import { unreachable } from '../../runtime/assert.ts';
import { parseCount, parseDurationMs } from '../app/amounts.ts';

const MEMBER_CHANGES = [
  'lead',
  'promote',
  'priority',
  'leaseOn',
  'leaseOff',
  'move',
  'replace',
  'remove',
] as const;
const CLUSTER_CHANGES = ['add', 'quorums', 'level'] as const;

export type ChangeType = (typeof MEMBER_CHANGES)[number] | (typeof CLUSTER_CHANGES)[number];

export interface Change {
  readonly type: ChangeType;
  /** The id of the affected member, or 0 for a cluster-wide change. */
  readonly replica: number;
}

export type FieldName =
  | 'id'
  | 'peerUrl'
  | 'clientUrl'
  | 'phase1'
  | 'phase2'
  | 'lengthMs'
  | 'priority';

/** The current values of the cluster change form. */
export type Entered = Readonly<Record<FieldName, string>> & { readonly isVoter: boolean };

export const FIELDS: Readonly<Record<ChangeType, readonly FieldName[]>> = {
  add: ['id', 'peerUrl', 'clientUrl'],
  replace: ['id', 'peerUrl', 'clientUrl'],
  move: ['peerUrl', 'clientUrl'],
  quorums: ['phase1', 'phase2'],
  leaseOn: ['lengthMs'],
  priority: ['priority'],
  leaseOff: [],
  lead: [],
  promote: [],
  remove: [],
  level: [],
};

/** Parses the requested change from a link such as `#/members?do=replace&replica=3`. */
export function changeIn(query: URLSearchParams): Change | undefined {
  const isNamed = (type: ChangeType): boolean => type === query.get('do');
  const replica = query.get('replica') ?? '';
  const type = /^[1-9]\d{0,4}$/.test(replica)
    ? MEMBER_CHANGES.find(isNamed)
    : CLUSTER_CHANGES.find(isNamed);
  return type === undefined ? undefined : { type, replica: Number(replica) || 0 };
}

export function changesFor(
  { id, reachable, readLeaseMs = 0, role }: Member,
  leader: number | null,
): readonly ChangeType[] {
  return MEMBER_CHANGES.filter((type) => {
    if (type === 'lead') return role === 'voter' && reachable && id !== leader;
    if (type === 'leaseOn') return readLeaseMs === 0;
    if (type === 'leaseOff') return readLeaseMs > 0;
    return type !== 'promote' || role === 'nonVoting';
  });
}

export function suggestionFor({ replica }: Change, { members, quorums }: ClusterStatus): Entered {
  const member = members.find(({ id }) => id === replica);
  return {
    id: `${member?.id ?? Math.max(0, ...members.map(({ id }) => id)) + 1}`,
    peerUrl: member?.peerUrl ?? '',
    clientUrl: member?.clientUrl ?? '',
    phase1: `${quorums?.phase1 ?? ''}`,
    phase2: `${quorums?.phase2 ?? ''}`,
    lengthMs: '1000',
    priority: `${member?.priority ?? 0}`,
    isVoter: true,
  };
}

/** The number in a field, if it is valid. A replica's card prints its read lease in seconds. */
export function numberIn(entered: Entered, name: FieldName): number | undefined {
  const text = entered[name];
  const number = parseCount(text) ?? (name === 'lengthMs' ? parseDurationMs(text) : undefined);
  return number === 0 && name !== 'priority' ? undefined : number;
}

export type ChangeCall = Call<ChangeReport | LeaderMoved>;

export function requestOf(
  { replica, type }: Change,
  entered: Entered,
  options: ChangeOptions,
): ChangeCall {
  const { clientUrl, isVoter, peerUrl } = entered;
  // An invalid field keeps the form from being sent.
  const number = (name: FieldName): number => numberIn(entered, name) ?? 0;
  const newcomer = { id: number('id'), peerUrl, clientUrl };
  switch (type) {
    case 'add':
      return CLUSTER.memberAdd({ ...newcomer, role: isVoter ? 'voter' : 'nonVoting' }, options);
    case 'replace':
      return CLUSTER.memberReplace(replica, newcomer, options);
    case 'move':
      return CLUSTER.memberUpdate(replica, { peerUrl, clientUrl }, options);
    case 'promote':
      return CLUSTER.memberPromote(replica, options);
    case 'priority':
      return CLUSTER.setPriority(replica, number('priority'), options);
    case 'leaseOn':
      return CLUSTER.setReadLease(replica, { lengthMs: number('lengthMs'), ...options });
    case 'leaseOff':
      return CLUSTER.removeReadLease(replica, options);
    case 'remove':
      return CLUSTER.memberRemove(replica, options);
    case 'lead':
      return CLUSTER.moveLeader(replica, options);
    case 'quorums':
      return CLUSTER.setQuorums({ phase1: number('phase1'), phase2: number('phase2') }, options);
    case 'level':
      return CLUSTER.finishUpgrade(options);
    default:
      return unreachable(type);
  }
}
