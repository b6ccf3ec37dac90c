/**
 * All messages that replicas exchange on their streams. These are the messages of the core, and
 *
 *   forward    follower --forward--> leader         a client's command, at most once
 *              follower <--forwarded-- leader       its outcome
 *
 *   trace      leader --trace--> all                "trace this slot"; its accept follows
 *              leader <--traced-- each              how long it took there; its accepted follows
 *
 *   bootstrap  anyone --introduce--> all            "this is my incarnation, I have no genesis"
 *              founder --genesis--> all             the first membership
 *              founder <--genesisStored-- each      or <--genesisRefused--
 *              stranger <--genesisRefused-- anyone  if no genesis or membership names the stranger
 *
 *   link       anyone --hello--> each peer          the first frame of a stream; not for the replica
 *
 * Only bootstrap messages are allowed while the sender or the receiver has no genesis, or between
 * replicas with different ones.
 */
import type { CommandAnswer } from '../../kv/answer.ts';
import type { CommandId } from '../../kv/command-id.ts';
import type { Ballot } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch, Incarnation, Membership } from '../../paxos/membership.ts';
import type { Message } from '../../paxos/messages.ts';
import type { WriteTrace } from '../write-trace.ts';

export interface Forward {
  readonly type: 'forward';
  readonly id: CommandId;
  /**
   * The ballot of the leader that it is meant for. No other leader accepts it, nor the same one in
   * another ballot.
   */
  readonly ballot: Ballot;
  /** The epoch of that ballot. From level 4 on. */
  readonly epoch?: Epoch;
  /** Encoded by `encodeCommand` of kv. */
  readonly command: Uint8Array;
  /** How long the client still waits. Sent as whole milliseconds. */
  readonly remainingMs: number;
  /** The client asked for a trace. */
  readonly trace?: true;
}

export type ForwardedOutcome =
  | { readonly type: 'applied'; readonly slot: Slot; readonly answer: CommandAnswer }
  | { readonly type: 'notApplied'; readonly reason: string }
  | { readonly type: 'unknown'; readonly reason: string };

export interface Forwarded {
  readonly type: 'forwarded';
  readonly id: CommandId;
  readonly outcome: ForwardedOutcome;
  /** The attempt that is refused, from level 4 on. All attempts of a command have the same id. */
  readonly stamp?: { readonly epoch: Epoch; readonly ballot: Ballot };
  readonly trace?: WriteTrace;
}

/** Sent once, and so is its answer. If either is lost, the trace has a gap. */
export interface Trace {
  readonly type: 'trace';
  readonly ballot: Ballot;
  readonly slot: Slot;
}

export interface Traced {
  readonly type: 'traced';
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** From receiving the `accept` to the durable write that `accepted` depends on. */
  readonly heldUs: number;
}

export interface Introduce {
  readonly type: 'introduce';
  readonly incarnation: Incarnation;
  /**
   * The receiver's incarnation, if it has introduced itself to the sender. Proves that this message
   * is not a late copy.
   */
  readonly to?: Incarnation;
}

export interface Genesis {
  readonly type: 'genesis';
  readonly membership: Membership;
}

export interface GenesisStored {
  readonly type: 'genesisStored';
  readonly clusterId: string;
}

/** The sender has another genesis, of this cluster. */
export interface GenesisRefused {
  readonly type: 'genesisRefused';
  readonly clusterId: string;
  readonly reason: string;
}

export type BootstrapMessage = Introduce | Genesis | GenesisStored | GenesisRefused;

export type PeerMessage = Message | Forward | Forwarded | Trace | Traced | BootstrapMessage;

/** The first message of a stream. It tells both ends who the other one is. */
export interface Hello {
  readonly type: 'hello';
}

/** Everything that a stream can carry. */
export type StreamMessage = PeerMessage | Hello;

const BOOTSTRAP_TYPES: ReadonlySet<string> = new Set<StreamMessage['type']>([
  'hello',
  'introduce',
  'genesis',
  'genesisStored',
  'genesisRefused',
]);

/** Whether a message of this type is allowed without a common genesis. */
export function isBootstrapType(type: string): boolean {
  return BOOTSTRAP_TYPES.has(type);
}

export function isBootstrap(message: PeerMessage): message is BootstrapMessage {
  return isBootstrapType(message.type);
}

/**
 * Includes membership requests, because a suspect may only know an old membership whose members
 * have rejoined in other incarnations since.
 */
const FOR_ANY_INCARNATION: ReadonlySet<string> = new Set(['hello', 'introduce', 'probe', 'order']);

/** Whether a message of this type may be sent without knowing the receiver's incarnation. */
export function isForAnyIncarnation(type: string): boolean {
  return FOR_ANY_INCARNATION.has(type);
}

/**
 * Asks a replica that is to become a member who it is, so it is allowed between strangers. It
 * changes nothing.
 */
export const PROBE_TYPE = 'probe';
