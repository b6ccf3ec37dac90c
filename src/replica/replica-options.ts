/** The components and injected dependencies of a running replica. */
import type { AccessState } from '../kv/access/access-records.ts';
import type { Key } from '../kv/key.ts';
import type { Quotas } from '../kv/quotas/quota.ts';
import type { Notice } from '../notices/notice.ts';
import { type ReplicaId, ZERO_BALLOT } from '../paxos/ballot.ts';
import { assert } from '../runtime/assert.ts';
import { startCore } from '../paxos/core.ts';
import type { CoreState } from '../paxos/core-state.ts';
import type { Effect } from '../paxos/effects.ts';
import type { EpochHistory } from '../paxos/reconfiguration/epoch-history.ts';
import type { Membership } from '../paxos/membership.ts';
import type { DivergenceMark } from '../storage/directory/directory-files.ts';
import type { Network } from '../transport/network.ts';
import { assertStartable } from './invariants.ts';
import type { ReplicaLimits } from './limits.ts';
import type { FetchSnapshot } from './loop.ts';
import type { MembershipStore, SuspicionStore } from '../repair/ports.ts';
import type { ReadLeaseCheck } from './membership/membership-requests.ts';
import type { OpenedStorage } from '../storage/opened-storage.ts';
import type { DiskSpace, Meter, ReplicaEvent } from './ports.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';
import type { StepWatchers } from './traces/step-watchers.ts';
import { markOf } from '../applier/stamp.ts';

/** What a replica is given by its host, which was given the same. */
export interface Surroundings {
  readonly self: ReplicaId;
  readonly network: Network;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly diskSpace: DiskSpace;
  readonly limits: ReplicaLimits;
  readonly version: string;
  /** Unix time in ms. Used to timestamp batches and to detect clock skew and system suspend. */
  readonly wallMs: () => number;
  readonly observe: (event: ReplicaEvent) => void;
  readonly meter?: Meter | undefined;
  /** Whether this replica has an admin token, which turns on access control for the cluster. */
  readonly hasAdminToken?: boolean;
  /** Whether members that lost their data directories rejoin without an operator. Default: no. */
  readonly autoRejoin?: boolean;
  /** Without it, a read lease may have any length. */
  readonly checkReadLease?: ReadLeaseCheck;
  /** Called when a rest begins or ends (rest.ts). */
  readonly onRest?: (isResting: boolean) => void;
  /** Called on a bug or a disk failure. The process must then exit with a non-zero status. */
  readonly onFatal: (error: Error) => void;
}

export interface ReplicaOptions extends Surroundings, OpenedStorage {
  /** The access control state, as loaded from the store. */
  readonly access: AccessState;
  /** The quotas, as loaded from the store. */
  readonly quotas: Quotas;
  /** The epoch in which the replica starts. */
  readonly epoch: EpochHistory;
  /** Tells the network the new membership before the next epoch sends anything. */
  readonly onMembership: (membership: Membership) => void;
  readonly directory: SuspicionStore &
    Pick<MembershipStore, 'incarnation' | 'noteLevel'> & {
      readonly genesis: Membership | undefined;
    };
  /** Seed for the randomized timeouts; any integer. */
  readonly seed: number;
  /** The first nonce for reads and heartbeat responses: random below 2^52, new at every start. */
  readonly firstNonce: number;
  /** Prefix of this replica's command ids: 16 random hex digits, new at every start. */
  readonly bootNonce: string;
  readonly stepWatchers: StepWatchers;
  /** Called after the state changes, with the system keys that were written. */
  readonly onApplied: (system: readonly Key[]) => void;
  /** Whether any watch or lock request is waiting for the state to change. */
  readonly hasWatchers: () => boolean;
  readonly fetchSnapshot: FetchSnapshot;
  /** Called if the state or the log differs from the majority's. It must no longer be served. */
  readonly onWrongState: (reason: Notice, mark: DivergenceMark) => void;
}

/** Creates the Paxos core from the log and state recovered from disk. */
export function startCoreFromStorage(options: ReplicaOptions): {
  core: CoreState;
  effects: Effect[];
} {
  const { clock, directory, limits, epoch, recovered, self, store } = options;
  const { membership, epochFrom, proposals } = epoch;
  assert(membership.epoch >= recovered.epoch, 'I20: a vote in an epoch comes after the stop');
  assertStartable(options);
  return startCore({
    self,
    membership,
    limits: limits.core,
    recovered: {
      promised: membership.epoch === recovered.epoch ? recovered.promised : ZERO_BALLOT,
      highestRound: recovered.highestRound,
      epochFrom,
      chosenUpTo: Math.max(recovered.chosenUpTo, store.appliedUpTo),
      appliedUpTo: store.appliedUpTo,
      floor: Math.max(recovered.floor, store.base),
      proposals,
      timeMs: store.timeMs,
      stampBallot: markOf(store).epoch === membership.epoch ? store.ballot : ZERO_BALLOT,
    },
    incarnation: directory.incarnation,
    isSuspect: directory.suspicion !== undefined,
    seed: options.seed,
    firstNonce: options.firstNonce,
    nowMs: clock.nowMs(),
  });
}
