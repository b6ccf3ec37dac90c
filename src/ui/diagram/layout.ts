/**
 * Computes the layout of a sequence diagram, as a pure function of the diagram and its width.
 *
 * Every event has its own row, and its labels stay within that row, so labels never overlap.
 * A message's arrow leaves the sender's lane, runs alongside it while the message is in flight,
 * and crosses to the receiver in the row in which it arrives:
 *
 *      P1        A1        A2
 *      o         |         |
 *      |\        |         |
 *      | | prepare(1)      |
 *      | +------>|         |
 *      | |  prepare(1)     |
 *      | +---------------->|
 */
import type { DrawnEvent, Drawing, Mark } from './drawing.ts';
import { fitted, widthOf } from './text-width.ts';
import { tracksOf } from './tracks.ts';

export const FONT_SIZE = 12;
const ROW_HEIGHT = 36;
/** Extra height below a row that has a full-width banner. */
const BANNER_HEIGHT = 30;
const BANNER_TEXT_AT = 16;
/** Offset of a message's arrow from the top of its row. Leaves space for text above and below. */
const LINE_AT = 20;
const ABOVE_LINE = 5;
const BELOW_LINE = 13;
const ABOVE_DOT = 7;
const MIDDLE_OF_LETTERS = 4;
const BESIDE = 9;
const EDGE = 4;
const TIME_GAP = 10;
/** Gap between the tip of an arrow and the receiver's lane. */
const HEAD = 3;
const CORNER = 5;
const FIRST_TRACK = 7;
const TRACK_GAP = 4;

export interface PlacedText {
  readonly text: string;
  /** Coordinates of the text's left edge and baseline. */
  readonly x: number;
  readonly y: number;
  readonly width: number;
}

export interface PlacedRow {
  readonly event: DrawnEvent;
  readonly top: number;
  readonly height: number;
  /** The y coordinate of the message's arrow or the event's dot. */
  readonly y: number;
  /** The x coordinate of the event's lane. */
  readonly x: number;
  readonly label: PlacedText;
  readonly reason?: PlacedText;
  readonly wire?: Wire;
  readonly banner?: PlacedBanner;
}

export interface Wire {
  /** SVG paths: from the sender down to the arrival row, and from there across to the receiver. */
  readonly waits: string;
  readonly crosses: string;
  readonly isToTheRight: boolean;
  /** Where the arrow ends. */
  readonly x: number;
}

export interface PlacedBanner {
  readonly mark: Mark;
  readonly text: PlacedText;
  readonly top: number;
}

export interface PlacedLane {
  readonly name: string;
  readonly x: number;
  /** The periods in which the process is up, down or paused, top to bottom without gaps. */
  readonly spans: readonly LaneSpan[];
}

export interface LaneSpan {
  readonly state: 'up' | 'down' | 'paused';
  readonly top: number;
  readonly bottom: number;
}

export interface PlacedGroup {
  readonly name: string;
  readonly left: number;
  readonly right: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** Right edge of the timestamp column, or 0 if there is none. */
  readonly timesEnd: number;
  readonly lanes: readonly PlacedLane[];
  readonly groups: readonly PlacedGroup[];
  readonly rows: readonly PlacedRow[];
}

/** The shared geometry needed to position a row. */
interface Frame {
  readonly left: number;
  readonly width: number;
  readonly xs: ReadonlyMap<string, number>;
  readonly tops: readonly number[];
  readonly tracks: readonly number[];
  readonly laneGap: number;
}

export function layoutOf(drawing: Drawing, width: number): Layout {
  const { events, lanes } = drawing;
  const times = events.map(({ time }) => (time === undefined ? 0 : widthOf(time, FONT_SIZE)));
  const widest = times.reduce((most, time) => Math.max(most, time), 0);
  const timesEnd = widest === 0 ? 0 : widest + EDGE;
  const left = widest === 0 ? 0 : timesEnd + TIME_GAP;
  const laneGap = (width - left) / Math.max(1, lanes.length);
  const xs = new Map(lanes.map(({ name }, index) => [name, left + laneGap * (index + 0.5)]));
  const { height, tops } = stacked(events);
  const frame = { left, width, xs, tops, tracks: tracksOf(drawing), laneGap };
  return {
    width,
    height,
    timesEnd,
    lanes: lanes.map(({ name }) => ({
      name,
      x: xs.get(name) ?? 0,
      spans: spansOf(name, events, tops, height),
    })),
    groups: groupsOf(drawing, left, laneGap),
    rows: events.map((event, index) => rowOf(event, index, frame)),
  };
}

function stacked(events: readonly DrawnEvent[]): { height: number; tops: readonly number[] } {
  const tops: number[] = [];
  let height = 0;
  for (const event of events) {
    tops.push(height);
    height += heightOf(event);
  }
  return { height, tops };
}

function heightOf({ mark }: DrawnEvent): number {
  return isBanner(mark) ? ROW_HEIGHT + BANNER_HEIGHT : ROW_HEIGHT;
}

function isBanner(mark: Mark | undefined): mark is Mark {
  return mark !== undefined && mark.kind !== 'learned';
}

/** Groups adjacent lanes of the same kind under one heading. */
function groupsOf({ lanes }: Drawing, start: number, laneGap: number): readonly PlacedGroup[] {
  const groups: PlacedGroup[] = [];
  for (const [index, { group }] of lanes.entries()) {
    if (group === undefined) continue;
    const left = start + laneGap * index;
    const last = lanes[index - 1]?.group === group ? groups.pop() : undefined;
    groups.push({ name: group, left: last?.left ?? left, right: left + laneGap });
  }
  return groups;
}

