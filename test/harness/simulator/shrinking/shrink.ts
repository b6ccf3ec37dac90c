/**
 * Makes a failing case small: it looks for the fewest events and choices with which the same rule
 * is still violated (after Zeller's delta debugging). It only runs cases and knows nothing else
 * about worlds.
 *
 * It first leaves out whole kinds of choices, then makes the world smaller and calmer, then leaves
 * out parts of the choices, in the end one at a time. All of that is repeated until nothing helps
 * any more. The result is minimal: without any one of its choices, the case passes, fails
 * differently, or fails later. What happens after the violation does not count.
 */
import { type Case, countChoices, isSameFailure, type Outcome } from '../case.ts';
import { CHOICE_KINDS, type ChoiceKind } from '../choices.ts';
import { SIMPLIFICATIONS } from './simpler-plans.ts';
import type { WorldOptions } from '../world.ts';

/**
 * One choice or party less is worth this many events, since a reader has to keep all of them in
 * mind.
 */
const EVENTS_PER_CHOICE = 20;
const EVENTS_PER_PARTY = 50;

export interface ShrinkPorts {
  readonly run: (options: WorldOptions) => Outcome;
  /** Asked before each run: whether the time is up. */
  readonly isOver: () => boolean;
}

export interface Size {
  readonly events: number;
  readonly choices: number;
}

export interface Shrunk {
  readonly case: Case;
  readonly outcome: Outcome;
  readonly before: Size;
  readonly after: Size;
  /** The number of cases that were run. */
  readonly runs: number;
  /** Whether nothing was left to try. False if time ran out, so that a smaller case may exist. */
  readonly isMinimal: boolean;
}

/** Undefined if the case does not fail. */
export function shrink(found: Case, ports: ShrinkPorts): Shrunk | undefined {
  const outcome = ports.run(found);
  if (outcome.failure === undefined) return undefined;
  const { minEvents = outcome.plan.events, ...rest } = found;
  // A seed draws this kind of world only if it is given no plan.
  const { directed, replicas } = outcome.plan;
  const kind = directed ? { directed, replicas } : {};
  const plan = { ...found.plan, events: minEvents, ...kind };
  const shrinker = new Shrinker({ ...rest, plan, kept: outcome.kept }, outcome, ports);
  return { ...shrinker.run(), before: sizeOf(outcome) };
}

class Shrinker {
  readonly #ports: ShrinkPorts;
  /** A result may have fewer choices, but never more events than the original case. */
  readonly #maxEvents: number;
  #case: Case;
  #outcome: Outcome;
  #runs = 1;
  #isOver = false;

  constructor(found: Case, outcome: Outcome, ports: ShrinkPorts) {
    this.#case = found;
    this.#outcome = outcome;
    this.#maxEvents = outcome.events;
    this.#ports = ports;
  }

  run(): Omit<Shrunk, 'before'> {
    let hasChanged = true;
    while (hasChanged && !this.#isOver) {
      const costBefore = costOf(this.#outcome);
      for (const kind of CHOICE_KINDS) this.#keep(kind, []);
      this.#calm();
      for (const kind of CHOICE_KINDS) this.#thin(kind);
      hasChanged = costOf(this.#outcome) < costBefore;
    }
    return {
      case: this.#case,
      outcome: this.#outcome,
      after: sizeOf(this.#outcome),
      runs: this.#runs,
      isMinimal: !this.#isOver,
    };
  }

  /** Makes the world smaller or calmer. A step that helps is repeated. */
  #calm(): void {
    for (const change of SIMPLIFICATIONS) {
      let plan = change(this.#outcome.plan);
      while (plan !== undefined && this.#try({ ...this.#case, plan: this.#changed(plan) })) {
        plan = change(this.#outcome.plan);
      }
    }
  }

  #changed(plan: NonNullable<Case['plan']>): NonNullable<Case['plan']> {
    return { ...this.#case.plan, ...plan };
  }

  /** Leaves out parts of a kind's choices: first halves, in the end single ones. */
  #thin(kind: ChoiceKind): void {
    let size = Math.ceil(this.#kept(kind).length / 2);
    while (size >= 1 && !this.#isOver) {
      // From the end, since late choices often only matter for what follows them.
      for (let end = this.#kept(kind).length; end > 0; end = Math.min(end, this.#count(kind))) {
        const kept = this.#kept(kind);
        const start = Math.max(0, end - size);
        this.#keep(kind, [...kept.slice(0, start), ...kept.slice(end)]);
        end = start;
      }
      size = size === 1 ? 0 : Math.ceil(size / 2);
    }
  }

  #keep(kind: ChoiceKind, numbers: readonly number[]): void {
    if (numbers.length === this.#count(kind)) return;
    this.#try({ ...this.#case, kept: { ...this.#case.kept, [kind]: numbers } });
  }

  #kept(kind: ChoiceKind): readonly number[] {
    return this.#outcome.kept[kind] ?? [];
  }

  #count(kind: ChoiceKind): number {
    return this.#kept(kind).length;
  }

  /** Runs a candidate, and continues with it if it fails in the same way at a lower cost. */
  #try(candidate: Case): boolean {
    this.#isOver ||= this.#ports.isOver();
    if (this.#isOver) return false;
    this.#runs += 1;
    const cost = costOf(this.#outcome);
    const untilEvents = Math.min(cost, this.#maxEvents);
    const outcome = this.#ports.run({ ...candidate, untilEvents });
    if (!isSameFailure(outcome.failure, this.#outcome.failure)) return false;
    if (costOf(outcome) >= cost) return false;
    this.#case = { ...candidate, kept: outcome.kept };
    this.#outcome = outcome;
    return true;
  }
}

function sizeOf({ events, kept }: Outcome): Size {
  return { events, choices: countChoices(kept) };
}

function costOf({ events, kept, plan }: Outcome): number {
  const parties = plan.replicas + plan.clients;
  return events + EVENTS_PER_CHOICE * countChoices(kept) + EVENTS_PER_PARTY * parties;
}
