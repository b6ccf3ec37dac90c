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
  worlds: readonly Worlds[],
  { jobs, seedMs }: Options,
  copies: SourceCopies,
): Promise<string | undefined> {
  let found: string | undefined;
  const tasks = worlds
    .filter(({ seeds }) => seeds.length > 0)
    .map(({ seeds, plan = {} }) => ({
      mutant: { id: 'baseline', expected: [], plan },
      seeds,
      copy: () => copies.unchanged(),
    }));
  const options: SearchPoolOptions = {
    jobs,
    seedMs,
    keepsCopies: true,
    onOutcome: ({ search, problem }) => {
      found ??= problem ?? failureOf(search);
    },
  };
  await new SearchPool(tasks, options).run();
  return found;
}

function failureOf({ kill }: SeedSearch): string | undefined {
  return kill === undefined
    ? undefined
    : `seed ${kill.seed} fails without a planted bug: ${kill.message}`;
}
