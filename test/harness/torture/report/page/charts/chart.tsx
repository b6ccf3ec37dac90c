/** What all charts have in common: a uPlot on the shared time axis, faults, legend and tooltip. */
import { effect, signal, useSignal, type Signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { Card, Facts } from '../elements.tsx';
import { PALETTE } from '../palette.ts';
import type { Run } from '../run.ts';
import { TIME_STEPS_US } from '../statistics.ts';
import { clockText, faultDurationText, type Fact } from '../texts.ts';
import { colour } from '../theme.tsx';
import type { View } from '../view.ts';
import type { ChartSpec, LegendEntry } from './chart-spec.ts';
import { FONT, Pen } from './pen.ts';
import { followPointer, REACH_PX, type Hover } from './pointer.ts';

const TOP_PX = 8;
const RIGHT_PX = 24;
const Y_AXIS_PX = 62;
const X_AXIS_PX = 22;
const TICK_PX = 92;
const MAX_TOOLTIP_FACTS = 14;

interface ChartProps {
  readonly view: View;
  readonly chart: ChartSpec;
  readonly children?: ComponentChildren;
}

export function ChartCard({ view, chart, children }: ChartProps): JSX.Element {
  return (
    <Card title={chart.title} subtitle={chart.subtitle}>
      <div class="line legend">
        {chart.legend.map(legendEntry)}
        <span class="muted">{chart.note}</span>
      </div>
      <Plot view={view} chart={chart} />
      {children}
    </Card>
  );
}

function legendEntry({ name, swatch, isShown }: LegendEntry): JSX.Element {
  const sample =
    typeof swatch === 'string' ? (
      <span class={`swatch ${swatch}`} />
    ) : (
      <svg class="swatch" aria-hidden="true">
        <path d="M0 7h30" stroke={colour(swatch.shades)} stroke-dasharray={swatch.dash.join()} />
      </svg>
    );
  const content = [sample, name];
  if (isShown === undefined) return <span>{content}</span>;
  const toggle = () => (isShown.value = !isShown.value);
  return (
    <button aria-pressed={isShown.value} title={`Show or hide ${name}`} onClick={toggle}>
      {content}
    </button>
  );
}

export function Plot({ view, chart }: ChartProps): JSX.Element {
  const element = useRef<HTMLDivElement>(null);
  const hover = useSignal<Hover | undefined>(undefined);
  // A chart stays as long as the page does, so there is nothing to clean up.
  useLayoutEffect(() => {
    if (element.current !== null) mount(element.current, { view, chart }, hover);
  }, []);
  const label = `${chart.title}: ${chart.subtitle}`;
  return (
    <>
      <div
        ref={element}
        id={chart.id}
        class="chart"
        tabIndex={0}
        role="application"
        aria-label={label}
      />
      {hover.value !== undefined && tooltip(view.run, chart, hover.value)}
    </>
  );
}

function mount(element: HTMLElement, props: ChartProps, hover: Signal<Hover | undefined>): void {
  const { view, chart } = props;
  const width = signal(element.clientWidth);
  new ResizeObserver(() => (width.value = element.clientWidth)).observe(element);
  const isVisible = signal(true);
  new IntersectionObserver((changes) => {
    isVisible.value = changes.at(-1)?.isIntersecting ?? true;
  }).observe(element);
  const options = optionsOf(props, width.value);
  const nothing: uPlot.AlignedData = [[], ...chart.series.map(() => [])];
  const plot = new uPlot(options, nothing, element);
  followPointer(plot, { view, chart, hover });
  // `batch` draws at once, so the effect follows every signal that the drawing reads.
  effect(() => {
    if (!isVisible.value) return;
    plot.batch(() => {
      const span = spanOf(props);
      const usPerPx = (span.toUs - span.fromUs) / Math.max(width.value - Y_AXIS_PX - RIGHT_PX, 1);
      if (plot.width !== width.value) plot.setSize({ width: width.value, height: options.height });
      plot.setData(chart.data?.(span, usPerPx) ?? nothing);
    });
  });
}

function spanOf({ view, chart }: ChartProps) {
  return chart.isOverview ? view.whole : view.span.value;
}

function optionsOf(props: ChartProps, width: number): uPlot.Options {
  const { view, chart } = props;
  const show = chart.isOverview === undefined;
  const grid = { stroke: () => colour(PALETTE.grid), width: 1 };
  const axis = {
    show,
    grid,
    font: FONT,
    ticks: { show: false },
    stroke: () => colour(PALETTE.muted),
  };
  return {
    width,
    height: TOP_PX + chart.height + (show ? X_AXIS_PX : 0),
    padding: [TOP_PX, RIGHT_PX, 0, show ? 0 : Y_AXIS_PX],
    legend: { show: false },
    cursor: {
      y: false,
      points: { show: false },
      // A drag may also pan, and may come from a finger, so `pointer.ts` handles it.
      bind: { mousedown: () => null, dblclick: () => null },
      ...(show && { sync: { key: 'report' } }),
    },
    scales: {
      x: { time: false, range: () => [spanOf(props).fromUs, spanOf(props).toUs] },
      y: chart.yScale,
    },
    axes: [
      {
        ...axis,
        side: chart.hasTimeOnTop ? 0 : 2,
        size: X_AXIS_PX,
        space: TICK_PX,
        incrs: TIME_STEPS_US,
        values: (_, ticks, __, ___, stepUs) => ticks.map((us) => clockText(us, stepUs)),
      },
      { ...axis, size: Y_AXIS_PX, ...chart.yAxis },
    ],
    series: [{}, ...chart.series],
    hooks: {
      drawClear: [(plot) => Pen.use(plot, (pen) => shadeFaults(pen, view.run))],
      draw: [(plot) => Pen.use(plot, (pen) => chart.draw?.(pen))],
    },
  };
}

/** All faults are one path, so that their shades do not add up. */
function shadeFaults(pen: Pen, { faults, endUs }: Run): void {
  const paths = faults.map((fault) => {
    const [left, right] = [pen.x(fault.beginUs), pen.x(fault.endUs ?? endUs)];
    return `M${left} -1H${right}V${pen.height + 1}H${left}z`;
  });
  pen.paint(paths.join(''), PALETTE.fault);
  pen.stroke(paths.join(''), PALETTE.faultEdge, 1);
}

function tooltip(run: Run, chart: ChartSpec, hover: Hover): JSX.Element {
  const { us, usPerPx, clientX, clientY } = hover;
  const reachUs = REACH_PX * usPerPx;
  const faults = run.faults
    .filter(({ beginUs, endUs }) => beginUs - reachUs <= us && us <= (endUs ?? us) + reachUs)
    .map((fault): Fact => {
      const time = `${clockText(fault.beginUs, 1000)}, ${faultDurationText(fault)}`;
      return [fault.fault, `${fault.text} (${time})`];
    });
  const { title, facts } = chart.describe(hover);
  const all = [...facts, ...faults];
  // It opens towards the middle of the window.
  const style = {
    [clientX < innerWidth / 2 ? 'left' : 'right']: `${Math.min(clientX, innerWidth - clientX)}px`,
    [clientY < innerHeight / 2 ? 'top' : 'bottom']: `${Math.min(clientY, innerHeight - clientY)}px`,
  };
  return (
    <div id="tooltip" role="tooltip" style={style}>
      <b>{title}</b>
      <Facts facts={all.slice(0, MAX_TOOLTIP_FACTS)} />
      {all.length > MAX_TOOLTIP_FACTS && `and ${all.length - MAX_TOOLTIP_FACTS} more`}
    </div>
  );
}
