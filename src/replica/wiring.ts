/** Builds the parts of a replica in groups. The options of each part say what it uses. */
import type { AccessState } from '../kv/access/access-records.ts';
import type { Operation } from '../kv/operation.ts';
import type { CoreState } from '../paxos/core-state.ts';
import { levelOf } from '../paxos/cluster-level.ts';
import type { WriteDone, WriteOptions } from './outcomes.ts';
import { AccessBootstrap } from './writes/access-bootstrap.ts';
import { Announcements } from './peers/announcements.ts';
import { BatchTiming, READ_BATCHING } from './batch-timing.ts';
import { Distances } from './peers/distances.ts';
import { Divergence } from '../repair/divergence.ts';
import { DiskPressure } from './capacity/disk-pressure.ts';
import { DiskSpeed } from './capacity/disk-stalls.ts';
import { Expiry } from './writes/expiry.ts';
import { Forks } from '../repair/forks.ts';
import { ElectionCheck } from './membership/election-check.ts';
import { LeadershipTransfer } from './membership/leadership-transfer.ts';
import type { Loop } from './loop.ts';
import { MembershipChange } from './membership/membership-change.ts';
import { MembershipRequests } from './membership/membership-requests.ts';
import { MemoryPressure } from './capacity/memory-pressure.ts';
import { AdaptiveTimeout } from './peers/adaptive-timeout.ts';
import { Peers } from './peers/peers.ts';
import { PendingReads } from './reads/pending-reads.ts';
import { PendingWrites } from './writes/pending-writes.ts';
import { AutoRejoin } from '../repair/auto-rejoin.ts';
import { PreferredLeader } from './membership/preferred-leader.ts';
import { Promotion } from './membership/promotion.ts';
import { RollCalls } from './membership/roll-calls.ts';
import { Proposer, type ProposerOptions } from './writes/proposer.ts';
import { ResponseExpiry } from './writes/response-expiry.ts';
import { IdleTime } from './writes/idle-time.ts';
import { ReadRoute } from './reads/read-route.ts';
import type { ReplicaOptions } from './replica-options.ts';
import { SpaceRecovery } from './capacity/space-recovery.ts';
import { LostWriteDetector } from '../repair/lost-writes.ts';
import { ReadLease } from './reads/read-lease.ts';

type Write = (operation: Operation, options: WriteOptions, done: WriteDone) => void;

/** The checks that this replica's log and state are those of the majority. */
export interface RepairParts {
  readonly forks: Forks;
  readonly divergence: Divergence;
  readonly lostWrites: LostWriteDetector;
}

export function wireRepair(
  options: ReplicaOptions,
  uses: {
    readonly core: () => CoreState;
    readonly validMs: () => number;
    readonly suspect: () => void;
  },
): RepairParts {
  const { directory, epoch, onWrongState, self, store } = options;
  const level = levelOf(store.epoch.membership ?? directory.genesis ?? {});
  const start = { lineage: store.lineage, level };
  const forks = new Forks({ ...options, ...uses, start, onLost: onWrongState });
  const divergence = new Divergence({
    forks,
    self,
    membership: epoch.membership,
    start: { slot: store.appliedUpTo, hash: store.hash },
    onDiverged: (reason, slot) => onWrongState(reason, { slot }),
  });
  const lostWrites = new LostWriteDetector({ ...options, ...uses, forks });
  return { forks, divergence, lostWrites };
}

/** Clients' writes and reads, from their arrival to their answer. */
export interface RequestParts {
  readonly writes: PendingWrites;
  readonly proposer: Proposer;
  readonly reads: PendingReads;
  readonly readRoute: ReadRoute;
  readonly readLease: ReadLease;
  readonly distances: Distances;
  readonly announcements: Announcements;
}

