/**
 * What a seed decides: the size of the world, how often each fault strikes, and the limits of the
 * replicas. Some worlds lose no messages, others have no crashes. Each world has a pace: its ticks,
 * clients, faults and timeouts are that many times slower than usual. A slow world lasts minutes of
 * virtual time, so that very late copies of messages arrive, and costs no more than a quick one.
 */
import type { QuorumSizes } from '../../../../src/paxos/membership.ts';
import type { ReplicaLimits } from '../../../../src/replica/limits.ts';
import type { EngineOptions } from '../../../../src/storage/engine/open-engine.ts';
import type { StateOptions } from '../../../../src/storage/state/state-options.ts';
import type { Feature } from '../swarm/features.ts';

export interface Plan
  extends LeasePlan, TurnoverPlan, MisplacedPlan, VersionPlan, TokenPlan, ExtendedPlan, StatePlan {
  readonly replicas: number;
  /** Undefined: majorities. */
  readonly quorums: QuorumSizes | undefined;
  readonly clients: number;
  readonly keys: number;
  /** The number of watching clients. */
  readonly watchers: number;
  /** Clients that use leases and locks, and the times to live that they request. */
  readonly leaseClients: number;
  readonly ttlsMs: readonly number[];
  /** A client pauses for half of this on average, and waits up to `deadlineMs` for an answer. */
  readonly thinkMs: number;
  readonly deadlineMs: number;
  /** The world heals after this many events. */
  readonly events: number;
  readonly loss: number;
  /** Messages of this type are lost most of the time. Empty: none. */
  readonly lostType: string;
  readonly duplication: number;
  /** A duplicated message arrives up to this many more times, each up to `duplicateMs` later. */
  readonly duplicates: number;
  readonly duplicateMs: number;
  readonly networkMs: number;
  /** The chance that a message is delayed by up to `slowMs`. */
  readonly slowness: number;
  readonly slowMs: number;
  /** The chance that a peer refuses to serve chosen slots, so that another peer is asked. */
  readonly pullRefusal: number;
  /** Whether the rates above differ from link to link. */
  readonly unevenLinks: boolean;
  readonly diskMs: number;
  /** The chance that a disk operation takes up to `slowDiskMs` longer. */
  readonly diskSlowness: number;
  readonly slowDiskMs: number;
  /** Whether the rates above differ from disk to disk. */
  readonly unevenDisks: boolean;
  /** Mean time between two faults of a kind. 0: never. */
  readonly crashEveryMs: number;
  readonly cutEveryMs: number;
  readonly flapEveryMs: number;
  readonly pauseEveryMs: number;
  readonly hungDiskEveryMs: number;
  readonly diskErrorEveryMs: number;
  /** For a while, a disk reports that it is nearly full. It still works. */
  readonly noRoomEveryMs: number;
  readonly noRoomMs: number;
  readonly clockJumpEveryMs: number;
  /** Between two graceful shutdowns, and between two requests to transfer leadership. */
  readonly closeEveryMs: number;
  readonly transferEveryMs: number;
  /** Permanent damage to disks. It never hits more than a minority; see `Faults`. */
  readonly flippedBitEveryMs: number;
  readonly lostDiskEveryMs: number;
  readonly rolledBackDiskEveryMs: number;
  /** The state directory is lost, together with slots that the log has trimmed. */
  readonly lostStateEveryMs: number;
  /** The chance that the remains of an interrupted snapshot transfer are damaged on resumption. */
  readonly flippedStaging: number;
  /** The chance that a snapshot chunk arrives damaged. */
  readonly damagedChunk: number;
  /**
   * Between two changes of the voters. Such worlds damage no disks, and all replicas heal at the
   * end.
   */
  readonly stopEveryMs: number;
  /** Between two membership orders by an operator, in the same worlds. */
  readonly orderEveryMs: number;
  /** The number of replicas that are not members at first, and may be added. */
  readonly strangers: number;
  /**
   * How long a replica stays down after a crash. `launcherMs`: the delay before a process that
   * ended by itself is restarted.
   */
  readonly awayMs: number;
  readonly launcherMs: number;
  readonly pauseMs: number;
  /** Each clock runs too slow or too fast by up to this share. */
  readonly clockDrift: number;
  /** Whether a crash may leave part of an unfinished write on the disk. */
  readonly tornCrashes: boolean;
  /** Of the replicas that no quorum needs, how many stay broken while the others heal. */
  readonly frozen: number;
  /** Whether the healed replicas are then linked in a chain. */
  readonly endsInChain: boolean;
  readonly limits: ReplicaLimits;
  /** How much superseded history is kept. */
  readonly history: Required<Pick<StateOptions, 'historyMs' | 'historyRevisions' | 'historyBytes'>>;
  /** Whether messages travel as the bytes of real frames. */
  readonly framed: boolean;
  /** The level at which a killed cluster was founded, from which the world starts (`old-epoch/`). 0: none. */
  readonly oldLevel: number;
  /** Takes the place of the random faults (`directed/`). */
  readonly directed?: DirectedName;
  /** The replicas' setting. Only directed worlds and swarm worlds turn it on. */
  readonly autoRejoin?: boolean;
  /** Makes it a swarm world (`swarm/`) with exactly these features. */
  readonly features?: readonly Feature[];
  /** Whether it is a world with backups (backups/backup-world.ts). Never drawn. */
  readonly backups?: boolean;
  /** The only kinds of fault in a world with backups. Never drawn. */
  readonly backupFaults?: readonly string[];
}

