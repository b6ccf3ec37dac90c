/**
 * Special worlds: some use read leases, misplace records on disks, let nearly all replicas rejoin,
 * run two versions, start from an old epoch, ask clients for tokens, or use the operations of etcd. Each kind is drawn
 * from its own random stream, so that the other worlds stay as they are.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { ReplicaLimits } from '../../../../src/replica/limits.ts';
import type { Random } from '../random.ts';
import type {
  Plan,
  LeasePlan,
  MisplacedPlan,
  TurnoverPlan,
  VersionPlan,
  TokenPlan,
  ExtendedPlan,
} from './plan.ts';

export const NO_LEASES: LeasePlan = {
  leaseReads: 0,
  leaseless: 0,
  standstillEveryMs: 0,
  wallStepEveryMs: 0,
  closedLinksEveryMs: 0,
  lateHandOverEveryMs: 0,
  heldLeaseMs: 0,
  holdersEveryMs: 0,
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
const MIN_TICKS = 10;

export function withLeases(random: Random, plan: Plan, share = WITH_LEASES): Plan {
  if (!random.chance(share)) return plan;
  const { core, tickMs } = plan.limits;
  const [heartbeatTicks, leaderTimeoutTicks] = random.pick(TIMEOUTS);
  const leaseDriftPerMille = random.pick([10, 50, 200]);
  const leaseGrantMs = Math.ceil(leaderTimeoutTicks * tickMs);
  const spanMs = Math.max(leaseGrantMs, MIN_TICKS * tickMs);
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

/** The share of the worlds with read leases in which the membership names holders. */
const WITH_HOLDERS = 0.7;
/** The share of those in which the leader's own kind of lease stays on. */
const WITH_BOTH = 0.25;
/** The first lease needs two elections and three heartbeats. */
const MIN_HOLDER_EVENTS = 4_000;

/** Followers collect their own quorums always, sometimes or never, and some hold read leases. */
export function withFollowerReads(random: Random, plan: Plan): Plan {
  const { core, tickMs } = plan.limits;
  const distantMs = random.pick([0, 0, plan.networkMs / 4, plan.limits.distantMs]);
  const limits = { ...plan.limits, distantMs };
  if (core.leaseGrantMs === 0 || !random.chance(WITH_HOLDERS)) return { ...plan, limits };
  const leaseGrantMs = random.chance(WITH_BOTH) ? core.leaseGrantMs : 0;
  return {
    ...plan,
    // Leases that outlast an election are the dangerous ones.
    heldLeaseMs: random.pick([1, 3, 3, 6]) * core.leaseGrantMs,
    holdersEveryMs: MIN_TICKS * tickMs,
    events: Math.max(plan.events, MIN_HOLDER_EVENTS),
    limits: { ...limits, core: { ...core, leaseGrantMs } },
  };
}

/** The longest read lease of either kind; 0 if the world has none. */
export function leaseMsOf({ heldLeaseMs, limits }: Plan): number {
  return Math.max(heldLeaseMs, limits.core.leaseGrantMs);
}

/** The limits of one replica. */
export function limitsOf({ leaseless, limits, replicas }: Plan, id: ReplicaId): ReplicaLimits {
  if (leaseless === 0 || id <= replicas - leaseless) return limits;
  return { ...limits, core: { ...limits.core, leaseGrantMs: 0 } };
}

export const NONE_MISPLACED: MisplacedPlan = { misplacedRecordEveryMs: 0 };

/** The share of worlds. */
const WITH_MISPLACED = 0.1;
/** As multiples of `thinkMs`. */
const MIN_MISPLACED_PAUSE = 10;
const MAX_MISPLACED_PAUSE = 50;

/**
 * Excludes worlds that damage disks in turn, and worlds whose members change, since no one can tell
 * there which disk may be damaged.
 */
export function withMisplaced(random: Random, plan: Plan): Plan {
  const isSteady = plan.orderEveryMs === 0 && plan.stopEveryMs === 0;
  const isPossible = isSteady && plan.turnoverEveryMs === 0 && plan.replicas >= 3;
  const everyMs = random.between(MIN_MISPLACED_PAUSE, MAX_MISPLACED_PAUSE) * plan.thinkMs;
  if (!random.chance(WITH_MISPLACED) || !isPossible) return plan;
  return { ...plan, misplacedRecordEveryMs: everyMs };
}

export const NO_TURNOVER: TurnoverPlan = { turnoverEveryMs: 0 };

const NO_OTHER_HARM = {
  flippedBitEveryMs: 0,
  lostDiskEveryMs: 0,
  rolledBackDiskEveryMs: 0,
  lostStateEveryMs: 0,
  flippedStaging: 0,
  diskErrorEveryMs: 0,
  hungDiskEveryMs: 0,
  noRoomEveryMs: 0,
  pauseEveryMs: 0,
  crashEveryMs: 0,
  cutEveryMs: 0,
  flapEveryMs: 0,
  closeEveryMs: 0,
  loss: 0,
  lostType: '',
  pullRefusal: 0,
  slowness: 0,
} as const;

