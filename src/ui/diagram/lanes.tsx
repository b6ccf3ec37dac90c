/**
 * A sequence diagram: time runs downwards, and every message is an arrow. A list beside it repeats
 * the events as text. On narrow screens, that list is available only to screen readers.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Drawing } from './drawing.ts';
import { LaneHeads } from './lane-heads.tsx';
import { EventList } from './event-list.tsx';
import { type Layout, layoutOf } from './layout.ts';
import { DrawnLane, DrawnRow, RowBehind } from './marks.tsx';

const FIRST_WIDTH = 320;
/** Minimum width at which the notes column is shown beside the diagram. */
const WIDTH_FOR_NOTES = 620;
const NOTES_SHARE = 0.36;
const MAX_NOTES_WIDTH = 300;

export interface LanesProps extends Drawing {
  /** Accessible name of the diagram's event list. */
  readonly label: string;
  /** The highlighted row, which is scrolled into view. */
  readonly current?: number;
  /** Callback for selecting a row. If set, the rows become buttons. */
  readonly onSelect?: (row: number) => void;
  /** Number of leading rows that can be selected. Defaults to all. */
  readonly selectableRows?: number;
  /** Content shown below the last event, inside the scrolling area. */
  readonly children?: ComponentChildren;
}

export function Lanes(props: LanesProps): JSX.Element {
  const { children, current, events, label, lanes, onSelect, selectableRows = Infinity } = props;
  const frame = useRef<HTMLDivElement>(null);
  const width = useWidth(frame);
  const notes =
    width < WIDTH_FOR_NOTES ? 0 : Math.min(MAX_NOTES_WIDTH, Math.round(width * NOTES_SHARE));
  const layout = useMemo(
    () => layoutOf({ events, lanes }, width - notes),
    [events, lanes, width, notes],
  );
  useScrollTo(frame, layout, current);
  return (
    <div
      class={notes === 0 ? 'lanes' : 'lanes lanes-noted'}
      ref={frame}
      // With no buttons inside, the diagram itself must be focusable for keyboard scrolling.
      {...(onSelect === undefined && { tabIndex: 0, role: 'group', 'aria-label': label })}
    >
      <LaneHeads layout={layout} />
      <div class="lanes-body">
        <DrawnEvents layout={layout} current={current} />
        <EventList
          label={label}
          layout={layout}
          current={current}
          onSelect={onSelect}
          selectableRows={selectableRows}
        />
      </div>
      {children}
    </div>
  );
}

export function DrawnEvents(props: {
  readonly layout: Layout;
  readonly current: number | undefined;
}): JSX.Element {
  const { current, layout } = props;
  const { height, timesEnd, width } = layout;
  const rows = layout.rows.map((row, index) => ({
    row,
    width,
    timesEnd,
    tense: tenseOf(index, current),
  }));
  return (
    <svg class="lanes-drawing" width={width} height={height} aria-hidden="true">
      {rows.map((row, index) => (
        <RowBehind key={index} {...row} />
      ))}
      {layout.lanes.map((lane) => (
        <DrawnLane key={lane.name} lane={lane} />
      ))}
      {rows.map((row, index) => (
        <DrawnRow key={index} {...row} />
      ))}
    </svg>
  );
}

function tenseOf(row: number, current: number | undefined): 'past' | 'current' | 'future' {
  if (current === undefined || row < current) return 'past';
  return row === current ? 'current' : 'future';
}

function useWidth(frame: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(FIRST_WIDTH);
  useLayoutEffect(() => {
    const element = frame.current;
    if (element === null) return undefined;
    setWidth(element.clientWidth);
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return width;
}

/** Scrolls only the drawing, and never the page around it. */
function useScrollTo(
  frame: { readonly current: HTMLElement | null },
  layout: Layout,
  current: number | undefined,
): void {
  useLayoutEffect(() => {
    const row = current === undefined ? undefined : layout.rows[current];
    const element = frame.current;
    if (row === undefined || element === null) return;
    const room = element.clientHeight - ROOM_AROUND;
    const bottom = row.top + row.height + ROOM_AROUND;
    // Scroll the row to near the bottom edge, so that the events leading up to it stay visible.
    const isInView =
      row.top - ROOM_AROUND >= element.scrollTop && bottom <= element.scrollTop + room;
    if (!isInView) element.scrollTop = Math.min(row.top, bottom - room);
  }, [layout, current]);
}

/** Scroll margin that leaves space for the sticky lane names and a glimpse of the next rows. */
const ROOM_AROUND = 60;
