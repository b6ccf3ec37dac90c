/**
 * The limits of the replicas, including extreme values: timeouts, sizes, and how much of their logs
 * and histories they keep. In half of the worlds, they keep so little that a replica that was away
 * for a moment needs a snapshot.
 */
import type { LeaseLimits } from '../../../../src/kv/leases/lease-operations.ts';
import type { IdempotencyLimits } from '../../../../src/kv/idempotency.ts';
import { DEFAULT_CORE_LIMITS } from '../../../../src/paxos/core-limits.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../../../src/replica/limits.ts';
import type { Random } from '../random.ts';
import type { Plan } from './plan.ts';

const TICK_MS = 10;

/** Heartbeat interval, and the ticks of silence after which a replica campaigns. */
const TIMEOUTS = [
  [1, 6],
  [1, 6],
  [2, 10],
  [5, 15],
  [5, 15],
  [5, 30],
  [1, 1],
  [1, 2],
  [5, 6],
] as const;

/** `pace`: how many times slower than usual. */
export function drawLimits(random: Random, pace: number): ReplicaLimits {
  const [heartbeatTicks, leaderTimeoutTicks] = random.pick(TIMEOUTS);
  const limits = {
    ...DEFAULT_REPLICA_LIMITS,
    core: {
      ...DEFAULT_CORE_LIMITS,
      heartbeatTicks,
      leaderTimeoutTicks,
      retransmitTicks: random.pick([1, 2, 10]),
      proposalWindow: random.pick([1, 2, 8, 64]),
      openSlots: random.pick([4, 1024]),
      promisePartBytes: random.pick([1, 1, 100, 1024 * 1024]),
    },
    tickMs: TICK_MS * pace,
    slotBytes: random.pick([1, 200, 1024 * 1024]),
    pendingRequests: random.pick([2, 10_000]),
    diskTimeoutMs: random.pick([100, 1_000]) * pace,
    noLeaderMs: random.pick([300, 1_000]) * pace,
    requestSweepMs: 50 * pace,
    statusMs: random.pick([20, 200]) * pace,
    readRetryMs: 150 * pace,
    distantMs: UNBOUNDED,
    flushBytes: random.pick([1, 500, 1024 * 1024]),
    flushMs: random.pick([10, 100, 1_000]) * pace,
    quietFlushMs: 0,
    applyCommands: random.pick([1, 256]),
    changedKeys: random.pick([2, 100_000]),
    catchUpBytes: random.pick([1, 500, 1024 * 1024]),
    pendingReads: random.pick([2, 10_000]),
  };
  // Not drawn, so that the other draws stay the same: worlds that apply one command at a time also
  // apply one key at a time, and those that fetch one slot at a time keep their timeouts fixed.
  return {
    ...limits,
    ...(limits.applyCommands === 1 ? { applyKeys: 1 } : {}),
    ...(limits.catchUpBytes === 1 ? { maxTimeoutFactor: 1 } : {}),
  };
}

export const UNBOUNDED = 1_000_000_000;
const FEW_BYTES = 2_000;

/**
 * How much log is held back for a peer that fetches the state. In some worlds nothing is, so that
 * the peer may need a second snapshot.
 */
function heldBytesOf(slots: number): number {
  if (slots < 3) return 0;
  return slots === 3 ? FEW_BYTES : UNBOUNDED;
}

export const ALL_HISTORY: Plan['history'] = {
  historyMs: UNBOUNDED,
  historyRevisions: UNBOUNDED,
  historyBytes: UNBOUNDED,
};

export function keepsAllHistory(history: Plan['history']): boolean {
  return Math.min(history.historyMs, history.historyRevisions, history.historyBytes) >= UNBOUNDED;
}

