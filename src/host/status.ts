/** The status that a replica reports about itself, before and after it has a membership. */
import { hasCode, type Notice, notice, reasonFields, warningFields } from '../notices/notice.ts';
import { type ReplicaId, ZERO_BALLOT } from '../paxos/ballot.ts';
import { isFetchingSnapshot } from '../paxos/catch-up/fetches.ts';
import { type Level, levelOf, NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import { type CoreState, leaderOf } from '../paxos/core-state.ts';
import { isPhase2Quorum, isVoter, memberOf, type Membership } from '../paxos/membership.ts';
import type { QuorumReport } from '../transport/membership-request.ts';
import type { Leader, ReplicaStatus, SnapshotTransfer } from './api.ts';
import type { MemberStatus } from '../replica/peers/peers.ts';
import { levelProblem } from '../replica/membership/change-report.ts';
import { reportOf } from '../replica/membership/change-rules.ts';
import type { RoleStatus } from './replica-events.ts';
import { memoryWarning, responseMemoryWarning } from '../replica/capacity/memory-pressure.ts';
import type { Replica } from '../replica/replica.ts';

/** Whether the replica's state or disk keeps it from serving, so that another would do better. */
export function hasOwnFault({ leader, reasonCodes, replicaId, role }: ReplicaStatus): boolean {
  if (role === 'starting') return true;
  if (hasCode(reasonCodes, 'in_doubt', 'too_far_behind')) return true;
  // A replica with a hung disk still leads only if no other disk is faster.
  return hasCode(reasonCodes, 'disk_hung') && leader !== replicaId;
}

export function runningStatus(
  replica: Replica,
  host: {
    readonly leader: ReplicaId | undefined;
    readonly isClosed: boolean;
    /** A reason from outside the replica for not being ready. */
    readonly obstacle: Notice | undefined;
    readonly transfers: readonly SnapshotTransfer[];
    /** Warnings from outside the replica, such as from the network. */
    readonly warnings: readonly Notice[];
  },
): ReplicaStatus {
  const { core, peers, store } = replica;
  const { leader } = host;
  const reasons = reasonsOf(replica, host);
  // Until it has caught up, it may not know that its cluster has access control.
  if (reasons.length === 0 && host.obstacle !== undefined) reasons.push(host.obstacle);
  const warnings = [
    ...host.warnings,
    peers.missingVoters(core),
    replica.health.diskPressure.warning,
    memoryWarning(replica.health.memoryPressure.level),
    responseMemoryWarning(replica.health.memoryPressure.responseLevel),
    replica.repair.divergence.warning,
    replica.isInOldEpoch ? undefined : levelWarning(levelOf(core.membership), peers.members(core)),
  ];
  return {
    replicaId: core.self,
    ready: reasons.length === 0,
    ...reasonFields(reasons),
    ...warningFields(warnings.filter((warning) => warning !== undefined)),
    role: core.role.name === 'checking' ? 'follower' : core.role.name,
    ...(leader === undefined ? {} : { leader }),
    // Report a leader's own ballot: during a handover, its promise may already be higher.
    ballot: core.role.name === 'leader' ? core.role.ballot : core.acceptor.promised,
    epoch: core.membership.epoch,
    level: levelOf(core.membership),
    clusterId: core.membership.clusterId,
    chosenUpTo: core.learner.chosenUpTo,
    appliedUpTo: store.appliedUpTo,
    revision: store.revision,
    floor: core.acceptor.floor,
    transfers: host.transfers,
    members: peers.members(core),
    stalled: replica.health.electionCheck.stalled,
  };
}

/** Warns if the cluster level is below the newest one that this version supports. */
export function levelWarning(level: Level, members: readonly MemberStatus[]): Notice | undefined {
  if (level >= NEWEST_LEVEL) return undefined;
  const levels = { level, newest: NEWEST_LEVEL };
  const cause = levelProblem(members, NEWEST_LEVEL);
  return cause === undefined
    ? notice('upgrade_ready', levels)
    : notice('upgrade_blocked', { ...levels, cause });
}

function reasonsOf(
  replica: Replica,
  host: { readonly leader: ReplicaId | undefined; readonly isClosed: boolean },
): Notice[] {
  const { core, suspicion } = replica;
  const reasons: Notice[] = [];
  if (!core.isNamed) reasons.push(notice('removed', { epoch: core.membership.epoch }));
  if (replica.isInOldEpoch)
    reasons.push(notice('raising_level', { level: levelOf(core.membership) }));
  if (suspicion !== undefined) reasons.push(notice('suspect', { cause: suspicion }));
  if (replica.repair.divergence.isInDoubt(host.leader)) reasons.push(notice('in_doubt'));
  if (host.isClosed) reasons.push(notice('closing'));
  else if (replica.isStopped) reasons.push(notice('stopped'));
  const hungDisks = hungDisksOf(replica);
  if (hungDisks !== undefined) reasons.push(hungDisks);
  if (host.leader === undefined) reasons.push(notice('no_leader'));
  if (isFetchingSnapshot(core) && core.role.name !== 'leader')
    reasons.push(notice('too_far_behind'));
  const obstacle = replica.peers.readObstacle(core);
  if (obstacle === 'behind' || isCatchingUp(core)) {
    const { announced, appliedUpTo, chosenUpTo } = core.learner;
    reasons.push(
      notice('catching_up', { slot: appliedUpTo, goal: Math.max(announced.upTo, chosenUpTo) }),
    );
  } else if (obstacle === 'unheard' && hungDisks === undefined) {
    // A hung disk has the same effect, but the network is not to blame then.
    reasons.push(notice('unheard'));
  }
  // Whoever replaces replicas in turn takes the next one away as soon as this one is ready.
  if (memberOf(core.membership, core.self)?.role === 'joining') reasons.push(notice('joining'));
  return reasons;
}

/**
 * The hung disks that keep this replica from serving: its own, or so many of its peers' that no write
 * gets a quorum. Those peers still answer heartbeats, so the leader stays.
 */
function hungDisksOf({ core, health: { diskSpeed }, peers }: Replica): Notice | undefined {
  if (diskSpeed.isHung) return notice('disk_hung');
  const { membership } = core;
  const replicas = membership.members
    .map(({ id }) => id)
    .filter((id) => isVoter(membership, id) && diskSpeed.isHungAfter(peers.slowDiskMsOf(id) ?? 0));
  if (replicas.length === 0) return undefined;
  const { reachable } = reportOf(membership, peers.members(core));
  const voting = new Set(reachable.filter((id) => !replicas.includes(id)));
  return isPhase2Quorum(membership, voting) ? undefined : notice('quorum_disks_hung', { replicas });
}

/** Whether this replica lags the leader's last reported chosen slot by more than `openSlots`. */
function isCatchingUp({ learner, limits }: CoreState): boolean {
  return learner.announced.upTo > learner.chosenUpTo + limits.openSlots;
}

/** The current voters and quorums; `undefined` if the replica has no membership yet. */
export function decidersOf(replica: Replica | undefined): QuorumReport | undefined {
  if (replica === undefined) return undefined;
  const { core, peers } = replica;
  return reportOf(core.membership, peers.members(core));
}

/** The part of the status that is the first event in each event stream. */
export function roleStatusOf(status: ReplicaStatus): RoleStatus {
  const { appliedUpTo, ballot, chosenUpTo, epoch, leader, role } = status;
  const members = status.members.map(({ id }) => id);
  const known = leader === undefined ? {} : { leader };
  return { type: 'standing', role, ...known, ballot, epoch, members, chosenUpTo, appliedUpTo };
}

export function startingStatus(
  replicaId: ReplicaId,
  latest: Membership | undefined,
  reason: Notice,
  { transfers, warningCodes }: Pick<ReplicaStatus, 'transfers' | 'warningCodes'>,
): ReplicaStatus {
  return {
    replicaId,
    ready: false,
    ...reasonFields([reason]),
    ...warningFields(warningCodes),
    role: 'starting',
    ballot: ZERO_BALLOT,
    epoch: latest?.epoch ?? 0,
    level: latest === undefined ? NEWEST_LEVEL : levelOf(latest),
    ...(latest === undefined ? {} : { clusterId: latest.clusterId }),
    chosenUpTo: 0,
    appliedUpTo: 0,
    revision: 0,
    floor: 0,
    transfers,
    members: [],
  };
}

/** The part of the status that is cheap enough to be read for every request. */
export interface BriefStatus {
  readonly clusterId: string;
  readonly level: Level;
  /** The round of the elected leader's ballot, not a candidate's; `undefined` without a leader. */
  readonly leaderRound: number | undefined;
  /** How much the adaptive leader timeout currently exceeds its minimum. */
  readonly extraTimeoutMs: number;
}

export function briefStatusOf({ core, health }: Replica): BriefStatus {
  const { election, membership, role } = core;
  const followed = election.leader === undefined ? undefined : election.heard;
  const leaderRound = (role.name === 'leader' ? role.ballot : followed)?.round;
  const { clusterId } = membership;
  return {
    clusterId,
    level: levelOf(membership),
    leaderRound,
    extraTimeoutMs: health.adaptiveTimeout.extraMs,
  };
}

/** Whether the replica's state may have diverged, so that it must not be served. */
export function isInDoubt({ core, repair }: Replica): boolean {
  return repair.divergence.isInDoubt(leaderOf(core));
}

export function leaderKnownBy(replica: Replica | undefined): Leader | undefined {
  if (replica === undefined) return undefined;
  const { core } = replica;
  const id = leaderOf(core);
  const member = id === undefined ? undefined : memberOf(core.membership, id);
  return member === undefined ? undefined : { id: member.id, clientUrl: member.clientUrl };
}
