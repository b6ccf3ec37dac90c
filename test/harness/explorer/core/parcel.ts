/**
 * A parcel is something in transit between replicas: a message, a request for chosen slots, or the
 * answer to one. Also decides which parcels can never change anything again.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import { type Ballot, isHigher, isSame, type ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import { namesHolders } from '../../../../src/paxos/membership.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import { diskOf, type Machine } from './machine.ts';
import { canFetch, inEpoch, nameMessage, nameProposal } from './state-names.ts';

export type Parcel = { readonly from: ReplicaId; readonly to: ReplicaId } & Content;

type Content =
  | { readonly type: 'message'; readonly message: Message }
  /** Requests chosen slots from this one on. */
  | { readonly type: 'fetch'; readonly slot: Slot }
  | { readonly type: 'fetched'; readonly proposals: readonly EpochProposal[] };

export function nameParcel(parcel: Parcel): string {
  return `${parcel.from} -> ${parcel.to}  ${nameContent(parcel)}`;
}

function nameContent(content: Content): string {
  switch (content.type) {
    case 'message':
      return nameMessage(content.message);
    case 'fetch':
      return `fetch from slot ${content.slot}`;
    case 'fetched':
      return `fetched [${content.proposals.map((one) => inEpoch(one.epoch, nameProposal(one))).join(', ')}]`;
    default:
      return unreachable(content);
  }
}

/** The chosen slots that a replica sends to a peer that fetches them. */
export function chosenFrom({ core }: Machine, from: Slot): readonly EpochProposal[] {
  const proposals: EpochProposal[] = [];
  for (let slot = from; slot <= core.learner.chosenUpTo; slot += 1) {
    const entry = core.acceptor.accepted.get(slot);
    if (entry !== undefined) proposals.push({ slot, ...entry });
  }
  return proposals;
}

/**
 * Whether the parcel can no longer change anything at its receiver, apart from an answer, which
 * `isForgotten` checks. Ballots are used only once, so a role that has ended does not return.
 */
export function isWithoutEffect(parcel: Parcel, receiver: Machine): boolean {
  if (parcel.type !== 'message') return false;
  const { message, from } = parcel;
  const { role, membership } = receiver.core;
  if (message.epoch !== membership.epoch) return message.epoch < membership.epoch;
  switch (message.type) {
    // Without holders, it only resets ticks and updates the age of the data.
    case 'heard':
      if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return true;
      return !namesHolders(membership) || message.beat <= (role.beats.answers.get(from)?.beat ?? 0);
    case 'confirmRead':
      return message.ballot.leader !== parcel.to;
    case 'readConfirmed':
      return receiver.core.reads.quorumRead === undefined;
    case 'promise': {
      const endsLease =
        role.name === 'leader' && (role.holders.get(from)?.inheritedUntilMs ?? 0) > receiver.nowMs;
      const isAwaited =
        (role.name === 'candidate' || endsLease) && isSame(role.ballot, message.ballot);
      return !isAwaited && (message.chosenUpTo === 0 || !canFetch(receiver));
    }
    case 'accepted': {
      if (message.ballot.leader !== parcel.to) return message.slot <= knownForGood(receiver);
      if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return true;
      if (message.slot > (role.holders.get(from)?.votedUpTo ?? Infinity)) return false;
      const entry = role.inFlight.get(message.slot);
      return entry === undefined || entry.chosen || entry.votes.has(from);
    }
    // A refusal without a higher promise comes from a replica that sticks to its leader. It ends
    // nothing.
    case 'rejected': {
      const { ballot, promised } = message;
      if (receiver.campaignsLeft > 0) return false;
      return !isHigher(promised, ballot) || isOver(ballot, receiver);
    }
    case 'prepare':
    case 'accept':
    case 'heartbeat':
      if (message.type === 'heartbeat' && message.chosenUpTo > knownForGood(receiver)) return false;
      return isHigher(diskOf(receiver.disk, message.epoch).promised, message.ballot);
    default:
      return false;
  }
}

/** The chosen slots that no crash makes it forget. Only a machine with a slow disk may crash. */
function knownForGood({ core, disk, hasSlowDisk }: Machine): Slot {
  return hasSlowDisk ? disk.chosenUpTo : core.learner.chosenUpTo;
}

/**
 * Whether an answer to the parcel could no longer change anything at its sender. (The answer might
 * tell the sender that its epoch has ended. That possibility is left out.)
 */
export function isForgotten(parcel: Parcel, sender: Machine): boolean {
  if (parcel.type !== 'message') return false;
  const { message } = parcel;
  if (message.epoch < sender.core.membership.epoch) return true;
  switch (message.type) {
    case 'prepare':
    case 'accept':
    case 'heartbeat':
      return isOver(message.ballot, sender);
    case 'confirmRead':
      return sender.core.reads.quorumRead === undefined;
    default:
      return true;
  }
}

/** Whether the owner of this ballot no longer uses it and will not start another campaign. */
function isOver(ballot: Ballot, { campaignsLeft, core: { role } }: Machine): boolean {
  if (campaignsLeft > 0) return false;
  return !(role.name === 'leader' || role.name === 'candidate') || !isSame(role.ballot, ballot);
}
