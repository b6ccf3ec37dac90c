/**
 * A machine is one replica with its disk. It runs the real core and does what the replica's loop
 * and log do: pending writes become durable in order and all at once, and a message that depends on
 * a write is sent when that write is durable.
 *
 * Machines are immutable values. They are copied before the core runs.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import { type Ballot, type ReplicaId, ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import { startCore } from '../../../../src/paxos/core.ts';
import { resolveEpochs } from '../../../../src/paxos/reconfiguration/epoch-history.ts';
import type { CoreState, PromiseReport, Role } from '../../../../src/paxos/core-state.ts';
import type { MemberLeaseHolder } from '../../../../src/paxos/member-leases/state.ts';
import type { Effect, LogRecord } from '../../../../src/paxos/effects.ts';
import { memberLeaseReadIndex } from '../../../../src/paxos/member-leases/holding.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import type { Epoch } from '../../../../src/paxos/membership.ts';
import {
  type CoreScope,
  isVictimChosen,
  limitsOf,
  membershipOf,
  membershipsOf,
  sharesVotes,
} from './scope.ts';

/**
 * How far the nonces of a holder's next process are below those of the last. So an old nonce looks
 * like a time in the future, which is the dangerous direction.
 */
const NONCE_GAP = 10_000;

export interface Machine {
  readonly core: CoreState;
  readonly disk: Disk;
  /** Writes that are not durable yet. */
  pending: LogRecord[];
  /** Messages that wait for a write, in order. */
  held: Held[];
  /** The number of the last durable write. */
  durable: number;
  /**
   * If true, writes become durable in an action of their own. Otherwise they are durable at once.
   */
  hasSlowDisk: boolean;
  campaignsLeft: number;
  commandsLeft: number;
  readsLeft: number;
  /** The same on all machines (lease-clock.ts). */
  nowMs: number;
  /** The last epoch in this scope, which does not end. */
  readonly lastEpoch: Epoch;
  /** Whether this scope has a reader, shared votes or leases. */
  readonly hasReads: boolean;
}

export interface Held {
  readonly after: number;
  readonly to: ReplicaId;
  readonly message: Message;
}

/** Everything durable. */
export interface Disk {
  readonly epochs: Map<Epoch, EpochDisk>;
  chosenUpTo: Slot;
}

/** The durable state of one epoch. */
export interface EpochDisk {
  promised: Ballot;
  readonly accepted: Map<Slot, { readonly ballot: Ballot; readonly command: Command }>;
}

/** The durable state of an epoch, which is empty before the first write in it. */
export function diskOf(disk: Disk, epoch: Epoch): Readonly<EpochDisk> {
  return disk.epochs.get(epoch) ?? { promised: ZERO_BALLOT, accepted: new Map() };
}

/** The state of an epoch for writing. Creates it if needed. */
export function openEpoch(disk: Disk, epoch: Epoch): EpochDisk {
  const known = disk.epochs.get(epoch);
  if (known !== undefined) return known;
  const fresh: EpochDisk = { promised: ZERO_BALLOT, accepted: new Map() };
  disk.epochs.set(epoch, fresh);
  return fresh;
}

export function newMachine(self: ReplicaId, scope: CoreScope, hasSlowDisk: boolean): Machine {
  const disk: Disk = { epochs: new Map(), chosenUpTo: 0 };
  const isProposer = self <= scope.proposers;
  return {
    core: start(self, scope, disk, 0, 0).core,
    disk,
    pending: [],
    held: [],
    durable: 0,
    hasSlowDisk,
    campaignsLeft: isProposer ? scope.campaigns : 0,
    commandsLeft: isProposer && scope.commands ? 1 : 0,
    readsLeft: self === scope.reader ? 1 : 0,
    nowMs: 0,
    lastEpoch: membershipsOf(scope).length,
    hasReads: sharesVotes(scope) || scope.holders.length > 0,
  };
}

/** The index of a lease read that arrives now; `undefined` without a valid lease. */
export function leasedIndexOf({ core, nowMs }: Machine): Slot | undefined {
  return memberLeaseReadIndex(core, nowMs);
}

/** After a crash, only the disk is left, and the remaining campaigns and commands. */
export function restarted(
  machine: Machine,
  scope: CoreScope,
): { readonly machine: Machine; readonly effects: readonly Effect[] } {
  const disk = copyDisk(machine.disk);
  const { firstNonce, self } = machine.core;
  const nonce = scope.holders.includes(self) ? firstNonce - NONCE_GAP : 0;
  const { core, effects } = start(self, scope, disk, nonce, machine.nowMs);
  const hasSlowDisk = machine.hasSlowDisk && !isVictimChosen(scope);
  const fresh = { pending: [], held: [], durable: 0, hasSlowDisk };
  return { machine: { ...machine, ...fresh, core, disk }, effects };
}

