/** The table of the measure `width`, with the worst ratio of CPU times first. */
import { median } from '../latency.ts';
import { figureText, ratioText } from '../load-table.ts';
import { table } from '../markdown.ts';

/** Of one call. `NaN` if it failed. */
export interface Cost {
  /** The CPU time of all replicas. */
  readonly serversMs: number;
  /** The CPU time of the program, or of the benchmark's own process. */
  readonly callerMs: number;
  readonly timeMs: number;
}

export interface WidthRow {
  readonly row: string;
  /** One for each round. */
  readonly own: readonly Cost[];
  /** The row is compared with the sum of these. */
  readonly rivals: readonly { readonly name: string; readonly costs: readonly Cost[] }[];
}

type Figure = (cost: Cost) => number;

const CPU: Figure = ({ callerMs, serversMs }) => callerMs + serversMs;
const FIGURES: readonly Figure[] = [CPU, ({ serversMs }) => serversMs, ({ timeMs }) => timeMs];

export function isWidthFailed({ own, rivals }: WidthRow): boolean {
  return [...own, ...rivals.flatMap(({ costs }) => costs)].map(CPU).some(Number.isNaN);
}

export function widthText(rows: readonly WidthRow[]): string {
  const header = ['job: interface', 'beside', 'CPU, ms', 'ratio', 'at the replicas', 'ratio'];
  const sorted = rows.toSorted((a, b) => rankOf(b) - rankOf(a));
  return table([...header, 'time, ms', 'ratio'], sorted.map(cellsOf));
}

function rankOf(row: WidthRow): number {
  if (isWidthFailed(row)) return Number.MAX_VALUE;
  return row.rivals.length === 0 ? 0 : ratioOf(row, CPU);
}

export function cellsOf(row: WidthRow): readonly string[] {
  const beside = row.rivals.map(({ name }) => name).join(' + ') || '-';
  const cells = FIGURES.flatMap((figure) => {
    if (isWidthFailed(row)) return ['FAILED', '-'];
    const own = figureText(median(row.own.map(figure)));
    if (row.rivals.length === 0) return [own, '-'];
    const rival = figureText(median(rivalFigures(row, figure)));
    return [`${own} / ${rival}`, ratioText(ratioOf(row, figure))];
  });
  return [row.row, beside, ...cells];
}

function rivalFigures({ own, rivals }: WidthRow, figure: Figure): readonly number[] {
  return own.map((_, round) =>
    rivals.flatMap(({ costs }) => costs[round] ?? []).reduce((sum, one) => sum + figure(one), 0),
  );
}

function ratioOf(row: WidthRow, figure: Figure): number {
  const others = rivalFigures(row, figure);
  return median(row.own.map((cost, round) => figure(cost) / (others[round] ?? Number.NaN)));
}
