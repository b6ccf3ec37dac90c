/** How small the parts of the replicas' engines are, and what goes wrong with their files. */
import type { Random } from '../random.ts';
import type { Plan, StatePlan } from './plan.ts';
import { UNBOUNDED } from './replica-limits.ts';

/** More than most worlds write. The engine sets memory of this size aside. */
const LARGE_BYTES = 50_000;

export const PLAIN_STATE: StatePlan = {
  engine: {
    segmentBytes: LARGE_BYTES,
    checkpointBytes: UNBOUNDED,
    spanBytes: UNBOUNDED,
    workBytes: UNBOUNDED,
    pageEntries: 100,
    cacheBytes: LARGE_BYTES,
  },
  stateCutEveryMs: 0,
  damagedFileEveryMs: 0,
  lateFiles: 0,
  queryEveryMs: 0,
};

/** The share of worlds. */
const WITH_BUSY_ENGINE = 0.4;

export function withState(random: Random, plan: Plan): Plan {
  const { thinkMs } = plan;
  const often = (probability: number, low: number, high: number): number =>
    random.chance(probability) ? random.between(low, high) * thinkMs : 0;
  // These worlds have no failure to spare (draw-plan.ts, special-worlds.ts).
  const isTurning = plan.turnoverEveryMs > 0;
  const isSteady = plan.orderEveryMs === 0 && !isTurning;
  const drawn: Plan = {
    ...plan,
    engine: drawEngine(random),
    stateCutEveryMs: isTurning ? 0 : often(0.6, 3, 20),
    damagedFileEveryMs: isSteady ? often(0.35, 3, 30) : 0,
    lateFiles: random.pick([0, 0.05, 0.3]),
    queryEveryMs: often(0.7, 1, 4),
  };
  return random.chance(WITH_BUSY_ENGINE) ? withBusyEngine(random, drawn) : drawn;
}

/** A record of a simulated client has about 70 bytes, and a first segment a sixteenth of its size. */
function drawEngine(random: Random): Plan['engine'] {
  return {
    segmentBytes: random.pick([1, 300, 1_000, 5_000, LARGE_BYTES]),
    checkpointBytes: random.pick([1, 300, 2_000, UNBOUNDED]),
    spanBytes: random.pick([1, 300, UNBOUNDED]),
    workBytes: random.pick([1, 300, UNBOUNDED]),
    pageEntries: random.pick([4, 4, 8, 100]),
    cacheBytes: random.pick([1, 1_000, LARGE_BYTES]),
  };
}

/** Frequent flushes, a short history and some keys that are rarely written: much to clean. */
function withBusyEngine(random: Random, plan: Plan): Plan {
  const { engine, history, limits, thinkMs } = plan;
  return {
    ...plan,
    keys: random.between(5, 16),
    tornCrashes: true,
    diskMs: Math.min(plan.diskMs, 1),
    history: { ...history, historyRevisions: random.pick([1, 3, 10]) },
    limits: { ...limits, flushMs: Math.min(limits.flushMs, thinkMs) },
    engine: {
      ...engine,
      segmentBytes: random.pick([300, 1_000, 5_000]),
      checkpointBytes: random.pick([1, 300, 1_000]),
    },
  };
}