function start(
  self: ReplicaId,
  scope: CoreScope,
  disk: Disk,
  firstNonce: number,
  nowMs: number,
): { core: CoreState; effects: Effect[] } {
  const { chosenUpTo } = disk;
  const begin = { membership: membershipOf(scope), epochFrom: 1 };
  const { membership, epochFrom, proposals } = resolveEpochs(begin, chosenUpTo, allOf(disk));
  const { promised } = diskOf(disk, membership.epoch);
  const rounds = [...disk.epochs.values()].map((one) => one.promised.round);
  const highestRound = Math.max(0, ...rounds);
  const recovered = { promised, highestRound, epochFrom, chosenUpTo, appliedUpTo: 0, timeMs: 0 };
  return startCore({
    self,
    membership,
    limits: limitsOf(scope),
    recovered: { ...recovered, floor: 0, proposals },
    seed: 1,
    firstNonce,
    // A lease that is requested in the millisecond of the start would be void.
    nowMs: nowMs - 1,
  });
}

function allOf({ epochs }: Disk): readonly EpochProposal[] {
  return [...epochs].flatMap(([epoch, { accepted }]) =>
    [...accepted].map(([slot, entry]) => ({ epoch, slot, ...entry })),
  );
}

export function copyMachine(machine: Machine): Machine {
  return { ...machine, core: copyCore(machine.core), disk: copyDisk(machine.disk) };
}

function copyDisk(disk: Disk): Disk {
  const epochs = [...disk.epochs].map(([epoch, { promised, accepted }]) => {
    return [epoch, { promised, accepted: new Map(accepted) }] as const;
  });
  return { ...disk, epochs: new Map(epochs) };
}

/** Copies what the core modifies in place and shares what it replaces. */
function copyCore(core: CoreState): CoreState {
  const { acceptor, catchUp, learner, reads, tally } = core;
  const accepted = new Map([...acceptor.accepted].map(([slot, entry]) => [slot, { ...entry }]));
  const { fetching } = catchUp;
  const { quorumRead } = reads;
  const votes = new Map([...tally.votes].map(([slot, ids]) => [slot, new Set(ids)]));
  return {
    ...core,
    acceptor: { ...acceptor, accepted },
    learner: { ...learner },
    tally: { ...tally, votes, holders: new Map(tally.holders) },
    catchUp: {
      ...catchUp,
      peersChosenUpTo: new Map(catchUp.peersChosenUpTo),
      floors: new Map(catchUp.floors),
      fetching: fetching === undefined ? undefined : { ...fetching },
    },
    election: { ...core.election },
    memberLease: { ...core.memberLease },
    reads: {
      ...reads,
      quorumRead: quorumRead && { ...quorumRead, confirmed: new Set(quorumRead.confirmed) },
    },
    role: copyRole(core.role),
  };
}

function copyRole(role: Role): Role {
  switch (role.name) {
    case 'follower':
      return role;
    case 'checking':
      return { ...role, granted: new Set(role.granted) };
    case 'candidate': {
      const reports = [...role.reports].map(([id, report]) => [id, copyReport(report)] as const);
      return { ...role, reports: new Map(reports) };
    }
    case 'leader': {
      const inFlight = [...role.inFlight].map(
        ([slot, entry]) => [slot, { ...entry, votes: new Set(entry.votes) }] as const,
      );
      return {
        ...role,
        inFlight: new Map(inFlight),
        ticksSinceHeard: new Map(role.ticksSinceHeard),
        unlinked: new Set(role.unlinked),
        beats: {
          ...role.beats,
          sentAtMs: new Map(role.beats.sentAtMs),
          bounds: new Map(role.beats.bounds),
          answers: new Map(role.beats.answers),
        },
        reads: {
          ...role.reads,
          queue: [...role.reads.queue],
          round: role.reads.round && {
            ...role.reads.round,
            confirmed: new Set(role.reads.round.confirmed),
          },
        },
        holders: new Map([...role.holders].map(([id, holder]) => [id, copyHolder(holder)])),
        recentVotes: new Map(),
      };
    }
    default:
      return unreachable(role);
  }
}

function copyHolder(holder: MemberLeaseHolder): MemberLeaseHolder {
  return { ...holder, requests: holder.requests.map((request) => ({ ...request })) };
}

function copyReport(report: PromiseReport): PromiseReport {
  return { ...report, received: new Map(report.received) };
}