/** In half of the worlds, the history is so short that readers and watchers fall behind it. */
export function drawHistory(random: Random, pace: number): Plan['history'] {
  const isLittle = random.chance(0.5);
  const little = {
    historyMs: random.pick([300 * pace, 3_000 * pace, UNBOUNDED]),
    historyRevisions: random.pick([1, 5, 50, UNBOUNDED]),
    historyBytes: random.pick([100, 2_000, UNBOUNDED, UNBOUNDED]),
  };
  return isLittle ? { ...ALL_HISTORY, ...little } : ALL_HISTORY;
}

/**
 * How long and how many answers are kept for repeated requests. With small limits, all due answers
 * are dropped at once.
 */
export function drawIdempotencyLimits(random: Random, pace: number): IdempotencyLimits {
  return {
    keepMs: random.pick([300 * pace, 3_000 * pace, UNBOUNDED]),
    entries: random.pick([3, UNBOUNDED, UNBOUNDED]),
    bytes: UNBOUNDED,
  };
}

/** Half of the worlds have no clients of leases. In some of the others, few leases may exist. */
export function drawLeases(
  random: Random,
  pace: number,
): Pick<Plan, 'leaseClients' | 'ttlsMs'> & { readonly limits: LeaseLimits } {
  const short = random.pick([5, 30]) * pace;
  const long = random.pick([100, 500, 3_000]) * pace;
  return {
    leaseClients: random.pick([0, 0, 0, 1, 2, 3]),
    ttlsMs: [short, long, Math.ceil((short + long) / 2)].map(Math.ceil),
    limits: { leases: random.pick([3, UNBOUNDED, UNBOUNDED]), waiters: random.pick([1, 2, 100]) },
  };
}

/**
 * `pace`: how many times slower than usual. `patienceMs`: how long a follower waits for its leader.
 *
 * A replica that has installed a snapshot is silent until it has read through the state. If that
 * takes longer than the leader waits, and the log keeps nothing for this replica, the first slot of
 * each new leader makes the next snapshot necessary, and a quorum that needs the replica never
 * settles. The same happens if its records come one by one, because the roll calls for a suspect
 * keep adding slots meanwhile. The default settings keep such a log, so these worlds do too.
 */
export function drawCompaction(
  random: Random,
  pace: number,
  patienceMs: number,
): Pick<ReplicaLimits, 'trimMs' | 'logMargins' | 'snapshots' | 'scrub'> {
  const isTiny = random.chance(0.5);
  const slots = random.pick([0, 1, 3, 10, 30]);
  const margins = {
    slots,
    heldBytes: heldBytesOf(slots),
    bytes: random.pick([300, UNBOUNDED, UNBOUNDED]),
    ageMs: random.pick([200 * pace, UNBOUNDED, UNBOUNDED]),
    chainBytes: random.pick([0, 0, 500]),
  };
  const drawn = {
    trimMs: random.pick([10, 50, 300]) * pace,
    snapshots: {
      chunkBytes: random.pick([1, 300, 1024 * 1024]),
      bytesPerSecond: random.pick([50_000, UNBOUNDED]),
      sent: random.pick([1, 2]),
      idleMs: random.pick([50, 1_000, 5_000]) * pace,
      retryMs: random.pick([10, 100]) * pace,
      tries: random.pick([1, 2, 5]),
    },
    scrub: drawScrub(random, pace),
  };
  if (!isTiny) return { ...drawn, logMargins: DEFAULT_REPLICA_LIMITS.logMargins };
  const isSilentForLong = 2 * drawn.scrub.waitMs > patienceMs;
  const fetchesForLong = drawn.snapshots.chunkBytes === 1;
  const heldBytes = isSilentForLong || fetchesForLong ? UNBOUNDED : margins.heldBytes;
  return { ...drawn, logMargins: { ...margins, heldBytes } };
}

function drawScrub(random: Random, pace: number): ReplicaLimits['scrub'] {
  const waitMs = random.pick([0, 50, 500]) * pace;
  const pauseMs = random.pick([500 * pace, UNBOUNDED]);
  const pieceBytes = random.pick([1, 1_000, 256 * 1024]);
  return { waitMs, minPauseMs: pauseMs, maxPauseMs: pauseMs, pieceBytes };
}
