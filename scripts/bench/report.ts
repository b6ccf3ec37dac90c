/** The report of the benchmark, as text with Markdown tables. */
import { type CalmResult, calmText } from './calm.ts';
import { type Comparison, comparisonText } from './compare-builds.ts';
import { compactionText, type Rewrites, type SnapshotCost } from './compaction.ts';
import type { Environment } from './environment.ts';
import { type PortSample, portText } from './etcd-port.ts';
import type { FailoverTimes } from './failover.ts';
import { type IdleCost, idleCostsOf } from './idle.ts';
import { median } from './latency.ts';
import { type Generator, PUTS_PER_TRANSACTION } from './load.ts';
import { type LongTurn, turnsText } from './long-turns.ts';
import type { ManyKeys } from './many-keys.ts';
import { table } from './markdown.ts';
import type { BenchOptions } from './options.ts';
import { type Paging, pagingText } from './paging.ts';
import type { RestartTimes } from './restart.ts';
import { THREAD_GROUPS, type ThreadGroup } from './processor-time.ts';
import type { Memory, Sample } from './rounds.ts';
import { SYSTEM_NAMES, type SystemName } from './system.ts';
import { type Delivery, type Streamed, watchersText } from './watchers.ts';
import { judge, ratiosOf, type Measured } from './targets.ts';

const US_PER_S = 1_000_000;

export interface SizeSamples {
  readonly valueBytes: number;
  readonly keys: number;
  readonly samples: readonly Sample[];
}

export interface Report extends Measured {
  readonly environment: Environment;
  readonly options: BenchOptions;
  readonly generator: Generator;
  calm?: readonly CalmResult[];
  sizes?: readonly SizeSamples[];
  rewrites?: readonly Rewrites[];
  snapshot?: SnapshotCost;
  deliveries?: readonly Delivery[];
  streamed?: Streamed;
  turns?: readonly LongTurn[];
  port?: readonly PortSample[];
  paging?: readonly Paging[];
  comparisons?: readonly Comparison[];
}

export function environmentText({ environment: on, generator, options }: Report): string {
  return [
    `${on.processor}, ${on.cores} cores, ${on.memoryMiB} MiB (${on.freeMiB} free), Linux ${on.kernel}`,
    `load average before: ${on.loadBefore.toFixed(2)}; disk: ${on.disk}`,
    `node ${on.node}, etcd ${on.etcd ?? 'not installed'}, commit ${on.commit}, ${on.started}`,
    generator === 'wrk'
      ? `generator: ${on.wrk}, one thread; for gRPC the built-in one`
      : 'generator: built in, one process',
    `${options.rounds} rounds of ${options.seconds} s, ${options.keys} keys, ` +
      `values of ${options.valueBytes} random bytes, all clients connected to the leader`,
  ].join('\n');
}

export function reportText(report: Report): string {
  const parts = [environmentText(report)];
  if (report.samples.length > 0) parts.push(loadTable(byCase(report.samples)));
  if (report.sizes !== undefined) parts.push(loadTable(bySize(report.sizes)));
  if (report.cost !== undefined) parts.push(costText(report.cost));
  if (report.memory.length > 0) parts.push(memoryTable(report.memory));
  if (report.failovers.length > 0) parts.push(failoverTable(report.failovers));
  if (report.calm !== undefined) parts.push(calmText(report.calm));
  if (report.restarts.length > 0) parts.push(restartTable(report.restarts));
  if (report.idle !== undefined) parts.push(idleTable(report.idle));
  if (report.manyKeys !== undefined) parts.push(manyKeysTable(report.manyKeys));
  const compaction = compactionText(report.rewrites, report.snapshot);
  if (compaction !== '') parts.push(compaction);
  const watching = watchersText(report.deliveries, report.streamed);
  if (watching !== '') parts.push(watching);
  if (report.turns !== undefined) parts.push(turnsText(report.turns));
  if (report.port !== undefined) parts.push(portText(report.port));
  if (report.paging !== undefined) parts.push(pagingText(report.paging));
  if (report.comparisons !== undefined) parts.push(comparisonText(report.comparisons));
  else if (parts.length === 1 || isAnyMeasured(report)) parts.push(targetsTable(report));
  return parts.join('\n\n');
}

