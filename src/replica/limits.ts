/** The limits and intervals of the replica loop. */
import { MAX_CHANGED_KEYS } from '../kv/apply-context.ts';
import { DEFAULT_IDEMPOTENCY_LIMITS, type IdempotencyLimits } from '../kv/idempotency.ts';
import { DEFAULT_LEASE_LIMITS, type LeaseLimits } from '../kv/leases/lease-operations.ts';
import { type CoreLimits, DEFAULT_CORE_LIMITS } from '../paxos/core-limits.ts';
import { DEFAULT_LOG_MARGINS, type LogMargins } from '../storage/log/trim-floor-keeper.ts';
import type { ScrubLimits } from '../repair/scrub.ts';

/** Limits for sending snapshots to peers and fetching snapshots from them. */
export interface SnapshotLimits {
  /** Size of the records in one snapshot chunk. A larger record gets a chunk of its own. */
  readonly chunkBytes: number;
  /** Maximum read rate of a snapshot sender, across all of its receivers. */
  readonly bytesPerSecond: number;
  /** How many snapshots a replica keeps open for its peers. */
  readonly sent: number;
  /** A snapshot is closed when its receiver has not asked for a chunk for this long. */
  readonly idleMs: number;
  /** An unanswered snapshot request is retried after `retryMs`, at most `tries` times in a row. */
  readonly retryMs: number;
  readonly tries: number;
}

export interface ReplicaLimits {
  readonly core: CoreLimits;
  readonly tickMs: number;
  /** Size of the encoded commands in one slot. A larger command gets a slot of its own. */
  readonly slotBytes: number;
  /** Maximum number of pending writes, and maximum total size of their commands. */
  readonly pendingRequests: number;
  readonly pendingBytes: number;
  readonly pendingReads: number;
  /** The leader timeout grows to at most this many times its minimum (adaptive-timeout.ts). */
  readonly maxTimeoutFactor: number;
  /** A leader steps down if a disk operation takes longer than this, and other disks are faster. */
  readonly diskTimeoutMs: number;
  /** Requests that require a leader are refused when there has been none for this long. */
  readonly noLeaderMs: number;
  readonly requestSweepMs: number;
  readonly statusMs: number;
  /** The time between heartbeats while nothing is stuck (rest.ts). 0 keeps the usual time. */
  readonly restMs: number;
  /** Timeout after which an unanswered read index request is retried. */
  readonly readRetryMs: number;
  /** The round trip to the leader from which a follower collects its own quorums (distances.ts). */
  readonly distantMs: number;
  /** The state is written when `flushBytes` are pending, or `flushMs` after the last write. */
  readonly flushBytes: number;
  readonly flushMs: number;
  /** How long a few slots may wait for a flush if nothing else needs one. 0 leaves it to `flushMs`. */
  readonly quietFlushMs: number;
  /** Backpressure: no more slots are applied while this many bytes of state are unflushed. */
  readonly unflushedBytes: number;
  /** Memory limit for the keys of the state (memory-pressure.ts). */
  readonly keyMemoryBytes: number;
  /** Maximum commands and keys applied in one event-loop turn. */
  readonly applyCommands: number;
  readonly applyKeys: number;
  /** The most keys that one command may change. Must be the same on all replicas. */
  readonly changedKeys: number;
  /** Limits on the responses that are stored in case a client retries its request. */
  readonly idempotency: IdempotencyLimits;
  readonly leases: LeaseLimits;
  /** Maximum concurrent traces of writes (or of slots, on a follower). The rest are not traced. */
  readonly tracedWrites: number;
  /** Maximum rate at which peer messages are sampled into the event stream. */
  readonly sampledMessagesPerSecond: number;
  /** Maximum events queued for one reader. A reader that falls further behind is cut off. */
  readonly untakenEvents: number;
  /** How many watches are notified, and how many bytes they receive, in one event-loop turn. */
  readonly watchesPerTurn: number;
  readonly watchBytesPerTurn: number;
  /** How many lagging watches may read the history from disk at the same time. */
  readonly watchReads: number;
  /** Maximum command bytes in one catch-up response. */
  readonly catchUpBytes: number;
  /** How often to check whether the log can be trimmed. */
  readonly trimMs: number;
  readonly logMargins: LogMargins;
  readonly snapshots: SnapshotLimits;
  readonly scrub: ScrubLimits;
}

export const DEFAULT_REPLICA_LIMITS: ReplicaLimits = {
  core: DEFAULT_CORE_LIMITS,
  tickMs: 10,
  slotBytes: 1024 * 1024,
  pendingRequests: 10_000,
  pendingBytes: 64 * 1024 * 1024,
  pendingReads: 10_000,
  maxTimeoutFactor: 20,
  diskTimeoutMs: 1_000,
  noLeaderMs: 1_000,
  requestSweepMs: 50,
  statusMs: 200,
  restMs: 1_000,
  readRetryMs: 150,
  distantMs: 5,
  flushBytes: 384 * 1024,
  flushMs: 100,
  quietFlushMs: 5_000,
  unflushedBytes: 32 * 1024 * 1024,
  keyMemoryBytes: 1024 * 1024 * 1024,
  applyCommands: 256,
  applyKeys: 500,
  changedKeys: MAX_CHANGED_KEYS,
  idempotency: DEFAULT_IDEMPOTENCY_LIMITS,
  leases: DEFAULT_LEASE_LIMITS,
  tracedWrites: 64,
  sampledMessagesPerSecond: 100,
  untakenEvents: 1_024,
  watchesPerTurn: 64,
  watchBytesPerTurn: 2 * 1024 * 1024,
  watchReads: 2,
  catchUpBytes: 1024 * 1024,
  trimMs: 1_000,
  logMargins: DEFAULT_LOG_MARGINS,
  scrub: {
    waitMs: 500,
    minPauseMs: 60_000,
    maxPauseMs: 60 * 60_000,
    pieceBytes: 64 * 1024,
  },
  snapshots: {
    chunkBytes: 1024 * 1024,
    bytesPerSecond: 128 * 1024 * 1024,
    sent: 2,
    idleMs: 60_000,
    retryMs: 200,
    tries: 5,
  },
};
