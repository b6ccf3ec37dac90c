/** The settings, clients and faults of a swarm world. Its operator draws the members' options. */
import { majorities, type QuorumSizes } from '../../../../src/paxos/membership.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../../../src/replica/limits.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import type { Plan } from '../plan/plan.ts';
import { UNBOUNDED } from '../plan/replica-limits.ts';
import { withLeases, withRests } from '../plan/special-worlds.ts';
import { withState } from '../plan/state-worlds.ts';
import type { Random, RandomStreams } from '../random.ts';
import { type Feature, has, mayRest } from './features.ts';

/** Priorities and rejoins take seconds at any pace, so long ticks keep a world cheap. */
const PACES = [1, 2, 5, 5, 5, 5, 5, 5] as const;
/** Two members without a vote, and one that comes later. */
const STRANGERS = 3;
/** The longest read lease of a member, in election timeouts. */
const MAX_LEASE_TIMEOUTS = 5;
/** Nobody rests just before an expiry, so worlds that rest add this to each TTL. */
const RESTFUL_TTL_MS = 4_000;

/** Only the operator changes the members or destroys data, since only it knows what is spare. */
const LEFT_TO_OPERATOR = {
  events: 0,
  stopEveryMs: 0,
  orderEveryMs: 0,
  transferEveryMs: 0,
  diskErrorEveryMs: 0,
  flippedBitEveryMs: 0,
  lostDiskEveryMs: 0,
  lostStateEveryMs: 0,
  rolledBackDiskEveryMs: 0,
  damagedFileEveryMs: 0,
  flippedStaging: 0,
} as const satisfies Partial<Plan>;

export function swarmPlan(
  streams: RandomStreams,
  asked: Partial<Plan>,
  size: number | undefined,
): Plan {
  const random = streams.of('swarm');
  const when = (feature: Feature, value: number): number => (has(asked, feature) ? value : 0);
  const drawnSize = random.pick([1, 2, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5]);
  // Too few worlds could otherwise spare a voter for a snapshot, a rejoin or a fork in a rest.
  const replicas = asked.replicas ?? size ?? Math.max(drawnSize, mayRest(asked) ? 3 : 1);
  const thinkMs = random.pick([500, 1_500]);
  const usual = { ...drawPlan(streams.of('plan'), { replicas, paces: PACES }), thinkMs };
  const hasLeases = has(asked, 'memberLeases') || has(asked, 'leaderLease');
  const stored = withState(streams.of('state'), usual);
  const resting = withRests(streams.of('rests'), stored, when('rests', 1));
  const plan = withLeases(streams.of('leases'), resting, Number(hasLeases));
  const quorums = drawQuorums(random, replicas);
  return {
    ...plan,
    ...LEFT_TO_OPERATOR,
    thinkMs,
    clients: random.between(1, 2),
    keys: random.between(3, 6),
    // The lull before the clients start may take one more (lull.ts).
    strangers: STRANGERS + Number(mayRest(asked)),
    // A message that outlived a storm by much would be a new fault.
    duplicateMs: Math.min(plan.duplicateMs, 500),
    slowMs: Math.min(plan.slowMs, 500),
    limits: drawSettings(random, plan.limits, asked),
    quorums: has(asked, 'flexibleQuorums') ? quorums : undefined,
    leaseless: 0,
    heldLeaseMs: when('memberLeases', MAX_LEASE_TIMEOUTS * plan.limits.core.leaseGrantMs),
    autoRejoin: has(asked, 'rejoins'),
    oldShare: when('upgrade', 1),
    tokensEveryMs: when('tokens', thinkMs),
    hasUsers: random.chance(0.4),
    hasExpiringTokens: random.chance(0.5),
    ...(has(asked, 'quotas') ? { quotasEveryMs: 2 * thinkMs } : {}),
    leaseClients: when('locks', 2),
    ttlsMs: plan.ttlsMs.map((ms) => ms + (mayRest(asked) ? RESTFUL_TTL_MS : 0)),
    watchers: when('watches', 2),
    extendedClients: when('etcdOperations', 1),
  };
}

/** Any sizes that intersect, other than majorities if there are such. Most have no vote to spare. */
export function drawQuorums(random: Random, voters: number): QuorumSizes {
  const phase1 = random.between(1, voters);
  const least = voters + 1 - phase1;
  const phase2 = random.chance(0.8) ? least : random.between(least, voters);
  const isUsual = phase1 === phase2 && phase1 === majorities(voters).phase1;
  return isUsual && voters > 1 ? drawQuorums(random, voters) : { phase1, phase2 };
}

/** Limits that no setting changes have their real values, because the bounds of L6 rely on them. */
function drawSettings(random: Random, drawn: ReplicaLimits, asked: Partial<Plan>): ReplicaLimits {
  const real = DEFAULT_REPLICA_LIMITS;
  const { openBytes, openSlots } = real.core;
  const leaseGrantMs = has(asked, 'leaderLease') ? drawn.core.leaseGrantMs : 0;
  const shortLog = { ...real.logMargins, slots: random.pick([1, 3, 10]), chainBytes: 0 };
  const drawnFlushMs = random.pick([10, 100, 1_000, 1_000, 30_000]);
  // A log is trimmed only after a flush, for which a lull does not wait long.
  const isTrimmedInLull = mayRest(asked) && has(asked, 'snapshots');
  const flushMs = isTrimmedInLull ? Math.min(drawnFlushMs, real.flushMs) : drawnFlushMs;
  const { heartbeatTicks } = drawn.core;
  // A follower whose timeout is hardly longer than a heartbeat interval is never calm.
  const isRestless = mayRest(asked) && drawn.core.leaderTimeoutTicks < 3 * heartbeatTicks;
  const leaderTimeoutTicks = isRestless ? 6 * heartbeatTicks : drawn.core.leaderTimeoutTicks;
  return {
    ...real,
    core: { ...drawn.core, openBytes, openSlots, leaseGrantMs, leaderTimeoutTicks },
    tickMs: drawn.tickMs,
    restMs: drawn.restMs,
    requestSweepMs: drawn.requestSweepMs,
    slotBytes: drawn.slotBytes,
    maxTimeoutFactor: drawn.maxTimeoutFactor,
    noLeaderMs: Math.max(real.noLeaderMs, 2 * leaderTimeoutTicks * drawn.tickMs),
    flushMs,
    quietFlushMs: flushMs <= real.flushMs && !isTrimmedInLull ? real.quietFlushMs : 0,
    distantMs: has(asked, 'followerQuorums') ? 0 : UNBOUNDED,
    logMargins: has(asked, 'snapshots') ? shortLog : real.logMargins,
    snapshots: { ...real.snapshots, chunkBytes: random.pick([1_000, real.snapshots.chunkBytes]) },
  };
}
