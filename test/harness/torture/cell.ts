/** Executes one named run, for instance a cell of the matrix, and writes its folder. */
import { execFileSync } from 'node:child_process';
import { availableParallelism, release } from 'node:os';
import type { EtcdShare } from './etcd/share.ts';
import type { Fault } from './fault.ts';
import type { FollowerPlan } from './follower-paths.ts';
import type { Needs } from './needs.ts';
import { openNetwork, type NetworkChoice } from './network.ts';
import { faultName, workloadName } from './plan.ts';
import { RunLog } from './run-log.ts';
import { renderReport } from './report/render.ts';
import { execute, type RunResult } from './run.ts';
import { RunFolder } from './run-folder.ts';
import type { Check, Verdict } from './run-record.ts';
import { traceOf } from './trace.ts';
import type { Workload } from './workload.ts';

export interface Cell extends FollowerPlan {
  /** The name of the folder in `runs`. */
  readonly name: string;
  readonly workloads: readonly Workload[];
  readonly faults: readonly Fault[];
  readonly minutes: number;
  readonly seed: number;
  readonly network: NetworkChoice;
  readonly etcd: EtcdShare;
  readonly sabotage?: ReadonlySet<string>;
  readonly needs?: Needs;
  readonly isProduction?: boolean;
  /** Whether to keep the data of the replicas after a green run. */
  readonly keepsData: boolean;
}

export interface Tried {
  readonly verdict: Verdict;
  /** The folder of the run. */
  readonly folder: string;
}

/**
 * Skips faults that this host cannot cause. If no other fault is left, the whole run is skipped.
 */
export async function tryCell(cell: Cell, write: (line: string) => void): Promise<Tried> {
  const startedAt = new Date();
  const { able, skipped } = await sortOut(cell.faults);
  const about = aboutCell({ ...cell, faults: able }, startedAt);
  const folder = new RunFolder(cell.name, startedAt);
  if (able.length === 0 && skipped.length > 0) {
    const why = skipped.map(({ text }) => text).join('; ');
    const verdict = { ...about, ...NOTHING, skipped: why, checks: skipped };
    folder.writeVerdict(verdict);
    await folder.close();
    return { verdict, folder: folder.path };
  }
  for (const { name, text } of skipped) write(`SKIPPED ${name}: ${text}`);
  const log = new RunLog(`${cell.name}  `, write);
  const network = await openNetwork(cell.network, cell.replicas + SPARES);
  log.say(`seed ${cell.seed}, ${cell.minutes} min, ${network.type}, in ${folder.path}`);
  try {
    const plan = { needs: {}, sabotage: new Set<string>(), ...cell, faults: able };
    const result = await execute({ plan, folder, network, log });
    const verdict = verdictOf(about, result, skipped);
    await conclude(folder, verdict, result);
    if (verdict.result === 'green' && !cell.keepsData) folder.deleteData();
    return { verdict, folder: folder.path };
  } finally {
    await network.close();
    await folder.close();
  }
}

async function sortOut(faults: readonly Fault[]) {
  const asked = await Promise.all(
    faults.map(async (fault) => ({ fault, why: await fault.missing?.() })),
  );
  const able = asked.filter(({ why }) => why === undefined).map(({ fault }) => fault);
  const skipped = asked.flatMap(({ fault: { name, title }, why }): Check[] =>
    why === undefined
      ? []
      : [{ name: `${name}: ${title}`, result: 'skipped', text: why, findings: [] }],
  );
  return { able, skipped };
}

/** How many more replicas may be added by faults. Each needs a host. */
const SPARES = 3;

const NOTHING = {
  result: 'red',
  operations: { ok: 0, failed: 0, unknown: 0 },
  recovery: { serviceMs: null, readyMs: null, equalMs: null },
  messages: {},
} as const;

function aboutCell(cell: Cell, startedAt: Date) {
  const { name, replicas, seed, minutes } = cell;
  return {
    name,
    replicas,
    seed,
    minutes,
    skipped: null,
    workloads: cell.workloads.map(({ id }) => id),
    faults: cell.faults.map(({ id }) => id),
    commit: thisCommit(),
    startedAt: startedAt.toISOString(),
    host: thisHost(),
  };
}

function verdictOf(
  about: ReturnType<typeof aboutCell>,
  { checks, recovery, messages, operations }: RunResult,
  skipped: readonly Check[],
): Verdict {
  const isGreen = checks.every(({ result }) => result === 'passed' || result === 'skipped');
  return {
    ...about,
    result: isGreen ? 'green' : 'red',
    operations,
    recovery,
    messages,
    checks: [...checks, ...skipped],
  };
}

async function conclude(folder: RunFolder, verdict: Verdict, result: RunResult): Promise<void> {
  const { histories, faults, samples } = result;
  folder.writeVerdict(verdict);
  // verdict.json keeps the numbers, for programs. The report and the trace show names.
  const names = {
    workloads: verdict.workloads.map(workloadName),
    faults: verdict.faults.map(faultName),
  };
  const record = { verdict: { ...verdict, ...names }, histories, faults, samples };
  folder.writeTrace(traceOf(record));
  folder.writeReport(await renderReport(record));
}

function thisHost(): Verdict['host'] {
  return { node: process.version, kernel: release(), cores: availableParallelism() };
}

/** The short hash, with a `+` if the work tree has changes; `unknown` outside of a repository. */
function thisCommit(): string {
  try {
    const commit = git('rev-parse', '--short=10', 'HEAD');
    return git('status', '--porcelain', '--untracked-files=no') === '' ? commit : `${commit}+`;
  } catch {
    return 'unknown';
  }
}

function git(...args: readonly string[]): string {
  const stdio: ['ignore', 'pipe', 'ignore'] = ['ignore', 'pipe', 'ignore'];
  return execFileSync('git', args, { encoding: 'utf8', stdio }).trim();
}
