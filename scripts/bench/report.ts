/** The report of the benchmark, as text with Markdown tables. */
import { calmErrors, type CalmResult, calmTable } from './calm.ts';
import { catchUpText } from './catch-up.ts';
import { compactionText, type Rewrites, type SnapshotCost } from './compaction.ts';
import type { Costs } from './daily/costs.ts';
import { dailyText } from './daily/daily-work.ts';
import { distanceText } from './daily/distance.ts';
import { wearText } from './daily/wear.ts';
import { type Zones, zonesText } from './daily/zones.ts';
import type { Environment } from './environment.ts';
import { checksText } from './etcdctl-checks.ts';
import type { FailoverTimes } from './failover.ts';
import { type Growth, growthText } from './growth.ts';
import { type IdleCost, idleCostsOf, idleWakeUpsOf } from './idle.ts';
import { type InputGrowth, inputGrowthText } from './input-growth.ts';
import { median } from './latency.ts';
import { loadText } from './load-table.ts';
import { type LongTurn, turnsText } from './long-turns.ts';
import { manyKeysText } from './many-keys.ts';
import { table } from './markdown.ts';
import { memoryTable } from './memory.ts';
import type { BenchOptions } from './options.ts';
import { type Paging, pagingText } from './paging.ts';
import type { RestartTimes } from './restart.ts';
import { type ArchiveCost, archiveText } from './archive.ts';
import { resumedText } from './resumed-watches.ts';
import { judge, type Measured } from './targets.ts';
import { type Delivery, type Streamed, watchersText } from './watchers.ts';
import { type WidthRow, widthText } from './width/width-table.ts';

export interface Report extends Measured {
  readonly environment: Environment;
  readonly options: BenchOptions;
  daily?: readonly Costs[];
  zones?: Zones;
  wear?: readonly Costs[];
  calm?: readonly CalmResult[];
  growth?: readonly Growth[];
  inputs?: readonly InputGrowth[];
  rewrites?: readonly Rewrites[];
  snapshot?: SnapshotCost;
  deliveries?: readonly Delivery[];
  streamed?: Streamed;
  turns?: readonly LongTurn[];
  paging?: readonly Paging[];
  archive?: ArchiveCost;
  width?: readonly WidthRow[];
}

export function environmentText({ environment: on, options }: Report): string {
  return [
    `${on.processor}, ${on.cores} cores, ${on.memoryMiB} MiB (${on.freeMiB} free), Linux ${on.kernel}`,
    `load average before: ${on.loadBefore.toFixed(2)}; disk: ${on.disk}`,
    `node ${on.node}, etcd ${on.etcd ?? 'not installed'}, commit ${on.commit}, ${on.started}`,
    `${options.rounds} rounds of ${options.seconds} s; peak load: ${options.keys} keys, ` +
      `values of ${options.valueBytes} random bytes, all clients connected to the leader`,
    `daily work and calm: ${options.replicas} replicas; warm-up: ${options.warmUp} writes`,
  ].join('\n');
}

export function reportText(report: Report): string {
  const parts = Object.values(reportParts(report));
  return parts.filter((part) => part !== '').join('\n\n');
}

/** The parts of the report by name. A part that was not measured is an empty string. */
export function reportParts(report: Report): Readonly<Record<string, string>> {
  const isAgainstEtcd = report.options.against === undefined;
  const rival = isAgainstEtcd ? 'etcd' : 'other build';
  const { quotas } = report.options;
  const own = quotas === undefined ? 'Synod' : `${quotas} quotas`;
  return {
    environment: environmentText(report),
    daily: ifMeasured(report.daily, (all) => dailyText(all, rival)),
    zones: ifMeasured(report.zones, (zones) => zonesText(zones, rival)),
    wear: ifMeasured(report.wear, (all) => wearText(all, rival)),
    distance: ifMeasured(report.distance, (all) => distanceText(all, report.options.roundTripMs)),
    load: ifMeasured(report.samples, (samples) => loadText(samples, own, rival)),
    memory: ifMeasured(report.memory, memoryTable),
    failover: ifMeasured(report.failovers, failoverTable),
    calm: ifMeasured(report.calm, calmTable),
    errors: ifMeasured(report.calm, calmErrors),
    restart: ifMeasured(report.restarts, restartTable),
    idle: ifMeasured(report.idle, idleTable),
    checks: ifMeasured(report.checks, checksText),
    many: ifMeasured(report.manyKeys, manyKeysText),
    growth: ifMeasured(report.growth, growthText),
    inputs: ifMeasured(report.inputs, inputGrowthText),
    compaction: compactionText(report.rewrites, report.snapshot),
    'catch-up': ifMeasured(report.catchUps, catchUpText),
    resumed: ifMeasured(report.resumed, (resumed) => resumedText(resumed, report.options)),
    archive: ifMeasured(report.archive, archiveText),
    watchers: watchersText(report.deliveries, report.streamed),
    turns: report.turns === undefined ? '' : turnsText(report.turns),
    paging: ifMeasured(report.paging, pagingText),
    width: ifMeasured(report.width, widthText),
    targets: isAgainstEtcd ? targetsTable(report) : '',
  };
}

function ifMeasured<Result>(
  result: Result | undefined,
  textOf: (result: Result) => string,
): string {
  const isEmpty = Array.isArray(result) && result.length === 0;
  return result === undefined || isEmpty ? '' : textOf(result);
}

function idleTable(costs: readonly IdleCost[]): string {
  const systems = new Set(costs.map(({ system }) => system));
  const cpu = table(
    ['CPU time of three idle replicas, each second', 'median', 'max', 'times'],
    [...systems].map((system) => [system, ...times(idleCostsOf(costs, system))]),
  );
  const wakeUps = median(idleWakeUpsOf(costs));
  if (Number.isNaN(wakeUps)) return cpu;
  return `${cpu}\n\nTogether, Synod's three main threads wake up ${wakeUps.toFixed(0)} times a second.`;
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
