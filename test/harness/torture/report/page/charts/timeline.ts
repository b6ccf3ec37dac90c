/** All operations, with one row per process, and the faults in lanes above them. */
import { PALETTE } from '../palette.ts';
import { operationsNear, overlapping, type Operation, type Row, type Run } from '../run.ts';
import { faultLanes } from '../statistics.ts';
import { clockText, operationFacts, operationText, type Fact } from '../texts.ts';
import type { View } from '../view.ts';
import { laneLayout, type ChartSpec, type Point } from './chart-spec.ts';
import { cross, diamond, hatch, type Box, type Pen } from './pen.ts';
import { REACH_PX } from './pointer.ts';

const FAULT_PX = 16;
const HEADING_PX = 22;
/** The shapes of narrower operations could not be distinguished. */
const MIN_SHAPE_PX = 4;
const MIN_LABEL_HEIGHT_PX = 12;
/** Where a linked row appears, as a share of the window's height. */
const EYE_LEVEL = 0.45;
const LEGEND = [
  { swatch: 'ok', name: 'ok' },
  { swatch: 'failed', name: 'failed: had no effect' },
  { swatch: 'unknown', name: 'unknown: may still take effect later' },
  { swatch: 'finding', name: 'finding of a check' },
  { swatch: 'fault', name: 'during a fault' },
];

interface Lane {
  readonly row: Row;
  readonly top: number;
  readonly height: number;
  readonly hasHeading: boolean;
}

export function timelineChart(view: View): ChartSpec & { scrollTo: (row?: Row) => void } {
  const { run } = view;
  const faults = faultLanes(run);
  const rowPx = run.rows.length <= 24 ? 18 : run.rows.length <= 60 ? 14 : 10;
  let bottom = new Set(faults).size * FAULT_PX;
  const lanes = run.rows.map((row, index): Lane => {
    const hasHeading = row.workload !== run.rows[index - 1]?.workload;
    bottom += rowPx + (hasHeading ? HEADING_PX : 0);
    return { row, top: bottom - rowPx + 1, height: rowPx - 2, hasHeading };
  });
  const labels = lanes.map(({ row, top, height }) => ({
    y: top + height / 2,
    label: `${row.process}`,
  }));
  const near = ({ us, y, usPerPx }: Point): readonly Operation[] => {
    const lane = lanes.find(({ top }) => y >= top - 1 && y < top - 1 + rowPx);
    return lane === undefined ? [] : operationsNear(run, lane.row, us, REACH_PX * usPerPx);
  };
  return {
    id: 'timeline',
    title: 'Operations',
    subtitle: 'By process; the selected one is described below',
    legend: LEGEND,
    hasTimeOnTop: true,
    ...laneLayout(bottom + 4, labels),
    draw(pen) {
      drawFaults(pen, run, faults);
      for (const lane of lanes) drawLane(pen, lane);
      for (const operation of run.marked) drawFlag(pen, boxOf(pen, operation, lanes));
      const selected = view.selected.value;
      if (selected !== undefined) drawSelection(pen, boxOf(pen, selected, lanes));
    },
    describe(point) {
      const [operation, ...others] = near(point);
      if (operation === undefined) return { title: clockText(point.us, point.usPerPx), facts: [] };
      const facts: Fact[] = [...operationFacts(operation)];
      if (run.marked.has(operation)) facts.unshift(['Finding', 'reported by a check']);
      if (others.length > 0)
        facts.push(['', `and ${others.length} more here; zoom in to see them`]);
      return { title: operationText(operation), facts };
    },
    onClick: (point) => (view.selected.value = near(point)[0]),
    scrollTo(row) {
      const { top = 0 } = document.getElementById('timeline')?.getBoundingClientRect() ?? {};
      const y = lanes.find((lane) => lane.row === row)?.top ?? 0;
      scrollBy({ top: top + y - innerHeight * EYE_LEVEL });
    },
  };
}

