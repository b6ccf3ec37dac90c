/** The report of the benchmark, as text with Markdown tables. */
import { type CalmResult, calmText } from './calm.ts';
import { catchUpText } from './catch-up.ts';
import { cliText, type CliTimes } from './cli.ts';
import { compactionText, type Rewrites, type SnapshotCost } from './compaction.ts';
import type { Environment } from './environment.ts';
import { checksText } from './etcdctl-checks.ts';
import type { FailoverTimes } from './failover.ts';
import { type IdleCost, idleCostsOf } from './idle.ts';
import { median } from './latency.ts';
import { loadText } from './load-table.ts';
import { type LongTurn, turnsText } from './long-turns.ts';
import { manyKeysText } from './many-keys.ts';
import { table } from './markdown.ts';
import type { BenchOptions } from './options.ts';
import { type Paging, pagingText } from './paging.ts';
import type { RestartTimes } from './restart.ts';
import { resumedText } from './resumed-watches.ts';
import { judge, type Measured, type Memory } from './targets.ts';
import { type Delivery, type Streamed, watchersText } from './watchers.ts';

export interface Report extends Measured {
  readonly environment: Environment;
  readonly options: BenchOptions;
  calm?: readonly CalmResult[];
  rewrites?: readonly Rewrites[];
  snapshot?: SnapshotCost;
  deliveries?: readonly Delivery[];
  streamed?: Streamed;
  turns?: readonly LongTurn[];
  paging?: readonly Paging[];
  cli?: CliTimes;
}

export function environmentText({ environment: on, options }: Report): string {
  return [
    `${on.processor}, ${on.cores} cores, ${on.memoryMiB} MiB (${on.freeMiB} free), Linux ${on.kernel}`,
    `load average before: ${on.loadBefore.toFixed(2)}; disk: ${on.disk}`,
    `node ${on.node}, etcd ${on.etcd ?? 'not installed'}, commit ${on.commit}, ${on.started}`,
    `${options.rounds} rounds of ${options.seconds} s, ${options.keys} keys, ` +
      `values of ${options.valueBytes} random bytes, all clients connected to the leader`,
  ].join('\n');
}

export function reportText(report: Report): string {
  const isAgainstEtcd = report.options.against === undefined;
  const parts = [environmentText(report)];
  if (report.samples.length > 0) {
    parts.push(loadText(report.samples, 'Synod', isAgainstEtcd ? 'etcd' : 'other build'));
  }
  if (report.memory.length > 0) parts.push(memoryTable(report.memory));
  if (report.failovers.length > 0) parts.push(failoverTable(report.failovers));
  if (report.calm !== undefined) parts.push(calmText(report.calm));
  if (report.restarts.length > 0) parts.push(restartTable(report.restarts));
  if (report.idle !== undefined) parts.push(idleTable(report.idle));
  if (report.checks.length > 0) parts.push(checksText(report.checks));
  if (report.manyKeys !== undefined) parts.push(manyKeysText(report.manyKeys));
  parts.push(compactionText(report.rewrites, report.snapshot));
  if (report.catchUps !== undefined) parts.push(catchUpText(report.catchUps));
  if (report.resumed !== undefined) parts.push(resumedText(report.resumed, report.options));
  parts.push(watchersText(report.deliveries, report.streamed));
  if (report.turns !== undefined) parts.push(turnsText(report.turns));
  if (report.paging !== undefined) parts.push(pagingText(report.paging));
  if (report.cli !== undefined) parts.push(cliText(report.cli));
  if (isAgainstEtcd) parts.push(targetsTable(report));
  return parts.filter((part) => part !== '').join('\n\n');
}

function memoryTable(memory: readonly Memory[]): string {
  const rows = (['loaded', 'after the rounds'] as const).flatMap((when) => {
    const of = (system: Memory['system']): number =>
      memory.find((one) => one.when === when && one.system === system)?.leaderMiB ?? Number.NaN;
    const [synod, etcd] = [of('synod'), of('etcd')];
    if (Number.isNaN(synod) && Number.isNaN(etcd)) return [];
    return [
      [when, `${synod.toFixed(0)} MiB`, `${etcd.toFixed(0)} MiB`, `${(synod / etcd).toFixed(2)}x`],
    ];
  });
  return table(["leader's resident memory", 'Synod', 'etcd', 'ratio'], rows);
}

function idleTable(costs: readonly IdleCost[]): string {
  const systems = new Set(costs.map(({ system }) => system));
  return table(
    ['processor time of three idle replicas, each second', 'median', 'max', 'rounds'],
    [...systems].map((system) => [system, ...times(idleCostsOf(costs, system))]),
  );
}

function failoverTable(failovers: readonly FailoverTimes[]): string {
  return table(
    ['time from the fault to the next acknowledged write', 'median', 'max', 'times'],
    failovers.map(({ system, fault, timesMs }) => [
      `${system}: leader ${fault}`,
      ...times(timesMs),
    ]),
  );
}

function restartTable(restarts: readonly RestartTimes[]): string {
  return table(
    ['restart after SIGKILL', 'median', 'max', 'times'],
    restarts.map(({ system, what, timesMs }) => [`${system}: ${what}`, ...times(timesMs)]),
  );
}

function targetsTable(report: Report): string {
  const rows = judge(report).map(({ what, must, aim, measured, verdict }) => {
    return [what, must, aim, measured, verdict];
  });
  return rows.length === 0 ? '' : table(['target', 'must', 'aim', 'measured', ''], rows);
}

function times(timesMs: readonly number[]): readonly string[] {
  return [
    `${median(timesMs).toFixed(0)} ms`,
    `${Math.max(...timesMs).toFixed(0)} ms`,
    String(timesMs.length),
  ];
}