const LABELS: Readonly<Record<SystemName, string>> = {
  synod: 'Synod',
  etcd: 'etcd over HTTP',
  'etcd-grpc': 'etcd over gRPC',
};

const OPERATIONS: Readonly<Record<Sample['operation'], string>> = {
  put: 'PUT',
  get: 'GET',
  transaction: `PUT in transactions of ${PUTS_PER_TRANSACTION}`,
};

/** Has a line for each case and API of etcd. */
function loadTable(cases: ReadonlyMap<string, readonly Sample[]>): string {
  const header = ['', 'compared with', 'Synod', 'etcd', 'ratio: median (min..max)'];
  header.push('Synod p50 / p99', 'etcd p50 / p99', 'p50 ratio', 'p99 ratio');
  header.push('processor time per request', "generator's share of a core", 'failed');
  const rows = [...cases].flatMap(([what, samples]) => {
    const synod = samples.filter(({ system }) => system === 'synod');
    const others = (['etcd', 'etcd-grpc'] as const).filter((name) =>
      samples.some(({ system }) => system === name),
    );
    if (others.length === 0) return [loadRow([what, '-'], synod, [])];
    return others.map((name) => {
      const etcd = samples.filter(({ system }) => system === name);
      return loadRow([what, LABELS[name]], synod, etcd);
    });
  });
  return table(header, rows);
}

function loadRow(
  labels: readonly string[],
  synod: readonly Sample[],
  etcd: readonly Sample[],
): readonly string[] {
  return [
    ...labels,
    rate(synod),
    rate(etcd),
    ratios(synod, etcd, (sample) => sample.result.perSecond),
    latency(synod),
    latency(etcd),
    ratios(synod, etcd, (sample) => sample.result.p50Ms),
    ratios(synod, etcd, (sample) => sample.result.p99Ms),
    `${processorTime(synod)} / ${processorTime(etcd)}`,
    `${generatorShare(synod)} / ${generatorShare(etcd)}`,
    String(sum([...synod, ...etcd].map((sample) => sample.result.failures))),
  ];
}

function byCase(samples: readonly Sample[]): ReadonlyMap<string, readonly Sample[]> {
  return groupBy(samples, ({ operation, connections, replicas }) => {
    return `${OPERATIONS[operation]}, ${connections} clients, ${replicas} replicas`;
  });
}

function bySize(sizes: readonly SizeSamples[]): ReadonlyMap<string, readonly Sample[]> {
  return new Map(
    sizes.map(({ keys, samples, valueBytes }) => [
      `PUT, ${samples[0]?.connections} clients, ${keys} values of ${valueBytes} B`,
      samples,
    ]),
  );
}

/** How busy the generator was. Near 100 %, it limits the rate. */
function generatorShare(samples: readonly Sample[]): string {
  if (samples.length === 0) return '-';
  const shares = samples.map(({ result }) => (result.generatorUs * result.perSecond) / US_PER_S);
  return `${(median(shares) * 100).toFixed(0)} %`;
}

/** The processor time of a put, by replica and thread. */
function costText(samples: readonly Sample[]): string {
  const tables = [...groupBy(samples, ({ connections }) => String(connections))].map(
    ([connections, some]) => costTable(`us a put, ${connections} clients`, some),
  );
  const synod = samples.filter(({ system }) => system === 'synod');
  if (synod.some((sample) => costOf(sample, 'unnamed threads').some((us) => us > 0))) {
    tables.push(
      "This version of Node does not name its threads. Node 24 tells V8's from libuv's and LevelDB's.",
    );
  }
  return tables.join('\n\n');
}

