/** Charts of the cluster's request rate and latency over the last 15 minutes. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { countOf, type Moment, momentsOf, rateOf, slowestOf } from './cluster-traffic.ts';
import { type Line, TimeChart, valueText } from './time-chart.tsx';
import type { Reports } from '../kit/reports.ts';

const TEXT = texts(
  {
    title: 'The last 15 minutes',
    about: 'Reads and writes of keys through all replicas. Latencies are those of the slowest one.',
    rates: 'Requests a second',
    reads: 'Reads',
    writes: 'Writes',
    total: (count: string) => `${count} in all`,
    least: (count: string) => `at least ${count}`,
    latency: { reads: 'Read latency', writes: 'Write latency' },
  },
  {
    title: '最近 15 分钟',
    about: '所有副本的键读写请求；延迟取各副本中的最大值。',
    rates: '每秒请求数',
    reads: '读',
    writes: '写',
    total: (count: string) => `共 ${count} 次`,
    least: (count: string) => `至少 ${count} 次`,
    latency: { reads: '读延迟', writes: '写延迟' },
  },
);

const KINDS = ['writes', 'reads'] as const;
const QUANTILES = ['p50', 'p99'] as const;

export function RateCharts({ readAtMs, replicas }: Reports): JSX.Element {
  const text = TEXT.value;
  const traffics = replicas.flatMap(({ report }) => report?.traffic ?? []);
  const total = traffics.length === replicas.length ? text.total : text.least;
  const moments = momentsOf(traffics);
  const points = (valueOf: (moment: Moment) => number | undefined): Line['points'] =>
    new Map(moments.map((moment) => [readAtMs - moment.agoMs, valueOf(moment)]));
  return (
    <section aria-labelledby="cluster-rates">
      <div class="row cluster-heading">
        <h2 id="cluster-rates">{text.title}</h2>
        <p class="dim fine">{text.about}</p>
      </div>
      <div class="cluster-charts">
        <TimeChart
          title={text.rates}
          unit="/s"
          lines={KINDS.map((kind) => ({
            name: text[kind],
            summary: total(countOf(traffics, kind).toLocaleString('en')),
            points: points((moment) => rateOf(moment, kind)),
          }))}
        />
        {KINDS.map((kind) => (
          <TimeChart
            key={kind}
            title={text.latency[kind]}
            unit="ms"
            lines={QUANTILES.map((name) => ({
              name,
              summary: valueText(slowestOf(traffics, kind, `${name}Ms`), 'ms'),
              points: points(({ spans }) => slowestOf(spans, kind, `${name}Ms`)),
            }))}
          />
        ))}
      </div>
    </section>
  );
}