export function wireRequests(
  options: ReplicaOptions,
  uses: {
    readonly loop: Loop;
    readonly capacityRefusal: ProposerOptions['capacityRefusal'];
    readonly sendStatus: () => void;
  },
): RequestParts {
  const { clock, limits, scheduler, store, wallMs } = options;
  const { loop } = uses;
  const distances = new Distances(limits.distantMs);
  const onLimit = options.meter?.onLimit;
  const writes = new PendingWrites(limits, onLimit);
  const readRoute = new ReadRoute(loop, distances, limits.tickMs);
  const reads = new PendingReads({
    onLimit,
    ask: (nonce, isRetry) =>
      isRetry ? loop.input({ type: 'read', nonce }) : readRoute.ask(nonce, clock.nowMs()),
    store,
    loading: { store, loop },
    timing: new BatchTiming(READ_BATCHING, scheduler, () => loop.wake()),
    firstNonce: options.firstNonce,
    maxReads: limits.pendingReads,
  });
  const announcements = new Announcements({
    ...options,
    ...uses,
    distances,
    hasRequests: () => writes.size > 0 || reads.size > 0,
  });
  const proposer = new Proposer({
    ...options,
    ...uses,
    writes,
    learnersFor: (origins, nowMs) => announcements.learnersFor(origins, nowMs),
  });
  const readLease = new ReadLease({ loop, store, clock, wallMs });
  return { writes, proposer, reads, readRoute, readLease, distances, announcements };
}

/** The condition of this replica's memory and disk, and of its peers. */
export interface HealthParts {
  readonly spaceRecovery: SpaceRecovery;
  readonly diskSpeed: DiskSpeed;
  readonly adaptiveTimeout: AdaptiveTimeout;
  readonly memoryPressure: MemoryPressure;
  readonly peers: Peers;
  readonly rollCalls: RollCalls;
  readonly electionCheck: ElectionCheck;
  readonly diskPressure: DiskPressure;
}

export function wireHealth(
  options: ReplicaOptions,
  uses: RepairParts & RequestParts & { readonly loop: Loop; readonly write: Write },
): HealthParts {
  const { limits } = options;
  const given = { ...options, ...uses };
  const spaceRecovery = new SpaceRecovery(given);
  const diskSpeed = new DiskSpeed(limits);
  const adaptiveTimeout = new AdaptiveTimeout(limits);
  const memoryPressure = new MemoryPressure({
    ...given,
    members: () => peers.members(uses.loop.core),
    responseLevelOf: (peer) => peers.responseLevelOf(peer),
  });
  const peers: Peers = new Peers({ ...given, memory: memoryPressure, adaptiveTimeout });
  const rollCalls = new RollCalls({ ...given, tickMs: limits.tickMs });
  const electionCheck = new ElectionCheck({ ...given, peers, diskSpeed, rollCalls });
  const diskPressure = new DiskPressure({ ...given, peers, electionCheck });
  return {
    spaceRecovery,
    diskSpeed,
    adaptiveTimeout,
    memoryPressure,
    peers,
    rollCalls,
    electionCheck,
    diskPressure,
  };
}

/** Changes of the members and of the leader, requested or automatic. */
export interface MembershipParts {
  readonly leadershipTransfer: LeadershipTransfer;
  readonly change: MembershipChange;
  readonly membershipRequests: MembershipRequests;
  readonly promotion: Promotion;
  readonly preferredLeader: PreferredLeader;
  readonly autoRejoin: AutoRejoin | undefined;
}

export function wireMembership(
  options: ReplicaOptions,
  uses: RequestParts & HealthParts & { readonly loop: Loop },
): MembershipParts {
  const { clock, network } = options;
  const change = new MembershipChange(uses.loop, clock);
  const given = { ...options, ...uses, change };
  const membershipRequests = new MembershipRequests(given);
  return {
    leadershipTransfer: new LeadershipTransfer(uses.loop, network, clock, uses.electionCheck),
    change,
    membershipRequests,
    promotion: new Promotion({ ...given, membershipRequests }),
    preferredLeader: new PreferredLeader(given),
    autoRejoin: options.autoRejoin ? new AutoRejoin({ ...given, membershipRequests }) : undefined,
  };
}

/** The writes that a leader makes of its own accord. */
export interface LeaderWrites {
  readonly expiry: Expiry;
  readonly responseExpiry: ResponseExpiry;
  readonly idleTime: IdleTime;
  readonly accessBootstrap: AccessBootstrap;
}

export function wireLeaderWrites(
  options: ReplicaOptions,
  uses: { readonly loop: Loop; readonly access: () => AccessState; readonly write: Write },
): LeaderWrites {
  const given = { hasAdminToken: false, ...options, ...uses };
  const expiry = new Expiry(given);
  return {
    expiry,
    responseExpiry: new ResponseExpiry(given),
    idleTime: new IdleTime({ ...given, expiry }),
    accessBootstrap: new AccessBootstrap(given),
  };
}
