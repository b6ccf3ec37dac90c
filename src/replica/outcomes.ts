/**
 * The requests that a replica accepts, and their outcomes. Every request gets exactly one outcome.
 */
import type { CommandAnswer } from '../kv/answer.ts';
import type { Sender } from '../kv/access/access-operations.ts';
import type { IdempotencyKey } from '../kv/idempotency.ts';
import type { Key } from '../kv/key.ts';
import type { Fence } from '../kv/leases/lease-operations.ts';
import type { Refusal } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { StoreReader } from '../storage/state/state.ts';
import type { WriteTrace } from '../transport/write-trace.ts';

/** Why a request had no effect. It is safe to send it again. */
export type NotDoneReason =
  | 'noLeader'
  | 'overloaded'
  | 'deadline'
  | 'notReady'
  | 'closing'
  /** Disk space is low, so writes that add data are refused. Small deletes are still accepted. */
  | 'diskFull'
  /** Key memory is full. Only writes that could create a key are refused. */
  | 'memoryFull'
  /** No memory is left to store responses for new idempotency keys. */
  | 'responsesFull'
  /** This replica is no longer a member of its cluster. */
  | 'removed'
  /** The cluster's level does not allow this operation yet (levels/gates.ts). */
  | 'levelTooLow';

export type WriteOutcome =
  | { readonly type: 'applied'; readonly slot: Slot; readonly answer: CommandAnswer }
  | { readonly type: 'notApplied'; readonly reason: NotDoneReason }
  | { readonly type: 'unknown'; readonly reason: UnknownReason };

/** Why the outcome of a write is unknown: it may have been applied, or may still be. */
export type UnknownReason =
  | 'deadline'
  /** This replica stopped, or replaced its state, before it had applied the write. */
  | 'interrupted';

export interface Granted {
  readonly type: 'granted';
  /** The consistency level that the read got: `lease` only if this replica holds a read lease. */
  readonly consistency: ReadOptions['consistency'];
  readonly readIndex: Slot;
  /** It stays at `revision` until the callback returns. */
  readonly store: StoreReader;
  readonly revision: number;
  /** How old the data may be, in ms: 0 for a linearizable read, infinite if it is not known. */
  readonly stalenessMs: number;
}

export type WriteStep = 'batch' | 'forward' | 'replicate' | 'apply';

/** Times the steps of a write at the replica that received it. */
export interface WriteTimer {
  /** Ends the previous step. */
  begin(step: WriteStep): void;
  /** The leader's own log write, which runs beside `replicate`, is durable. */
  synced(startedAtMs: number): void;
}

export interface WriteOptions {
  readonly deadlineMs: number;
  /** Identifies a request that the client may repeat. */
  readonly idempotency?: IdempotencyKey | undefined;
  /** The write is applied only if this fencing token is still the lock's current one. */
  readonly fence?: Fence | undefined;
  /**
   * The token of the client. While access control is on, a write without one is refused as
   * `forbidden` when it is applied.
   */
  readonly by?: Sender | undefined;
  /** Text for the history (kv/authorship.ts). */
  readonly note?: string | undefined;
  /** Whether the client wants a trace of this write. */
  readonly trace?: boolean | undefined;
  readonly timer?: WriteTimer | undefined;
  /**
   * Fail the write early once this replica has had no leader for `noLeaderMs`, so that the client
   * can try another replica.
   */
  readonly requiresLeader?: boolean | undefined;
}

/** Receives a write's outcome, with a `trace` if the write was traced and reached a slot. */
export type WriteDone = (outcome: WriteOutcome, trace?: WriteTrace) => void;

export type ReadGrant = Granted | { readonly type: 'refused'; readonly reason: NotDoneReason };

export interface ReadOptions {
  /**
   * `lease`: answered from the leader's read lease if it holds one, otherwise like `linearizable`.
   */
  readonly consistency: 'linearizable' | 'lease' | 'local';
  readonly minRevision?: number;
  /** Set for a local read whose client is told its staleness. The caller enforces the limit. */
  readonly maxStalenessMs?: number;
  /** The time left for the request, in ms. */
  readonly deadlineMs: number;
  /** Fail the read early once this replica has had no leader for `noLeaderMs`. */
  readonly requiresLeader?: boolean | undefined;
  /** A few keys whose items are loaded into memory before the read is granted. */
  readonly keys?: readonly Key[] | undefined;
}

export type TransferOutcome =
  | { readonly type: 'transferred'; readonly leader: ReplicaId }
  /** `reason` is a message for the operator. */
  | Refusal
  | { readonly type: 'notApplied'; readonly reason: NotDoneReason };
