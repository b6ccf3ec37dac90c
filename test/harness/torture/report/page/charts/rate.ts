/** Finished operations per second, stacked by outcome: as a chart, and as the overview. */
import uPlot from 'uplot';
import { PALETTE, type Shades } from '../palette.ts';
import type { Run } from '../run.ts';
import type { Span } from '../span.ts';
import { bucketsOver, endCounter } from '../statistics.ts';
import { clockText, countText, durationText } from '../texts.ts';
import { colour } from '../theme.tsx';
import type { View } from '../view.ts';
import type { ChartSpec } from './chart-spec.ts';
import { hatch } from './pen.ts';

const OUTCOMES = ['ok', 'failed', 'unknown'] as const;
const BUCKET_PX = 4;
/** In a shorter bucket, a single operation would look like a rate of thousands. */
const MIN_BUCKET_US = 20_000;

export function rateChart(run: Run): ChartSpec {
  const countsIn = endCounter(run);
  return {
    id: 'rate',
    title: 'Rate',
    subtitle: 'Finished operations per second',
    legend: OUTCOMES.map((name) => ({ name, swatch: `${name} full` })),
    height: 120,
    yScale: { range: (_, __, most) => [0, Math.max(most, 1)] },
    yAxis: {},
    // Each outcome reaches down to zero, and the next series covers its lower part.
    series: [bars(PALETTE.unknown, hatch), bars(PALETTE.failed), bars(PALETTE.ok)],
    data(span, usPerPx) {
      const buckets = bucketsAt(span, usPerPx);
      const stacks = buckets.map((bucket) => {
        let sum = 0;
        return countsIn(bucket).map((count) => (count === 0 ? null : rate((sum += count), bucket)));
      });
      const layers = [2, 1, 0].map((layer) => stacks.map((stack) => stack[layer]));
      return [buckets.map(({ fromUs }) => fromUs), ...layers];
    },
    describe({ us, usPerPx }) {
      const [bucket = { fromUs: 0, toUs: 1 }] = bucketsAt({ fromUs: us, toUs: us }, usPerPx);
      const counts = countsIn(bucket);
      return {
        title: bucketText(bucket),
        facts: OUTCOMES.map((outcome, index) => {
          const count = counts[index] ?? 0;
          return [outcome, `${countText(rate(count, bucket))} /s (${count})`];
        }),
      };
    },
  };
}

export function overviewChart(view: View): ChartSpec {
  return {
    ...rateChart(view.run),
    id: 'overview',
    title: 'The whole run',
    subtitle: 'Rate, faults and findings; drag to select the visible part',
    height: 44,
    isOverview: true,
    draw(pen) {
      const xs = [...view.run.marked].map(({ beginUs }) => pen.x(beginUs));
      const flags = xs.map((x) => `M${x - 5} 0h10l-4.5 8V${pen.height}h-1V8z`);
      pen.paint(flags.join(''), PALETTE.finding);
      const visible = pen.box(view.span.value.fromUs, view.span.value.toUs, 1, pen.height - 2);
      if (!view.isWhole) pen.paint(visible, PALETTE.overlay);
      pen.stroke(visible, PALETTE.accent, 2);
    },
    onClick: ({ us }) => view.center(us),
  };
}

export function bucketText({ fromUs, toUs }: Span): string {
  return `${clockText(fromUs, toUs - fromUs)} + ${durationText(toUs - fromUs)}`;
}

function bucketsAt(span: Span, usPerPx: number): readonly Span[] {
  return bucketsOver(span, Math.max(usPerPx * BUCKET_PX, MIN_BUCKET_US));
}

function rate(count: number, { fromUs, toUs }: Span): number {
  return (count * 1e6) / (toUs - fromUs);
}

function bars(shades: Shades, fill: typeof hatch = colour): uPlot.Series {
  const paths = uPlot.paths.bars?.({ align: 1, size: [1, Infinity] });
  return { ...(paths && { paths }), fill: () => fill(shades), width: 0, points: { show: false } };
}
