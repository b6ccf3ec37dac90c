/**
 * The matrix: which workload runs under which faults (docs/internals/fault-injection.md). The
 * results are stored in `runs/matrix.json`, with their commits, so that an interrupted matrix can
 * continue.
 */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { writeDurableFile } from '../../../src/runtime/durable-file.ts';
import { findFault } from './faults/catalogue.ts';
import { findWorkload } from './workloads/catalogue.ts';
import { RUNS } from './run-folder.ts';
import { saysNeverOccurred } from './journal.ts';

/** The columns: the faults of one cell, which occur one after another or at the same time. */
export const COLUMNS: ReadonlyMap<string, readonly string[]> = new Map([
  ['restarts', ['kill', 'stop']],
  ['pauses', ['pause', 'stall']],
  ['partitions', ['partition', 'lopsided', 'flap']],
  ['messages', ['slow', 'repeat', 'damage', 'foreign']],
  ['clocks', ['clocks']],
  ['failing-disks', ['full-disk', 'disk-errors', 'lying-disk']],
  ['lost-data', ['damaged-files', 'short-files', 'three-damaged', 'lost-disk', 'old-copy']],
  ['slow-disk', ['slow-disk']],
  ['membership', ['membership']],
  ['snapshot', ['snapshot']],
  ['exact-kills', ['exact-kills']],
  ['misuse', ['second-process', 'overload', 'slow-clients', 'retries', 'bootstrap']],
]);

/** Cells that are left out, because the workload cannot show anything new under these faults. */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  transactions: ['misuse'],
  set: ['clocks', 'misuse'],
  bank: ['pauses', 'clocks', 'lost-data', 'slow-disk', 'misuse'],
  locks: ['failing-disks', 'lost-data', 'misuse'],
  watch: ['failing-disks', 'lost-data', 'slow-disk'],
  mirror: ['clocks', 'failing-disks', 'slow-disk', 'exact-kills', 'misuse'],
  'stale-reads': ['clocks', 'failing-disks', 'lost-data', 'slow-disk', 'exact-kills', 'misuse'],
};
const WORKLOADS = [
  'register',
  'transactions',
  'set',
  'counter',
  'bank',
  'locks',
  'watch',
  'stale-reads',
  'mirror',
  'mix',
];

export interface MatrixCell {
  /** For instance `register-partitions`. Also the name of the folder. */
  readonly name: string;
  /** The cell's key in `runs/matrix.json`, such as `w1-n5-7`. */
  readonly key: string;
  readonly workload: string;
  readonly column: string;
  readonly faults: readonly string[];
  /** Long enough for each fault to occur. */
  readonly minutes: number;
  /** The smallest number of replicas. */
  readonly replicas: number;
}

const FAULTS_PER_MINUTE = 3;
/** A bridge needs four replicas, and a ring of majorities needs five. */
const MORE_REPLICAS = { column: 'partitions', replicas: 5 } as const;

export function matrixCells(): readonly MatrixCell[] {
  return WORKLOADS.flatMap((workload) =>
    [...COLUMNS]
      .filter(([column]) => !(LEFT_OUT[workload] ?? []).includes(column))
      .map(([column, faults]) => {
        const name = `${workload}-${column}`;
        const minutes = Math.ceil(faults.length / FAULTS_PER_MINUTE);
        const replicas = column === MORE_REPLICAS.column ? MORE_REPLICAS.replicas : 3;
        return { name, key: keyOf(workload, faults), workload, column, faults, minutes, replicas };
      }),
  );
}

function keyOf(workload: string, faults: readonly string[]): string {
  const [first, ...others] = faults.map((name) => findFault(name)?.id.slice(1));
  return [findWorkload(workload)?.id.toLowerCase(), `n${first}`, ...others.slice(-1)].join('-');
}

const entrySchema = z.strictObject({
  result: z.enum(['green', 'red', 'skipped']),
  commit: z.string(),
  startedAt: z.string(),
  minutes: z.number(),
  seed: z.number(),
  ok: z.number(),
  failed: z.number(),
  unknown: z.number(),
  serviceMs: z.number().nullable(),
  readyMs: z.number().nullable(),
  /** Checks that did not pass, with their results. */
  notes: z.array(z.string()),
});
export type MatrixEntry = z.infer<typeof entrySchema>;

/** The part of a `Verdict` that is stored here. */
export const verdictSchema = z.object({
  result: z.enum(['green', 'red']),
  skipped: z.string().nullable(),
  commit: z.string(),
  startedAt: z.string(),
  minutes: z.number(),
  seed: z.number(),
  operations: z.object({ ok: z.number(), failed: z.number(), unknown: z.number() }),
  recovery: z.object({ serviceMs: z.number().nullable(), readyMs: z.number().nullable() }),
  checks: z.array(z.object({ name: z.string(), result: z.string(), text: z.string() })),
});
type NotedVerdict = z.infer<typeof verdictSchema>;

const matrixSchema = z.record(z.string(), entrySchema);
const FILE = join(RUNS, 'matrix.json');

/** By the key of the cell. */
export function readMatrix(): ReadonlyMap<string, MatrixEntry> {
  if (!existsSync(FILE)) return new Map();
  return new Map(Object.entries(matrixSchema.parse(JSON.parse(readFileSync(FILE, 'utf8')))));
}

/** Only one process may write the file. The file is always complete. */
export function noteInMatrix(key: string, verdict: NotedVerdict): void {
  const all = new Map(readMatrix()).set(key, entryOf(verdict));
  const sorted = [...all].toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
  mkdirSync(RUNS, { recursive: true });
  writeDurableFile(FILE, `${JSON.stringify(Object.fromEntries(sorted), null, 1)}\n`, {
    mode: 0o644,
  });
}

function entryOf(verdict: NotedVerdict): MatrixEntry {
  const { result, skipped, commit, startedAt, minutes, seed, operations, recovery } = verdict;
  const bad = verdict.checks.filter((check) => check.result !== 'passed');
  const { serviceMs, readyMs } = recovery;
  return {
    result: skipped === null ? result : 'skipped',
    commit,
    startedAt,
    minutes,
    seed,
    ...operations,
    serviceMs,
    readyMs,
    notes: bad.map((check) => `${check.result}: ${check.name}: ${check.text}`),
  };
}

/** The cells to run: all but those that were green under every fault, unless requested again. */
export function openCells(again: readonly string[]): readonly MatrixCell[] {
  const known = readMatrix();
  return matrixCells().filter(({ key, faults }) => {
    const entry = known.get(key);
    const isDone = entry?.result === 'green' && !entry.notes.some(saysNeverOccurred);
    return !isDone || faults.some((fault) => again.includes(fault));
  });
}
