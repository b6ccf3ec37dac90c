/**
 * An observer that sees everything in a run: what was proposed, and which replicas ever had which
 * vote or promise on disk. The replicas cannot see it. It checks the invariants of
 * docs/internals/testing.md.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import {
  type Ballot,
  formatBallot,
  isAtLeast,
  isHigher,
  isSame,
  type ReplicaId,
  ZERO_BALLOT,
} from '../../../../src/paxos/ballot.ts';
import {
  type Command,
  isSameCommand,
  type Proposal,
  type Slot,
} from '../../../../src/paxos/command.ts';
import {
  type Epoch,
  isPhase1Quorum,
  isPhase2Quorum,
  isVoter,
  type Membership,
  namesHolders,
} from '../../../../src/paxos/membership.ts';
import { Violation } from '../system.ts';
import { nameProposal } from './state-names.ts';

/** What the observer sees in a step of a replica, in order. */
export type ObservedEvent = LogEvent | ReadEvent;

type LogEvent = { readonly epoch: Epoch } & EventOfEpoch;

type ReadEvent =
  | { readonly type: 'readStarted' }
  /** The read has its index: from the leader's quorum, or from one that the reader collected. */
  | { readonly type: 'readIndexed' | 'readCollected'; readonly readIndex: Slot };

type EventOfEpoch =
  /** An `accept` was sent. */
  | ({ readonly type: 'proposed' } & Proposal)
  /** A `prepare` was sent. */
  | { readonly type: 'prepared'; readonly ballot: Ballot }
  | { readonly type: 'promised'; readonly by: ReplicaId; readonly ballot: Ballot }
  | ({ readonly type: 'accepted'; readonly by: ReplicaId } & Proposal)
  | {
      readonly type: 'learned';
      readonly by: ReplicaId;
      readonly slot: Slot;
      readonly command: Command;
    }
  /** A message said that all slots up to this one are chosen. */
  | { readonly type: 'announced'; readonly upTo: Slot }
  /** A replica became leader. `log` is what it knows or proposes, from slot 1. */
  | { readonly type: 'leads'; readonly ballot: Ballot; readonly log: readonly Command[] };

export interface Attempt extends Proposal {
  /** The replicas that have or had it on disk. */
  readonly voters: readonly ReplicaId[];
}

export interface Ghost {
  readonly epochs: readonly EpochGhost[];
  readonly read: Read | undefined;
  /** The highest slot that any replica has ever delivered. Only kept if there are lease holders. */
  readonly deliveredUpTo: Slot | undefined;
}

/** The one read of a run. */
interface Read {
  readonly stage: 'before' | ReadEvent['type'];
  /** The highest slot that any replica had learned, and so could acknowledge, before it started. */
  readonly mustSee: Slot;
}

/** What was seen in one epoch. Epochs have their own members, quorums and ballots. */
export interface EpochGhost {
  readonly membership: Membership;
  readonly attempts: readonly Attempt[];
  /** Ballots for which a `prepare` was sent. */
  readonly prepared: readonly Ballot[];
  /** The highest durable promise of each replica. */
  readonly promised: ReadonlyMap<ReplicaId, Ballot>;
}

/** The observer before anything has happened. */
export function newGhost(memberships: readonly Membership[], hasRead = false): Ghost {
  const none = { attempts: [], prepared: [], promised: new Map() };
  const epochs = memberships.map((membership) => ({ membership, ...none }));
  return {
    epochs,
    read: hasRead ? { stage: 'before', mustSee: 0 } : undefined,
    deliveredUpTo: memberships.some(namesHolders) ? 0 : undefined,
  };
}

export function nameGhost({ deliveredUpTo, epochs, read }: Ghost): string {
  return [...epochs.map(nameEpoch), read?.stage, read?.mustSee, deliveredUpTo].join('||');
}

function nameEpoch({ attempts, prepared, promised }: EpochGhost): string {
  return [
    attempts.map((attempt) => `${nameProposal(attempt)}(${attempt.voters.join('.')})`).toSorted(),
    prepared.map(formatBallot).toSorted(),
    [...promised].map(([id, ballot]) => `${id}:${formatBallot(ballot)}`).toSorted(),
  ].join('|');
}

/** Throws a `Violation` if the event breaks an invariant. */
export function observe(ghost: Ghost, event: ObservedEvent): Ghost {
  const { epochs } = 'epoch' in event ? observeLog(ghost, event) : ghost;
  const { deliveredUpTo, read } = ghost;
  const isDelivery = deliveredUpTo !== undefined && event.type === 'learned';
  return {
    epochs,
    read: read && observeRead(read, event),
    deliveredUpTo: isDelivery ? Math.max(deliveredUpTo, event.slot) : deliveredUpTo,
  };
}

