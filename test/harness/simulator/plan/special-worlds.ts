/**
 * Special worlds: some use read leases, misplace records on disks, let nearly all replicas rejoin,
 * run two versions, ask clients for tokens, or use the operations of level 3. Each kind is drawn
 * from its own random stream, so that the other worlds stay as they are.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { ReplicaLimits } from '../../../../src/replica/limits.ts';
import type { Random } from '../random.ts';
import { RELEASED_VERSIONS, type ReleasedVersion } from '../replica/released-shapes.ts';
import type { Plan } from './plan.ts';

/**
 * Clients read under leases, and more goes wrong that can break a lease: processes and machines
 * that freeze, connections that close, quick restarts, leadership transfers.
 */
export interface LeasePlan {
  /** The share of the non-local reads that ask for the lease level. */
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
}

export const NO_LEASES: LeasePlan = {
  leaseReads: 0,
  leaseless: 0,
  standstillEveryMs: 0,
  wallStepEveryMs: 0,
  closedLinksEveryMs: 0,
  lateHandOverEveryMs: 0,
};

/** The share of worlds. */
const WITH_LEASES = 0.2;
/**
 * Heartbeat interval, and the ticks of silence after which a replica campaigns. A lease lasts about
 * as long.
 */
const TIMEOUTS = [
  [1, 6],
  [5, 15],
  [5, 30],
  [1, 30],
] as const;
/** At shorter intervals, frozen machines would do nothing else. */
const LEAST_TICKS = 10;

export function withLeases(random: Random, plan: Plan): Plan {
  if (!random.chance(WITH_LEASES)) return plan;
  const { core, tickMs } = plan.limits;
  const [heartbeatTicks, leaderTimeoutTicks] = random.pick(TIMEOUTS);
  const leaseDriftPerMille = random.pick([10, 50, 200]);
  const leaseGrantMs = Math.ceil(leaderTimeoutTicks * tickMs);
  const spanMs = Math.max(leaseGrantMs, LEAST_TICKS * tickMs);
  const often = (probability: number): number =>
    random.chance(probability) ? random.between(1, 6) * spanMs : 0;
  // A wall clock that is set back while its machine is frozen would hide the freeze.
  const isSet = random.chance(0.5);
  const clocksEveryMs = random.between(1, 6) * spanMs;
  const leases = { heartbeatTicks, leaderTimeoutTicks, leaseGrantMs, leaseDriftPerMille };
  return {
    ...plan,
    clients: random.between(2, 6),
    thinkMs: random.pick([plan.thinkMs, 2 * tickMs]),
    leaseReads: random.pick([0.5, 1]),
    leaseless: plan.replicas > 2 ? random.pick([0, 1]) : 0,
    clockDrift: random.pick([0, 0.5, 1]) * (leaseDriftPerMille / 1000),
    clockJumpEveryMs: 0,
    standstillEveryMs: isSet ? 0 : clocksEveryMs,
    wallStepEveryMs: isSet ? clocksEveryMs : 0,
    closedLinksEveryMs: often(0.5),
    lateHandOverEveryMs: often(0.5),
    pauseEveryMs: often(0.5),
    pauseMs: random.pick([1, 3, 10]) * spanMs,
    awayMs: random.chance(0.5) ? plan.awayMs : tickMs,
    limits: { ...plan.limits, core: { ...core, ...leases } },
  };
}

/** The limits of one replica. */
export function limitsOf({ leaseless, limits, replicas }: Plan, id: ReplicaId): ReplicaLimits {
  if (leaseless === 0 || id <= replicas - leaseless) return limits;
  return { ...limits, core: { ...limits.core, leaseGrantMs: 0 } };
}

/** A disk occasionally writes a record to the wrong place (`disk/misplaced-record.ts`). */
export interface MisplacedPlan {
  /** The mean time between two such writes. 0: never. */
  readonly misplacedRecordEveryMs: number;
}

export const NONE_MISPLACED: MisplacedPlan = { misplacedRecordEveryMs: 0 };

/** The share of worlds. */
const WITH_MISPLACED = 0.1;
/** As multiples of `thinkMs`. */
const LEAST_MISPLACED_PAUSE = 10;
const MOST_MISPLACED_PAUSE = 50;

/**
 * Excludes worlds that damage disks in turn, and worlds whose members change, since no one can tell
 * there which disk may be damaged.
 */
export function withMisplaced(random: Random, plan: Plan): Plan {
  const isSteady = plan.orderEveryMs === 0 && plan.stopEveryMs === 0;
  const isPossible = isSteady && plan.turnoverEveryMs === 0 && plan.replicas >= 3;
  const everyMs = random.between(LEAST_MISPLACED_PAUSE, MOST_MISPLACED_PAUSE) * plan.thinkMs;
  if (!random.chance(WITH_MISPLACED) || !isPossible) return plan;
  return { ...plan, misplacedRecordEveryMs: everyMs };
}

/**
 * All replicas but one rejoin in new incarnations, and then the last one loses its state
 * (`faults/turnover.ts`).
 */
export interface TurnoverPlan {
  /** The mean time until it begins. 0: never. */
  readonly turnoverEveryMs: number;
}

export const NO_TURNOVER: TurnoverPlan = { turnoverEveryMs: 0 };

