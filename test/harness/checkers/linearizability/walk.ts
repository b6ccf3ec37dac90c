/**
 * The current position of a search: the calls taken so far, in order, and the resulting state. All
 * steps form a tree, in which the search can go back or jump to any other step.
 */
import { Memo } from './memo.ts';
import type { Call } from './model.ts';
import { Timeline, type Mark } from './timeline.ts';

/** A known call is given by its index, an unknown one by its group. */
export interface Choice {
  readonly isKnown: boolean;
  readonly number: number;
}

export interface Step<State> {
  /** `undefined` for the first step, which took no call. */
  readonly before: Step<State> | undefined;
  readonly choice: Choice | undefined;
  /** The state after this step. */
  readonly state: State;
  readonly depth: number;
  /** What could come next after this step; `undefined` if there was no choice. */
  nextCalls: NextCalls | undefined;
}

/** The calls that may come next. */
export interface NextCalls {
  /** Known calls to try. Those before index `next` have been tried. */
  readonly candidates: readonly number[];
  next: number;
  /** Known reads that could come next, but returned something else than the present state. */
  readonly refuted: readonly number[];
  /** Calls that began after this end cannot come next. */
  readonly firstEnd: number;
}

export class Walk<State> {
  readonly #isRead: readonly boolean[];
  readonly #timeline: Timeline;
  readonly memo: Memo;
  #tip: Step<State>;
  #knownLeft: number;
  #readsLeft: number;
  #unknownTaken = 0;

  /** `isRead` says for each known call whether it only reads. */
  constructor(
    known: readonly Call<unknown, unknown>[],
    { isRead, groups, start }: { isRead: readonly boolean[]; groups: number; start: State },
  ) {
    this.#isRead = isRead;
    this.#timeline = new Timeline(known);
    this.memo = new Memo(known, groups);
    this.#tip = firstStep(start);
    this.#knownLeft = known.length;
    this.#readsLeft = isRead.filter((reads) => reads).length;
  }

  get tip(): Step<State> {
    return this.#tip;
  }

  get firstMark(): Mark | undefined {
    return this.#timeline.first;
  }

  get knownLeft(): number {
    return this.#knownLeft;
  }

  /** Number of known reads that are not taken yet. */
  get readsLeft(): number {
    return this.#readsLeft;
  }

  get unknownTaken(): number {
    return this.#unknownTaken;
  }

  /** Starts again from this state, without any calls taken. */
  startFrom(state: State): void {
    while (this.#tip.before !== undefined) this.back();
    this.#tip = firstStep(state);
  }

  take(choice: Choice, state: State): void {
    const before = this.#tip;
    this.#go({ before, choice, state, depth: before.depth + 1, nextCalls: undefined });
  }

  /** Undoes the last step, if there is one. */
  back(): void {
    const { before, choice } = this.#tip;
    if (before === undefined || choice === undefined) return;
    this.#tip = before;
    if (!choice.isKnown) {
      this.memo.putBackUnknown(choice.number);
      this.#unknownTaken -= 1;
      return;
    }
    this.#timeline.putBack(choice.number);
    this.memo.putBackKnown(choice.number);
    this.#knownLeft += 1;
    if (this.#isRead[choice.number] === true) this.#readsLeft += 1;
  }

  /** Jumps to another step that has the same start. */
  goTo(step: Step<State>): void {
    const way: Step<State>[] = [];
    let other = step;
    while (other !== this.#tip) {
      if (other.depth >= this.#tip.depth && other.before !== undefined) {
        way.push(other);
        other = other.before;
      } else this.back();
    }
    for (const next of way.toReversed()) this.#go(next);
  }

  #go(step: Step<State>): void {
    this.#tip = step;
    if (step.choice === undefined) return;
    const { isKnown, number } = step.choice;
    if (!isKnown) {
      this.memo.takeUnknown(number);
      this.#unknownTaken += 1;
      return;
    }
    this.#timeline.take(number);
    this.memo.takeKnown(number);
    this.#knownLeft -= 1;
    if (this.#isRead[number] === true) this.#readsLeft -= 1;
  }
}

function firstStep<State>(state: State): Step<State> {
  return { before: undefined, choice: undefined, state, depth: 0, nextCalls: undefined };
}