function observeRead(read: Read, event: ObservedEvent): Read {
  const { mustSee, stage } = read;
  if (event.type === 'learned' && stage === 'before') {
    return { stage, mustSee: Math.max(mustSee, event.slot) };
  }
  if ('readIndex' in event) {
    check(event.readIndex >= mustSee, 'I15: a read sees every earlier write', `slot ${mustSee}`);
  }
  return 'epoch' in event ? read : { stage: event.type, mustSee };
}

function observeLog(ghost: Ghost, event: LogEvent): Ghost {
  const { epoch } = event;
  const before = ghost.epochs[epoch - 1];
  if (before === undefined) throw new Violation('I20: an epoch follows another', `epoch ${epoch}`);
  if (event.type === 'announced') {
    checkAnnounced(ghost, event.upTo);
    return ghost;
  }
  if (epoch > 1) checkBegun(ghost, epoch, event);
  const after = observeInEpoch(before, event);
  if (after === before) return ghost;
  return { ...ghost, epochs: ghost.epochs.map((one) => (one === before ? after : one)) };
}

function observeInEpoch(ghost: EpochGhost, event: EventOfEpoch): EpochGhost {
  switch (event.type) {
    case 'prepared':
      return observePrepared(ghost, event.ballot);
    case 'proposed':
      return observeProposed(ghost, event);
    case 'promised':
      return withPromise(ghost, event.by, event.ballot);
    case 'accepted':
      return observeAccepted(ghost, event);
    case 'learned': {
      const [chosen] = chosenIn(ghost, event.slot);
      const isChosen = chosen !== undefined && isSameCommand(chosen.command, event.command);
      check(isChosen, 'I11: only chosen slots are learned', `slot ${event.slot}`);
      const end = endOf(ghost) ?? Infinity;
      check(event.slot <= end, 'I20: nothing is learned above a stop', `slot ${event.slot}`);
      return ghost;
    }
    case 'leads':
      checkQuorum(ghost, event.ballot);
      checkComplete(ghost, event.ballot, event.log);
      return ghost;
    case 'announced':
      return ghost;
    default:
      return unreachable(event);
  }
}

/** The slot of the stop that ended the epoch, which is the lowest chosen stop. */
export function endOf(ghost: EpochGhost): Slot | undefined {
  const stops = ghost.attempts.filter(
    ({ command, slot }) => command.type === 'stop' && isChosenIn(ghost, slot, 'stop'),
  );
  return stops.length === 0 ? undefined : Math.min(...stops.map(({ slot }) => slot));
}

function isChosenIn(ghost: EpochGhost, slot: Slot, type: Command['type']): boolean {
  return chosenIn(ghost, slot).some(({ command }) => command.type === type);
}

/** I20: an epoch begins only after the previous epoch's stop is chosen, in the next slot. */
function checkBegun({ epochs }: Ghost, epoch: Epoch, event: ObservedEvent): void {
  const before = epochs[epoch - 2];
  const end = before === undefined ? undefined : endOf(before);
  check(end !== undefined, 'I20: an epoch begins when a stop is chosen', `epoch ${epoch}`);
  checkAnnounced({ epochs }, end ?? 0);
  const from = 'slot' in event ? event.slot : Infinity;
  check(from > (end ?? 0), 'I20: a slot belongs to one epoch', `epoch ${epoch}, slot ${from}`);
}

/** Each slot must be chosen in some epoch. */
function checkAnnounced({ epochs }: Pick<Ghost, 'epochs'>, upTo: Slot): void {
  for (let slot = 1; slot <= upTo; slot += 1) {
    const isChosen = epochs.some(
      (one) => chosenIn(one, slot).length > 0 && slot <= (endOf(one) ?? Infinity),
    );
    check(isChosen, 'I11: only chosen slots are announced', `slot ${slot}`);
  }
}

/** I9: a leader has promises from a phase 1 quorum of its epoch's voters. */
function checkQuorum({ membership, promised }: EpochGhost, ballot: Ballot): void {
  const voters = [...promised].filter(([id, other]) => {
    return isVoter(membership, id) && isAtLeast(other, ballot);
  });
  const isQuorum = isPhase1Quorum(membership, new Set(voters.map(([id]) => id)));
  check(isQuorum, 'I9: a leader has a quorum of its epoch', formatBallot(ballot));
}

/** The attempts in a slot that a phase 2 quorum accepted. */
export function chosenIn(ghost: EpochGhost, slot: Slot): readonly Attempt[] {
  const { membership } = ghost;
  return ghost.attempts.filter(
    (attempt) => attempt.slot === slot && isPhase2Quorum(membership, new Set(attempt.voters)),
  );
}

/** I2: no ballot is used twice. */
function observePrepared(ghost: EpochGhost, ballot: Ballot): EpochGhost {
  const isNew = !ghost.prepared.some((other) => isSame(other, ballot));
  check(isNew, 'I2: no ballot is used twice', formatBallot(ballot));
  return { ...ghost, prepared: [...ghost.prepared, ballot] };
}

