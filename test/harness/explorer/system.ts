/**
 * A system that can be explored. It has states, and actions that lead from one state to the next.
 * States are immutable: `next` creates a new one.
 */
import type { Decoder, Encoder } from './encoding.ts';

export interface System<State, Action> {
  readonly name: string;
  /** The possible initial states. */
  initialStates(): readonly State[];

  /** What may happen next. The order must always be the same for the same state. */
  actions(state: State): readonly Action[];

  /**
   * The state after the action; `undefined` if it changes nothing. Throws a `Violation` if the
   * action itself breaks an invariant.
   */
  next(state: State, action: Action): State | undefined;

  /** Two states must have the same encoding if and only if they are equal. */
  encode(state: State, into: Encoder): void;
  decode(from: Decoder): State;

  /** Properties that must hold in every state. */
  readonly invariants: readonly Property<State>[];

  /**
   * Properties that must hold in at least one state. They show that the exploration has reached the
   * interesting states, so that the invariants were really tested.
   */
  readonly reachable: readonly Property<State>[];

  /** One line for the reader of a path. `after` is undefined if the action broke an invariant. */
  describe(action: Action, before: State, after: State | undefined): string;
}

export interface Property<State> {
  readonly name: string;
  readonly holds: (state: State) => boolean;
}

/** Thrown if an action breaks an invariant. */
export class Violation extends Error {
  override readonly name = 'Violation';
  /** The name of the invariant. */
  readonly property: string;

  constructor(property: string, detail: string) {
    super(detail === '' ? property : `${property} (${detail})`);
    this.property = property;
  }
}
