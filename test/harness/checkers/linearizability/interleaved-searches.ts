/**
 * Searches of several parts of a history that take turns. Turns get longer over time, so a part
 * that is easy to refute ends the check quickly, however hard the others are. All searches share
 * one limit for steps and one for memory. If memory runs out, the search that uses the most gives
 * up and the others continue.
 */
import type { Search, SearchLimits, SearchResult } from './search.ts';

/** The length of the first turn of a search, and the maximum. */
const FIRST_TURN_STEPS = 500;
const MAX_TURN_STEPS = 64_000;

/** The result of one part. `open` means that another part was refuted first. */
export type TurnsResult<State> =
  | SearchResult<State>
  | { readonly type: 'undecided'; readonly limit: keyof SearchLimits }
  | { readonly type: 'open' };

/** The part of `Search` that is needed here. */
export type Resumable<State> = Pick<Search<never, never, never>, 'steps' | 'bytes'> & {
  advance(maxSteps: number, maxBytes: number): SearchResult<State> | undefined;
};

/**
 * Returns the results in the order of the parts. Each `begin` is called once, at the first turn of
 * its part.
 */
export function searchInTurns<State>(
  begin: readonly (() => Resumable<State>)[],
  limits: SearchLimits,
): readonly TurnsResult<State>[] {
  return new Turns(begin, limits).run();
}

class Turns<State> {
  readonly #begin: readonly (() => Resumable<State>)[];
  readonly #limits: SearchLimits;
  readonly #results: TurnsResult<State>[];
  /** The searches in progress, by part. */
  readonly #searches = new Map<number, Resumable<State>>();
  #steps = 0;
  #bytes = 0;

  constructor(begin: readonly (() => Resumable<State>)[], limits: SearchLimits) {
    this.#begin = begin;
    this.#limits = limits;
    this.#results = begin.map(() => ({ type: 'open' }));
  }

  run(): readonly TurnsResult<State>[] {
    let open = [...this.#begin.keys()];
    for (let turn = FIRST_TURN_STEPS; open.length > 0; turn = Math.min(2 * turn, MAX_TURN_STEPS)) {
      for (const part of open) {
        if (this.#results[part]?.type !== 'open') continue;
        if (this.#advance(part, turn)?.type === 'none') return this.#results;
        if (this.#steps >= this.#limits.maxSteps) return this.#giveUpAll();
      }
      open = open.filter((part) => this.#results[part]?.type === 'open');
    }
    return this.#results;
  }

  #advance(part: number, turn: number): SearchResult<State> | undefined {
    const started = this.#searches.get(part);
    const search = started ?? this.#begin[part]?.();
    if (search === undefined) return undefined;
    const [stepsBefore, bytesBefore] = [search.steps, started === undefined ? 0 : search.bytes];
    const maxSteps = stepsBefore + Math.min(turn, this.#limits.maxSteps - this.#steps);
    const maxBytes = bytesBefore + this.#limits.maxMemoryBytes - this.#bytes;
    this.#searches.set(part, search);
    const result = search.advance(maxSteps, maxBytes);
    this.#steps += search.steps - stepsBefore;
    this.#bytes += search.bytes - bytesBefore;
    if (result !== undefined) this.#end(part, result);
    while (this.#bytes >= this.#limits.maxMemoryBytes) this.#giveUpLargest();
    return result;
  }

  #end(part: number, result: TurnsResult<State>): void {
    this.#results[part] = result;
    this.#bytes -= this.#searches.get(part)?.bytes ?? 0;
    this.#searches.delete(part);
  }

  #giveUpLargest(): void {
    const [largest] = [...this.#searches].toSorted(([, a], [, b]) => b.bytes - a.bytes);
    if (largest === undefined) throw new Error('no search holds any memory');
    this.#end(largest[0], { type: 'undecided', limit: 'maxMemoryBytes' });
  }

  #giveUpAll(): readonly TurnsResult<State>[] {
    return this.#results.map((result) =>
      result.type === 'open' ? { type: 'undecided', limit: 'maxSteps' } : result,
    );
  }
}