function costTable(title: string, samples: readonly Sample[]): string {
  const synod = samples.filter(({ system }) => system === 'synod');
  const threads = THREAD_GROUPS.map((group) => costRow(`Synod: ${group}`, synod, group));
  const totals = SYSTEM_NAMES.map((name) => {
    const own = samples.filter(({ system }) => system === name);
    return costRow(`${LABELS[name]}: all threads`, own, 'total');
  });
  const followers = (samples[0]?.replicas ?? 1) - 1;
  const header = [title, 'leader', ...Array.from({ length: followers }, () => 'follower'), 'all'];
  return table(header, [...threads, ...totals].flat());
}

/** Has no line if there are no samples, or no such threads. */
function costRow(
  label: string,
  samples: readonly Sample[],
  part: ThreadGroup | 'total',
): readonly (readonly string[])[] {
  const costs = samples.map((sample) => costOf(sample, part));
  if (costs.every((replicas) => sum(replicas) === 0)) return [];
  const replicas = costs[0]?.map((_, at) => median(costs.map((one) => one[at] ?? Number.NaN)));
  const figures = [...(replicas ?? []), median(costs.map(sum))];
  return [[label, ...figures.map((us) => us.toFixed(0))]];
}

function costOf({ replicasUs }: Sample, part: ThreadGroup | 'total'): readonly number[] {
  return replicasUs.map(({ threads, total }) => (part === 'total' ? total : threads[part]));
}

function groupBy<T>(
  values: readonly T[],
  groupOf: (value: T) => string,
): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const value of values) {
    const name = groupOf(value);
    groups.set(name, [...(groups.get(name) ?? []), value]);
  }
  return groups;
}

function ratios(
  synod: readonly Sample[],
  etcd: readonly Sample[],
  figure: (sample: Sample) => number,
): string {
  const perRound = ratiosOf(synod, etcd, figure);
  if (perRound.length === 0) return '-';
  const range = `${Math.min(...perRound).toFixed(2)}..${Math.max(...perRound).toFixed(2)}`;
  return `${median(perRound).toFixed(2)}x (${range})`;
}

function rate(samples: readonly Sample[]): string {
  if (samples.length === 0) return '-';
  return `${Math.round(median(samples.map((sample) => sample.result.perSecond)))}/s`;
}

/** The processor time of all replicas together. */
function processorTime(samples: readonly Sample[]): string {
  return samples.length === 0 ? '-' : `${median(samples.map(({ allUs }) => allUs)).toFixed(0)} us`;
}

function latency(samples: readonly Sample[]): string {
  if (samples.length === 0) return '-';
  const p50 = median(samples.map((sample) => sample.result.p50Ms));
  const p99 = median(samples.map((sample) => sample.result.p99Ms));
  return `${p50.toFixed(2)} / ${p99.toFixed(2)} ms`;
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

function manyKeysTable(many: ManyKeys): string {
  const rows = [
    ['keys', String(many.fewKeys), String(many.manyKeys)],
    [
      'PUT, 64 clients',
      `${many.few.perSecond.toFixed(0)}/s`,
      `${many.many.perSecond.toFixed(0)}/s`,
    ],
    ["leader's resident memory", `${many.fewMiB.toFixed(0)} MiB`, `${many.manyMiB.toFixed(0)} MiB`],
    ['rate while writing the keys', '', `${many.fillPerSecond.toFixed(0)}/s`],
    ['slots in the log', '', String(many.slots)],
    ...many.restarts.map(({ what, timesMs }) => [
      `restart: ${what}`,
      '',
      times(timesMs).join(', '),
    ]),
  ];
  return table(['many keys, Synod alone', 'few', 'many'], rows);
}

function isAnyMeasured(report: Report): boolean {
  return judge(report).some(({ measured }) => measured !== undefined);
}

function targetsTable(report: Report): string {
  const rows = judge(report).map(({ what, must, aim, measured, verdict }) => {
    return [what, must, aim, measured ?? '-', verdict];
  });
  return table(['target', 'must', 'aim', 'measured', ''], rows);
}

function times(timesMs: readonly number[]): readonly string[] {
  return [
    `${median(timesMs).toFixed(0)} ms`,
    `${Math.max(...timesMs).toFixed(0)} ms`,
    String(timesMs.length),
  ];
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
