/**
 * The events of a trace: plain values that are written to a file as they are
 * (docs/internals/histories.md). Texts are for people. Everything that a tool needs to draw a run
 * has its own field. Ballots are written as `round.leader`, for example `3.1`.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { RoleName } from '../../../../src/paxos/effects.ts';

/**
 * A message in a form for readers, made by `messageBody`. Fields that do not apply are left out.
 */
export interface MessageBody {
  readonly type: string;
  readonly ballot?: string;
  readonly slot?: Slot;
  readonly command?: string;
  /** The sender's promise, in a `rejected`, `campaignChecked` or `status`. */
  readonly promised?: string;
  readonly chosenUpTo?: Slot;
  readonly appliedUpTo?: Slot;
  /** The first slot that a `prepare` or `fetch` asks for. */
  readonly from?: Slot;
  /** The proposals that a `promise` reports, or the chosen ones that `fetched` returns. */
  readonly proposals?: readonly ProposalBody[];
  /** The number of this part of a promise, from 0, and the number of parts if there are several. */
  readonly part?: number;
  readonly parts?: number;
  readonly nonce?: number;
  readonly granted?: boolean;
  /** The replica that should lead next. */
  readonly to?: ReplicaId;
  /** The outcome of a forwarded command. */
  readonly outcome?: string;
  readonly text?: string;
}

export interface ProposalBody {
  readonly slot: Slot;
  readonly ballot: string;
  readonly command: string;
}

/** A message is sent. `message` is its number, from 1, which the events of its arrival refer to. */
export interface SentEvent {
  readonly type: 'sent';
  readonly message: number;
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly body: MessageBody;
}

/** One copy of a message is lost: when it was sent, or because its receiver is down. */
export interface Lost {
  readonly type: 'lost';
  readonly message: number;
  readonly why: 'chance' | 'cut' | 'down';
}

export interface Delivered {
  readonly type: 'delivered';
  readonly message: number;
  /** Whether this is a further copy of the message. */
  readonly repeated: boolean;
}

export const REPLICA_FACTS = [
  'boot',
  /** The process died without warning, and unsynced data may be lost. */
  'crash',
  /** The replica was asked to shut down; `closed` follows when it has. */
  'close',
  'closed',
  'pause',
  'clock',
  /** A disk fault: slow, hung, an error, a flipped bit, a lost or rolled-back disk. */
  'disk',
  /** A record is durable. */
  'durable',
  'role',
  'applied',
  /** Anything else that the replica reports. */
  'report',
] as const;

export type ReplicaFact = (typeof REPLICA_FACTS)[number];

/** Something happened at one replica. */
export interface ReplicaTraceEvent {
  readonly type: 'replica';
  readonly replica: ReplicaId;
  readonly what: ReplicaFact;
  readonly text: string;
  readonly ballot?: string;
  readonly slot?: Slot;
  readonly command?: string;
  readonly role?: RoleName;
}

/** This replica's write completed a quorum: the command is chosen for good. */
export interface Chosen {
  readonly type: 'chosen';
  readonly replica: ReplicaId;
  readonly slot: Slot;
  readonly ballot: string;
  readonly command: string;
}

/** A client sends a request. `operation` is its number, which the event of its answer refers to. */
export interface Invoke {
  readonly type: 'invoke';
  readonly client: number;
  readonly operation: number;
  readonly replica: ReplicaId;
  readonly text: string;
}

/**
 * The request is answered, or the client gives up. `outcome` is `applied`, `read`, `notApplied`,
 * `unknown` ...
 */
export interface Return {
  readonly type: 'return';
  readonly client: number;
  readonly operation: number;
  readonly replica: ReplicaId;
  readonly outcome: string;
  readonly slot?: Slot;
  readonly text: string;
}

export const WORLD_FACTS = ['cut', 'heal', 'phase', 'fault'] as const;

export type WorldFact = (typeof WORLD_FACTS)[number];

/** Something that concerns the whole world. A `cut` lists the directed links that it cuts. */
export interface WorldTraceEvent {
  readonly type: 'world';
  readonly what: WorldFact;
  readonly text: string;
  readonly links?: readonly (readonly [from: ReplicaId, to: ReplicaId])[];
}

/** The last event of a run that fails. */
export interface Violation {
  readonly type: 'violation';
  readonly invariant: string;
  readonly text: string;
}

export type TraceEvent =
  | SentEvent
  | Lost
  | Delivered
  | ReplicaTraceEvent
  | Chosen
  | Invoke
  | Return
  | WorldTraceEvent
  | Violation;

export interface TracedEvent {
  /** In virtual time. */
  readonly atMs: number;
  readonly event: TraceEvent;
}