/** The share of worlds. */
const WITH_TURNOVER = 0.04;
/** Each rejoining takes a second or more, so a world with few events would end first. */
const EVENTS_PER_PEER = 12_000;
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
    events: Math.max(plan.events, EVENTS_PER_PEER * (plan.replicas - 1)),
    limits: { ...limits, logMargins },
  };
}

export const ONE_VERSION: VersionPlan = {
  oldShare: 0,
  upgradeEveryMs: 0,
  goesBack: false,
};

/** The share of worlds. */
const OF_TWO_VERSIONS = 0.12;
/** As multiples of `thinkMs`. */
const MIN_UPGRADE_PAUSE = 4;
const MAX_UPGRADE_PAUSE = 40;

export function withVersions(random: Random, plan: Plan): Plan {
  const oldShare = random.pick([0.3, 0.7, 1]);
  const upgradeEveryMs = random.between(MIN_UPGRADE_PAUSE, MAX_UPGRADE_PAUSE) * plan.thinkMs;
  const goesBack = random.chance(0.5);
  if (!random.chance(OF_TWO_VERSIONS)) return plan;
  return {
    ...plan,
    oldShare,
    upgradeEveryMs,
    goesBack,
  };
}

/** The share of the worlds that are not swarm worlds. */
const FROM_OLD_EPOCH = 0.125;
/** Those with the legacy store have the most to do. */
const OLD_LEVELS = [1, 1, 2, 2, 3, 3, 4, 5, 6, 7, 8] as const;

/** A replica asks its peers for their versions directly, so no such world ends in a chain. */
export const OLD_EPOCH = { ...ONE_VERSION, ...NO_TURNOVER, endsInChain: false } as const;

export function withOldEpoch(random: Random, plan: Plan): Plan {
  if (!random.chance(FROM_OLD_EPOCH)) return plan;
  return { ...plan, ...OLD_EPOCH, oldLevel: random.pick(OLD_LEVELS) };
}

export const NO_TOKENS: TokenPlan = {
  tokensEveryMs: 0,
  withoutAdminToken: 0,
  hasUsers: false,
  hasExpiringTokens: false,
};

/** The share of worlds. */
const WITH_TOKENS = 0.12;
/** The share of those. */
const WITH_USERS = 0.4;
const WITH_EXPIRY = 0.5;
/** As multiples of `thinkMs`. */
const MIN_TOKEN_PAUSE = 1;
const MAX_TOKEN_PAUSE = 12;

export function withTokens(random: Random, plan: Plan): Plan {
  const everyMs = random.between(MIN_TOKEN_PAUSE, MAX_TOKEN_PAUSE) * plan.thinkMs;
  const withoutAdminToken = random.between(0, plan.replicas - 1);
  if (!random.chance(WITH_TOKENS)) return plan;
  return {
    ...plan,
    tokensEveryMs: everyMs,
    withoutAdminToken,
    hasUsers: random.chance(WITH_USERS),
    hasExpiringTokens: random.chance(WITH_EXPIRY),
  };
}

export const NOT_EXTENDED: ExtendedPlan = { extendedClients: 0, watchersStartOver: false };

/** The share of worlds. */
const EXTENDED = 0.25;
/** Ranges need a few keys. */
const MIN_EXTENDED_KEYS = 3;
const MAX_EXTENDED_KEYS = 6;

export function withExtended(random: Random, plan: Plan): Plan {
  if (!random.chance(EXTENDED)) return plan;
  const keys = random.between(MIN_EXTENDED_KEYS, MAX_EXTENDED_KEYS);
  const extendedClients = random.between(1, 3);
  return { ...plan, keys, extendedClients, watchersStartOver: random.chance(0.3) };
}

/** The share of worlds with quotas. */
const WITH_QUOTAS = 0.25;

export function withQuotas(random: Random, plan: Plan): Plan {
  if (!random.chance(WITH_QUOTAS)) return plan;
  return { ...plan, quotasEveryMs: plan.thinkMs * random.pick([1, 4, 10]) };
}

/** The length of a rest, in heartbeat intervals. */
const RESTS = [3, 8, 20];
const WITH_RESTS = 0.75;

export function withRests(random: Random, plan: Plan, chance = WITH_RESTS): Plan {
  const { core, tickMs } = plan.limits;
  const longestMs = DEFAULT_REPLICA_LIMITS.restMs;
  const restMs = Math.min(longestMs, random.pick(RESTS) * core.heartbeatTicks * tickMs);
  return { ...plan, limits: { ...plan.limits, restMs: random.chance(chance) ? restMs : 0 } };
}

const WITH_TYPES = 0.1;

export function withTypes(random: Random, plan: Plan): Plan {
  return random.chance(WITH_TYPES) ? { ...plan, hasTypes: true } : plan;
}

/** The share of the worlds with tokens that have teams. */
const WITH_TEAMS = 0.5;

export function withTeams(random: Random, plan: Plan): Plan {
  if (plan.tokensEveryMs === 0 || !random.chance(WITH_TEAMS)) return plan;
  // Access control must begin early, and leases must last until another client names them.
  const ttlsMs = [...plan.ttlsMs, 50 * plan.thinkMs, 100 * plan.thinkMs];
  return {
    ...plan,
    hasTeams: true,
    withoutAdminToken: 0,
    leaseClients: 3 * plan.leaseClients,
    ttlsMs,
  };
}
