/** Draws the plan of an ordinary world. A change in the order of the draws changes every seed. */
import type { QuorumSizes } from '../../../../src/paxos/membership.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { Random } from '../random.ts';
import {
  ALL_HISTORY,
  drawCompaction,
  drawHistory,
  drawLeases,
  drawLimits,
  drawIdempotencyLimits,
} from './replica-limits.ts';
import {
  NO_LEASES,
  NO_TOKENS,
  NO_TURNOVER,
  NONE_MISPLACED,
  NOT_EXTENDED,
  ONE_VERSION,
} from './special-worlds.ts';
import { PLAIN_STATE } from './state-worlds.ts';
import {
  type LeasePlan,
  type MisplacedPlan,
  type StatePlan,
  type TokenPlan,
  type TurnoverPlan,
  type VersionPlan,
  neededOf,
  type Plan,
} from './plan.ts';

/** The kind of a world, fixed before anything is drawn. */
export interface PlanOptions {
  readonly replicas?: number | undefined;
  /** At least `LARGE_EVENTS` events. */
  readonly isLarge?: boolean;
  readonly paces?: readonly number[];
}

const LARGE_EVENTS = 20_000;
/** When the faulty phase ends, in events. */
const SMALL_EVENTS = [1_000, 1_000, 1_500, 2_000, 3_000, 5_000] as const;
const PACES = [0.5, 1, 1, 1, 1, 2, 5, 10, 40] as const;

export function drawPlan(random: Random, options: PlanOptions = {}): Plan {
  const size = options.replicas ?? random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5]);
  const quorums = random.chance(0.2) ? drawQuorums(random, size) : undefined;
  const pace = random.pick(options.paces ?? PACES);
  const small = random.pick(SMALL_EVENTS) + random.between(0, 500);
  const plan = {
    replicas: size,
    quorums,
    clients: random.between(1, 6),
    keys: random.between(1, 5),
    thinkMs: random.pick([20, 40, 40, 100]) * pace,
    deadlineMs: random.pick([200, 1_000, 2_000]) * Math.min(pace, 10),
    events: options.isLarge === true ? LARGE_EVENTS : small,
    ...drawNetwork(random, pace),
    ...drawDisk(random, pace),
    ...drawFaults(random, pace),
    ...drawEnd(random, size, quorums),
    limits: drawLimits(random, pace),
    framed: random.chance(0.1),
    ...NO_LEASES,
    ...NO_TURNOVER,
    ...NONE_MISPLACED,
    ...ONE_VERSION,
    ...NO_TOKENS,
    ...NOT_EXTENDED,
    ...PLAIN_STATE,
    oldLevel: 0,
    stopEveryMs: 0,
    orderEveryMs: 0,
    strangers: 0,
    damagedChunk: 0,
    watchers: 0,
    leaseClients: 0,
    ttlsMs: [],
    history: ALL_HISTORY,
  };
  const patienceMs = plan.limits.core.leaderTimeoutTicks * plan.limits.tickMs;
  // Drawn last, so that the draws above stay the same.
  const compacting = {
    ...plan,
    limits: { ...plan.limits, ...drawCompaction(random, pace, patienceMs) },
    lostStateEveryMs: random.chance(0.15) ? random.between(500, 3_000) * pace : 0,
    flippedStaging: random.pick([0, 0.5]),
  };
  const stopping = random.chance(0.2) ? drawStops(random, pace) : {};
  const damagedChunk = random.chance(0.15) ? 0.05 : 0;
  const watchers = random.pick([0, 1, 2, 3]);
  const history = drawHistory(random, pace);
  const watchesPerTurn = random.pick([1, 64]);
  const idempotency = drawIdempotencyLimits(random, pace);
  const leases = drawLeases(random, pace);
  const openBytes = random.chance(0.1) ? random.pick([1, 300]) : plan.limits.core.openBytes;
  const core = { ...plan.limits.core, openBytes };
  const limits = { ...compacting.limits, watchesPerTurn, idempotency, leases: leases.limits, core };
  const { leaseClients, ttlsMs } = leases;
  const clients = { watchers, leaseClients, ttlsMs };
  return { ...compacting, ...stopping, ...clients, damagedChunk, history, limits };
}

/**
 * Membership changes all the time in these worlds, so no replica can be counted as spare: nothing
 * damages disks for good.
 */
function drawStops(random: Random, pace: number): Partial<Plan> {
  return {
    stopEveryMs: random.chance(0.5) ? random.between(100, 1_500) * pace : 0,
    orderEveryMs: random.between(30, 500) * pace,
    strangers: random.pick([0, 1, 2]),
    flippedBitEveryMs: 0,
    lostDiskEveryMs: 0,
    lostStateEveryMs: 0,
    rolledBackDiskEveryMs: 0,
    diskErrorEveryMs: 0,
    frozen: 0,
    endsInChain: false,
  };
}

