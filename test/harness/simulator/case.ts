/**
 * A case is everything that is needed to repeat a run: the seed, and what differs from what the
 * seed draws. `runCase` reports a violated invariant instead of throwing it.
 */
import { CHOICE_KINDS, type ChoiceKind, type KeptChoices } from './choices.ts';
import { InvariantViolation, Unfinished } from './ghost/invariant.ts';
import type { Plan } from './plan/plan.ts';
import type { TracedEvent } from './trace/trace-event.ts';
import { World, type WorldOptions, type WorldResult } from './world.ts';

export type Case = Omit<WorldOptions, 'isRecording' | 'untilEvents'>;

export interface Failure {
  /** For example `I1`. */
  readonly invariant: string;
  /** For example `I1: agreement`. */
  readonly rule: string;
  readonly detail: string;
  /** The stack of the product's error, if one caused the failure. */
  readonly stack?: string;
}

export interface Outcome {
  /** Undefined if every invariant held in the part that was run. */
  readonly failure: Failure | undefined;
  /** Undefined if the world did not run to its end. */
  readonly result: WorldResult | undefined;
  readonly events: number;
  readonly plan: Plan;
  /** For each kind, the choices that were made. Keeping exactly these repeats the run. */
  readonly kept: KeptChoices;
  readonly traceHash: string;
  /** Empty unless recording was on. A failure is the last event. */
  readonly trace: readonly TracedEvent[];
}

export function runCase(options: WorldOptions): Outcome {
  const world = new World(options);
  try {
    const result = world.run();
    return { failure: undefined, result, ...seenOf(world) };
  } catch (error) {
    const failure = failureOf(error);
    if (failure !== undefined) {
      const { invariant, rule, detail } = failure;
      const text = detail === '' ? rule : `${rule} (${detail})`;
      world.trace.record({ type: 'violation', invariant, text });
    }
    return { failure, result: undefined, ...seenOf(world) };
  }
}

/** Whether the same rule is violated, at whatever point of the run. */
export function isSameFailure(a: Failure | undefined, b: Failure | undefined): boolean {
  return a?.rule === b?.rule;
}

/** The number of kept choices of all kinds. */
export function countChoices(kept: KeptChoices): number {
  let count = 0;
  for (const kind of CHOICE_KINDS) count += kept[kind]?.length ?? 0;
  return count;
}

function seenOf(world: World): Omit<Outcome, 'failure' | 'result'> {
  const { choices, events, plan, trace } = world;
  const kept: { [Kind in ChoiceKind]?: readonly number[] } = {};
  for (const kind of CHOICE_KINDS) kept[kind] = choices.made(kind);
  return { events, plan, kept, traceHash: trace.hash, trace: trace.events };
}

function failureOf(error: unknown): Failure | undefined {
  if (error instanceof Unfinished) return undefined;
  if (!(error instanceof InvariantViolation)) throw error;
  const { cause, detail, invariant, rule } = error;
  const failure = { invariant, rule, detail };
  if (!(cause instanceof Error) || cause.stack === undefined) return failure;
  return { ...failure, stack: cause.stack };
}
