/**
 * Latencies by call: the median and the 99th percentile of many operations, or each one if there are
 * few. Failed and unknown operations are always shown one by one.
 */
import { signal } from '@preact/signals';
import { lineStyle, PALETTE } from '../palette.ts';
import { beginningIn, type Run } from '../run.ts';
import type { Span } from '../span.ts';
import { bucketsOver, latencyMeter } from '../statistics.ts';
import { durationText, type Fact } from '../texts.ts';
import { colour } from '../theme.tsx';
import type { ChartSpec } from './chart-spec.ts';
import { cross, diamond } from './pen.ts';
import { bucketText } from './rate.ts';

const BUCKET_PX = 9;
const MAX_POINTS = 1500;
const MIN_US = 10;

export function latencyChart({ operations }: Run): ChartSpec {
  const names = [...new Set(operations.map(({ call }) => call))];
  const calls = names.map((name, index) => ({
    name,
    swatch: lineStyle(index),
    isShown: signal(true),
    measure: latencyMeter(
      operations.filter(({ call, outcome }) => call === name && outcome === 'ok'),
    ),
  }));
  const byName = new Map(calls.map((call) => [call.name, call]));
  const errors = operations.filter(({ outcome }) => outcome !== 'ok');
  const areFew = (span: Span) => beginningIn(operations, span).length <= MAX_POINTS;
  const decades = decadesOf(operations);
  const [leastUs = MIN_US, mostUs = leastUs] = [decades[0], decades.at(-1)];
  return {
    id: 'latency',
    title: 'Latency',
    subtitle: 'By call, on a log scale',
    legend: calls,
    note: 'thick: median, thin: 99th percentile, × failed, ◇ unknown',
    height: 210,
    yScale: { distr: 3, range: () => [leastUs, mostUs] },
    yAxis: { splits: decades, filter: () => decades, values: decades.map(durationText) },
    series: calls.flatMap(({ swatch: { shades, dash } }) =>
      [2.2, 1].map((width) => ({
        stroke: () => colour(shades),
        dash,
        width,
        points: { show: false },
      })),
    ),
    data(span, usPerPx) {
      const buckets = areFew(span) ? [] : bucketsOver(span, usPerPx * BUCKET_PX);
      const lines = calls.flatMap(({ isShown, measure }) => {
        const latencies = buckets.map((bucket) => (isShown.value ? measure(bucket) : undefined));
        return [
          bridged(latencies.map((one) => one?.p50Us)),
          bridged(latencies.map((one) => one?.p99Us)),
        ];
      });
      return [buckets.map(({ fromUs, toUs }) => (fromUs + toUs) / 2), ...lines];
    },
    draw(pen) {
      const drawn = new Set<string>();
      for (const operation of beginningIn(areFew(pen.span) ? operations : errors, pen.span)) {
        const { beginUs, endUs, outcome } = operation;
        const call = byName.get(operation.call);
        const x = Math.round(pen.x(beginUs));
        const y = Math.round(pen.y(Math.max(endUs - beginUs, leastUs)));
        const mark = `${x} ${y} ${outcome}`;
        if (call?.isShown.value !== true || drawn.has(mark)) continue;
        drawn.add(mark);
        if (outcome === 'ok') pen.paint(`M${x - 2} ${y}a2 2 0 1 0 0 -0.01`, call.swatch.shades);
        else if (outcome === 'failed') pen.stroke(cross(x, y, 2.5), PALETTE.failed, 1.2);
        else pen.stroke(diamond(x, y, 4), PALETTE.unknown);
      }
    },
    describe({ us, usPerPx }) {
      const [bucket = { fromUs: 0, toUs: 1 }] = bucketsOver(
        { fromUs: us, toUs: us },
        usPerPx * BUCKET_PX,
      );
      const facts = calls.flatMap(({ name, isShown, measure }): Fact[] => {
        const latency = isShown.value ? measure(bucket) : undefined;
        if (latency === undefined) return [];
        const { p50Us, p99Us, count } = latency;
        return [[name, `p50 ${durationText(p50Us)}, p99 ${durationText(p99Us)} (${count} ok)`]];
      });
      return { title: bucketText(bucket), facts };
    },
  };
}

/** The powers of ten, in µs, between which all latencies lie. */
function decadesOf(operations: Run['operations']): number[] {
  const durations = operations.map(({ beginUs, endUs }) => Math.max(endUs - beginUs, MIN_US));
  const first = Math.floor(Math.log10(durations.reduce((a, b) => Math.min(a, b), 1000)));
  const last = Math.ceil(Math.log10(durations.reduce((a, b) => Math.max(a, b), 10 ** (first + 2))));
  return Array.from({ length: last - first + 1 }, (_, index) => 10 ** (first + index));
}

/** uPlot continues a line over `undefined`, and breaks it at `null`: at three empty buckets. */
function bridged(values: readonly (number | undefined)[]): (number | null | undefined)[] {
  const isGapAround = (at: number) =>
    (values[at - 1] ?? values[at] ?? values[at + 1]) === undefined;
  return values.map((value, at) =>
    [at - 1, at, at + 1].some(isGapAround) ? (value ?? null) : value,
  );
}
