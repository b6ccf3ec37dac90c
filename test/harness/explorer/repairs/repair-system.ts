/**
 * Resets, forks, rejoins, removals and promotions in every order, decided by the product's rules.
 *
 * Paxos itself is one step here: a leader and any set of members that can vote now run both phases.
 * Then those that have caught up know the result, or nobody. The others may be down, frozen or cut off, and
 * the leader takes them all for healthy unless a roll call says otherwise. Time, lost messages and
 * damaged disks are left to the simulator.
 */
import { isNotice } from '../../../../src/notices/notice.ts';
import { isHigher, type ReplicaId, ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import type { Command, EpochProposal } from '../../../../src/paxos/command.ts';
import { DEFAULT_CORE_LIMITS } from '../../../../src/paxos/core-limits.ts';
import {
  isPhase1Quorum,
  isPhase2Quorum,
  isVoter,
  majorities,
  type Member,
  type Membership,
  votersOf,
} from '../../../../src/paxos/membership.ts';
import { checkChange } from '../../../../src/replica/membership/change-report.ts';
import { planChange } from '../../../../src/replica/membership/membership-plan.ts';
import type { MemberStatus } from '../../../../src/replica/peers/peers.ts';
import { compareLineages } from '../../../../src/storage/state/lineage.ts';
import type { RequestedChange } from '../../../../src/transport/membership-request.ts';
import type { Decoder, Encoder } from '../encoding.ts';
import { type Property, type System, Violation } from '../system.ts';
import { type Disk, Disks, incarnationOf, lastSlotOf } from './disks.ts';
import { type Cluster, diskOf, Meetings, names } from './meetings.ts';
import { REPAIR_RULES, type RepairRules } from './rules.ts';
import type { RepairScope } from './scopes.ts';

interface State {
  readonly cluster: Cluster;
  /** Empty until they are made, and again once they are put back. */
  readonly copies: Cluster;
  /** How many commands were proposed before the reset; 0 until then. */
  readonly resetAfter: number;
  /** Whether `crossesReset` was true for a step. */
  readonly mayTie: boolean;
  readonly writes: number;
  readonly changes: number;
}

interface Proposing {
  readonly type: 'propose';
  readonly leader: ReplicaId;
  /** The members that can vote now. */
  readonly able: readonly ReplicaId[];
  readonly what: RequestedChange | 'write' | 'inherited';
  readonly isLearned: boolean;
}

type Action =
  | Proposing
  | { readonly type: 'copy' | 'reset' }
  | { readonly type: 'meet'; readonly id: ReplicaId; readonly peer: ReplicaId };

export class RepairSystem implements System<State, Action> {
  readonly name = 'repairs';
  readonly invariants: readonly Property<State>[] = [
    {
      name: 'once all replicas meet, a timeline wins',
      holds: (state) => state.mayTie || this.#settles(state),
    },
  ];
  readonly reachable: Property<State>[] = [
    { name: 'two replicas have different timelines', holds: ({ cluster }) => isForked(cluster) },
    { name: 'an open vote shows a fork', holds: some((disk) => disk.isContradicted) },
    { name: 'a suspect has rejoined', holds: some((disk) => disk.rejoins > 0) },
  ];
  readonly #scope: RepairScope;
  readonly #rules: RepairRules;
  readonly #disks = new Disks();
  readonly #meetings: Meetings;
  readonly #first: Cluster;
  readonly #ids: readonly ReplicaId[];

  #settles({ cluster, resetAfter }: State): boolean {
    return resetAfter === 0 || this.#meetings.settles(cluster);
  }

  constructor(scope: RepairScope, rules = REPAIR_RULES) {
    this.#scope = scope;
    this.#rules = rules;
    this.#meetings = new Meetings(this.#disks, rules);
    this.#ids = Array.from({ length: scope.voters + scope.nonVoters }, (_, at) => at + 1);
    const members = this.#ids.map((id): Member => ({
      id,
      incarnation: incarnationOf(id, 0),
      role: id <= scope.voters ? 'voter' : 'nonVoting',
      peerUrl: `http://peer-${id}`,
      clientUrl: `http://client-${id}`,
    }));
    const quorums = majorities(scope.voters);
    const disk = this.#disks.first({ clusterId: '0'.repeat(32), epoch: 1, members, quorums });
    this.#first = this.#ids.map(() => disk);
    const isTied = (state: State): boolean => state.mayTie && !this.#settles(state);
    if (scope.writes > 1 || scope.nonVoters > 0)
      this.reachable.push({ name: 'a tie that no rule can decide', holds: isTied });
  }

  initialStates(): readonly State[] {
    return [
      {
        cluster: this.#first,
        copies: [],
        resetAfter: 0,
        mayTie: false,
        writes: 0,
        changes: 0,
      },
    ];
  }

  actions(state: State): readonly Action[] {
    const actions: Action[] = [];
    if (state.copies.length > 0) actions.push({ type: 'reset' });
    else if (state.resetAfter === 0 && this.#scope.resets > 0) actions.push({ type: 'copy' });
    for (const id of this.#ids) {
      for (const peer of this.#ids) if (peer !== id) actions.push({ type: 'meet', id, peer });
      for (const able of quorumsAround(state.cluster, id)) {
        for (const what of this.#proposable(state, id, able)) {
          for (const isLearned of what === 'inherited' ? [true] : [true, false])
            actions.push({ type: 'propose', leader: id, able, what, isLearned });
        }
      }
    }
    return actions;
  }

  #proposable(state: State, leader: ReplicaId, able: readonly ReplicaId[]): Proposing['what'][] {
    const { changes, cluster, writes } = state;
    const own = diskOf(cluster, leader);
    const open = openVotesOf(cluster, able, own);
    if (open.some(({ slot }) => slot === lastSlotOf(own) + 1)) return ['inherited'];
    const all: Proposing['what'][] = writes < this.#scope.writes ? ['write'] : [];
    if (changes === this.#scope.changes || open.length > 0) return all;
    for (const { id, incarnation: from, role } of own.log.membership.members) {
      all.push({ type: role === 'voter' ? 'remove' : 'promote', id });
      const { health, rejoins } = diskOf(cluster, id);
      if (health !== 'sound' && !able.includes(id))
        all.push({ type: 'readmit', id, from, to: incarnationOf(id, rejoins + 1) });
    }
    return all;
  }

  next(state: State, action: Action): State | undefined {
    const next = this.#step(state, action);
    return next && crossesReset(state, action, next) ? { ...next, mayTie: true } : next;
  }

  #step(state: State, action: Action): State | undefined {
    const { cluster, copies } = state;
    const changed = (id: ReplicaId, disk: Disk | Violation): State | undefined => {
      if (disk instanceof Violation) throw disk;
      return disk === diskOf(cluster, id)
        ? undefined
        : { ...state, cluster: cluster.with(id - 1, disk) };
    };
    switch (action.type) {
      case 'copy':
        return { ...state, copies: cluster.slice(0, this.#scope.resets) };
      case 'reset': {
        if (copies.every((copy, at) => copy === cluster[at])) return undefined;
        const old = copies.map((copy) => this.#disks.of({ ...copy, health: 'reset' }));
        return {
          ...state,
          cluster: [...old, ...cluster.slice(old.length)],
          copies: [],
          resetAfter: state.writes + state.changes,
        };
      }
      case 'meet':
        return changed(action.id, this.#meetings.meet(cluster, action.id, action.peer));
      case 'propose':
        return this.#propose(state, action);
      default:
        throw new Error('unknown action');
    }
  }

  #propose(state: State, action: Proposing): State | undefined {
    const { able, isLearned, leader, what } = action;
    const own = diskOf(state.cluster, leader);
    const { membership } = own.log;
    const command = this.#commandOf(state, action);
    if (command === undefined) return undefined;
    const round = 1 + Math.max(...able.map((id) => diskOf(state.cluster, id).promisedRound));
    const slot = lastSlotOf(own) + 1;
    const proposal = { epoch: membership.epoch, slot, ballot: { round, leader }, command };
    const voting = able.filter(
      (id) => !this.#rules.mustCompareFirst(diskOf(state.cluster, id), proposal, slot - 1),
    );
    if (!isPhase2Quorum(membership, new Set(voting))) return undefined;
    if (typeof what !== 'string' && command.type === 'stop' && !canWork(command.membership, able)) {
      throw new Violation('a change leaves quorums that can vote now', '');
    }
    const cluster = state.cluster.map((disk, at) => {
      // A reset replica may notice that at any time. Until it is readmitted, it is only one more that does not vote.
      if (typeof what !== 'string' && what.type === 'readmit' && what.id === at + 1)
        return this.#disks.of({ ...disk, health: 'suspect' });
      if (!able.includes(at + 1)) return disk;
      if (isLearned && disk.log.timeline === own.log.timeline)
        return this.#disks.learn(disk, proposal);
      const others = disk.openVotes.filter((vote) => vote.slot !== slot);
      const openVotes = voting.includes(at + 1) ? [...others, proposal] : disk.openVotes;
      return this.#disks.of({ ...disk, openVotes, promisedRound: round });
    });
    const writes = state.writes + Number(what === 'write');
    return {
      ...state,
      cluster,
      writes,
      changes: state.changes + Number(typeof what !== 'string'),
    };
  }

  /** `undefined` if the leader refuses the change. */
  #commandOf(
    { changes, cluster, writes }: State,
    { able, leader, what }: Proposing,
  ): Command | undefined {
    const own = diskOf(cluster, leader);
    const timeMs = writes + changes + 1;
    if (what === 'write') return { type: 'noop', timeMs, ballot: { round: timeMs, leader: 0 } };
    if (what === 'inherited') {
      const votes = openVotesOf(cluster, able, own).filter(
        ({ slot }) => slot === lastSlotOf(own) + 1,
      );
      return votes.reduce((best, vote) => (isHigher(vote.ballot, best.ballot) ? vote : best))
        .command;
    }
    const { membership } = own.log;
    const next = planChange(membership, what, undefined);
    if (isNotice(next)) return undefined;
    const members = membership.members.map((one) => statusOf(one, diskOf(cluster, one.id)));
    const roll = { voted: new Set(able), chosenUpTo: lastSlotOf(own), members };
    const stalled = this.#rules.needsRollCall(membership, next)
      ? this.#rules.absentVoters(next, roll)
      : [];
    const core = { self: leader, membership, limits: DEFAULT_CORE_LIMITS };
    const change = { core, order: what, next, members, stalled, probed: undefined };
    if (isNotice(checkChange({ ...change, version: '', wallMs: 0 }))) return undefined;
    return { type: 'stop', timeMs, membership: next };
  }

  encode(state: State, into: Encoder): void {
    const { changes, cluster, copies, mayTie, resetAfter, writes } = state;
    const counts = [resetAfter, Number(mayTie), writes, changes, copies.length];
    for (const count of counts) into.number(count);
    for (const { number } of [...copies, ...cluster]) into.number(number);
  }

  decode(from: Decoder): State {
    const disks = (length: number): Cluster =>
      Array.from({ length }, () => diskOf(this.#disks.all, from.number() + 1));
    return {
      resetAfter: from.number(),
      mayTie: from.number() === 1,
      writes: from.number(),
      changes: from.number(),
      copies: disks(from.number()),
      cluster: disks(this.#ids.length),
    };
  }

  describe(action: Action, before: State, after: State | undefined): string {
    const reset = `replica ${this.#ids.slice(0, this.#scope.resets).join(' and ')}`;
    if (action.type === 'meet') {
      const [was, is] = [before, after ?? before].map(({ cluster }) => diskOf(cluster, action.id));
      const what =
        is?.rejoins !== was?.rejoins
          ? 'rejoins'
          : is?.isContradicted
            ? 'finds its vote contradicted'
            : 'takes its log';
      return `replica ${action.id} hears ${action.peer}, and ${what}`;
    }
    if (action.type !== 'propose') return `${action.type}: the disk of ${reset}`;
    const { able, isLearned, leader, what } = action;
    const text = typeof what === 'string' ? what : `${what.type} ${'id' in what ? what.id : ''}`;
    return `leader ${leader}, with ${able.join(' ')}: ${text}${isLearned ? '' : ', and nobody learns it'}`;
  }
}

function some(test: (disk: Disk) => boolean): (state: State) => boolean {
  return ({ cluster }) => cluster.some(test);
}

/**
 * The two steps after which no count of voters may decide a fork, since a command from before the
 * reset gets into the new timeline's quorum. Paxos demands both, and no replica can tell them from
 * ordinary ones: a leader inherits such a change, or such a command replaces an open vote. The
 * second is harmless as long as the first three voters are the only ones.
 */
function crossesReset(
  { changes, cluster, resetAfter }: State,
  action: Action,
  next: State,
): boolean {
  if (resetAfter === 0) return false;
  const isOld = ({ command }: EpochProposal): boolean => command.timeMs <= resetAfter;
  const hasThreeVoters = changes === 0 && votersOf(diskOf(cluster, 1).log.membership).length === 3;
  if (action.type === 'propose' && action.what === 'inherited') {
    const inherited = diskOf(next.cluster, action.leader).log.proposals.slice(-1);
    if (inherited.some((one) => isOld(one) && one.command.type === 'stop')) return true;
  }
  const isReplaced = (disk: Disk, at: number): boolean => {
    const old = held(diskOf(next.cluster, at + 1)).filter(isOld);
    return disk.openVotes.some(
      (vote) => !isOld(vote) && old.some(({ slot }) => slot === vote.slot),
    );
  };
  return !hasThreeVoters && cluster.some(isReplaced);
}

function held({ log, openVotes }: Disk): EpochProposal[] {
  return [...log.proposals, ...openVotes];
}

function isForked(cluster: Cluster): boolean {
  const timelines = cluster.map(({ log }) => log.timeline);
  return timelines.some((a) => timelines.some((b) => !a.startsWith(b) && !b.startsWith(a)));
}

function canWork(membership: Membership, ids: readonly ReplicaId[]): boolean {
  return isPhase1Quorum(membership, new Set(ids)) && isPhase2Quorum(membership, new Set(ids));
}

/** All sets of members with which this replica could lead. It has fetched what they know. */
function quorumsAround(cluster: Cluster, leader: ReplicaId): (readonly ReplicaId[])[] {
  const own = diskOf(cluster, leader);
  const { membership } = own.log;
  const follows = (id: ReplicaId): boolean => {
    const disk = diskOf(cluster, id);
    if (disk.health === 'suspect' || disk.log.membership.epoch !== membership.epoch) return false;
    if (!names(own, cluster, id) || !names(disk, cluster, id) || !names(disk, cluster, leader))
      return false;
    return (
      lastSlotOf(disk) <= lastSlotOf(own) &&
      compareLineages(own.lineage, disk.lineage).type !== 'forked'
    );
  };
  if (!isVoter(membership, leader) || !follows(leader)) return [];
  let sets: ReplicaId[][] = [[leader]];
  for (const { id } of membership.members) {
    if (id !== leader && follows(id)) sets = sets.flatMap((set) => [set, [...set, id]]);
  }
  return sets.filter((set) => canWork(membership, set));
}

function openVotesOf(cluster: Cluster, able: readonly ReplicaId[], leader: Disk): EpochProposal[] {
  const votes = able.flatMap((id) => diskOf(cluster, id).openVotes);
  return votes.filter(({ slot }) => slot > lastSlotOf(leader));
}

/** A member as a leader sees it whose heartbeats have shown nothing wrong. */
function statusOf(member: Member, disk: Disk): MemberStatus {
  const chosenUpTo = lastSlotOf(disk);
  return {
    ...member,
    ballot: ZERO_BALLOT,
    chosenUpTo,
    appliedUpTo: chosenUpTo,
    floor: 0,
    lag: 0,
    stateHash: null,
    disk: 'ok',
    memory: 'ok',
    version: '',
    reachable: true,
    readLeaseMs: 0,
    holdsReadLease: false,
    priority: 0,
  };
}
