/**
 * Describes the object under test to the checker: which calls it has, and how it behaves when they
 * run one at a time. Models are in register.ts, text.ts and map.ts.
 */
import type { Attempt } from '../attempt.ts';

/** States are never `undefined`, because that means "no state". */
export type Defined = object | string | number | bigint | boolean;

export interface Model<State extends Defined, Input, Output> {
  /** The keys that a call uses. Calls without common keys are checked separately. */
  keysOf(attempt: Attempt): readonly string[];

  /**
   * What a call requested and returned; `undefined` if it did nothing and returned nothing. Throws
   * if the model has no such call.
   */
  callOf(attempt: Attempt): Asked<Input, Output> | undefined;

  /**
   * How the object behaves in these calls or any subset of them. States and inputs that no answer
   * can distinguish should be treated as equal, because that makes the search faster.
   */
  behaviourIn(calls: readonly Call<Input, Output>[]): Behaviour<State, Input, Output>;

  /** Describes the call for the reader of a verdict. */
  describe(input: Input, output: Output | undefined): string;
}

export interface Behaviour<State extends Defined, Input, Output> {
  readonly initial: State;

  /**
   * The state after the call, or `undefined` if the call could not return this output in this
   * state. Without an output, the call took effect but its answer is unknown.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;

  /** Whether such a call never changes the state. */
  onlyReads(input: Input, output: Output | undefined): boolean;

  /** Two states have the same name if and only if they are equal. */
  nameState(state: State): string;

  /** Two inputs have the same name only if they have the same effect in every state. */
  nameInput(input: Input): string;

  describeState(state: State): string;

  /**
   * For a call that is possible in exactly one state or in all, and that always leads to the same
   * state or does not change it: which states those are. `undefined` for any other call.
   */
  routeOf?(input: Input, output: Output | undefined): Route | undefined;

  /**
   * Whether no read is possible in this state, and all other calls lead to results that are at
   * least as good from any other state.
   */
  isDeadEnd?(state: State): boolean;
}

/** States are given by name. */
export interface Route {
  /** `undefined` if the call is possible in any state. */
  readonly from: string | undefined;
  /** `undefined` if the call does not change the state. */
  readonly to: string | undefined;
}

export interface Asked<Input, Output> {
  readonly input: Input;
  readonly output: Output | undefined;
}

/** One call in a part of a history that is checked together, which mostly is one key. */
export interface Call<Input, Output> {
  readonly process: number;
  readonly input: Input;
  /** `undefined` if unknown. */
  readonly output: Output | undefined;
  /** The number of the `invoke` event. */
  readonly invoked: number;
  /**
   * The number of the event that ended the call. `undefined` if it may take effect at any later
   * time, or never.
   */
  readonly returned: number | undefined;
}

/** In the order of the attempts. A call without an output counts as not returned. */
export function callsOf<State extends Defined, Input, Output>(
  attempts: readonly Attempt[],
  model: Model<State, Input, Output>,
): readonly Call<Input, Output>[] {
  const calls: Call<Input, Output>[] = [];
  for (const attempt of attempts) {
    const asked = model.callOf(attempt);
    if (asked === undefined) continue;
    const { process, invoked, ending } = attempt;
    const { input, output } = asked;
    const returned = output === undefined ? undefined : ending?.at;
    calls.push({ process, input, output, invoked, returned });
  }
  return calls;
}
