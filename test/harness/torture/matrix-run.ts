/**
 * Runs the open cells of the matrix, perhaps several at a time. Each has its own process, so that
 * the checks of one cell do not slow down another, and nothing is left over from one cell to the
 * next.
 */
import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { atExit } from '../../../src/dev/processes/at-exit.ts';
import { matrixCells, noteInMatrix, openCells, type MatrixCell, verdictSchema } from './matrix.ts';
import { UsageError } from '../../../src/process/exit-status.ts';
import { MAX_SEED, type TortureOptions } from './options.ts';
import { faultName, workloadName } from './plan.ts';
import { RUNS } from './run-folder.ts';

type Outcome = 'green' | 'red' | 'skipped';

/** Returns false if a cell is red. */
export async function runMatrix(
  options: TortureOptions,
  say: (line: string) => void,
): Promise<boolean> {
  const waiting = chosen(options);
  const counts = new Map<Outcome, number>();
  say(`${waiting.length} runs to do`);
  const work = async (): Promise<void> => {
    for (let cell = waiting.shift(); cell !== undefined; cell = waiting.shift()) {
      const outcome = await runCell(cell, options, say);
      counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
      const sofar = [...counts].map(([name, count]) => `${count} ${name}`).join(', ');
      say(`${outcome.toUpperCase()} ${cell.name}; ${sofar}; ${waiting.length} left to run`);
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  return !counts.has('red');
}

function chosen(options: TortureOptions): MatrixCell[] {
  const workloads = options.workloads?.map(workloadName);
  const faults = options.faults?.map(faultName);
  const cells = openCells(options.again.map(faultName)).filter(
    (cell) => isRequested(workloads, [cell.workload]) && isRequested(faults, cell.faults),
  );
  if (cells.length === 0 && (workloads ?? faults) !== undefined) {
    throw new UsageError(
      'the matrix has no open run with these workloads and faults; --list shows their names',
    );
  }
  return cells;
}

function isRequested(names: readonly string[] | undefined, inCell: readonly string[]): boolean {
  return names === undefined || inCell.some((name) => names.includes(name));
}

async function runCell(
  cell: MatrixCell,
  options: TortureOptions,
  say: (line: string) => void,
): Promise<Outcome> {
  const name = `matrix-${cell.name}`;
  const before = lastFolder(name);
  await inProcess(argumentsOf(name, cell, options), say);
  const folder = lastFolder(name);
  // An older folder does not count: this run may have failed before it created one.
  if (folder === undefined || folder === before)
    throw new Error(`the run ${name} created no folder`);
  const verdict = readVerdict(name, folder);
  noteInMatrix(cell.key, verdict);
  return verdict.skipped === null ? verdict.result : 'skipped';
}

function argumentsOf(name: string, cell: MatrixCell, options: TortureOptions): readonly string[] {
  const { etcd, network, keepsData, minutes = cell.minutes } = options;
  // A seed of its own, or the same faults would occur at the same moments for each workload.
  const seed =
    (options.seed + matrixCells().findIndex(({ name: one }) => one === cell.name)) % MAX_SEED;
  const replicas = Math.max(cell.replicas, options.replicas);
  const given = {
    name,
    workload: cell.workload,
    fault: cell.faults.join(','),
    minutes: String(minutes),
    seed: String(seed),
    replicas: String(replicas),
    network,
    etcd,
  };
  const pairs = Object.entries(given).flatMap(([option, value]) => [`--${option}`, value]);
  return keepsData ? [...pairs, '--keep-data'] : pairs;
}

/** Resolves when the process has ended, whatever its status. Passes its output on line by line. */
function inProcess(args: readonly string[], say: (line: string) => void): Promise<void> {
  const [, main = ''] = process.argv;
  const child = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  const forget = atExit(() => void child.kill('SIGTERM'));
  let rest = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    const lines = `${rest}${text}`.split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) say(line);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', () => {
      forget();
      resolve();
    });
  });
}

/** The latest folder, since folders are named by their start times. */
function lastFolder(name: string): string | undefined {
  const runs = join(RUNS, name);
  return existsSync(runs) ? readdirSync(runs).toSorted().at(-1) : undefined;
}

function readVerdict(name: string, folder: string) {
  const text = readFileSync(join(RUNS, name, folder, 'verdict.json'), 'utf8');
  return verdictSchema.parse(JSON.parse(text));
}
