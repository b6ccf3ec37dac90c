/**
 * Runs the simulator on the source without any planted bug. The seeds that find bugs prove nothing
 * unless this passes.
 */
import type { Mutant } from './mutant.ts';
import type { SeedSearch } from './seed-search.ts';
import type { Options } from './options.ts';
import { type SearchPoolOptions, SearchPool } from './search-pool.ts';
import type { SourceCopies } from './source-copy.ts';

export interface Worlds {
  readonly seeds: readonly number[];
  readonly plan?: Mutant['plan'];
}

/** Describes the first seed that fails without a planted bug. Undefined: all pass. */
export async function baselineProblem(
  { seeds, plan = {} }: Worlds,
  { jobs, seedMs }: Options,
  copies: SourceCopies,
): Promise<string | undefined> {
  let found: string | undefined;
  const mutant = { id: 'baseline', expected: [], plan };
  const copy = () => copies.make('baseline', () => Promise.resolve([]));
  const task = { mutant, seeds, copy };
  const options: SearchPoolOptions = {
    jobs,
    seedMs,
    keepsCopies: false,
    onOutcome: ({ search, problem }) => {
      found = problem ?? failureOf(search);
    },
  };
  if (seeds.length > 0) await new SearchPool([task], options).run();
  return found;
}

function failureOf({ kill }: SeedSearch): string | undefined {
  return kill === undefined
    ? undefined
    : `seed ${kill.seed} fails without a planted bug: ${kill.message}`;
}
