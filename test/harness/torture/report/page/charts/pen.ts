/** Draws into the plot of a uPlot, in px from its top left corner. Shapes are SVG paths. */
import uPlot from 'uplot';
import { PALETTE, type Shades } from '../palette.ts';
import type { Span } from '../span.ts';
import { colour } from '../theme.tsx';

export const FONT = '11px system-ui, sans-serif';
/** Times outside of the plot end this far from it, so that coordinates stay small. */
const OUTSIDE_PX = 20;
const MIN_LABEL_PX = 30;

const hatches = new Map<string, CanvasPattern | string>();

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** A colour of the theme, or what `hatch` returns. */
type Ink = Shades | CanvasPattern | string;

export class Pen {
  readonly span: Span;
  readonly width: number;
  readonly height: number;
  readonly #plot: uPlot;

  static use(plot: uPlot, draw: (pen: Pen) => void): void {
    const { ctx, bbox } = plot;
    const pen = new Pen(plot);
    ctx.save();
    ctx.setTransform(uPlot.pxRatio, 0, 0, uPlot.pxRatio, bbox.left, bbox.top);
    ctx.clip(pathOf({ x: 0, y: 0, width: pen.width, height: pen.height }));
    ctx.setLineDash([]);
    Object.assign(ctx, { font: FONT, textAlign: 'left', textBaseline: 'middle' });
    draw(pen);
    ctx.restore();
  }

  private constructor(plot: uPlot) {
    this.#plot = plot;
    this.span = { fromUs: plot.scales['x']?.min ?? 0, toUs: plot.scales['x']?.max ?? 1 };
    this.width = plot.bbox.width / uPlot.pxRatio;
    this.height = plot.bbox.height / uPlot.pxRatio;
  }

  x(us: number): number {
    const x = ((us - this.span.fromUs) / (this.span.toUs - this.span.fromUs)) * this.width;
    return Math.min(Math.max(x, -OUTSIDE_PX), this.width + OUTSIDE_PX);
  }

  y(value: number): number {
    return this.#plot.valToPos(value, 'y');
  }

  box(fromUs: number, toUs: number, y: number, height: number): Box {
    const x = this.x(fromUs);
    return { x, y, width: Math.max(this.x(toUs) - x, 1.5), height };
  }

  paint(shape: Box | string, ink: Ink): void {
    const { ctx } = this.#plot;
    ctx.fillStyle = styleOf(ink);
    if (typeof shape === 'string') ctx.fill(pathOf(shape));
    else ctx.fillRect(shape.x, shape.y, shape.width, shape.height);
  }

  stroke(shape: Box | string, ink: Ink, lineWidth = 1.5): void {
    const { ctx } = this.#plot;
    Object.assign(ctx, { strokeStyle: styleOf(ink), lineWidth });
    ctx.stroke(pathOf(shape));
  }

  /** Writes what fits into the visible part of the box. Without an ink, on a background. */
  label(text: string, { x, y, width, height }: Box, ink?: Shades): void {
    const { ctx } = this.#plot;
    const left = Math.max(x, 0) + 4;
    const room = Math.min(x + width, this.width) - left - 4;
    if (room < MIN_LABEL_PX) return;
    const needed = ctx.measureText(text).width;
    const shown = needed <= room ? text : `${text.slice(0, (text.length * room) / needed - 1)}…`;
    const background = { x: left - 2, y: y + 2, width: Math.min(needed, room) + 4 };
    if (ink === undefined) this.paint({ ...background, height: height - 4 }, PALETTE.card);
    ctx.fillStyle = colour(ink ?? PALETTE.text);
    ctx.fillText(shown, left, y + height / 2 + 1, room);
  }
}

function styleOf(ink: Ink): CanvasPattern | string {
  return typeof ink === 'string' || ink instanceof CanvasPattern ? ink : colour(ink);
}

function pathOf(shape: Box | string): Path2D {
  if (typeof shape === 'string') return new Path2D(shape);
  const path = new Path2D();
  path.rect(shape.x, shape.y, shape.width, shape.height);
  return path;
}

export function cross(x: number, y: number, radius: number): string {
  const size = 2 * radius;
  return `M${x - radius} ${y - radius}l${size} ${size}m0 ${-size}l${-size} ${size}`;
}

export function diamond(x: number, y: number, radius: number): string {
  return `M${x} ${y - radius}L${x + radius} ${y}L${x} ${y + radius}L${x - radius} ${y}z`;
}

/** Slanted lines, for what is unknown or undecided. */
export function hatch(shades: Shades): CanvasPattern | string {
  const ink = colour(shades);
  const tile = hatches.has(ink) ? null : new OffscreenCanvas(6, 6).getContext('2d');
  if (tile !== null) {
    Object.assign(tile, { strokeStyle: ink, lineWidth: 2 });
    tile.stroke(new Path2D('M-1 1L1 -1M-1 7L7 -1M5 7L7 5'));
    hatches.set(ink, tile.createPattern(tile.canvas, 'repeat') ?? ink);
  }
  return hatches.get(ink) ?? ink;
}
