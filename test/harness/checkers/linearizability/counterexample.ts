/**
 * Explains why a history has no valid order by the fewest calls that show it. An explanation says:
 * after a certain moment, the object can only be in one of these states, and from there these calls
 * have no valid order, whatever else took effect. Every call in it is needed: if one of them could
 * have taken effect at any time after its start, or never, there would be an order. To find it:
 *
 * 1. The search has found the shortest beginning of the history that has no valid order. Calls that
 *    are still open at its end may or may not have taken effect. If they did, their later answer
 *    must fit.
 * 2. The calls before a certain moment are replaced by all states to which they can lead. Calls that
 *    are open at that moment may take effect before or after it. The candidates for the moment are
 *    the start of the call from step 1, and those after which twice as many calls begin, four times
 *    as many, and so on. The latest one after which there still is no valid order is used.
 * 3. The remaining calls are relaxed: reads are removed, and other calls may take effect or not.
 *    Relaxing only adds possibilities. So a call that cannot be relaxed now never can be, and halves
 *    can be tried before single calls (Junker's QuickXplain, 2004).
 *
 * A second explanation leaves out step 2, so that it does not depend on earlier calls.
 */
import type { Behaviour, Call, Defined, Model } from './model.ts';
import { Search, type SearchLimits, type SearchResult } from './search.ts';

export interface Counterexample<State, Input, Output> {
  /** The call whose answer cannot be explained. */
  readonly call: Call<Input, Output>;
  /**
   * The shortest explanation, and the shortest one that starts at the beginning of the history, if
   * it was found and differs.
   */
  readonly explanations: readonly Explanation<State, Input, Output>[];
}

interface Explanation<State, Input, Output> {
  /** The explanation starts after the event with this number; 0 is the beginning of the history. */
  readonly after: number;
  /** All states that are possible at that moment. */
  readonly states: readonly State[];
  /** Sorted by start. Includes the counterexample's call. */
  readonly part: readonly Call<Input, Output>[];
  /** False if a limit was reached, so that a shorter explanation may exist. */
  readonly isShortest: boolean;
}

type Refutation = Extract<SearchResult<unknown>, { type: 'none' }>;

/** The calls and start states that step 3 works on. */
interface Window<State, Input, Output> {
  readonly calls: readonly Call<Input, Output>[];
  readonly after: number;
  readonly states: readonly State[];
}

/**
 * Maximum number of steps for all searches of one explanation. The searches of step 2 are as hard
 * as the original search and may take several times as many steps.
 */
const MAX_STEPS = 500_000;
const MAX_TIMES_OF_SEARCH = 2;
/** The cost of preparing a search, in steps per call. */
const STEPS_OF_CALL = 10;

export class CounterexampleFinder<State extends Defined, Input, Output> {
  readonly #behaviour: Behaviour<State, Input, Output>;
  readonly #limits: SearchLimits;
  #stepsLeft = 0;
  #wasCutShort = false;

  /** `limits` can lower the limits of this class but not raise them. */
  constructor(behaviour: Behaviour<State, Input, Output>, limits: SearchLimits) {
    this.#behaviour = behaviour;
    this.#limits = limits;
  }