function spansOf(
  name: string,
  events: readonly DrawnEvent[],
  tops: readonly number[],
  height: number,
): readonly LaneSpan[] {
  const spans: LaneSpan[] = [];
  let state: LaneSpan['state'] = 'up';
  let top = 0;
  for (const [index, event] of events.entries()) {
    if (event.on !== name || event.becomes === undefined || event.becomes === state) continue;
    const bottom = (tops[index] ?? 0) + LINE_AT;
    spans.push({ state, top, bottom });
    state = event.becomes;
    top = bottom;
  }
  return [...spans, { state, top, bottom: height }];
}

function rowOf(event: DrawnEvent, index: number, frame: Frame): PlacedRow {
  const top = frame.tops[index] ?? 0;
  const y = top + LINE_AT;
  const x = frame.xs.get(event.on) ?? frame.left;
  const wire = wireOf(event, index, y, frame);
  const small = event.mark?.kind === 'learned' ? event.mark.text : event.reason;
  const label =
    wire === undefined
      ? atDot(event.text, { x, y, isAbove: small !== undefined }, frame)
      : centred(event.text, (startOf(event, index, frame) + wire.x) / 2, y - ABOVE_LINE, frame);
  const banner = isBanner(event.mark) ? bannerOf(event.mark, top + ROW_HEIGHT, frame) : undefined;
  return {
    event,
    top,
    height: heightOf(event),
    y,
    x,
    label,
    ...(small !== undefined && { reason: centred(small, wire?.x ?? x, y + BELOW_LINE, frame) }),
    ...(wire !== undefined && { wire }),
    ...(banner !== undefined && { banner }),
  };
}

/** Centres a label on `middle`, shifting or truncating it to stay inside the diagram. */
function centred(text: string, middle: number, y: number, frame: Frame): PlacedText {
  const room = frame.width - frame.left - 2 * EDGE;
  const shown = fitted(text, FONT_SIZE, room);
  const width = widthOf(shown, FONT_SIZE);
  const last = frame.width - EDGE - width;
  const x = Math.max(frame.left + EDGE, Math.min(last, middle - width / 2));
  return { text: shown, x, y, width };
}

/** Places a label to the right of an event's dot if it fits, else to the left, else above. */
function atDot(
  text: string,
  dot: { readonly x: number; readonly y: number; readonly isAbove: boolean },
  frame: Frame,
): PlacedText {
  const width = widthOf(text, FONT_SIZE);
  const isRoomRight = dot.x + BESIDE + width <= frame.width - EDGE;
  const isRoomLeft = dot.x - BESIDE - width >= frame.left + EDGE;
  if (dot.isAbove || (!isRoomRight && !isRoomLeft)) {
    return centred(text, dot.x, dot.y - ABOVE_DOT, frame);
  }
  const x = isRoomRight ? dot.x + BESIDE : dot.x - BESIDE - width;
  return { text, x, y: dot.y + MIDDLE_OF_LETTERS, width };
}

function bannerOf(mark: Mark, top: number, frame: Frame): PlacedBanner {
  const middle = (frame.left + frame.width) / 2;
  return { mark, top, text: centred(mark.text, middle, top + BANNER_TEXT_AT, frame) };
}

/** The x coordinate where a message's arrow starts: on the sender's lane or a track beside it. */
function startOf({ from, on, sentAt }: DrawnEvent, index: number, frame: Frame): number {
  const x = frame.xs.get(from ?? on) ?? frame.left;
  if (sentAt === undefined || sentAt >= index) return x;
  const most = Math.max(0, Math.floor((frame.laneGap / 2 - FIRST_TRACK) / TRACK_GAP));
  const offset = FIRST_TRACK + ((frame.tracks[index] ?? 0) % (most + 1)) * TRACK_GAP;
  return (frame.xs.get(on) ?? 0) > x ? x + offset : x - offset;
}

function wireOf(event: DrawnEvent, index: number, y: number, frame: Frame): Wire | undefined {
  const { from, on, sentAt } = event;
  const sender = from === undefined ? undefined : frame.xs.get(from);
  const receiver = frame.xs.get(on);
  if (sender === undefined || receiver === undefined || from === on) return undefined;
  const isToTheRight = receiver > sender;
  const side = isToTheRight ? 1 : -1;
  const start = startOf(event, index, frame);
  const end = endOf(event, start, receiver) - side * HEAD;
  const sentFrom = sentAt === undefined || sentAt >= index ? undefined : frame.tops[sentAt];
  if (sentFrom === undefined) {
    return { waits: '', crosses: `M${sender} ${y}H${end}`, isToTheRight, x: end };
  }
  const sent = sentFrom + LINE_AT;
  const corner = side * CORNER;
  return {
    waits: `M${sender} ${sent}Q${start} ${sent + 2} ${start} ${sent + CORNER * 2}V${y - CORNER}`,
    crosses: `M${start} ${y - CORNER}Q${start} ${y} ${start + corner} ${y}H${end}`,
    isToTheRight,
    x: end,
  };
}

/** The x coordinate where an arrow ends. A lost message stops halfway. */
function endOf({ end }: DrawnEvent, start: number, receiver: number): number {
  return end === 'lost' ? (start + receiver) / 2 : receiver;
}
