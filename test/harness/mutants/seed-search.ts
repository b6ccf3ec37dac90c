/**
 * Looks for a seed that finds one planted bug. Any number of workers can take seeds, in order. The
 * first seed in that order that finds the bug counts, so the result does not depend on the number
 * of workers.
 */
import type { Mutant } from './mutant.ts';
import { type Failure, isExpected, type SeedReport } from './verdict.ts';

export interface Kill extends Failure {
  readonly seed: number;
  /** The position of the seed in the order in which seeds are tried, from 1. */
  readonly number: number;
}

export type SearchedMutant = Pick<Mutant, 'id' | 'expected' | 'plan'>;

export class SeedSearch {
  readonly mutant: SearchedMutant;
  readonly #seeds: readonly number[];
  readonly #reports = new Map<number, Failure | undefined>();
  /** The position of the next seed to hand out. */
  #next = 0;
  /** All seeds before this position have been reported. */
  #settled = 0;
  #kill: Kill | undefined;
  #otherKill: Kill | undefined;

  constructor(mutant: SearchedMutant, seeds: readonly number[]) {
    this.mutant = mutant;
    this.#seeds = seeds;
  }

  /** The next seed to run. Undefined: none is left. */
  take(): number | undefined {
    if (this.#kill !== undefined || this.#isFoundAbove()) return undefined;
    const seed = this.#seeds[this.#next];
    this.#next += 1;
    return seed;
  }

  /** Whether a seed has already found the bug. Later seeds cannot change the result then. */
  #isFoundAbove(): boolean {
    for (const failure of this.#reports.values()) {
      if (failure !== undefined && isExpected(this.mutant.expected, failure)) return true;
    }
    return false;
  }

  report({ seed, failure }: SeedReport): void {
    this.#reports.set(seed, failure);
    for (; this.#kill === undefined; this.#settled += 1) {
      const settled = this.#seeds[this.#settled];
      if (settled === undefined || !this.#reports.has(settled)) return;
      this.#settle(settled, this.#reports.get(settled));
      this.#reports.delete(settled);
    }
  }

  #settle(seed: number, failure: Failure | undefined): void {
    if (failure === undefined) return;
    const kill = { ...failure, seed, number: this.#settled + 1 };
    if (isExpected(this.mutant.expected, failure)) this.#kill = kill;
    else this.#otherKill ??= kill;
  }

  /** How many seeds have been reported without a gap. */
  get settled(): number {
    return this.#settled;
  }

  get isOver(): boolean {
    return this.#kill !== undefined || this.#settled >= this.#seeds.length;
  }

  /** The first seed that fails with an expected invariant. */
  get kill(): Kill | undefined {
    return this.#kill;
  }

  /** The first seed before that one that fails in another way. */
  get otherKill(): Kill | undefined {
    return this.#otherKill;
  }
}
