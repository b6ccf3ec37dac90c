/**
 * The matrix: which workload runs under which faults (docs/internals/fault-injection.md). The
 * results are stored in `runs/matrix.json`, with their commits, so that an interrupted matrix can
 * continue.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { RUNS } from './run-folder.ts';
import { saysNeverOccurred } from './journal.ts';

/** The columns: the faults of one cell, which occur one after another or at the same time. */
export const COLUMNS: ReadonlyMap<string, readonly string[]> = new Map([
  ['N1-2', ['N1', 'N2']],
  ['N3-4', ['N3', 'N4']],
  ['N5-7', ['N5', 'N6', 'N7']],
  ['N8-11', ['N8', 'N9', 'N10', 'N11']],
  ['N13', ['N13']],
  ['N14-16', ['N14', 'N15', 'N16']],
  ['N17-21', ['N17', 'N18', 'N19', 'N20', 'N21']],
  ['N22', ['N22']],
  ['N24', ['N24']],
  ['N25', ['N25']],
  ['N31', ['N31']],
  ['N23-34', ['N23', 'N27', 'N29', 'N32', 'N34']],
]);

/** Cells that are left out, because the workload cannot show anything new under these faults. */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  W2: ['N23-34'],
  W3: ['N13', 'N23-34'],
  W5: ['N3-4', 'N13', 'N17-21', 'N22', 'N23-34'],
  W6: ['N14-16', 'N17-21', 'N23-34'],
  W7: ['N14-16', 'N17-21', 'N22'],
  W8: ['N13', 'N14-16', 'N17-21', 'N22', 'N31', 'N23-34'],
};
const WORKLOADS = ['W1', 'W2', 'W3', 'W4', 'W5', 'W6', 'W7', 'W8', 'W10'];

export interface MatrixCell {
  /** For instance `w1-n5-7`. Also the name of the folder. */
  readonly name: string;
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
const MORE_REPLICAS = { column: 'N5-7', replicas: 5 } as const;

export function matrixCells(): readonly MatrixCell[] {
  return WORKLOADS.flatMap((workload) =>
    [...COLUMNS]
      .filter(([column]) => !(LEFT_OUT[workload] ?? []).includes(column))
      .map(([column, faults]) => {
        const name = `${workload}-${column}`.toLowerCase();
        const minutes = Math.ceil(faults.length / FAULTS_PER_MINUTE);
        const replicas = column === MORE_REPLICAS.column ? MORE_REPLICAS.replicas : 3;
        return { name, workload, column, faults, minutes, replicas };
      }),
  );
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

/** By cell name. */
export function readMatrix(): ReadonlyMap<string, MatrixEntry> {
  if (!existsSync(FILE)) return new Map();
  return new Map(Object.entries(matrixSchema.parse(JSON.parse(readFileSync(FILE, 'utf8')))));
}

/** Only one process may write the file. The file is always complete. */
export function noteInMatrix(name: string, verdict: NotedVerdict): void {
  const all = new Map(readMatrix()).set(name, entryOf(verdict));
  const sorted = [...all].toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
  mkdirSync(RUNS, { recursive: true });
  writeFileSync(`${FILE}.tmp`, `${JSON.stringify(Object.fromEntries(sorted), null, 1)}\n`);
  renameSync(`${FILE}.tmp`, FILE);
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
  return matrixCells().filter(({ name, faults }) => {
    const entry = known.get(name);
    const isDone = entry?.result === 'green' && !entry.notes.some(saysNeverOccurred);
    return !isDone || faults.some((fault) => again.includes(fault));
  });
}
