/** The figures of both READMEs. The rows are fixed, so those where etcd is ahead stay. */
import type { Language } from '../../src/course/engine/words.ts';
import { calmTotal } from './calm.ts';
import { medianCatchUp } from './catch-up.ts';
import { type Costs, ratiosOf as costRatiosOf } from './daily/costs.ts';
import { dailyMean } from './daily/daily-work.ts';
import { idleCostsOf } from './idle.ts';
import { median } from './latency.ts';
import { table } from './markdown.ts';
import { ratiosOf, samplesOf } from './rounds.ts';
import type { SavedRun } from './saved-run.ts';
import type { SystemName } from './system.ts';

/** Picks the text for one README. */
type Say = (english: string, chinese: string) => string;
/** A label, and Synod's cost divided by etcd's. */
type Row = readonly [string, number];

export function headlineText(run: SavedRun, language: Language): string {
  const say: Say = (english, chinese) => (language === 'en' ? english : chinese);
  return [gainText, costTable, setupText].map((part) => part(run, say)).join('\n\n');
}

function gainText({ calm = [] }: SavedRun, say: Say): string {
  const pauseMs = (system: SystemName): string =>
    figure(median(calmTotal(calm, system, 'killed').pausesMs), 0);
  const [own, other] = [pauseMs('synod'), pauseMs('etcd')];
  return say(
    `When the leader is killed, writes pause for ${own} ms, where etcd pauses for ${other} ms. Synod is also ahead at peak load, between distant replicas and at rest. It is behind for a single client on a fast network.`,
    `领导者被杀掉时，写入停顿 ${own} 毫秒，etcd 则是 ${other} 毫秒。在峰值负载、副本相距较远以及空闲时，Synod 同样领先；在高速网络上只有一个客户端时则落后。`,
  );
}

function setupText({ environment: { cores, etcd = '', node } }: SavedRun, say: Say): string {
  const major = Number.parseInt(node.slice(1), 10);
  return say(
    `Measured on Node ${major} against etcd ${etcd}, over gRPC, with three replicas that share ${cores} cores. etcd 3.7 is newer, and was not measured. Daily work is the geometric mean of seven workloads with a few clients. [Performance](docs/guide/performance.md) has all figures, and the other cases in which etcd is ahead.`,
    `在 Node ${major} 上与 etcd ${etcd} 对比，使用 gRPC，三个副本共用 ${cores} 个核。etcd 已有更新的 3.7 版，我们没有测过。日常负载指少量客户端下七种负载的几何平均。全部数据以及 etcd 领先的其他场景，见[性能](docs/guide/performance.md)。`,
  );
}

function costTable(run: SavedRun, say: Say): string {
  const header = say('cost (etcd = 1, lower is better)', '开销（etcd 为 1，越低越好）');
  const all = [...dailyRows(run, say), ...otherRows(run, say)];
  const rows = all
    .toSorted(([, a], [, b]) => a - b)
    .map(([label, ratio]) => [
      label,
      figure(ratio, 2) + (ratio > 1 ? say(' (worse)', '（不如 etcd）') : ''),
    ]);
  return table(['', header], rows);
}

function dailyRows({ daily = [], zones }: SavedRun, say: Say): readonly Row[] {
  const loopback: Row = [
    say('**daily work on loopback**', '**日常负载，本机回环网络**'),
    dailyMean(daily),
  ];
  if (zones === undefined) return [loopback];
  const label = say('**daily work in three zones with TLS**', '**日常负载，三个可用区，启用 TLS**');
  return [loopback, [label, dailyMean(zones.costs)]];
}

function otherRows(run: SavedRun, say: Say): readonly Row[] {
  const {
    calm = [],
    catchUps = [],
    daily = [],
    distance = [],
    idle = [],
    memory,
    options,
    samples,
  } = run;
  const ms = options.roundTripMs;
  const loaded = memory.filter(({ when }) => when === 'loaded');
  return [
    [
      say('a write at a follower, on loopback', '在跟随者上写入，本机回环网络'),
      costOf(daily, 'put at a follower'),
    ],
    [
      say(
        `a write at a follower, with a round trip of ${ms} ms`,
        `在跟随者上写入，副本间往返 ${ms} 毫秒`,
      ),
      costOf(distance, '3 replicas: put at a follower'),
    ],
    [
      say('time per write at peak load, 64 clients', '峰值负载下每次写入的耗时，64 个客户端'),
      1 / median(ratiosOf(samplesOf(samples, 'put-64', 'grpc'), 'perSecond')),
    ],
    [
      say('time per write on an overloaded machine', '机器过载时每次写入的耗时'),
      multiple((system) => 1 / calmTotal(calm, system, 'busy').writes),
    ],
    [
      say('pause when the leader is killed', '领导者被杀掉后的写入停顿'),
      multiple((system) => median(calmTotal(calm, system, 'killed').pausesMs)),
    ],
    [
      say("the leader's memory", '领导者的内存占用'),
      multiple((system) => loaded.find((one) => one.system === system)?.leaderMiB ?? Number.NaN),
    ],
    [
      say('CPU time of an idle cluster', '空闲集群的 CPU 占用'),
      multiple((system) => median(idleCostsOf(idle, system))),
    ],
    [
      say('catching up by snapshot, on loopback', '通过快照追赶进度，本机回环网络'),
      multiple((system) => medianCatchUp(catchUps, system, 'busy')?.ms ?? Number.NaN),
    ],
  ];
}

function costOf(all: readonly Costs[], name: string): number {
  return median(all.filter(({ row }) => row === name).flatMap(costRatiosOf));
}

function multiple(costIn: (system: SystemName) => number): number {
  return costIn('synod') / costIn('etcd');
}

function figure(value: number, digits: number): string {
  if (Number.isFinite(value) && value > 0) return value.toFixed(digits);
  throw new Error(
    'the run lacks a figure of the READMEs; repeat it as in docs/internals/benchmark.md',
  );
}
