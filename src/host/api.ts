/**
 * What a replica offers to the HTTP API. Every callback is called exactly once, unless its comment
 * says otherwise, and perhaps before the method returns. `leader` and `revision` are cheap
 * enough to be read for every request.
 */
import type { Notice } from '../notices/notice.ts';
import type {
  ReadGrant,
  ReadOptions,
  TransferOutcome,
  WriteDone,
  WriteOptions,
} from '../replica/outcomes.ts';
import type { MemberStatus } from '../replica/peers/peers.ts';
import type { CommandId } from '../kv/command-id.ts';
import type { Key } from '../kv/key.ts';
import type { Operation } from '../kv/operation.ts';
import type { Quotas } from '../kv/quotas/quota.ts';
import type { Ballot, ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { Level } from '../paxos/cluster-level.ts';
import type { Epoch, Membership } from '../paxos/membership.ts';
import type {
  RequestedChange,
  MembershipOutcome,
  QuorumReport,
} from '../transport/membership-request.ts';
import type { KeyHistoryEntry, Page, StoreReader } from '../storage/state/state.ts';
import type { Access } from './access.ts';
import type { EventReader } from './event-feed.ts';
import type { HeldLock } from './watches/lock-waits.ts';
import type { WatchOptions } from './watches/watch-index.ts';
import type { Watch } from './watches/watches.ts';
import type { LeaderClock } from '../replica/reads/leader-clock.ts';
import type { BackupOutcome } from '../replica/state/backup.ts';
import type { LogResult, LogRange } from '../replica/log/log-entries.ts';

/** Items in the order of their keys. `next` is the first key that did not fit. */
export type ItemPage = Extract<Page, { readonly type: 'page' }>;

/** One version of a key. Without an item, the key was deleted at that revision. */
export type HistoryEntry = KeyHistoryEntry;

/** Progress of a snapshot transfer between two replicas. */
export interface SnapshotTransfer {
  readonly direction: 'to' | 'from';
  readonly peer: ReplicaId;
  /** The slot at which the snapshot was taken; 0 if it is not known yet. */
  readonly slot: Slot;
  /** Records and bytes copied so far. */
  readonly records: number;
  readonly bytes: number;
  /** The snapshot's estimated total size, if the sender provides one. */
  readonly expectedBytes?: number;
}

export interface ReplicaStatus {
  readonly replicaId: ReplicaId;
  readonly ready: boolean;
  /** Why the replica is not ready. */
  readonly reasons: readonly string[];
  readonly reasonCodes: readonly Notice[];
  /** Problems that an operator should look at, although the replica may be ready. */
  readonly warnings: readonly string[];
  readonly warningCodes: readonly Notice[];
  readonly role: 'leader' | 'follower' | 'candidate' | 'starting';
  readonly leader?: ReplicaId;
  readonly ballot: Ballot;
  readonly epoch: Epoch;
  readonly level: Level;
  readonly clusterId?: string;
  readonly chosenUpTo: Slot;
  readonly appliedUpTo: Slot;
  readonly revision: number;
  /** The log has been trimmed up to this slot; 0 if it is complete. */
  readonly floor: Slot;
  readonly transfers: readonly SnapshotTransfer[];
  readonly members: readonly MemberStatus[];
  /** The members whose disks keep them from voting. */
  readonly stalled?: readonly ReplicaId[];
}

export interface Leader {
  readonly id: ReplicaId;
  readonly clientUrl: string;
}

export interface ReplicaApi {
  readonly replicaId: ReplicaId;
  /**
   * The state that may be served now, or `undefined` if this replica is not ready. A granted read
   * comes with it. Work that goes on in a later turn must ask again: the state may be replaced.
   */
  readonly store: StoreReader | undefined;
  /** The revision that this replica has reached; 0 while it has no state. */
  readonly revision: number;
  /** The leader, as far as this replica knows. */
  leader(): Leader | undefined;
  status(): ReplicaStatus;
  write(operation: Operation, options: WriteOptions, done: WriteDone): void;
  /** Waits until a read may be served. While `done` runs, `grant.store` is at `grant.revision`. */
  read(options: ReadOptions, done: (grant: ReadGrant) => void): void;
  /** Whether this replica was removed from its cluster. If so, its state no longer changes. */
  isRemoved(): boolean;
  /**
   * The current voters and quorums, and which voters this replica can reach; `undefined` if it does
   * not know them yet.
   */
  deciders(): QuorumReport | undefined;
  /** The members of the current epoch; `undefined` if this replica does not know them yet. */
  membership(): Membership | undefined;
  transferLeadership(to: ReplicaId, done: (outcome: TransferOutcome) => void): void;
  /** Requests a membership change from any replica. The leader decides within a few seconds. */
  changeMembership(
    order: RequestedChange,
    dryRun: boolean,
    done: (outcome: MembershipOutcome) => void,
  ): void;
  /** Opens a backup that contains every write acknowledged so far. The caller must close it. */
  backup(options: { readonly deadlineMs: number }, done: (outcome: BackupOutcome) => void): void;
  /**
   * Reads the leader's clocks; `undefined` if the leader changes meanwhile. When `done` runs, the
   * store has every write that was acknowledged before that time.
   */
  leaderClock(deadlineMs: number, done: (clock: LeaderClock | undefined) => void): void;
  logEntries(range: LogRange, done: (result: LogResult) => void): void;
  /** Opens a reader of this replica's events. The caller must close it. */
  events(): EventReader;
  /**
   * Calls `done` once this replica sees the lock granted to the acquire command with id `waiter`,
   * which may be immediately or never. Returns a function that cancels the wait.
   */
  awaitLock(name: Key, waiter: CommandId, done: (held: HeldLock) => void): () => void;
  /** The access control view. Always returns the same object. */
  access(): Access;
  /** The quotas and their usage as of the last applied slot; none while there is no state. */
  quotas(): Quotas;
  /** Cluster time: exact on the leader, and approximate on any other replica. */
  clusterTimeMs(): number;
  /** Opens a watch, on any replica. The caller must close it. */
  watch(options: WatchOptions): Watch;
}
