/**
 * What a quiet replica writes to its disk. Most of it is the file system's own, so it is counted at
 * the block device, which nothing else may use: give `--directory` a file system to itself.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../../src/process/exit-status.ts';
import { table } from '../markdown.ts';
import { drawValue } from '../requests.ts';
import { cellsOf, type CostPlan, type Costs, measureRows } from './costs.ts';
import { atRate, grantLease, type Run, type Workload } from './workloads.ts';

const PER_SECOND = 4;
const VALUE_BYTES = 500;
const KEYS = 10;
/** A round must span several of Synod's flushes. */
const ROUND_FACTOR = 5;
/** Longer than either system puts a write off. */
const SETTLE_MS = 6_000;
const SECTOR_KIB = 0.5;
const WRITTEN_SECTORS_FIELD = 6;

export function measureWear(plan: CostPlan): Promise<readonly Costs[]> {
  const writtenKiB = counterOf(dirname(plan.directory));
  const perCall =
    (prepare: (run: Run) => Promise<(n: number) => Promise<unknown>>): Workload =>
    async (run) => {
      const call = await prepare(run);
      await sleep(SETTLE_MS);
      const before = writtenKiB();
      await atRate(run, PER_SECOND, (_, n) => call(n));
      await sleep(SETTLE_MS);
      return (writtenKiB() - before) / Math.ceil(PER_SECOND * run.seconds);
    };
  const rows = {
    [`put of ${VALUE_BYTES} bytes`]: perCall(async ({ leader }) => (n) => {
      return leader.ask('Put', { key: Buffer.from(`${n % KEYS}`), value: drawValue(VALUE_BYTES) });
    }),
    'renewal of a lease': perCall(async ({ leader }) => {
      const ID = await grantLease(leader);
      return () => leader.ask('LeaseKeepAlive', { ID });
    }),
  };
  const quiet = { ...plan, replicas: 1, keys: KEYS, seconds: ROUND_FACTOR * plan.seconds };
  return measureRows(rows, quiet, {
    unit: 'KiB',
    trialSeconds: 1,
  });
}

function counterOf(folder: string): () => number {
  const { dev } = statSync(folder);
  const file = `/sys/dev/block/${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}/stat`;
  if (!existsSync(file))
    throw new UsageError(
      `"wear" needs Linux, and a --directory on a block device, unlike ${folder}`,
    );
  return () => {
    execFileSync('sync', ['-f', folder]);
    const fields = readFileSync(file, 'utf8').trim().split(/\s+/);
    return SECTOR_KIB * Number(fields[WRITTEN_SECTORS_FIELD]);
  };
}

export function wearText(all: readonly Costs[], rival: string): string {
  const rows = all.map((costs) => cellsOf(costs, (kib) => `${kib.toFixed(1)} KiB`).slice(0, -1));
  return table([`written for each of ${PER_SECOND} calls a second`, 'Synod', rival], rows);
}
