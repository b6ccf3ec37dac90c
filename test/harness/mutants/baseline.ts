/**
 * Runs the simulator on the source without any planted bug. The seeds that find bugs prove nothing
 * unless this passes.
 */
import type { Options } from './options.ts';
import { SeedRunner, type SeedTask } from './seed-runner.ts';
import type { SourceCopies } from './source-copy.ts';

/** Describes a seed that fails without a planted bug. Undefined: all pass. */
export async function baselineProblem(
  tasks: readonly SeedTask[],
  { jobs, seedMs }: Options,
  copies: SourceCopies,
): Promise<string | undefined> {
  if (tasks.length === 0) return undefined;
  const { entry } = await copies.unchanged();
  const waiting = [...tasks];
  let problem: string | undefined;
  // Each job keeps its process for all plans, because a cold one needs twice as long for a seed.
  const work = async (): Promise<void> => {
    const runner = new SeedRunner({ entry, seedMs });
    try {
      for (let task = waiting.shift(); task && problem === undefined; task = waiting.shift()) {
        const { failure, seed } = await runner.run(task);
        if (failure) problem ??= `seed ${seed} fails without a planted bug: ${failure.message}`;
      }
    } finally {
      runner.end();
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  return problem;
}

/** The worlds that `npm run simulate` has for these seeds. */
export function plainWorlds(seeds: Iterable<number>): readonly SeedTask[] {
  return Array.from(seeds, (seed) => ({ seed, plan: undefined }));
}
