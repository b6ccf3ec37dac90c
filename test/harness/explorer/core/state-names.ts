/**
 * Names machines so that two have the same name if they behave alike from now on. The name leaves
 * out what has no influence without ticks, such as ticks and random numbers. Writes are
 * counted from the last durable one.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import { formatBallot } from '../../../../src/paxos/ballot.ts';
import type { Command, Proposal, Slot } from '../../../../src/paxos/command.ts';
import type {
  CoreState,
  Leader,
  LearnerState,
  PromiseReport,
  Role,
} from '../../../../src/paxos/core-state.ts';
import type { LogRecord } from '../../../../src/paxos/effects.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import { type Epoch, namesHolders, readLeaseMsOf } from '../../../../src/paxos/membership.ts';
import type { EpochDisk, Machine } from './machine.ts';

export function nameMachine(machine: Machine): string {
  const { core, disk, pending, held, durable } = machine;
  const { acceptor } = core;
  const isPromised = Math.max(0, acceptor.promisedWrite - durable);
  return [
    core.self,
    machine.hasSlowDisk ? 'slow' : 'quick',
    machine.campaignsLeft,
    machine.commandsLeft,
    core.membership.epoch > 1 ? `epoch ${core.membership.epoch} from ${core.epochFrom}` : '',
    formatBallot(acceptor.promised),
    isPromised,
    nameEntries(acceptor.accepted),
    acceptor.highestSlot,
    nameLearner(core.learner),
    nameRole(core.role),
    canFetch(machine) ? nameSources(core) : '',
    machine.campaignsLeft > 0 ? core.election.highestRound : '',
    nameLeadership(machine),
    machine.hasReads ? nameReads(machine) : '',
    machine.hasReads ? nameQuorums(core) : '',
    machine.nowMs,
    nameLeases(machine),
    [...disk.epochs]
      .toSorted(([a], [b]) => a - b)
      .map(nameEpoch)
      .join(';'),
    disk.chosenUpTo,
    pending.map(nameRecord).join(','),
    held
      .map(({ after, to, message }) => `${after - durable}>${to}:${nameMessage(message)}`)
      .join(','),
  ].join('|');
}

/**
 * Whether this replica may still fetch chosen slots. Without ticks, only a candidate starts to, or
 * a replica in an epoch that may end.
 */
export function canFetch({ core, campaignsLeft, lastEpoch }: Machine): boolean {
  if (core.membership.epoch < lastEpoch) return true;
  return campaignsLeft > 0 || core.role.name === 'candidate' || core.catchUp.fetching !== undefined;
}

/** From which slot on a leader may end the epoch, if it still can. */
function nameLeadership({ commandsLeft, core, lastEpoch }: Machine): string {
  const { membership, role } = core;
  const mayStop = commandsLeft > 0 && membership.epoch < lastEpoch;
  return mayStop && role.name === 'leader' ? `own from ${role.firstOwnSlot}` : '';
}

/** What decides how a read is served. */
function nameReads({ core, readsLeft }: Machine): string {
  const { election, role } = core;
  const asks = readsLeft > 0 ? `asks ${election.leader} ${formatBallot(election.heard)}` : '';
  if (role.name !== 'leader') return asks;
  const { firstOwnSlot, sharedUpTo } = role;
  const { queue, quickest = [], round } = role.reads;
  const running = round && [round.nonce, round.readIndex, round.waiters, [...round.confirmed]];
  return JSON.stringify([asks, firstOwnSlot, sharedUpTo, queue, running, [...quickest]]);
}

/** The votes and confirmations that a follower has collected. */
function nameQuorums({ learner: { chosenUpTo }, reads: { quorumRead }, tally }: CoreState): string {
  return JSON.stringify([
    formatBallot(tally.ballot),
    Math.max(tally.leaderUpTo, chosenUpTo),
    byKey(tally.votes).map(([slot, ids]) => [slot, ascending(ids)]),
    byKey(tally.holders),
    quorumRead && { ...quorumRead, confirmed: ascending(quorumRead.confirmed) },
  ]);
}

/** What decides about read leases. All deadlines that have passed are alike. */
function nameLeases(machine: Machine): string {
  const { core, nowMs } = machine;
  const { election, firstNonce, memberLease, membership, role, self } = core;
  if (!namesHolders(membership)) return '';
  const isHolder = readLeaseMsOf(membership, self) > 0;
  const { ballot, hasStop, isReturned, untilMs, upTo } = memberLease;
  return JSON.stringify([
    formatBallot(election.heard),
    election.beat,
    isHolder && [
      election.leader,
      firstNonce,
      formatBallot(ballot),
      Math.max(untilMs, nowMs),
      upTo,
      hasStop,
      isReturned,
    ],
    role.name === 'leader' && [nameGrants(role, nowMs), isHolder && [...role.beats.sentAtMs]],
  ]);
}

function nameGrants({ beats, holders }: Leader, nowMs: number): unknown {
  return [
    beats.sent,
    byKey(beats.answers).map(([id, { beat }]) => [id, beat]),
    [...holders.values()].map(({ inheritedUntilMs, requests, votedUpTo }) => [
      Math.max(inheritedUntilMs, nowMs),
      requests.map((request) => Object.values(request)),
      votedUpTo,
    ]),
  ];
}