  /** `blocking` and `steps` are those of the search result. */
  find(
    calls: readonly Call<Input, Output>[],
    { blocking, steps }: Refutation,
  ): Counterexample<State, Input, Output> {
    const call = calls[blocking];
    if (call?.returned === undefined) throw new Error('a blocking call has returned');
    const beginning = this.#upTo(calls, call.returned);
    const whole = { calls: beginning, after: 0, states: [this.#behaviour.initial] };
    this.#allow(MAX_STEPS + MAX_TIMES_OF_SEARCH * steps);
    const window = this.#cut(whole, call);
    this.#allow(MAX_STEPS);
    const shortest = this.#explain(window, call);
    if (shortest.after === 0) return { call, explanations: [shortest] };
    this.#allow(MAX_STEPS);
    const self = this.#explain(whole, call);
    if (!self.isShortest) return { call, explanations: [shortest] };
    const isAsShort = self.part.length <= shortest.part.length;
    return { call, explanations: isAsShort ? [self] : [shortest, self] };
  }

  #allow(steps: number): void {
    this.#stepsLeft = Math.min(this.#limits.maxSteps, steps);
  }

  #explain(
    window: Window<State, Input, Output>,
    call: Call<Input, Output>,
  ): Explanation<State, Input, Output> {
    this.#wasCutShort = false;
    const { after, states, calls } = window;
    const known = calls.filter((other) => other.returned !== undefined && other !== call);
    const needed = new Set([call, ...this.#needed(window, call, known)]);
    const part = calls.filter((other) => needed.has(other));
    return { after, states, part, isShortest: !this.#wasCutShort };
  }

  #upTo(calls: readonly Call<Input, Output>[], end: number): readonly Call<Input, Output>[] {
    return calls
      .filter((call) => call.invoked <= end)
      .flatMap((call) => (hasReturnedBy(call, end) ? [call] : this.#relaxed(call)));
  }

  #cut(
    whole: Window<State, Input, Output>,
    call: Call<Input, Output>,
  ): Window<State, Input, Output> {
    const { calls } = whole;
    const begins = calls
      .filter((other) => other.returned !== undefined)
      .map((other) => other.invoked);
    const least = begins.length - begins.indexOf(call.invoked);
    for (let left = least; left < begins.length; left *= 2) {
      const after = (begins.at(-left) ?? 0) - 1;
      const states = this.#endsOf(this.#upTo(calls, after));
      if (states === undefined) break;
      const window = { calls: this.#from(calls, after), after, states };
      if (this.#isImpossible(window.calls, states)) return window;
    }
    return whole;
  }

  #from(calls: readonly Call<Input, Output>[], moment: number): readonly Call<Input, Output>[] {
    return calls
      .filter((call) => !hasReturnedBy(call, moment))
      .flatMap((call) => (call.invoked > moment ? [call] : this.#relaxed(call)));
  }

  /**
   * The calls among `candidates` that are needed in addition to `call`. All others can be relaxed
   * together.
   */
  #needed(
    { calls, states }: Window<State, Input, Output>,
    call: Call<Input, Output>,
    candidates: readonly Call<Input, Output>[],
  ): readonly Call<Input, Output>[] {
    const isEnough = (kept: readonly Call<Input, Output>[]) => {
      const all = new Set([call, ...kept]);
      const relaxed = calls.flatMap((other) => (all.has(other) ? [other] : this.#relaxed(other)));
      return this.#isImpossible(relaxed, states);
    };
    type Calls = readonly Call<Input, Output>[];
    const explain = (background: Calls, hasGrown: boolean, among: Calls): Calls => {
      if (hasGrown && isEnough(background)) return [];
      if (this.#stepsLeft === 0) this.#wasCutShort = true;
      if (among.length <= 1 || this.#wasCutShort) return among;
      const [first, second] = [among.slice(0, among.length >> 1), among.slice(among.length >> 1)];
      const ofSecond = explain([...background, ...first], true, second);
      const ofFirst = explain([...background, ...ofSecond], ofSecond.length > 0, first);
      return [...ofFirst, ...ofSecond];
    };
    return explain([], true, candidates);
  }

  /** `undefined` if a limit was reached before all states were found. */
  #endsOf(calls: readonly Call<Input, Output>[]): readonly State[] | undefined {
    const result = this.#search(calls, [this.#behaviour.initial], true);
    return result?.type === 'found' ? result.states : undefined;
  }

  #isImpossible(calls: readonly Call<Input, Output>[], states: readonly State[]): boolean {
    return this.#search(calls, states, false)?.type === 'none';
  }

  #search(calls: readonly Call<Input, Output>[], starts: readonly State[], all: boolean) {
    if (this.#stepsLeft === 0) {
      this.#wasCutShort = true;
      return undefined;
    }
    const search = new Search(this.#behaviour, { calls, starts, all });
    this.#stepsLeft = Math.max(0, this.#stepsLeft - STEPS_OF_CALL * calls.length);
    const result = search.advance(this.#stepsLeft, this.#limits.maxMemoryBytes);
    this.#stepsLeft = Math.max(0, this.#stepsLeft - search.steps);
    if (result === undefined) this.#wasCutShort = true;
    return result;
  }

  #relaxed(call: Call<Input, Output>): readonly Call<Input, Output>[] {
    const tellsNothing = this.#behaviour.onlyReads(call.input, call.output);
    return tellsNothing ? [] : [{ ...call, returned: undefined }];
  }
}

function hasReturnedBy(call: Call<unknown, unknown>, moment: number): boolean {
  return call.returned !== undefined && call.returned <= moment;
}

/** How many calls and states the text lists. The counterexample itself contains all. */
const MAX_DESCRIBED_CALLS = 40;
const MAX_DESCRIBED_STATES = 8;

interface Wording<State extends Defined, Input, Output> {
  readonly behaviour: Behaviour<State, Input, Output>;
  /** What the numbers of events refer to. */
  readonly unit: 'line' | 'event';
}

export function describeCounterexample<State extends Defined, Input, Output>(
  counterexample: Counterexample<State, Input, Output>,
  model: Model<State, Input, Output>,
  { behaviour, unit }: Wording<State, Input, Output>,
): string {
  const lineOf = ({ process, input, output, invoked, returned }: Call<Input, Output>) =>
    `process ${process}: ${model.describe(input, output)} (${unit}s ${invoked} to ${returned})`;
  const explanations = counterexample.explanations.flatMap(
    ({ after, states, part, isShortest }, index) => {
      const told = states
        .slice(0, MAX_DESCRIBED_STATES)
        .map((state) => behaviour.describeState(state));
      const more = states.length > told.length ? ` or ${states.length - told.length} others` : '';
      const start =
        after === 0 ? 'At the beginning there is' : `After ${unit} ${after} there can only be`;
      const described = part.slice(-MAX_DESCRIBED_CALLS).map((call) => `    ${lineOf(call)}`);
      const others = part.length - described.length;
      return [
        `  ${index === 0 ? '' : 'Or: '}${start} ${told.join(' or ')}${more}.`,
        `  From there, these have no order, whatever else took effect:`,
        ...(others > 0 ? [`    (${others} that began earlier)`] : []),
        ...described,
        ...(isShortest ? [] : ['  There may be fewer: the search for them was cut short.']),
      ];
    },
  );
  return [
    `not linearizable. No order explains ${lineOf(counterexample.call)}`,
    ...explanations,
  ].join('\n');
}
