/** Checks a planned membership change at the leader, and reports its effect on the quorums. */
import { type Notice, notice, warningFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { type Membership, memberOf } from '../../paxos/membership.ts';
import type {
  ChangeReport,
  RequestedChange,
  Probed,
  QuorumReport,
} from '../../transport/membership-request.ts';
import type { MemberStatus } from '../peers/peers.ts';
import { firstVersionOf, newestLevelOf } from '../../levels/level-versions.ts';
import { promotionRefusal, quorumRefusal, reportOf } from './change-rules.ts';

/** Clock skew that causes a warning. Skew is safe, but makes replicas' logs hard to compare. */
const MAX_SKEW_MS = 1_000;

export interface CheckedChange {
  readonly core: Pick<CoreState, 'self' | 'membership' | 'limits'>;
  readonly order: RequestedChange;
  readonly next: Membership;
  /** The current members, as the leader sees them. */
  readonly members: readonly MemberStatus[];
  /** The members that cannot vote, as with a stalled disk, even if they answer a probe. */
  readonly stalled: readonly ReplicaId[];
  /** The probe response of the replica that joins or changes its address, if any. */
  readonly probed: Probed | undefined;
  /** The leader's version. */
  readonly version: string;
  readonly wallMs: number;
}

/** Checks a membership change. Returns its report, or why it is refused. */
export function checkChange(change: CheckedChange): ChangeReport | Notice {
  const { core, members, next, order, probed, stalled } = change;
  const canVote = ({ id }: MemberStatus): boolean => !stalled.includes(id);
  const promoted = members.find(({ id }) => order.type === 'promote' && id === order.id);
  const refusal =
    probedProblem(change, probed) ??
    (promoted &&
      promotionRefusal(
        { ...promoted, reachable: promoted.reachable && canVote(promoted) },
        core.limits.openSlots,
      )) ??
    (order.type === 'level' ? levelProblem(members, order.level) : undefined);
  if (refusal !== undefined) return refusal;
  const answering = order.type === 'move' ? moved(change, order.id) : members;
  const before = reportOf(core.membership, members.filter(canVote));
  const after = reportOf(next, answering.filter(canVote));
  const stops = quorumRefusal(after);
  if (stops !== undefined) return stops;
  const warnings = [
    ...probedWarnings(change, probed),
    ...quorumWarnings(change, after),
    ...leaseWarnings(change),
    ...priorityWarnings(change),
  ];
  return { epoch: next.epoch, before, after, ...warningFields(warnings) };
}

/** Member statuses, where replica `id` counts as reachable only if its new address responded. */
function moved({ members, probed }: CheckedChange, id: ReplicaId): readonly MemberStatus[] {
  return members.map((one) => (one.id === id ? { ...one, reachable: probed !== undefined } : one));
}

/** The id of the replica that joins the cluster or changes its address. */
function probedId(order: RequestedChange): ReplicaId {
  return order.type === 'replace' ? order.by : 'id' in order ? order.id : 0;
}

function probedProblem(
  { core, order }: CheckedChange,
  probed: Probed | undefined,
): Notice | undefined {
  if (probed === undefined) return undefined;
  const { clusterId } = core.membership;
  const id = probedId(order);
  if (probed.clusterId !== '' && probed.clusterId !== clusterId) {
    return notice('member_other_cluster', {
      replica: id,
      otherClusterId: probed.clusterId,
      clusterId,
    });
  }
  const isOther =
    order.type === 'move' && memberOf(core.membership, id)?.incarnation !== probed.incarnation;
  if (isOther) {
    return notice('directory_not_moved', { replica: id });
  }
  if (probed.disk === 'full') return notice('member_disk_full', { replica: id });
  const level = levelOf(core.membership);
  if (newestLevelOf(probed.version) < level) {
    return notice('member_too_old', {
      replica: id,
      version: probed.version,
      level,
      neededVersion: firstVersionOf(level),
    });
  }
  return undefined;
}

/**
 * Why the cluster cannot be raised to `level`; `undefined` if every member is reachable and
 * supports it. An unreachable member might restart on an older version and be unable to take part.
 */
export function levelProblem(members: readonly MemberStatus[], level: Level): Notice | undefined {
  const silent = members.filter(({ reachable }) => !reachable).map(({ id }) => id);
  if (silent.length > 0) {
    return notice('versions_unknown', { replicas: silent });
  }
  const old = members.filter(({ version }) => newestLevelOf(version) < level);
  if (old.length === 0) return undefined;
  const runs = old.map(({ id, version }) => `replica ${id} runs version ${version || 'unknown'}`);
  const neededVersion = firstVersionOf(level);
  return notice(
    'versions_too_old',
    {
      replicas: old.map(({ id }) => id),
      versions: old.map(({ version }) => version),
      neededVersion,
    },
    `${runs.join(', ')}; upgrade to version ${neededVersion} or later first`,
  );
}

function probedWarnings(
  { order, version, wallMs }: CheckedChange,
  probed: Probed | undefined,
): readonly Notice[] {
  if (probed === undefined) return [];
  const warnings: Notice[] = [];
  const replica = probedId(order);
  const skewMs = Math.abs(probed.wallMs - wallMs);
  if (probed.disk === 'low') warnings.push(notice('member_disk_low', { replica }));
  if (probed.version !== version) {
    warnings.push(
      notice('member_other_version', { replica, version: probed.version, leaderVersion: version }),
    );
  }
  if (skewMs > MAX_SKEW_MS) {
    const seconds = Math.round(skewMs / 1000);
    warnings.push(notice('member_clock_differs', { replica, seconds }));
  }
  return warnings;
}

function quorumWarnings(
  { core, members, next }: CheckedChange,
  after: QuorumReport,
): readonly Notice[] {
  const warnings: Notice[] = [];
  if (memberOf(next, core.self)?.role !== 'voter') {
    warnings.push(notice('leader_leaves', { replica: core.self }));
  }
  const full = after.reachable.filter((id) =>
    members.some((one) => one.id === id && one.disk === 'full'),
  );
  if (after.reachable.length - full.length < after.quorums.phase2) {
    warnings.push(notice('quorum_disks_full', { replicas: full }));
  }
  if (after.tolerates === 0 && after.voters.length > 1) {
    const stops = after.quorums.phase2 === after.voters.length;
    warnings.push(notice(stops ? 'no_spare_for_writes' : 'no_spare_for_elections'));
  }
  return warnings;
}

/** The leader of a new epoch waits out the read lease of each member that it does not hear. */
function leaseWarnings({ members, next }: CheckedChange): readonly Notice[] {
  const silent = next.members.filter(
    ({ id, readLeaseMs }) =>
      readLeaseMs !== undefined && !members.some((one) => one.id === id && one.reachable),
  );
  if (silent.length === 0) return [];
  const stallMs = Math.max(...silent.map(({ readLeaseMs = 0 }) => readLeaseMs));
  return [notice('change_stalls_writes', { stallMs, replicas: silent.map(({ id }) => id) })];
}

function priorityWarnings({ next, order }: CheckedChange): readonly Notice[] {
  if (order.type !== 'priority' || order.priority === 0) return [];
  if (memberOf(next, order.id)?.role !== 'nonVoting') return [];
  return [notice('priority_without_vote', { replica: order.id })];
}
