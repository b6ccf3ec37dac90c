/**
 * Worlds in which one kind of disk damage is frequent. The damaged replica is excluded, because it
 * or the others notice the damage. The rest continues, and a suspect rejoins.
 */
import { describe, expect, test } from 'vitest';
import type { ChoiceKind } from '../harness/simulator/choices.ts';
import type { Plan } from '../harness/simulator/plan/plan.ts';
import { World } from '../harness/simulator/world.ts';

/** The most seeds to run. Most kinds of damage show everything after half as many. */
const SEEDS = 40;
/** This many worlds must have had the damage. */
const STRUCK = 11;
const EVENTS = 3_000;

const CALM: Partial<Plan> = {
  replicas: 3,
  quorums: undefined,
  duplication: 0,
  diskErrorEveryMs: 0,
  flippedBitEveryMs: 0,
  lostDiskEveryMs: 0,
  rolledBackDiskEveryMs: 0,
  stopEveryMs: 0,
  orderEveryMs: 0,
  strangers: 0,
};

interface Harm {
  readonly kind: ChoiceKind;
  readonly plan: Partial<Plan>;
  /** What the trace says about the damaged replica in at least some of the worlds. */
  readonly told: readonly RegExp[];
}

const HARMS: readonly Harm[] = [
  {
    kind: 'flippedBit',
    plan: { flippedBitEveryMs: 300 },
    told: [/suspects itself: damaged record/, /has rejoined in epoch/],
  },
  { kind: 'lostDisk', plan: { lostDiskEveryMs: 300 }, told: [/refuses: .*another data directory/] },
  {
    kind: 'rolledBackDisk',
    plan: { rolledBackDiskEveryMs: 100 },
    told: [/the witness file says/, /has rejoined in epoch/],
  },
  {
    kind: 'rolledBackDisk',
    plan: { rolledBackDiskEveryMs: 100, loss: 0, slowness: 0 },
    told: [/but replica \d knows/, /has rejoined in epoch/],
  },
  {
    kind: 'diskError',
    plan: { diskErrorEveryMs: 200 },
    told: [/a write of its log failed: EIO/, /exits by itself: the disk is full/],
  },
];

/** Returns how many worlds had the damage, and the texts that no trace contained. */
function runAll({ kind, plan, told }: Harm): { struck: number; untold: readonly RegExp[] } {
  let struck = 0;
  let untold = told;
  for (let seed = 1; seed <= SEEDS && (struck < STRUCK || untold.length > 0); seed += 1) {
    const world = new World({
      seed,
      minEvents: EVENTS,
      plan: { ...CALM, ...plan },
      isRecording: true,
    });
    world.run();
    struck += world.choices.made(kind).length > 0 ? 1 : 0;
    for (const { event } of world.trace.events) {
      if (event.type !== 'replica') continue;
      if (event.what !== 'crash' && event.what !== 'report') continue;
      untold = untold.filter((text) => !text.test(event.text));
    }
  }
  return { struck, untold };
}

describe('damaged disks', () => {
  test.each(HARMS)('$kind: $told', (harm) => {
    const { struck, untold } = runAll(harm);
    expect(struck).toBeGreaterThanOrEqual(STRUCK);
    expect(untold).toEqual([]);
  });
});