function boxOf(pen: Pen, { row, beginUs, endUs }: Operation, lanes: readonly Lane[]): Box {
  const { top = 0, height = 0 } = lanes.find((lane) => lane.row === row) ?? {};
  return pen.box(beginUs, endUs, top, height);
}

function drawFaults(pen: Pen, { faults, endUs }: Run, lanes: readonly number[]): void {
  for (const [index, fault] of faults.entries()) {
    const top = (lanes[index] ?? 0) * FAULT_PX;
    const box = pen.box(fault.beginUs, fault.endUs ?? endUs, top, FAULT_PX - 2);
    const isMomentary = fault.beginUs === fault.endUs;
    pen.paint(isMomentary ? diamond(box.x, top + box.height / 2, 6) : box, PALETTE.faultBar);
    pen.label(`${fault.fault} ${fault.text}`, box, PALETTE.onColour);
  }
}

/**
 * Narrow operations become strips: failed at the top, ok in the middle, unknown at the bottom. Each
 * pixel of a strip is drawn once, however many operations it stands for.
 */
function drawLane(pen: Pen, { row, top, height, hasHeading }: Lane): void {
  if (hasHeading) {
    const heading = { x: 0, y: top - HEADING_PX + 2, width: pen.width, height: HEADING_PX - 4 };
    pen.paint({ ...heading, height: 1 }, PALETTE.line);
    pen.label(row.workload, heading);
  }
  const third = Math.floor(height / 3);
  const unknown = {
    y: top + height - third,
    height: third,
    width: 3,
    ink: PALETTE.unknown,
    freeX: 0,
  };
  const strips = {
    ok: { y: top + third, height: height - 2 * third, width: 1, ink: PALETTE.ok, freeX: 0 },
    failed: { y: top, height: third, width: 2, ink: PALETTE.failed, freeX: 0 },
    unknown,
    open: unknown,
  };
  for (const operation of overlapping(row, pen.span)) {
    const box = pen.box(operation.beginUs, operation.endUs, top, height);
    const strip = strips[operation.outcome];
    if (box.width >= MIN_SHAPE_PX) drawOperation(pen, operation, box);
    else if (box.x >= strip.freeX) {
      const [x, width] = [Math.floor(box.x), Math.max(Math.floor(box.width), strip.width)];
      pen.paint({ x, y: strip.y, width, height: strip.height }, strip.ink);
      strip.freeX = x + width;
    }
  }
}

/** Ok is full, failed is hollow with a cross, and unknown is hatched and points to the right. */
function drawOperation(pen: Pen, operation: Operation, box: Box): void {
  const { x, y, width, height } = box;
  const hasLabel = height >= MIN_LABEL_HEIGHT_PX;
  if (operation.outcome === 'ok') {
    pen.paint({ x, y: y + 1, width: width - 0.5, height: height - 2 }, PALETTE.ok);
    if (hasLabel) pen.label(operationText(operation), box, PALETTE.onColour);
    return;
  }
  if (operation.outcome === 'failed') {
    const radius = Math.min(width, height) / 2;
    pen.stroke(box, PALETTE.failed);
    pen.stroke(cross(x + radius, y + radius, radius - 2), PALETTE.failed);
  } else {
    const arrow = `M${x} ${y}h${width}l5 ${height / 2}l-5 ${height / 2}H${x}z`;
    pen.paint(arrow, hatch(PALETTE.unknown));
    pen.stroke(arrow, PALETTE.unknown);
  }
  if (hasLabel)
    pen.label(operationText(operation), { x: x + height, y, width: width - height, height });
}

function drawFlag(pen: Pen, box: Box): void {
  pen.stroke(box, PALETTE.finding, 2);
  pen.paint(`M${box.x - 1} ${box.y}v-8l9 4z`, PALETTE.finding);
}

function drawSelection(pen: Pen, { x, y, width, height }: Box): void {
  const around = { x: x - 2, y: y - 1, width: width + 4, height: height + 2 };
  pen.stroke(around, PALETTE.card, 5);
  pen.stroke(around, PALETTE.text, 2.5);
}