/** I3, I8 and I20. */
function observeProposed(ghost: EpochGhost, proposal: Proposal): EpochGhost {
  const { slot, ballot, command } = proposal;
  const known = attemptOf(ghost, slot, ballot);
  if (known !== undefined) {
    const isOne = isSameCommand(known.command, command);
    check(isOne, 'I3: one command for a ballot and slot', nameProposal(proposal));
    return ghost;
  }
  checkSafe(ghost, proposal);
  const stop = ghost.attempts.find((one) => isSame(one.ballot, ballot) && isStop(one.command));
  const isBelow = stop === undefined || slot < stop.slot;
  check(isBelow, 'I20: nothing is proposed above a stop', nameProposal(proposal));
  return { ...ghost, attempts: [...ghost.attempts, { slot, ballot, command, voters: [] }] };
}

function isStop({ type }: Command): boolean {
  return type === 'stop';
}

/**
 * I8 (PMS P2c): some phase 1 quorum promised the ballot. Of everything that its members had
 * accepted in this slot in lower ballots, the proposal with the highest ballot has this command, or
 * there was none.
 */
function checkSafe(ghost: EpochGhost, proposal: Proposal): void {
  const { membership } = ghost;
  const { slot, ballot, command } = proposal;
  const promised = membership.members
    .map(({ id }) => id)
    .filter((id) => isAtLeast(ghost.promised.get(id) ?? ZERO_BALLOT, ballot));
  const isSafe = subsets(promised).some((quorum) => {
    if (!isPhase1Quorum(membership, new Set(quorum))) return false;
    const below = ghost.attempts.filter(
      (attempt) =>
        attempt.slot === slot &&
        isHigher(ballot, attempt.ballot) &&
        attempt.voters.some((voter) => quorum.includes(voter)),
    );
    const highest = below.find((one) => below.every(({ ballot: b }) => isAtLeast(one.ballot, b)));
    return highest === undefined || isSameCommand(highest.command, command);
  });
  check(isSafe, 'I8: a proposal is free or inherited', nameProposal(proposal));
}

function subsets(ids: readonly ReplicaId[]): readonly (readonly ReplicaId[])[] {
  const [first, ...rest] = ids;
  if (first === undefined) return [[]];
  const without = subsets(rest);
  return [...without, ...without.map((subset) => [first, ...subset])];
}

/** I1 and I3. Accepting a proposal also promises its ballot. */
function observeAccepted(
  ghost: EpochGhost,
  { by, slot, ballot, command }: Proposal & { readonly by: ReplicaId },
): EpochGhost {
  const known = attemptOf(ghost, slot, ballot) ?? { slot, ballot, command, voters: [] };
  const isOne = isSameCommand(known.command, command);
  check(isOne, 'I3: one command for a ballot and slot', nameProposal({ slot, ballot, command }));
  const voters = [...new Set([...known.voters, by])].toSorted((a, b) => a - b);
  const others = ghost.attempts.filter((attempt) => attempt !== known);
  const attempts = [...others, { ...known, voters }];
  const after = withPromise({ ...ghost, attempts }, by, ballot);
  const [first, ...more] = chosenIn(after, slot);
  for (const other of more) {
    const isAgreed = first !== undefined && isSameCommand(first.command, other.command);
    check(isAgreed, 'I1: at most one command is chosen', `slot ${slot}`);
  }
  return after;
}

function withPromise(ghost: EpochGhost, by: ReplicaId, ballot: Ballot): EpochGhost {
  if (!isHigher(ballot, ghost.promised.get(by) ?? ZERO_BALLOT)) return ghost;
  return { ...ghost, promised: new Map(ghost.promised).set(by, ballot) };
}

/** I10: a new leader holds everything that was chosen in lower ballots, up to a stop. */
function checkComplete(ghost: EpochGhost, ballot: Ballot, log: readonly Command[]): void {
  const from = ghost.membership.epoch > 1 ? log.findIndex(isStop) + 1 : 0;
  const stop = log.findIndex((command, index) => index >= from && isStop(command));
  for (const { slot } of ghost.attempts) {
    const chosen = chosenIn(ghost, slot).find((one) => isHigher(ballot, one.ballot));
    if (chosen === undefined || (stop >= 0 && slot > stop + 1)) continue;
    const held = log[slot - 1];
    const isHeld = held !== undefined && isSameCommand(held, chosen.command);
    check(isHeld, 'I10: a leader holds what was chosen', `${formatBallot(ballot)}, slot ${slot}`);
  }
}

function attemptOf(ghost: EpochGhost, slot: Slot, ballot: Ballot): Attempt | undefined {
  return ghost.attempts.find((one) => one.slot === slot && isSame(one.ballot, ballot));
}

export function check(condition: boolean, invariant: string, detail: string): void {
  if (!condition) throw new Violation(invariant, detail);
}
