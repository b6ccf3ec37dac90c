/** A line chart of the last 15 minutes, with the same data as a table. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { language, texts } from '../app/language.ts';
import { theme } from '../app/theme.ts';
import { timeText } from '../kit/clock.ts';

export interface Line {
  readonly name: string;
  /** The series' aggregate over the whole period, shown in the legend. */
  readonly summary: string;
  /** Values by timestamp, oldest first. `undefined` leaves a gap in the line. */
  readonly points: ReadonlyMap<number, number | undefined>;
}

interface ChartProps {
  readonly title: string;
  readonly lines: readonly Line[];
  /** The unit shown after each value, such as `/s`. */
  readonly unit: string;
}

const TEXT = texts({ table: 'As a table', time: 'Time' }, { table: '查看数据表', time: '时间' });
const HEIGHT = 130;
const MS_PER_S = 1000;
const TICK_PX = 80;
/** Minimum length of the time axis, for a cluster that has just started. */
const MIN_S = 60;
const S_PER_MINUTE = 60;
/** CSS colour variables for the first and second series. */
const COLOURS = ['--link', '--warn'];
const DASHES = [[], [6, 4]];

export function TimeChart({ lines, title, unit }: ChartProps): JSX.Element {
  const text = TEXT.value;
  const isOpen = useSignal(false);
  const times = [...new Set(lines.flatMap(({ points }) => [...points.keys()]))].toSorted(
    (a, b) => a - b,
  );
  return (
    <figure class="card cluster-chart">
      <figcaption>
        {title}
        <Legend lines={lines} />
      </figcaption>
      <Canvas lines={lines} times={times} title={title} unit={unit} />
      <details onToggle={(event) => (isOpen.value = event.currentTarget.open)}>
        <summary>{text.table}</summary>
        <div class="scroll cluster-scroll" tabIndex={0} role="region" aria-label={title}>
          <table>
            <thead>
              <tr>
                <th scope="col">{text.time}</th>
                {lines.map(({ name }) => (
                  <th key={name} scope="col">
                    {name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {isOpen.value &&
                times.toReversed().map((time) => (
                  <tr key={time}>
                    <th scope="row">{timeText(time)}</th>
                    {lines.map(({ name, points }) => (
                      <td key={name}>{valueText(points.get(time), unit)}</td>
                    ))}
                  </tr>
                ))}
            </tbody>
          </table>
        </div>
      </details>
    </figure>
  );
}

export function valueText(value: number | undefined, unit: string): string {
  if (value === undefined) return '–';
  const digits = value < 100 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 };
  return `${value.toLocaleString('en', digits)} ${unit}`;
}

function Legend({ lines }: { readonly lines: readonly Line[] }): JSX.Element {
  return (
    <span class="cluster-legend">
      {lines.map(({ name, summary }, at) => (
        <span key={name}>
          <svg width="24" height="8" aria-hidden="true">
            <line
              x1="0"
              y1="4"
              x2="24"
              y2="4"
              stroke={`var(${COLOURS[at]})`}
              stroke-width="2"
              stroke-dasharray={DASHES[at]?.join(' ')}
            />
          </svg>{' '}
          {name} <b>{summary}</b>
        </span>
      ))}
    </span>
  );
}

interface CanvasProps extends ChartProps {
  readonly times: readonly number[];
}

/** A canvas cannot use CSS variables, so the chart is redrawn when the theme changes. */
function Canvas({ lines, times, title, unit }: CanvasProps): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>(undefined);
  const names = lines.map(({ name }) => name).join();
  useEffect(() => {
    const element = place.current;
    if (element === null) return undefined;
    const draw = (): void => {
      const data = chart.current?.data ?? dataOf(times, lines);
      chart.current?.destroy();
      chart.current = new uPlot(optionsFor(element, lines, unit), data, element);
    };
    draw();
    const dark = matchMedia('(prefers-color-scheme: dark)');
    dark.addEventListener('change', draw);
    const resized = new ResizeObserver(() => {
      chart.current?.setSize({ width: element.clientWidth, height: HEIGHT });
    });
    resized.observe(element);
    return () => {
      dark.removeEventListener('change', draw);
      resized.disconnect();
      chart.current?.destroy();
      chart.current = undefined;
    };
  }, [names, unit, language.value, theme.value]);
  useEffect(() => chart.current?.setData(dataOf(times, lines)), [times, lines]);
  return <div ref={place} class="cluster-canvas" role="img" aria-label={title} />;
}

function dataOf(times: readonly number[], lines: readonly Line[]): uPlot.AlignedData {
  return [
    times.map((time) => time / MS_PER_S),
    ...lines.map(({ points }) => times.map((time) => points.get(time) ?? null)),
  ];
}

function optionsFor(element: HTMLElement, lines: readonly Line[], unit: string): uPlot.Options {
  const axis = {
    stroke: colourIn(element, '--dim'),
    grid: { stroke: colourIn(element, '--line'), width: 1 },
    ticks: { show: false },
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: ({ data: [times] }) => timeRangeOf(times) },
      y: { range: (_, __, most) => [0, Math.max(1, most * 1.1)] },
    },
    axes: [
      { ...axis, size: 28, space: TICK_PX, values: (_, ticks) => tickTexts(ticks) },
      {
        ...axis,
        size: 64,
        space: 24,
        values: (_, ticks) => ticks.map((tick) => `${tick} ${unit}`),
      },
    ],
    series: [
      {},
      ...COLOURS.slice(0, lines.length).map((colour, at) => ({
        stroke: colourIn(element, colour),
        width: 2,
        dash: DASHES[at] ?? [],
        ...(at === 0 && { fill: colourIn(element, '--info-wash') }),
        // Draw points too, or a value between two gaps would be invisible.
        points: { show: true, size: 3, fill: colourIn(element, colour) },
      })),
    ],
  };
}

/** Computes the range of the time axis. By default, uPlot stretches a single point over days. */
function timeRangeOf(times: ArrayLike<number>): [number, number] {
  const last = times[times.length - 1] ?? Date.now() / MS_PER_S;
  return [Math.min(times[0] ?? last, last - MIN_S), last];
}

function tickTexts(ticks: readonly number[]): string[] {
  const length = ticks.every((seconds) => seconds % S_PER_MINUTE === 0)
    ? 'HH:MM'.length
    : undefined;
  return ticks.map((seconds) => timeText(seconds * MS_PER_S).slice(0, length));
}

/** Resolves a CSS colour for the canvas. `light-dark()` resolves only in a colour property. */
function colourIn(element: HTMLElement, name: string): string {
  element.style.color = `var(${name})`;
  const { color } = getComputedStyle(element);
  element.style.color = '';
  return color;
}
