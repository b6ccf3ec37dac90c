/** Computes the positions of machines in a picture, and of messages travelling between them. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Places {
  readonly height: number;
  readonly of: ReadonlyMap<string, Point>;
}

export const WIDTH = 420;
export const MACHINE_RADIUS = 28;
export const BOX_HEIGHT = 54;

const RING_RADIUS = 138;
/** Vertical margin that leaves space for the logs of the top and bottom machines. */
const RING_MARGIN = 66;
const CORNER_MARGIN = 76;
const ROW_DISTANCE = 150;
const LAST_ROW_DISTANCE = 108;
/** Messages keep to the right of their link, so that requests and replies do not overlap. */
const KEEP_RIGHT = 6;

export function ringOf(names: readonly string[]): Places {
  const radius = names.length > 3 ? RING_RADIUS : 0.9 * RING_RADIUS;
  // Four form a square. In a diamond, the logs of the outer two would not fit into the picture.
  const first = names.length === 4 ? -Math.PI / 4 : 0;
  const points = names.map((name, index) => {
    const angle = first + (2 * Math.PI * index) / names.length;
    const y = RING_MARGIN + radius * (Math.cos(first) - Math.cos(angle));
    return [name, { x: WIDTH / 2 + RING_RADIUS * Math.sin(angle), y }] as const;
  });
  return { of: new Map(points), height: Math.max(...points.map(([, { y }]) => y)) + RING_MARGIN };
}

/** Adds a box in the top right corner, which a ring of three leaves free. */
export function withCorner({ height, of }: Places, name: string): Places {
  return { height, of: new Map(of).set(name, { x: WIDTH - CORNER_MARGIN, y: RING_MARGIN }) };
}

export function rowsOf(rows: readonly (readonly string[])[]): Places {
  const top = BOX_HEIGHT / 2 + 8;
  const heights = [top, top + ROW_DISTANCE, top + ROW_DISTANCE + LAST_ROW_DISTANCE];
  const points = rows.flatMap((names, row) =>
    names.map((name, index) => {
      return [name, { x: (WIDTH * (index + 0.5)) / names.length, y: heights[row] ?? 0 }] as const;
    }),
  );
  return { of: new Map(points), height: (heights[rows.length - 1] ?? 0) + top };
}

/** Interpolates a message's position, from the sender's centre (0) to the receiver's (1). */
export function between(from: Point, to: Point, share: number): Point {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const aside = KEEP_RIGHT / Math.hypot(dx, dy);
  return { x: from.x + share * dx - aside * dy, y: from.y + share * dy + aside * dx };
}
