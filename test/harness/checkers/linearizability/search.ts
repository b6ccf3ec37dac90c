/**
 * Searches for an order of calls that respects real time and that the model allows. This is the
 * algorithm of Wing and Gong (1993) with Lowe's cache of visited configurations (2017). Every known
 * call must be in the order. An unknown call may be in it, anywhere after its start, or not at all.
 *
 * The following makes the search faster and does not change the verdict:
 *
 * - A known read that may come next is taken at once, without trying alternatives. In any valid
 *   order from here, it could be moved to the front. (This is not true for a write of the present
 *   value, because that write may be needed later.)
 * - An unknown call that would not change the state is not taken. Not taking it leaves more
 *   possibilities.
 * - Of several unknown calls with the same input, the one that began first is taken first.
 * - Right after an unknown call, a call is only taken if it leads to another state than without
 *   that unknown call. Otherwise the unknown call could be left out. So unknown calls that make
 *   nothing else possible are not tried (routes.ts).
 * - While there are reads left, no unknown call is taken after which no read is possible.
 * - Unknown calls are postponed until nothing else is left to try. This way, everything that is
 *   reachable without them is visited first, and longer ways to the same places are skipped
 *   (memo.ts). Unknown calls are then tried where the search got furthest with the fewest of them
 *   (priority-queue.ts).
 *
 * A search can be advanced by a given number of steps, so that several searches can take turns.
 */
import type { Behaviour, Call, Defined } from './model.ts';
import { PriorityQueue } from './priority-queue.ts';
import { type Routes, routesOf } from './routes.ts';
import { type Choice, type NextCalls, type Step, Walk } from './walk.ts';

export interface SearchLimits {
  /** Maximum number of calls to the model and of comparisons with visited configurations. */
  readonly maxSteps: number;
  /** Approximate maximum memory of all searches. */
  readonly maxMemoryBytes: number;
}

export type SearchResult<State> =
  /**
   * The states in which a valid order ends: all of them if the search was for all, otherwise one.
   */
  | { readonly type: 'found'; readonly states: readonly State[] }
  /**
   * There is no valid order. `blocking` is the index of the call whose end completes the shortest
   * beginning of the history without one. `steps` is how many steps the search took.
   */
  | { readonly type: 'none'; readonly blocking: number; readonly steps: number };

/** What to search for. */
export interface Goal<State, Input, Output> {
  /** Sorted by start. */
  readonly calls: readonly Call<Input, Output>[];
  /** The possible states before the first call. */
  readonly starts: readonly State[];
  /** Whether to find all states in which a valid order can end, or only one. */
  readonly all: boolean;
}

type PutOff<State> =
  /** Groups of unknown calls to try after `step`, starting with index `next`. */
  | {
      readonly type: 'unknown';
      readonly step: Step<State>;
      readonly nextCalls: NextCalls;
      readonly groups: readonly number[];
      readonly next: number;
      readonly promise: number;
    }
  /** Known calls to try between two steps. */
  | { readonly type: 'known'; readonly step: Step<State>; readonly base: Step<State> };

/** After this many configurations without progress, the search continues elsewhere. */
const MAX_VAIN_PLACES = 100;

/** Approximate memory for each call, and for each postponed entry. */
const CALL_BYTES = 600;
const PUT_OFF_BYTES = 200;

export class Search<State extends Defined, Input, Output> {
  readonly #behaviour: Behaviour<State, Input, Output>;
  readonly #all: boolean;
  readonly #starts: State[];
  readonly #known: readonly Call<Input, Output>[];
  /** Unknown calls with the same input, sorted by start. */
  readonly #groups: readonly (readonly Call<Input, Output>[])[];
  readonly #calls: readonly Call<Input, Output>[];
  readonly #isRead: readonly boolean[];
  readonly #routes: Routes;
  readonly #walk: Walk<State>;
  readonly #postponed = new PriorityQueue<PutOff<State>>();
  readonly #ends = new Map<string, State>();
  /** The search does not go back further than this step for now. */
  #base: Step<State>;
  #asked = 0;
  #blocking = 0;
  /** The latest "first end" seen since `#base` was set, which measures progress. */
  #furthest = 0;
  #vainPlaces = 0;

