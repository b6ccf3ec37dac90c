/**
 * Shrinks an invented world. The choices and settings that its failure needs are known, so the
 * right result is known too.
 */
import { describe, expect, test } from 'vitest';
import type { Outcome } from '../../case.ts';
import { CHOICE_KINDS, Choices, type ChoiceKind } from '../../choices.ts';
import { drawPlan } from '../../plan/draw-plan.ts';
import type { Plan } from '../../plan/plan.ts';
import { Random } from '../../random.ts';
import { shrink } from '../../shrinking/shrink.ts';
import type { WorldOptions } from '../../world.ts';

const DRAWN: Plan = { ...drawPlan(new Random(1)), replicas: 5, clients: 6, networkMs: 20 };
const PER_KIND = 40;
const AGREEMENT = { invariant: 'I1', rule: 'I1: agreement', detail: '' };
const PROGRESS = { invariant: 'L1', rule: 'L1: progress', detail: '' };

/** The world fails at the last of these choices, which have these positions. */
const NEEDED: readonly (readonly [ChoiceKind, number])[] = [
  ['operation', 3],
  ['loss', 17],
  ['loss', 31],
  ['crash', 8],
];

function run(options: WorldOptions): Outcome {
  const plan = { ...DRAWN, ...options.plan };
  const choices = new Choices(options.kept);
  let events = 0;
  for (let number = 0; number < PER_KIND; number += 1) {
    for (const kind of CHOICE_KINDS) {
      events += 10 * plan.clients + plan.networkMs;
      choices.makes(kind);
    }
    const isMade = NEEDED.every(([kind, place]) => choices.made(kind).includes(place));
    // With fewer than three replicas, something else goes wrong.
    if (isMade) return outcome(plan.replicas >= 3 ? AGREEMENT : PROGRESS);
  }
  return outcome(undefined);

  function outcome(failure: Outcome['failure']): Outcome {
    const kept = Object.fromEntries(CHOICE_KINDS.map((kind) => [kind, choices.made(kind)]));
    return { failure, result: undefined, events, plan, kept, traceHash: '', trace: [] };
  }
}

describe('a failure is shrunk', () => {
  const shrunk = shrink({ seed: 1 }, { run, isOver: () => false });

  test('to exactly the choices that it needs', () => {
    const kept = CHOICE_KINDS.flatMap((kind) => {
      return (shrunk?.case.kept?.[kind] ?? []).map((number) => [kind, number]);
    });
    expect(kept).toEqual(NEEDED);
    expect(shrunk?.isMinimal).toBe(true);
    expect(shrunk?.before.choices).toBe(CHOICE_KINDS.length * 32);
    expect(shrunk?.after.choices).toBe(NEEDED.length);
  });

  test('to the smallest world in which it fails in the same way', () => {
    const plan = shrunk?.outcome.plan;
    expect(plan).toMatchObject({ replicas: 3, clients: 1, networkMs: 0 });
    expect(shrunk?.outcome.failure).toEqual(AGREEMENT);
    expect(shrunk?.after.events).toBeLessThan((shrunk?.before.events ?? 0) / 5);
  });

  test('to a case that can be repeated', () => {
    expect(run({ ...shrunk?.case, seed: 1 })).toEqual(shrunk?.outcome);
  });

  test('only partly if time runs out', () => {
    let runs = 0;
    const isOver = (): boolean => {
      runs += 1;
      return runs > 20;
    };
    const partly = shrink({ seed: 1 }, { run, isOver });
    expect(partly?.isMinimal).toBe(false);
    expect(partly?.runs).toBe(21);
    expect(partly?.outcome.failure).toEqual(AGREEMENT);
    expect(partly?.after.choices).toBeLessThan(partly?.before.choices ?? 0);
    expect(partly?.after.choices).toBeGreaterThan(NEEDED.length);
  });

  test('only if there is one', () => {
    const kept = { crash: [] };
    expect(shrink({ seed: 1, kept }, { run, isOver: () => false })).toBeUndefined();
  });
});
