/**
 * Plants bugs from patch files, looks for seeds that find them, and prints how to replay each
 * failure.
 */
import { basename, relative } from 'node:path';
import type { StructuredPatch } from 'diff';
import { baselineProblem, plainWorlds } from './baseline.ts';
import { SearchPool, type Outcome } from './search-pool.ts';
import { SEED_LIMITS } from './mutant.ts';
import type { Options } from './options.ts';
import { plantPatch, readPatch } from './patch.ts';
import { SeedRunner, type SeedRunnerOptions } from './seed-runner.ts';
import { seedRange } from './seeds.ts';
import {
  copySource,
  PlantingError,
  PROJECT,
  type SourceCopy,
  type SourceCopies,
  withCopies,
  typeErrors,
} from './source-copy.ts';
import { StatusLine } from '../simulator/command/status-line.ts';

interface BroughtMutant {
  readonly file: string;
  /** The name of its copy of the source. */
  readonly name: string;
  readonly copy: SourceCopy;
}

/** Returns the exit status of the command. */
export async function runPatches(options: Options): Promise<number> {
  const mutants: BroughtMutant[] = [];
  for (const [index, file] of options.patches.entries()) {
    mutants.push(await read(file, index, options, mutants.at(-1)?.copy));
  }
  return withCopies((copies) => judge(mutants, options, copies));
}

async function judge(
  mutants: readonly BroughtMutant[],
  options: Options,
  copies: SourceCopies,
): Promise<number> {
  const first = seedRange(options.from, options.baseline);
  const problem = await baselineProblem(plainWorlds(first), options, copies);
  if (problem !== undefined) return refuse(problem);
  const outcomes = await search(mutants, options);
  const all = [...outcomes.values()];
  const killing = all.flatMap((outcome) => outcome.search.kill?.seed ?? []);
  const twin = await baselineProblem(plainWorlds(new Set(killing)), options, copies);
  if (twin !== undefined) return refuse(twin);
  if (all.some((outcome) => outcome.problem !== undefined)) return 2;
  return all.every(({ search: { kill } }) => kill !== undefined) ? 0 : 1;
}

function refuse(problem: string): number {
  process.stdout.write(`the results would mean nothing: ${problem}\n`);
  return 2;
}

/**
 * Applies the patch immediately, so that one that does not apply is refused before any seed runs.
 */
async function read(
  file: string,
  index: number,
  options: Options,
  like: SourceCopy | undefined,
): Promise<BroughtMutant> {
  const name = `patch-${index + 1}-${basename(file).replaceAll(/[^\w.-]/g, '-')}`;
  try {
    const patches = await readPatch(file);
    const copy = await copySource(name, (directory) => plantPatch(directory, patches));
    await checkLoads({ entry: copy.entry, seedMs: options.seedMs });
    warn(file, patches, await typeErrors(copy.directory, like?.directory));
    return { file, name, copy };
  } catch (error) {
    if (error instanceof PlantingError) throw new PlantingError(`${file}: ${error.message}`);
    throw error;
  }
}

async function checkLoads(options: SeedRunnerOptions): Promise<void> {
  const runner = new SeedRunner(options);
  await runner.load();
  runner.end();
}

function warn(file: string, patches: readonly StructuredPatch[], errors: string): void {
  if (errors !== '') process.stderr.write(`${file}: warning: type errors:\n${errors}\n`);
  const touched = patches.flatMap(({ oldFileName, newFileName }) => [oldFileName, newFileName]);
  if (touched.some((path) => path?.includes('test/harness/simulator/'))) {
    process.stderr.write(`${file}: warning: the patch changes the simulator itself\n`);
  }
}

/** Prints each result as soon as it is known. */
async function search(
  mutants: readonly BroughtMutant[],
  options: Options,
): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const seeds = seedRange(options.from, options.seeds ?? SEED_LIMITS.P1);
  const tasks = mutants.map(({ name, copy }) => ({
    mutant: { id: name, expected: [] },
    seeds,
    copy: () => Promise.resolve(copy),
  }));
  const onOutcome = (outcome: Outcome): void => {
    const { id } = outcome.search.mutant;
    outcomes.set(id, outcome);
    progress.note(`${id}: done`);
    const file = mutants.find(({ name }) => name === id)?.file ?? id;
    tell(file, id, outcome);
  };
  const pool = new SearchPool(tasks, { ...options, keepsCopies: true, onOutcome });
  const progress = new StatusLine((seconds) => pool.describe(seconds));
  await pool.run();
  progress.end();
  return outcomes;
}

function tell(file: string, name: string, outcome: Outcome): void {
  const { problem, search: found, seconds } = outcome;
  const { kill } = found;
  const spent = `${seconds.toFixed(1)} s`;
  if (problem !== undefined) process.stdout.write(`${file}: ${problem}\n`);
  else if (kill === undefined) {
    process.stdout.write(`${file}: survived ${found.settled} seeds, ${spent}\n`);
  } else {
    const script = relative(
      process.cwd(),
      `${PROJECT}/runs/mutants/${name}/dist/scripts/simulate.js`,
    );
    process.stdout.write(
      `${file}: killed by ${kill.label} with seed ${kill.seed}, after ${kill.number} seeds and ${spent}\n` +
        `  ${kill.message}\n  replay: node ${script} --seed ${kill.seed} --trace\n`,
    );
  }
}