  constructor(
    behaviour: Behaviour<State, Input, Output>,
    { calls, starts, all }: Goal<State, Input, Output>,
  ) {
    this.#behaviour = behaviour;
    this.#calls = calls;
    this.#all = all;
    this.#starts = starts.toReversed();
    this.#known = calls.filter((call) => call.returned !== undefined);
    this.#groups = groupsOf(calls, behaviour);
    this.#isRead = this.#known.map(({ input, output }) => behaviour.onlyReads(input, output));
    this.#routes = routesOf(behaviour, this.#known, this.#groups);
    this.#walk = new Walk(this.#known, {
      isRead: this.#isRead,
      groups: this.#groups.length,
      start: behaviour.initial,
    });
    this.#base = this.#walk.tip;
  }

  get steps(): number {
    return this.#asked + this.#walk.memo.comparisons;
  }

  get bytes(): number {
    const putOff = PUT_OFF_BYTES * this.#postponed.size;
    return this.#walk.memo.bytes + putOff + CALL_BYTES * this.#calls.length;
  }

  /** Continues until there is a result or a limit is reached. */
  advance(maxSteps: number, maxBytes: number): SearchResult<State> | undefined {
    while (this.steps < maxSteps && this.bytes < maxBytes) {
      const { tip } = this.#walk;
      const { nextCalls } = tip;
      if (nextCalls !== undefined && nextCalls.next < nextCalls.candidates.length)
        this.#tryKnown(nextCalls);
      else if (tip !== this.#base) this.#leave(tip);
      else if (!this.#leaveBase(tip)) return this.#result();
      if (this.#ends.size > 0 && !this.#all) return this.#result();
      if (this.#vainPlaces > MAX_VAIN_PLACES && this.#postponed.size > 0) this.#interrupt();
    }
    return undefined;
  }

  #result(): SearchResult<State> {
    const states = [...this.#ends.values()];
    if (states.length > 0) return { type: 'found', states };
    const blocking = this.#calls.findIndex((call) => call.returned === this.#blocking);
    return { type: 'none', blocking, steps: this.steps };
  }

  /** Goes back one step, because no known call is left to try here. */
  #leave(tip: Step<State>): void {
    this.#putOffUnknown(tip);
    this.#walk.back();
  }

  /** Continues with a postponed entry or another start state. Returns false if there is none. */
  #leaveBase(tip: Step<State>): boolean {
    this.#putOffUnknown(tip);
    if (this.#takeUp()) return true;
    const start = this.#starts.pop();
    if (start === undefined) return false;
    this.#walk.startFrom(start);
    this.#setBase(this.#walk.tip);
    this.#arrive();
    return true;
  }

  /** Postpones what is left to try here and continues with a more promising entry. */
  #interrupt(): void {
    const { tip } = this.#walk;
    this.#postponed.put({ type: 'known', step: tip, base: this.#base }, 0);
    this.#takeUp();
  }

  #takeUp(): boolean {
    const next = this.#postponed.take();
    if (next === undefined) return false;
    this.#walk.goTo(next.step);
    this.#setBase(next.type === 'known' ? next.base : next.step);
    if (next.type === 'unknown') this.#tryUnknown(next);
    return true;
  }

  #setBase(base: Step<State>): void {
    this.#base = base;
    this.#furthest = 0;
    this.#vainPlaces = 0;
  }

  #putOffUnknown(step: Step<State>): void {
    const { nextCalls } = step;
    if (nextCalls === undefined) return;
    step.nextCalls = undefined;
    const groups = this.#groupsToTry(nextCalls, step.state);
    if (groups.length > 0) {
      const promise = nextCalls.firstEnd - this.#walk.unknownTaken / (this.#calls.length + 1);
      this.#postponed.put({ type: 'unknown', step, nextCalls, groups, next: 0, promise }, promise);
    }
  }

  /** A search for all end states must also try all unknown calls at the end. */
  #groupsToTry(nextCalls: NextCalls, state: State): readonly number[] {
    const isAvailable = (group: number) => this.#unknown(group, nextCalls) !== undefined;
    if (this.#walk.knownLeft === 0) {
      return this.#groups.map((_, group) => group).filter(isAvailable);
    }
    const { candidates, refuted } = nextCalls;
    const name = this.#behaviour.nameState(state);
    const groups = this.#routes.worthTrying(name, [...candidates, ...refuted], isAvailable);
    this.#asked += groups.length;
    return groups;
  }

  /** Handles a new configuration: takes all possible reads, then collects the calls to try next. */
  #arrive(): void {
    const { state } = this.#walk.tip;
    const [candidates, refuted]: [number[], number[]] = [[], []];
    let mark = this.#walk.firstMark;
    while (mark !== undefined && !mark.isEnd) {
      const { number } = mark;
      let { next } = mark;
      if (this.#isRead[number] !== true) candidates.push(number);
      else if (this.#step(this.#known[number], state) === undefined) refuted.push(number);
      else {
        this.#walk.take({ isKnown: true, number }, state);
        if (next?.isEnd === true && next.number === number) next = next.next;
      }
      mark = next;
    }
    const firstEnd = mark?.at ?? Infinity;
    if (mark !== undefined) this.#blocking = Math.max(this.#blocking, mark.at);
    this.#vainPlaces = firstEnd > this.#furthest ? 0 : this.#vainPlaces + 1;
    this.#furthest = Math.max(this.#furthest, firstEnd);
    const name = this.#behaviour.nameState(state);
    if (this.#walk.knownLeft === 0) this.#ends.set(name, state);
    if (!this.#walk.memo.isNew(name)) return;
    const endOf = (number: number) => this.#known[number]?.returned ?? Infinity;
    const sorted = this.#routes.byUrgency(name, { candidates, refuted, endOf });
    this.#walk.tip.nextCalls = { candidates: sorted, next: 0, refuted, firstEnd };
  }

  #tryKnown(nextCalls: NextCalls): void {
    const number = nextCalls.candidates[nextCalls.next] ?? 0;
    nextCalls.next += 1;
    this.#try({ isKnown: true, number }, this.#known[number]);
  }

  #tryUnknown(putOff: Extract<PutOff<State>, { type: 'unknown' }>): void {
    const { nextCalls, groups, next, promise } = putOff;
    const number = groups[next] ?? 0;
    if (next + 1 < groups.length) this.#postponed.put({ ...putOff, next: next + 1 }, promise);
    this.#try({ isKnown: false, number }, this.#unknown(number, nextCalls));
  }

  #try(choice: Choice, call: Call<Input, Output> | undefined): void {
    const after = this.#step(call, this.#walk.tip.state);
    if (after === undefined || !this.#isUseful(choice, call, after)) return;
    this.#walk.take(choice, after);
    this.#arrive();
  }

  /** The next call of a group that is not taken yet, if it began before the first open end. */
  #unknown(group: number, { firstEnd }: NextCalls): Call<Input, Output> | undefined {
    const call = this.#groups[group]?.[this.#walk.memo.takenOf(group)];
    return call !== undefined && call.invoked < firstEnd ? call : undefined;
  }

  #isUseful(choice: Choice, call: Call<Input, Output> | undefined, after: State): boolean {
    const { tip, readsLeft } = this.#walk;
    if (!choice.isKnown) {
      if (readsLeft > 0 && this.#behaviour.isDeadEnd?.(after) === true) return false;
      if (this.#isSame(after, tip.state)) return false;
    }
    if (tip.before === undefined || tip.choice?.isKnown !== false) return true;
    const without = this.#step(call, tip.before.state);
    return without === undefined || !this.#isSame(without, after);
  }

  #step(call: Call<Input, Output> | undefined, state: State): State | undefined {
    this.#asked += 1;
    return call && this.#behaviour.step(state, call.input, call.output);
  }

  #isSame(a: State, b: State): boolean {
    return a === b || this.#behaviour.nameState(a) === this.#behaviour.nameState(b);
  }
}

function groupsOf<State extends Defined, Input, Output>(
  calls: readonly Call<Input, Output>[],
  behaviour: Behaviour<State, Input, Output>,
): readonly (readonly Call<Input, Output>[])[] {
  const groups = new Map<string, Call<Input, Output>[]>();
  for (const [index, call] of calls.entries()) {
    if (call.returned !== undefined) continue;
    const { input, output } = call;
    const name = output === undefined ? `= ${behaviour.nameInput(input)}` : `only ${index}`;
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [call]);
    else group.push(call);
  }
  return [...groups.values()];
}
