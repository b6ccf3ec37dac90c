/**
 * The command of one slot. There are three kinds:
 *
 * - A batch carries client commands. Its bytes are opaque to Paxos (PMS 3).
 * - A `NOOP` fills a gap. It is also the first command that a leader proposes in its own ballot,
 *   which tells the store who leads.
 * - A stop ends its epoch and carries the membership of the next (reconfiguration/epochs.ts).
 *
 * `timeMs` is the cluster time of the slot (leadership/cluster-time.ts). A command that a new
 * leader inherits keeps its timestamp, so timestamps may decrease from slot to slot. The store's
 * time is the highest applied timestamp, excluding deposed leaders' (applier/stamp.ts).
 */
import { unreachable } from '../runtime/assert.ts';
import { type Ballot, isSame } from './ballot.ts';
import { type Epoch, isSameMembership, type Membership } from './membership.ts';

export type Slot = number;

/** Approximate encoded size of one member: its id, its data directory's id and two addresses. */
const MEMBER_BYTES = 256;

interface Batch {
  readonly type: 'batch';
  readonly timeMs: number;
  readonly bytes: Uint8Array;
}

interface Noop {
  readonly type: 'noop';
  readonly timeMs: number;
  /** The ballot of the leader that first proposed this `NOOP`. */
  readonly ballot: Ballot;
}

/** A stop command ends its epoch when chosen. That epoch's proposals in later slots are void. */
export interface Stop {
  readonly type: 'stop';
  readonly timeMs: number;
  /** The membership of the next epoch. */
  readonly membership: Membership;
}

export type Command = Batch | Noop | Stop;

/** A ballot, a slot and a command (PMS 2.2). */
export interface Proposal {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly command: Command;
}

/** A proposal with its epoch. Slot numbers continue across epochs, but ballots start again. */
export interface EpochProposal extends Proposal {
  readonly epoch: Epoch;
}

/** Whether two commands are equal, byte for byte. */
export function isSameCommand(a: Command, b: Command): boolean {
  if (a === b) return true;
  if (a.timeMs !== b.timeMs) return false;
  switch (a.type) {
    case 'noop':
      return b.type === 'noop' && isSame(a.ballot, b.ballot);
    case 'stop':
      return b.type === 'stop' && isSameMembership(a.membership, b.membership);
    case 'batch':
      return b.type === 'batch' && isSameBytes(a.bytes, b.bytes);
    default:
      return unreachable(a);
  }
}

/** A command's approximate size in bytes, for enforcing limits. */
export function commandBytes(command: Command): number {
  switch (command.type) {
    case 'noop':
      return 0;
    case 'stop':
      return command.membership.members.length * MEMBER_BYTES;
    case 'batch':
      return command.bytes.length;
    default:
      return unreachable(command);
  }
}

/** Compares four bytes at a time, because a batch of megabytes would otherwise delay heartbeats. */
function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  const { length } = a;
  if (length !== b.length) return false;
  const one = new DataView(a.buffer, a.byteOffset, length);
  const other = new DataView(b.buffer, b.byteOffset, length);
  const restAt = length - (length % 4);
  for (let at = 0; at < restAt; at += 4)
    if (one.getInt32(at, true) !== other.getInt32(at, true)) return false;
  for (let at = restAt; at < length; at += 1) if (a[at] !== b[at]) return false;
  return true;
}
