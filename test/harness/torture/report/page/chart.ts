/** The data and functions that all charts share. */
import type { Palette, Theme } from './palette.ts';
import type { Run } from './run.ts';
import type { Span, View } from './view.ts';

export interface ChartContext {
  readonly run: Run;
  readonly view: View;
  theme: Theme;
  selected: number | undefined;
  /** Calls that are hidden in the chart of latencies. */
  readonly hiddenCalls: Set<number>;
  /** Draws all visible charts again soon. */
  redraw: () => void;
}

export interface Plot {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

/** What a chart needs for one drawing. */
export interface Pen {
  readonly context: CanvasRenderingContext2D;
  readonly palette: Palette;
  readonly theme: Theme;
  readonly plot: Plot;
  readonly span: Span;
  x(us: number): number;
  us(x: number): number;
}

export interface Description {
  readonly title: string;
  readonly lines: readonly (readonly [string, string])[];
}

export interface Chart {
  /** The id of its canvas. */
  readonly id: string;
  /** Whether it always shows the whole run. */
  readonly showsWhole?: boolean;
  /** Where the plot begins and ends in the canvas. */
  readonly marginTop: number;
  readonly marginBottom: number;
  /** The height of the canvas, in px. */
  height(): number;
  draw(pen: Pen): void;
  /** Describes a position on the canvas; `undefined` if there is nothing. */
  describe(pen: Pen, x: number, y: number): Description | undefined;
}
