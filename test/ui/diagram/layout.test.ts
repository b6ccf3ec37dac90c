import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { DrawnEvent, Drawing } from '../../../src/ui/diagram/drawing.ts';
import {
  FONT_SIZE,
  type Layout,
  layoutOf,
  type PlacedText,
} from '../../../src/ui/diagram/layout.ts';
import { tracksOf } from '../../../src/ui/diagram/tracks.ts';

const LANES = ['P1', 'P2', 'A1', 'A2', 'A3', 'L1'].map((name) => ({ name }));
const DESCENT = 3;

interface Box {
  readonly text: string;
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

function boxOf({ text, width, x, y }: PlacedText): Box {
  return { text, left: x, right: x + width, top: y - FONT_SIZE + DESCENT, bottom: y + DESCENT };
}

function boxesOf(layout: Layout): readonly Box[] {
  return layout.rows
    .flatMap(({ banner, label, reason }) => [label, reason, banner?.text])
    .filter((text) => text !== undefined)
    .map(boxOf);
}

function isOverlapping(a: Box, b: Box): boolean {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

const lane = fc.constantFrom(...LANES.map(({ name }) => name));
const words = fc.constantFrom(
  'prepare(4)',
  "promise(3, accepted (2, 'dog'))",
  'P1 提议“猫”，只联系 A1 和 A2',
  'A2 restarts, and still knows what it promised and what it accepted',
);
const anyEvent = fc.record(
  {
    on: lane,
    text: words,
    from: lane,
    sentAt: fc.nat(30),
    end: fc.constantFrom('refused', 'lost', 'under way'),
    reason: words,
    mark: fc.record({ kind: fc.constantFrom('chosen', 'learned', 'alarm'), text: words }),
    time: fc.constantFrom('0.4 ms', '1204.5 ms'),
  },
  { requiredKeys: ['on', 'text'] },
);

describe('the layout of a drawing', () => {
  it('never puts a text over another one, or outside', () => {
    fc.assert(
      fc.property(
        fc.array(anyEvent, { maxLength: 30 }),
        fc.integer({ min: 280, max: 1200 }),
        (events, width) => {
          const boxes = boxesOf(layoutOf({ lanes: LANES, events }, width));
          const overlaps = boxes.flatMap((a, index) =>
            boxes.slice(index + 1).filter((b) => isOverlapping(a, b)),
          );
          expect(overlaps).toEqual([]);
          expect(boxes.filter(({ left, right }) => left < 0 || right > width)).toEqual([]);
        },
      ),
    );
  });

  it('leads a message from the row in which it was sent to the one in which it arrived', () => {
    const events: DrawnEvent[] = [
      { on: 'P1', text: "P1 proposes 'cat'" },
      { from: 'P1', on: 'A1', sentAt: 0, text: 'prepare(1)' },
      { from: 'P1', on: 'A2', sentAt: 0, text: 'prepare(1)' },
    ];
    const { lanes, rows } = layoutOf({ lanes: LANES, events }, 600);
    const [sent, , arrived] = rows;
    expect(arrived?.wire?.waits).toMatch(new RegExp(`^M${lanes[0]?.x} ${sent?.y}Q`));
    expect(arrived?.wire?.crosses).toMatch(new RegExp(`H${(lanes[3]?.x ?? 0) - 3}$`));
    expect(rows.map(({ top }) => top)).toEqual([0, 36, 72]);
  });

  it('ends a lost message half-way, and draws no arrow for a message to oneself', () => {
    const events: DrawnEvent[] = [
      { from: 'P1', on: 'P2', text: 'lost', end: 'lost' },
      { from: 'P1', on: 'P1', text: 'to oneself' },
    ];
    const { lanes, rows } = layoutOf({ lanes: LANES, events }, 600);
    expect(rows[0]?.wire?.x).toBeLessThan(lanes[1]?.x ?? 0);
    expect(rows[1]?.wire).toBeUndefined();
  });

  it('shows from when to when a process was down', () => {
    const events: DrawnEvent[] = [
      { on: 'A1', text: 'crash', becomes: 'down' },
      { on: 'P1', text: 'propose' },
      { on: 'A1', text: 'restart', becomes: 'up' },
    ];
    const { lanes } = layoutOf({ lanes: LANES, events }, 600);
    expect(lanes[2]?.spans.map(({ state }) => state)).toEqual(['up', 'down', 'up']);
    expect(lanes[0]?.spans).toEqual([{ state: 'up', top: 0, bottom: 108 }]);
  });

  it('puts neighbouring lanes of one kind under one heading', () => {
    const lanes = ['P1', 'A1', 'A2', 'A3'].map((name) => ({ name, group: name.slice(0, 1) }));
    const { groups } = layoutOf({ lanes, events: [] }, 333);
    expect(groups.map(({ name }) => name)).toEqual(['P', 'A']);
    expect(groups[1]?.right).toBeCloseTo(333);
  });
});

describe('the tracks beside a lane', () => {
  it('are shared by the messages of one event, and only by these', () => {
    const drawing: Drawing = {
      lanes: LANES,
      events: [
        { on: 'P1', text: 'propose' },
        { from: 'P1', on: 'A1', sentAt: 0, text: 'prepare(1)' },
        { on: 'P1', text: 'propose again' },
        { from: 'P1', on: 'A2', sentAt: 2, text: 'prepare(2)' },
        { from: 'P1', on: 'A3', sentAt: 0, text: 'prepare(1)' },
        { on: 'P1', text: 'and again' },
        { from: 'P1', on: 'A1', sentAt: 5, text: 'prepare(3)' },
      ],
    };
    expect(tracksOf(drawing)).toEqual([0, 0, 0, 1, 0, 0, 0]);
  });
});