function byKey<Value>(map: ReadonlyMap<number, Value>): readonly [number, Value][] {
  return [...map].toSorted(([a], [b]) => a - b);
}

function ascending(ids: ReadonlySet<number>): readonly number[] {
  return [...ids].toSorted((a, b) => a - b);
}

function nameEpoch([epoch, { promised, accepted }]: [Epoch, EpochDisk]): string {
  return `${epoch} ${formatBallot(promised)} ${nameEntries(accepted)}`;
}

function nameEntries(entries: ReadonlyMap<Slot, Omit<Proposal, 'slot'>>, above: Slot = 0): string {
  return [...entries]
    .filter(([slot]) => slot > above)
    .toSorted(([a], [b]) => a - b)
    .map(([slot, { ballot, command }]) => nameProposal({ slot, ballot, command }))
    .join(',');
}

export function nameProposal({ slot, ballot, command }: Proposal): string {
  return `${slot}:${formatBallot(ballot)}=${nameCommand(command)}`;
}

export function nameCommand(command: Command): string {
  if (command.type === 'noop') return `NOOP(${formatBallot(command.ballot)})`;
  if (command.type === 'stop') return `stop ${command.membership.epoch - 1}`;
  return `command ${command.bytes.join('.')}`;
}

/** Leaves out an announcement of slots that are already known to be chosen. */
function nameLearner({ announced, chosenUpTo }: LearnerState): string {
  const upTo = announced.upTo > chosenUpTo ? announced.upTo : 0;
  return `${chosenUpTo} ${formatBallot(announced.ballot)} ${upTo}`;
}

/** The peers from which it would fetch. */
function nameSources({ catchUp, election, learner }: CoreState): string {
  const ahead = [...catchUp.peersChosenUpTo]
    .filter(([, upTo]) => upTo > learner.chosenUpTo)
    .toSorted(([a], [b]) => a - b);
  const { failed, fetching, isPausing } = catchUp;
  return JSON.stringify([
    election.leader,
    formatBallot(election.heard),
    ahead,
    fetching?.from,
    failed,
    isPausing,
  ]);
}

function nameRole(role: Role): string {
  switch (role.name) {
    case 'follower':
    case 'checking':
      return role.name;
    case 'candidate': {
      const reports = byKey(role.reports);
      const names = reports.map(([id, report]) => `${id}(${nameReport(report)})`);
      return `candidate ${formatBallot(role.ballot)} ${role.from} ${names.join(' ')}`;
    }
    case 'leader': {
      const slots = byKey(role.inFlight);
      const names = slots.map(([slot, { command, votes, chosen }]) => {
        const voters = chosen ? 'chosen' : ascending(votes).join('.');
        return `${slot}=${nameCommand(command)}(${voters})`;
      });
      return `leader ${formatBallot(role.ballot)} ${role.nextSlot} ${names.join(' ')}`;
    }
    default:
      return unreachable(role);
  }
}

function nameReport({ parts, chosenUpTo, received }: PromiseReport): string {
  const names = [...received]
    .toSorted(([a], [b]) => a - b)
    .map(([part, proposals]) => `${part}[${proposals.map(nameProposal).join(',')}]`);
  return `${parts} ${chosenUpTo} ${names.join('')}`;
}

function nameRecord(record: LogRecord): string {
  const name = record.type === 'promised' ? formatBallot(record.ballot) : nameProposal(record);
  return inEpoch(record.epoch, name);
}

/** Names the epoch, except for the first. */
export function inEpoch(epoch: Epoch, name: string): string {
  return epoch === 1 ? name : `in epoch ${epoch}: ${name}`;
}

/** Identifies a message, also for the reader of a path. */
export function nameMessage(message: Message): string {
  return inEpoch(message.epoch, nameInEpoch(message));
}

function nameInEpoch(message: Message): string {
  switch (message.type) {
    case 'prepare':
      return `prepare ${formatBallot(message.ballot)} from slot ${message.from}`;
    case 'promise': {
      const accepted = message.accepted.map(nameProposal).join(', ');
      const { part, parts, chosenUpTo } = message;
      const which = parts === 1 ? '' : ` part ${part} of ${parts}`;
      return `promise ${formatBallot(message.ballot)}${which} [${accepted}] chosen ${chosenUpTo}`;
    }
    case 'accept': {
      const learners = message.learners ? ` learners ${message.learners.join(',')}` : '';
      const holders = message.holders ? ` holders ${message.holders.join(',')}` : '';
      return `accept ${nameProposal(message)} chosen ${message.chosenUpTo}${learners}${holders}`;
    }
    case 'accepted':
      return `accepted ${message.slot}:${formatBallot(message.ballot)}`;
    case 'rejected':
      return `rejected ${formatBallot(message.ballot)} promised ${formatBallot(message.promised)}`;
    case 'heartbeat': {
      const { ballot, beat, chosenUpTo, grant } = message;
      const grants = grant ? ` grants lease ${grant.nonce} at slot ${grant.upTo}` : '';
      return `heartbeat ${formatBallot(ballot)}#${beat} chosen ${chosenUpTo}${grants}`;
    }
    case 'heard': {
      const wish = message.wantsLease ? ` wants lease ${message.nonce}` : '';
      return `heard ${formatBallot(message.ballot)}#${message.beat}${wish}`;
    }
    default:
      return JSON.stringify(message);
  }
}
