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
  return [setupText, costTable, closingText].map((part) => part(run, say)).join('\n\n');
}

function setupText({ environment: { cores, etcd = '', node } }: SavedRun, say: Say): string {
  const major = Number.parseInt(node.slice(1), 10);
  return say(
    `Measured on Node ${major} against etcd ${etcd}, over gRPC, with three replicas that share ${cores} cores. Daily work is the geometric mean of seven workloads with a few clients.`,
    `在 Node ${major} 上与 etcd ${etcd} 对比，使用 gRPC，三个副本共用 ${cores} 个核。日常负载指少量客户端下七种负载的几何平均。`,
  );
}

function costTable(run: SavedRun, say: Say): string {
  const header = say('cost (etcd = 1, lower is better)', '开销（etcd 为 1，越低越好）');
  const rows = [...dailyRows(run, say), ...otherRows(run, say)].map(([label, ratio]) => [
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
  const { calm = [], daily = [], distance = [], memory, options, samples } = run;
  const ms = options.roundTripMs;
  const loaded = memory.filter(({ when }) => when === 'loaded');
  return [
    [
      say('a write at a follower, on loopback', '在跟随者上写入，本机回环网络'),
      costOf(daily, 'put at a follower'),
    ],
    [
      say(`the same, with a round trip of ${ms} ms`, `在跟随者上写入，副本间往返 ${ms} 毫秒`),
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
  ];
}

function closingText({ catchUps = [], idle = [] }: SavedRun, say: Say): string {
  const cpu = figure(
    multiple((system) => median(idleCostsOf(idle, system))),
    1,
  );
  const catchUp = figure(
    multiple((system) => medianCatchUp(catchUps, system, 'snapshot')?.ms ?? Number.NaN),
    1,
  );
  return say(
    `Idle replicas use ${cpu} times etcd's CPU, and catching up by snapshot takes ${catchUp} times as long. [Performance](docs/guide/performance.md) has all figures, and the other cases in which etcd is ahead.`,
    `空闲时的 CPU 占用是 etcd 的 ${cpu} 倍，通过快照追赶进度的耗时是 ${catchUp} 倍。全部数据以及 etcd 领先的其他场景，见[性能](docs/guide/performance.md)。`,
  );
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
