/** The pointer and the wheel on a chart: hover, click, pan, and zoom. */
import type { Signal } from '@preact/signals';
import type uPlot from 'uplot';
import type { View } from '../view.ts';
import type { ChartSpec, Point } from './chart-spec.ts';

/** How far the pointer may miss something, or move during a click. */
export const REACH_PX = 4;
const ZOOM_PER_WHEEL_PX = 0.0016;

export type Hover = Point & Pick<MouseEvent, 'clientX' | 'clientY'>;

interface Target {
  readonly view: View;
  readonly chart: ChartSpec;
  readonly hover: Signal<Hover | undefined>;
}

interface Drag {
  readonly fromX: number;
  /** Whether it marks the span to show. Otherwise it pans. */
  readonly isMarking: boolean;
  lastX: number;
}

export function followPointer(plot: uPlot, { view, chart, hover }: Target): void {
  const { over } = plot;
  const usAt = (x: number) => plot.posToVal(x, 'x');
  const pointOf = ({ offsetX, offsetY, clientX, clientY }: MouseEvent): Hover => {
    return { us: usAt(offsetX), y: offsetY, usPerPx: usAt(1) - usAt(0), clientX, clientY };
  };
  const mark = (left: number, width: number) =>
    plot.setSelect({ left, width, top: 0, height: width === 0 ? 0 : chart.height });
  let drag: Drag | undefined;

  over.addEventListener('pointerdown', (event) => {
    if (event.button !== 0) return;
    over.setPointerCapture(event.pointerId);
    hover.value = undefined;
    const isOutside = Math.abs(usAt(event.offsetX) - view.middleUs) > view.lengthUs / 2;
    const isMarking = event.shiftKey || (chart.isOverview === true && (view.isWhole || isOutside));
    drag = { fromX: event.offsetX, lastX: event.offsetX, isMarking };
  });
  over.addEventListener('pointermove', (event) => {
    const x = event.offsetX;
    if (drag === undefined) hover.value = pointOf(event);
    else if (drag.lastX !== drag.fromX || Math.abs(x - drag.fromX) >= REACH_PX) {
      if (drag.isMarking) mark(Math.min(drag.fromX, x), Math.abs(x - drag.fromX));
      else view.pan((usAt(x) - usAt(drag.lastX)) * (chart.isOverview ? 1 : -1));
      drag.lastX = x;
    }
  });
  over.addEventListener('pointerup', (event) => {
    if (drag === undefined) return;
    const [fromUs, toUs] = [usAt(drag.fromX), usAt(drag.lastX)];
    if (drag.lastX === drag.fromX) chart.onClick?.(pointOf(event));
    else if (drag.isMarking) view.center((fromUs + toUs) / 2, Math.abs(toUs - fromUs));
  });
  over.addEventListener('lostpointercapture', () => {
    drag = undefined;
    mark(0, 0);
  });
  over.addEventListener('pointerleave', () => (hover.value = undefined));

  // Without Ctrl the wheel zooms only after a click on the chart, so that the page still scrolls.
  over.addEventListener('wheel', (event) => {
    const { deltaX, deltaY, ctrlKey, metaKey, shiftKey } = event;
    const hasFocus = document.activeElement?.id === chart.id;
    if (shiftKey || Math.abs(deltaX) > Math.abs(deltaY)) {
      view.pan(usAt(deltaX === 0 ? deltaY : deltaX) - usAt(0));
    } else if (ctrlKey || metaKey || (hasFocus && !(view.isWhole && deltaY > 0))) {
      view.zoom(Math.exp(deltaY * ZOOM_PER_WHEEL_PX), usAt(event.offsetX));
    } else return;
    event.preventDefault();
  });
}
