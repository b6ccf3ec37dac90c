/** What a replica is given besides its clock, its network and its storage: disk space and observers. */
import type { Reasoned } from '../notices/notice.ts';
import type { Ballot, ReplicaId } from '../paxos/ballot.ts';
import type { CoreState } from '../paxos/core-state.ts';
import type { Effect, Input, RoleName } from '../paxos/effects.ts';
import type { CapacityLevel, Message } from '../paxos/messages.ts';
import type { RoleCause } from '../paxos/leadership/role-causes.ts';
import type { DiskCapacity, HistoryCut } from '../storage/state/space-reclaimer.ts';
import type { RepairEvent } from '../repair/ports.ts';

/** The free space on the data directory's disk, as last measured. */
export interface DiskSpace extends DiskCapacity {
  readonly level: CapacityLevel;
  /** With less spare space than this, the replica drops history and trims its log to free some. */
  readonly headroomBytes: number;
  /** Whether the remaining free space is reserved for deletes and cleaning. */
  readonly isExhausted: boolean;
}

/** Collects a replica's latency and limit metrics. It must not affect the replica. */
export interface Meter {
  /** Called when a log write starts. Log writes never overlap. */
  syncBegan(nowMs: number): void;
  syncEnded(): void;
  /** Records the latency of a write or read that has waited for the cluster since `sinceMs`. */
  waited(sinceMs: number): void;
  /** Counts a lease read, which was served from a lease or else by asking a quorum. */
  leaseRead(isFromLease: boolean): void;
  /** Called when a limit causes a write or a read to be refused. */
  readonly onLimit: (limit: 'pendingRequests' | 'pendingBytes' | 'pendingReads') => void;
}

/** Watches every step of the core, for simulations and tools. It must not change anything. */
export interface StepWatcher {
  /** Called when a core starts, with its initial effects. */
  started(core: CoreState, effects: readonly Effect[]): void;
  before(core: CoreState, input: Input): void;
  /** Called after each step of the core, before its effects are executed. */
  after(core: CoreState, input: Input, effects: readonly Effect[]): void;
  /** Called when a message has been handed to the network. */
  sent?(core: CoreState, to: ReplicaId, message: Message): void;
}

/** Progress of a snapshot that is fetched from a peer, for operators and tests. */
export type ReceiverFact =
  | 'begun'
  | 'resumed'
  | 'begunAnew'
  | 'refusedChunk'
  | 'damagedStaging'
  | 'noSpace'
  | 'complete';

/** Events that an operator should see, one log line each. They never contain a key or a value. */
export type ReplicaEvent =
  | RepairEvent
  | {
      readonly type: 'role';
      readonly role: RoleName;
      readonly ballot: Ballot;
      readonly leader: ReplicaId | undefined;
      readonly why: string;
      readonly reasonCode: RoleCause;
    }
  /** A new membership takes effect at slot `from`. */
  | {
      readonly type: 'epoch';
      readonly epoch: number;
      readonly from: number;
      readonly isRemoved: boolean;
    }
  | { readonly type: 'caughtUp'; readonly chosenUpTo: number }
  | { readonly type: 'genesis'; readonly clusterId: string; readonly members: readonly ReplicaId[] }
  | { readonly type: 'disk' | 'memory' | 'responseMemory'; readonly level: CapacityLevel }
  /** The log was trimmed past a damaged record, whose slot is already applied. */
  | { readonly type: 'cutDamaged'; readonly slot: number }
  /** The log above this slot is retained for a peer that is fetching a snapshot. */
  | { readonly type: 'logHeld'; readonly slot: number }
  | { readonly type: 'logLetGo' }
  /** History was dropped early. Reported at most once a minute for each cause. */
  | ({ readonly type: 'historyCut' } & HistoryCut)
  /** The replica needs a peer's state at a slot above `above` before it can start. */
  | ({ readonly type: 'rebuilds'; readonly above: number } & Reasoned)
  /** Progress of a snapshot download. The slot is 0 until it is known. */
  | {
      readonly type: 'snapshot';
      readonly fact: ReceiverFact | 'failed' | 'installed';
      readonly from: ReplicaId;
      readonly slot: number;
    };