const NO_OTHER_HARM = {
  flippedBitEveryMs: 0,
  lostDiskEveryMs: 0,
  rolledBackDiskEveryMs: 0,
  lostStateEveryMs: 0,
  diskErrorEveryMs: 0,
  hungDiskEveryMs: 0,
  noRoomEveryMs: 0,
  pauseEveryMs: 0,
  crashEveryMs: 0,
  cutEveryMs: 0,
  flapEveryMs: 0,
  closeEveryMs: 0,
  loss: 0,
} as const;

/** The share of worlds. */
const WITH_TURNOVER = 0.04;
/** Each rejoining takes a second or more, so a world with few events would end first. */
const LEAST_EVENTS = 12_000;
const FEW_SLOTS = 5;

export function withTurnover(random: Random, plan: Plan): Plan {
  const isPossible = plan.orderEveryMs === 0 && plan.stopEveryMs === 0 && plan.replicas >= 3;
  const afterMs = random.between(100, 1_000);
  const slots = random.between(0, FEW_SLOTS);
  if (!random.chance(WITH_TURNOVER) || !isPossible) return plan;
  const { limits } = plan;
  const logMargins = { ...limits.logMargins, slots, chainBytes: 0 };
  return {
    ...plan,
    turnoverEveryMs: afterMs,
    quorums: undefined,
    // Other disk damage would use up the failures that can be tolerated, and other faults would
    // keep replicas away all the time.
    ...NO_OTHER_HARM,
    events: Math.max(plan.events, LEAST_EVENTS),
    limits: { ...limits, logMargins },
  };
}

/**
 * Replicas of two versions work together: some or all start with a released version, are upgraded while
 * faults strike, and may be downgraded again (`faults/upgrades.ts`).
 */
export interface VersionPlan {
  readonly oldVersion: ReleasedVersion;
  /** The share of replicas that start with the old version. 0: none. */
  readonly oldShare: number;
  /** The mean time between two changes of a version. 0: never. */
  readonly upgradeEveryMs: number;
  /**
   * Whether replicas may also be downgraded, as long as the cluster's level has not been raised.
   */
  readonly goesBack: boolean;
}

export const ONE_VERSION: VersionPlan = {
  oldVersion: '0.1.0',
  oldShare: 0,
  upgradeEveryMs: 0,
  goesBack: false,
};

/** The share of worlds. */
const OF_TWO_VERSIONS = 0.12;
/** As multiples of `thinkMs`. */
const LEAST_UPGRADE_PAUSE = 4;
const MOST_UPGRADE_PAUSE = 40;

export function withVersions(random: Random, plan: Plan): Plan {
  const oldShare = random.pick([0.3, 0.7, 1]);
  const upgradeEveryMs = random.between(LEAST_UPGRADE_PAUSE, MOST_UPGRADE_PAUSE) * plan.thinkMs;
  const goesBack = random.chance(0.5);
  if (!random.chance(OF_TWO_VERSIONS)) return plan;
  return {
    ...plan,
    oldVersion: random.pick(RELEASED_VERSIONS),
    oldShare,
    upgradeEveryMs,
    goesBack,
  };
}

/** Clients need tokens, and an admin changes them all the time (`clients/tokens.ts`). */
export interface TokenPlan {
  /** The mean time between two changes. 0: there is no access control. */
  readonly tokensEveryMs: number;
  /** The first this many replicas have no admin token in their configuration. */
  readonly withoutAdminToken: number;
}

export const NO_TOKENS: TokenPlan = { tokensEveryMs: 0, withoutAdminToken: 0 };

/** The share of worlds. */
const WITH_TOKENS = 0.12;
/** As multiples of `thinkMs`. */
const LEAST_TOKEN_PAUSE = 1;
const MOST_TOKEN_PAUSE = 12;

export function withTokens(random: Random, plan: Plan): Plan {
  const everyMs = random.between(LEAST_TOKEN_PAUSE, MOST_TOKEN_PAUSE) * plan.thinkMs;
  const withoutAdminToken = random.between(0, plan.replicas - 1);
  if (!random.chance(WITH_TOKENS)) return plan;
  return { ...plan, tokensEveryMs: everyMs, withoutAdminToken };
}

/** Some clients use the operations of level 3 (`clients/extended-client.ts`). */
export interface ExtendedPlan {
  /** If there are any, watchers also watch ranges, and begin below compactions. */
  readonly extendedClients: number;
  /** Whether watchers often give up their position, and begin again near the last compaction. */
  readonly watchersStartOver: boolean;
}

export const NOT_EXTENDED: ExtendedPlan = { extendedClients: 0, watchersStartOver: false };

/** The share of worlds, and of those with two versions, in which the level matters. */
const EXTENDED = 0.25;
const EXTENDED_OF_TWO_VERSIONS = 0.7;
/** Ranges need a few keys. */
const LEAST_EXTENDED_KEYS = 3;
const MOST_EXTENDED_KEYS = 6;

export function withExtended(random: Random, plan: Plan): Plan {
  if (!random.chance(plan.oldShare > 0 ? EXTENDED_OF_TWO_VERSIONS : EXTENDED)) return plan;
  const keys = random.between(LEAST_EXTENDED_KEYS, MOST_EXTENDED_KEYS);
  const extendedClients = random.between(1, 3);
  return { ...plan, keys, extendedClients, watchersStartOver: random.chance(0.3) };
}
