/** How much this replica was asked, and how fast it answered, over the last 15 minutes. */
import type { JSX } from 'preact';
import type { Traffic } from '../../client/routes/maintenance.ts';
import { texts } from '../app/language.ts';
import { client, lostAtMs } from './connection.ts';
import { live } from './live.ts';
import { changesPerSecond } from './observations.ts';
import { useReading } from './reading.ts';
import { ReadingState } from './reading-state.tsx';
import { type Line, TimeChart, valueText } from './time-chart.tsx';

const TEXT = texts(
  {
    title: 'The last 15 minutes',
    about: (id: number) => `Reads and writes of keys that clients sent to replica ${id}.`,
    changes: (rate: string) => `Changes in the whole cluster, right now: ${rate}.`,
    rates: 'Requests a second',
    reads: 'Reads',
    writes: 'Writes',
    total: (count: string) => `${count} in all`,
    latency: { reads: 'Read latency', writes: 'Write latency' },
  },
  {
    title: '最近 15 分钟',
    about: (id: number) => `图中是客户端发给副本 ${id} 的键读写请求。`,
    changes: (rate: string) => `整个集群当前的变更速率：${rate}。`,
    rates: '每秒请求数',
    reads: '读取',
    writes: '写入',
    total: (count: string) => `共 ${count} 次`,
    latency: { reads: '读取延迟', writes: '写入延迟' },
  },
);

const EVERY_MS = 2_000;
const MS_PER_S = 1_000;
/** A span that has just begun would make a peak of a single request. */
const SHORTEST_MS = 1_000;
const KINDS = ['writes', 'reads'] as const;
const QUANTILES = ['p50', 'p99'] as const;

export function RateCharts({ replica }: { readonly replica: number }): JSX.Element {
  const text = TEXT.value;
  const traffic = useReading('traffic', readTraffic, EVERY_MS);
  return (
    <section aria-labelledby="cluster-rates">
      <h2 id="cluster-rates">{text.title}</h2>
      <p class="dim cluster-wide">
        {text.about(replica)} <Changes />
      </p>
      {lostAtMs.value === undefined && <ReadingState of={traffic} />}
      {traffic.value !== undefined && <Charts {...traffic.value} />}
    </section>
  );
}

interface ReadTraffic {
  readonly traffic: Traffic;
  readonly readAtMs: number;
}

async function readTraffic(signal: AbortSignal): Promise<ReadTraffic> {
  return { traffic: await client.maintenance.traffic({ signal }), readAtMs: Date.now() };
}

function Changes(): JSX.Element | null {
  const rate = changesPerSecond(live.value);
  return rate === undefined ? null : <>{TEXT.value.changes(valueText(rate, '/s'))}</>;
}

function Charts({ readAtMs, traffic }: ReadTraffic): JSX.Element {
  const text = TEXT.value;
  const spans = traffic.spans.filter(({ lengthMs }) => lengthMs >= SHORTEST_MS);
  const points = (valueOf: (span: Traffic['spans'][number]) => number | null): Line['points'] =>
    new Map(spans.map((span) => [readAtMs - span.agoMs, valueOf(span) ?? undefined]));
  return (
    <div class="cluster-charts">
      <TimeChart
        title={text.rates}
        unit="/s"
        lines={KINDS.map((kind) => ({
          name: text[kind],
          summary: text.total(traffic[kind].count.toLocaleString('en')),
          points: points((span) => (span[kind].count * MS_PER_S) / span.lengthMs),
        }))}
      />
      {KINDS.map((kind) => (
        <TimeChart
          key={kind}
          title={text.latency[kind]}
          unit="ms"
          lines={QUANTILES.map((name) => ({
            name,
            summary: valueText(traffic[kind][`${name}Ms`] ?? undefined, 'ms'),
            points: points((span) => span[kind][`${name}Ms`]),
          }))}
        />
      ))}
    </div>
  );
}
