/**
 * Wall clocks that are set, once or repeatedly, and clocks that run too fast or too slow. The
 * wall clock and the monotonic clock are changed separately. A monotonic clock is never set,
 * because leases would then expire rightly.
 */
import type { Random } from '../../simulator/random.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { ShimClocks } from '../../../../src/dev/shim/clock.ts';
import { shimOf, UNDER_SHIM } from './disk-episode.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, drawScaledMs } from './recovery.ts';

const DAY_MS = 86_400_000;
const MAX_STEP_MS = 30 * DAY_MS;
/** The largest error in the rate of a clock. A lease may end earlier or later by this share. */
export const CLOCK_RATE_ERROR = 0.2;
/** Turns lease reads on, with the right bound for the clocks' error. Followers' leases use it too. */
const LEASES = {
  leaseReads: true,
  timing: { leaseDriftPerMille: 1_000 * CLOCK_RATE_ERROR },
} as const;
const MIN_STROBE_MS = 5;
const MAX_STROBE_MS = 500;

export const CLOCKS: Fault = {
  name: 'clocks',
  id: 'N13',
  title: 'Wall clocks set by ms to days, once or repeatedly; clocks 20 % too fast or slow',
  ...UNDER_SHIM,
  needs: { ...UNDER_SHIM.needs, settings: LEASES },
  episode: disturbClocks,
  heal: ({ cluster }) => {
    for (const { shim } of cluster.replicas) shim?.clocks.honest();
    return Promise.resolve();
  },
};

interface Disturbance {
  readonly text: string;
  readonly once: (clocks: ShimClocks) => void;
  /** Repeated at this interval. */
  readonly again?: { readonly everyMs: number; readonly set: (clocks: ShimClocks) => void };
}

async function disturbClocks(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context);
  const disturbance = context.random.pick([step, strobe, rates, rates])(context.random);
  const ids = idsOf(affected);
  const end = context.begin(`${disturbance.text} of ${namesOf(ids)}`, ids);
  const clocks = affected.map((replica) => shimOf(replica).clocks);
  for (const each of clocks) disturbance.once(each);
  await lastsWith(context, clocks, disturbance);
  for (const each of clocks) each.honest();
  end();
  await becomeHealthy(context, affected);
}

async function lastsWith(
  context: FaultContext,
  clocks: readonly ShimClocks[],
  { again }: Disturbance,
): Promise<void> {
  const endsAt = performance.now() + drawPeriodMs(context.random);
  const leftMs = (): number => endsAt - performance.now();
  if (again === undefined) return context.lasts(leftMs());
  while (leftMs() > 0 && !context.isOver()) {
    await context.lasts(again.everyMs);
    for (const each of clocks) again.set(each);
  }
}

function drawStepMs(random: Random): number {
  return drawScaledMs(random, 1, MAX_STEP_MS) * (random.chance(0.5) ? 1 : -1);
}

function step(random: Random): Disturbance {
  const ms = drawStepMs(random);
  return { text: `wall clock set by ${ms} ms`, once: (clocks) => clocks.step('wall', ms) };
}

function strobe(random: Random): Disturbance {
  const ms = drawStepMs(random);
  const everyMs = drawScaledMs(random, MIN_STROBE_MS, MAX_STROBE_MS);
  const there = (clocks: ShimClocks): void => clocks.step('wall', ms);
  const back = (clocks: ShimClocks): void => {
    if (clocks.errorMs('wall') === 0) there(clocks);
    else clocks.step('wall', -ms);
  };
  return {
    text: `wall clock set by ${ms} ms and back, every ${everyMs} ms,`,
    once: there,
    again: { everyMs, set: back },
  };
}

/** Gives each clock a rate of its own. Often only one of them is wrong. */
function rates(random: Random): Disturbance {
  const draw = (): number => 1 + random.pick([-1, -0.5, 0, 0.5, 1]) * CLOCK_RATE_ERROR;
  const [wall, monotonic] = [draw(), draw()];
  return {
    text: `wall clock at the rate ${wall}, monotonic clock at ${monotonic},`,
    once: (clocks) => {
      clocks.rate('wall', wall);
      clocks.rate('monotonic', monotonic);
    },
  };
}