export const DIRECTED_NAMES = [
  'leaderReturns',
  'failuresInRest',
  'slowGoBetween',
  'narrowSlots',
  'narrowSnapshot',
  'narrowAccepts',
  'peersRejoined',
  'peersReplaced',
  'stateLostPeersReplaced',
  'unchosenLog',
  'staleHeartbeats',
  'staleCommands',
  'damagedPages',
  'finiteDisks',
  'wallClockSetBack',
  'leaderCrashes',
  'onlyEchoes',
  'outdatedCandidate',
  'lostTakeOver',
  'hungLeader',
  'voidSlots',
  'inheritedGap',
  'rivalProposals',
  'shrinkingPromise',
  'sleepers',
  'unannouncedWrite',
  'interruptedRejoining',
  'grantersRestart',
  'holderDisconnects',
  'holderSuspended',
  'lateGrants',
  'stuckLog',
  'interruptedInstall',
  'lateSlot',
  'emptyTwice',
  'twoEmpty',
  'majorityEmpty',
  'emptyBesideLaggard',
  'oldVolume',
  'scaledBackUp',
  'volumeChurn',
  'preferredLeader',
  'sickFavourite',
  'failingFavourite',
] as const;

export type DirectedName = (typeof DIRECTED_NAMES)[number];

/**
 * Clients read under leases, and more goes wrong that can break a lease: processes and machines
 * that freeze, connections that close, quick restarts, leadership transfers.
 */
export interface LeasePlan {
  /** The share of the non-local reads that ask for lease consistency. */
  readonly leaseReads: number;
  /**
   * The last this many replicas have leases disabled, as while an operator changes that setting one
   * replica at a time.
   */
  readonly leaseless: number;
  /**
   * `standstill`: a machine freezes, and its monotonic clock with it. `wallStep`: a wall clock is
   * set.
   */
  readonly standstillEveryMs: number;
  readonly wallStepEveryMs: number;
  /** See `leaseFaults` in `faults/timing-faults.ts`. */
  readonly closedLinksEveryMs: number;
  readonly lateHandOverEveryMs: number;
  /** The length of the leases that the membership names, and how often it may get other holders. */
  readonly heldLeaseMs: number;
  readonly holdersEveryMs: number;
}

/** A disk occasionally writes a record to the wrong place (`disk/misplaced-record.ts`). */
export interface MisplacedPlan {
  /** The mean time between two such writes. 0: never. */
  readonly misplacedRecordEveryMs: number;
}

/**
 * All replicas but one rejoin in new incarnations, and then the last one loses its state
 * (`faults/turnover.ts`).
 */
export interface TurnoverPlan {
  /** The mean time until it begins. 0: never. */
  readonly turnoverEveryMs: number;
}

/**
 * Replicas of two versions work together: some or all start with the last release, are upgraded while
 * faults strike, and may be downgraded again (`faults/upgrades.ts`).
 */
export interface VersionPlan {
  /** The share of replicas that start with the old version. 0: none. */
  readonly oldShare: number;
  /** The mean time between two changes of a version. 0: never. */
  readonly upgradeEveryMs: number;
  /**
   * Whether replicas may also be downgraded, as long as the cluster's level has not been raised.
   */
  readonly goesBack: boolean;
}

/** Clients need tokens, and an admin changes them all the time (`clients/tokens.ts`). */
export interface TokenPlan {
  /** The mean time between two changes. 0: there is no access control. */
  readonly tokensEveryMs: number;
  /** The first this many replicas have no admin token in their configuration. */
  readonly withoutAdminToken: number;
  /** Every second client is a user with a role instead. */
  readonly hasUsers: boolean;
  /** Some tokens get a TTL, and some renewals an overlap. */
  readonly hasExpiringTokens: boolean;
  /**
   * Most tokens may use only their own leases, but clients also try those of others. Some tokens and
   * users get rates, and some changes of a quota keep one limit.
   */
  readonly hasTeams?: boolean;
}

/** Some clients use the operations of etcd's clients (`clients/extended-client.ts`). */
export interface ExtendedPlan {
  /** If there are any, watchers also watch ranges, and begin below compactions. */
  readonly extendedClients: number;
  /** Whether watchers often give up their position, and begin again near the last compaction. */
  readonly watchersStartOver: boolean;
  /** How often an admin changes quotas (`clients/quota-admin.ts`). Absent: there are none. */
  readonly quotasEveryMs?: number;
  /** A client writes the content types of literals (`clients/typed-writer.ts`). */
  readonly hasTypes?: boolean;
}

/** The engine's sizes, and the faults of its files (`state-worlds.ts`). */
export interface StatePlan {
  readonly engine: Required<
    Omit<EngineOptions, 'recentSpans' | 'deletionBytes' | 'firstLevel'> &
      Pick<StateOptions, 'cacheBytes'>
  >;
  /** The mean time between two crashes during one of the next few writes of a state. 0: never. */
  readonly stateCutEveryMs: number;
  /** Permanent damage to a segment or a checkpoint (`disk/file-damage.ts`). */
  readonly damagedFileEveryMs: number;
  /** The chance that later operations of the disk pass an operation on a file. */
  readonly lateFiles: number;
  /** The mean time between two queries of `clients/state-queries.ts`. 0: there are none. */
  readonly queryEveryMs: number;
}

/** Any this many replicas can elect a leader and choose commands. */
export function neededOf(voters: number, quorums: QuorumSizes | undefined): number {
  if (quorums === undefined) return Math.floor(voters / 2) + 1;
  return Math.max(quorums.phase1, quorums.phase2);
}
