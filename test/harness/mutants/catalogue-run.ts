/** Plants the bugs of the catalogue, looks for seeds that find them, and prints the table. */
import { writeFile } from 'node:fs/promises';
import { baselineProblem, plainWorlds } from './baseline.ts';
import { CATALOGUE, OMISSIONS } from './catalogue.ts';
import { SearchPool, type Outcome } from './search-pool.ts';
import type { Mutant } from './mutant.ts';
import { UsageError } from '../../../src/process/exit-status.ts';
import type { Options } from './options.ts';
import { plantMutations } from './planting.ts';
import type { SeedTask } from './seed-runner.ts';
import { seedRange, seedsFor } from './seeds.ts';
import { type SourceCopies, withCopies } from './source-copy.ts';
import { formatMarkdown, formatStaleHints, formatTable, type Row, rowOf } from './table.ts';
import { StatusLine } from '../simulator/command/status-line.ts';

/** Returns the exit status of the command. */
export async function runCatalogue(options: Options): Promise<number> {
  const mutants = selected(options.only);
  return withCopies((copies) => judge(mutants, options, copies));
}

async function judge(
  mutants: readonly Mutant[],
  options: Options,
  copies: SourceCopies,
): Promise<number> {
  const first = seedRange(options.from, options.baseline);
  const before = await baselineProblem(plainWorlds(first), options, copies);
  if (before !== undefined) return refuse(before);
  const rows = await search(mutants, options, copies);
  process.stdout.write(`${formatTable(rows)}\n`);
  const after = await baselineProblem(killingWorlds(mutants, rows), options, copies);
  if (after !== undefined) return refuse(after);
  await writeFiles(rows, options);
  if (options.isQuick) process.stdout.write(formatStaleHints(mutants, rows));
  return conclude(rows);
}

/** The seeds that found bugs, each with its plan, and once. */
function killingWorlds(mutants: readonly Mutant[], rows: readonly Row[]): readonly SeedTask[] {
  const seedsByPlan = new Map<Mutant['plan'], Set<number>>();
  for (const { id, plan } of mutants) {
    const seed = rows.find((row) => row.id === id)?.seed;
    if (seed !== undefined) seedsByPlan.set(plan, new Set(seedsByPlan.get(plan)).add(seed));
  }
  return [...seedsByPlan].flatMap(([plan, seeds]) => Array.from(seeds, (seed) => ({ seed, plan })));
}

function selected(only: readonly string[] | undefined): readonly Mutant[] {
  if (only === undefined) return CATALOGUE;
  const unknown = only.filter((id) => !CATALOGUE.some((mutant) => isNamed(mutant, id)));
  if (unknown.length > 0) throw new UsageError(`--only: there is no ${unknown.join(', ')}`);
  return CATALOGUE.filter((mutant) => only.some((id) => isNamed(mutant, id)));
}

/** `M04` also selects its variants `M04a`, `M04b` and so on. */
function isNamed(mutant: Mutant, id: string): boolean {
  return mutant.id === id || mutant.id.replace(/[a-z]$/, '') === id;
}

async function search(
  mutants: readonly Mutant[],
  options: Options,
  copies: SourceCopies,
): Promise<readonly Row[]> {
  const rows = new Map<string, Row>();
  const tasks = mutants.map((mutant) => ({
    mutant,
    seeds: seedsFor(mutant, options),
    copy: () => copies.make(mutant.id, (directory) => plantMutations(directory, mutant.mutations)),
  }));
  const onOutcome = (outcome: Outcome): void => {
    const mutant = mutants.find(({ id }) => id === outcome.search.mutant.id);
    if (mutant === undefined) return;
    const row = rowOf(mutant, outcome, options.isQuick);
    rows.set(row.id, row);
    progress.note(`${row.id}: ${row.verdict} ${row.invariant} ${row.seed ?? ''}`.trimEnd());
  };
  const pool = new SearchPool(tasks, { ...options, onOutcome });
  const progress = new StatusLine((seconds) => pool.describe(seconds));
  await pool.run();
  progress.end();
  return mutants.flatMap(({ id }) => rows.get(id) ?? []);
}

function refuse(problem: string): number {
  process.stdout.write(`the results mean nothing: ${problem}\n`);
  return 1;
}

async function writeFiles(rows: readonly Row[], { json, markdown }: Options): Promise<void> {
  if (json !== undefined) await writeFile(json, `${JSON.stringify(rows, undefined, 2)}\n`);
  if (markdown !== undefined) await writeFile(markdown, formatMarkdown(rows, OMISSIONS));
}

function conclude(rows: readonly Row[]): number {
  const bad = rows.filter(({ verdict }) => verdict !== 'killed');
  const isPlanted = rows.every(({ verdict }) => verdict !== 'not planted');
  const killed = `${rows.length - bad.length} of ${rows.length} killed as expected`;
  const others = bad.map(({ id, verdict }) => `${id} ${verdict}`).join(', ');
  process.stdout.write(`${[killed, others].filter((text) => text !== '').join('; ')}\n`);
  if (!isPlanted) return 2;
  return bad.length === 0 ? 0 : 1;
}
