/**
 * All messages that replicas exchange on their streams. These are the messages of the core, and
 *
 *   forward    follower --forward--> leader         a client's command, at most once
 *              follower <--forwarded-- leader       its outcome
 *
 *   trace      leader --trace--> all                "trace this slot"; its accept follows
 *              leader <--traced-- each              how long it took there; its accepted follows
 *
 *   rest       anyone --wake--> all                 "send heartbeats, and run your election timers"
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
import type { Notice } from '../../notices/notice.ts';
import type { Ballot } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch, Incarnation, Membership } from '../../paxos/membership.ts';
import type { Message } from '../../paxos/messages.ts';
import type { WriteTrace } from '../write-trace.ts';

export interface Forward {
  readonly type: 'forward';
  readonly id: CommandId;
  /** The intended leader's ballot. A leader with any other ballot rejects the command. */
  readonly ballot: Ballot;
  /** The epoch of `ballot`. */
  readonly epoch: Epoch;
  /** The client's command, encoded by `encodeCommand` in `kv`. */
  readonly command: Uint8Array;
  /** Time left until the client's deadline. Sent as whole milliseconds. */
  readonly remainingMs: number;
  /** The client asked for a trace. */
  readonly trace?: true;
  /** The sender is up to date, so it will apply the command as soon as it could be told the result. */
  readonly applies?: true;
}

export type ForwardedOutcome =
  | { readonly type: 'applied'; readonly slot: Slot; readonly answer: CommandAnswer }
  | { readonly type: 'notApplied'; readonly reason: string }
  | { readonly type: 'unknown'; readonly reason: string };

export interface Forwarded {
  readonly type: 'forwarded';
  readonly id: CommandId;
  readonly outcome: ForwardedOutcome;
  /**
   * Identifies which attempt to forward the command was refused, because retries reuse the command
   * id.
   */
  readonly stamp?: { readonly epoch: Epoch; readonly ballot: Ballot };
  readonly trace?: WriteTrace;
}

/**
 * Asks acceptors to report how long they take to accept a slot. The request and its reply are never
 * retransmitted, so a lost message leaves a gap in the trace.
 */
export interface Trace {
  readonly type: 'trace';
  readonly ballot: Ballot;
  readonly slot: Slot;
}

export interface Traced {
  readonly type: 'traced';
  readonly ballot: Ballot;
  readonly slot: Slot;
  /** Time from when the acceptor received the `accept` until its vote was durable on disk. */
  readonly heldUs: number;
}

/** Ends a rest (replica/rest.ts). */
export interface Wake {
  readonly type: 'wake';
  /** The leader is not to begin another one for this long. */
  readonly forMs: number;
}

export interface Introduce {
  readonly type: 'introduce';
  readonly incarnation: Incarnation;
  /**
   * Echoes the receiver's incarnation (data directory id), if the receiver has announced it. Proves
   * that this message is not a delayed one from before that directory existed.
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

/** Rejects a `genesis` or `introduce` message. `clusterId` is the sender's, if it has one. */
export interface GenesisRefused {
  readonly type: 'genesisRefused';
  readonly clusterId: string;
  readonly reason: string;
  /** Sent in reply to `introduce`. */
  readonly reasonCode?: Notice;
}

export type BootstrapMessage = Introduce | Genesis | GenesisStored | GenesisRefused;

export type PeerMessage = Message | Forward | Forwarded | Trace | Traced | Wake | BootstrapMessage;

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

/** Whether this message type is allowed between replicas that do not yet share a cluster id. */
export function isBootstrapType(type: string): boolean {
  return BOOTSTRAP_TYPES.has(type);
}

export function isBootstrap(message: PeerMessage): message is BootstrapMessage {
  return isBootstrapType(message.type);
}

/**
 * Message types that may omit the receiver's incarnation (data directory id). Membership requests
 * are included, because a replica that has lost data may know only outdated incarnations.
 */
const FOR_ANY_INCARNATION: ReadonlySet<string> = new Set(['hello', 'introduce', 'probe', 'order']);

/** Whether this message type may be sent without knowing the receiver's data directory id. */
export function isForAnyIncarnation(type: string): boolean {
  return FOR_ANY_INCARNATION.has(type);
}

/**
 * A probe asks a prospective member for its identity, so it is allowed between replicas that do not
 * know each other. It has no side effects.
 */
export const PROBE_TYPE = 'probe';
