/** What a chart must say about itself. `chart.tsx` adds what all have in common. */
import type { Signal } from '@preact/signals';
import type uPlot from 'uplot';
import type { LineStyle } from '../palette.ts';
import type { Span } from '../span.ts';
import type { Fact } from '../texts.ts';
import type { Pen } from './pen.ts';

export interface ChartSpec {
  readonly id: string;
  readonly title: string;
  readonly subtitle: string;
  readonly legend: readonly LegendEntry[];
  readonly note?: string;
  /** Of the plot without its axes, in px. */
  readonly height: number;
  /** An overview always shows the whole run, and has no axes. */
  readonly isOverview?: true;
  /** For a chart that may be taller than the window. */
  readonly hasTimeOnTop?: true;
  readonly yScale: uPlot.Scale;
  readonly yAxis: uPlot.Axis;
  readonly series: readonly uPlot.Series[];
  /** The times, and the values of each series. Runs again when a signal that it reads changes. */
  readonly data?: (span: Span, usPerPx: number) => uPlot.AlignedData;
  /** Draws what is not a series, on top of them. Runs again likewise. */
  readonly draw?: (pen: Pen) => void;
  readonly describe: (point: Point) => Description;
  readonly onClick?: (point: Point) => void;
}

export interface LegendEntry {
  readonly name: string;
  /** A line, or a class of the style sheet. */
  readonly swatch: LineStyle | string;
  /** Makes the entry a button that shows or hides it. */
  readonly isShown?: Signal<boolean>;
}

/** Where the pointer is. */
export interface Point {
  readonly us: number;
  /** In px from the top of the plot. */
  readonly y: number;
  readonly usPerPx: number;
}

export interface Description {
  readonly title: string;
  readonly facts: readonly Fact[];
}

/** For a chart that draws lanes: its y counts px from the top, and each lane has a label. */
export function laneLayout(height: number, lanes: readonly { y: number; label: string }[]) {
  return {
    height,
    series: [{}],
    yScale: { range: () => [0, height], dir: -1 },
    yAxis: {
      splits: () => lanes.map(({ y }) => y),
      values: () => lanes.map(({ label }) => label),
      space: 1,
    },
  } satisfies Partial<ChartSpec>;
}