/** Any sizes that intersect: phase1 + phase2 = voters + 1. */
function drawQuorums(random: Random, voters: number): QuorumSizes {
  const phase1 = random.between(1, voters);
  return { phase1, phase2: voters + 1 - phase1 };
}

type Disk = Pick<Plan, 'diskMs' | 'diskSlowness' | 'slowDiskMs' | 'unevenDisks' | 'tornCrashes'>;

function drawDisk(random: Random, pace: number): Disk {
  return {
    diskMs: random.pick([0, 1, 5, 30]),
    diskSlowness: random.pick([0, 0, 0.01, 0.1]),
    slowDiskMs: random.pick([20, 100, 500]) * pace,
    unevenDisks: random.chance(0.3),
    tornCrashes: random.chance(0.5),
  };
}

type Faults = Omit<
  Pick<Plan, Extract<keyof Plan, `${string}EveryMs`>>,
  | 'lostStateEveryMs'
  | 'stopEveryMs'
  | 'orderEveryMs'
  | keyof LeasePlan
  | keyof TurnoverPlan
  | keyof MisplacedPlan
  | keyof VersionPlan
  | keyof TokenPlan
  | keyof StatePlan
> &
  Pick<Plan, 'awayMs' | 'launcherMs' | 'pauseMs' | 'clockDrift' | 'noRoomMs'>;

function drawFaults(random: Random, pace: number): Faults {
  const often = (probability: number, low: number, high: number): number =>
    random.chance(probability) ? random.between(low, high) * pace : 0;
  return {
    crashEveryMs: often(0.7, 200, 3_000),
    cutEveryMs: often(0.6, 300, 3_000),
    flapEveryMs: often(0.2, 1_000, 4_000),
    pauseEveryMs: often(0.3, 500, 3_000),
    hungDiskEveryMs: often(0.15, 1_000, 4_000),
    diskErrorEveryMs: often(0.15, 1_000, 4_000),
    clockJumpEveryMs: often(0.15, 500, 4_000),
    closeEveryMs: often(0.3, 500, 4_000),
    transferEveryMs: often(0.3, 200, 2_000),
    flippedBitEveryMs: often(0.15, 500, 3_000),
    lostDiskEveryMs: often(0.08, 1_000, 4_000),
    rolledBackDiskEveryMs: often(0.15, 300, 2_000),
    noRoomEveryMs: often(0.15, 300, 2_000),
    noRoomMs: random.pick([500, 5_000]) * pace,
    awayMs: random.pick([5, 500, 3_000]) * pace,
    launcherMs: random.pick([10, 100, 1_000]),
    pauseMs: Math.min(60_000, random.pick([50, 300, 2_000, 60_000]) * Math.min(pace, 5)),
    clockDrift: random.pick([0, 0, 0.01, 0.2]),
  };
}

/** How the world ends: how many replicas stay broken, and how the others are linked. */
function drawEnd(
  random: Random,
  voters: number,
  quorums: QuorumSizes | undefined,
): Pick<Plan, 'frozen' | 'endsInChain'> {
  const needed = neededOf(voters, quorums);
  const some = random.between(0, voters - needed);
  const frozen = random.chance(0.5) ? voters - needed : some;
  const endsInChain = random.chance(0.15) && quorums === undefined && voters >= 3;
  return { frozen, endsInChain };
}

/**
 * Types of messages that may be lost most of the time, as if a middlebox disliked their size or
 * shape.
 */
const LOST_TYPES = [
  'campaignChecked',
  'prepare',
  'promise',
  'promise',
  'promise',
  'promise',
  'accept',
  'accepted',
  'rejected',
  'heartbeat',
  'leaderConfirmed',
  'readIndexed',
  'forwarded',
  'status',
] as const satisfies readonly PeerMessage['type'][];

type Network = Pick<
  Plan,
  | 'loss'
  | 'lostType'
  | 'duplication'
  | 'duplicates'
  | 'duplicateMs'
  | 'networkMs'
  | 'slowness'
  | 'slowMs'
  | 'unevenLinks'
  | 'pullRefusal'
>;

function drawNetwork(random: Random, pace: number): Network {
  return {
    loss: random.pick([0, 0, 0.01, 0.05, 0.2, 0.4]),
    lostType: random.chance(0.25) ? random.pick(LOST_TYPES) : '',
    duplication: random.pick([0, 0, 0.05, 0.3]),
    duplicates: random.pick([1, 1, 2, 5]),
    duplicateMs: random.pick([5, 500, 5_000, 60_000]),
    networkMs: random.pick([0, 1, 5, 20]) * Math.min(pace, 2),
    slowness: random.pick([0, 0, 0.02, 0.2]),
    slowMs: random.pick([20, 200, 1_000]) * pace,
    unevenLinks: random.chance(0.3),
    pullRefusal: random.pick([0, 0, 0.3, 0.8]),
  };
}
