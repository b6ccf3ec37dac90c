/**
 * Looks for seeds for many planted bugs, with as many workers as there are jobs. Each worker copies
 * the source for the next bug and runs its seeds. When no bug is left, it helps the others.
 */
import { SeedSearch, type SearchedMutant } from './seed-search.ts';
import { SeedRunner } from './seed-runner.ts';
import { PlantingError, removeCopy, type SourceCopy } from './source-copy.ts';

export interface SearchTask {
  readonly mutant: SearchedMutant;
  readonly seeds: readonly number[];
  readonly copy: () => Promise<SourceCopy>;
}

export interface Outcome {
  readonly search: SeedSearch;
  readonly seconds: number;
  /** Why the bug could not be planted. */
  readonly problem: string | undefined;
}

export interface SearchPoolOptions {
  readonly jobs: number;
  readonly seedMs: number;
  /** Whether to keep the copies, so that failures can be replayed. */
  readonly keepsCopies: boolean;
  readonly onOutcome: (outcome: Outcome) => void;
}

export class SearchPool {
  readonly #options: SearchPoolOptions;
  readonly #total: number;
  readonly #waiting: SearchTask[];
  readonly #open = new Set<ActiveSearch>();

  constructor(tasks: readonly SearchTask[], options: SearchPoolOptions) {
    this.#total = tasks.length;
    this.#waiting = [...tasks];
    this.#options = options;
  }

  /** Ends when the outcome of every bug is known. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: this.#options.jobs }, () => this.#work()));
  }

  /** How many searches are done, and how far the open ones have come. */
  describe(seconds: number): string {
    const done = this.#total - this.#waiting.length - this.#open.size;
    const open = [...this.#open].map(({ search }) => `${search.mutant.id} seed ${search.settled}`);
    return `${done} of ${this.#total} done; ${open.join(', ')}; ${seconds.toFixed(0)} s`;
  }

  async #work(): Promise<void> {
    for (let task = this.#waiting.shift(); task; task = this.#waiting.shift()) {
      const search = new ActiveSearch(task, this.#options);
      this.#open.add(search);
      await search.join();
      if (search.isEmpty) this.#open.delete(search);
    }
    for (const search of this.#open) {
      await search.join();
      if (search.isEmpty) this.#open.delete(search);
    }
  }
}

/** The search for one bug, with the workers that have joined it. */
class ActiveSearch {
  readonly search: SeedSearch;
  readonly #options: SearchPoolOptions;
  readonly #copy: Promise<SourceCopy>;
  readonly #startedAt = Date.now();
  #problem: string | undefined;
  #joined = 0;
  isEmpty = false;

  constructor({ mutant, copy, seeds }: SearchTask, options: SearchPoolOptions) {
    this.#options = options;
    this.search = new SeedSearch(mutant, seeds);
    this.#copy = copy();
  }

  /** Runs seeds until none is left. The last worker to leave reports the outcome. */
  async join(): Promise<void> {
    if (this.isEmpty) return;
    this.#joined += 1;
    try {
      await this.#runSeeds(await this.#copy);
    } catch (error) {
      if (!(error instanceof PlantingError)) throw error;
      this.#problem = error.message;
    }
    this.#joined -= 1;
    if (this.#joined > 0 || this.isEmpty) return;
    this.isEmpty = true;
    await this.#end();
  }

  async #runSeeds({ entry }: SourceCopy): Promise<void> {
    const { plan } = this.search.mutant;
    const runner = new SeedRunner({ entry, seedMs: this.#options.seedMs });
    try {
      while (this.#problem === undefined) {
        const seed = this.search.take();
        if (seed === undefined) return;
        this.search.report(await runner.run({ seed, plan }));
      }
    } finally {
      runner.end();
    }
  }

  async #end(): Promise<void> {
    const seconds = (Date.now() - this.#startedAt) / 1000;
    this.#options.onOutcome({ search: this.search, seconds, problem: this.#problem });
    if (this.#options.keepsCopies) return;
    await this.#copy.then(removeCopy, () => undefined);
  }
}
