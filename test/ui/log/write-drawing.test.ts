import { expect, test } from 'vitest';
import {
  type DrawingTexts,
  tracedDrawing,
  untracedDrawing,
} from '../../../src/ui/log/write-drawing.ts';
import { traceInLink } from '../../../src/ui/log/write-trace.ts';
import type { Drawing } from '../../../src/ui/diagram/drawing.ts';

const TEXT: DrawingTexts = {
  client: 'client',
  replica: (id) => `R${id}`,
  request: 'request',
  forward: 'forward',
  propose: (slot) => `propose ${slot}`,
  accept: (ballot, slot) => `accept(${ballot}, ${slot})`,
  accepted: 'accepted',
  synced: (ms) => `${ms} held`,
  network: (ms) => `${ms} on the way`,
  quorum: 'quorum',
  chosen: 'chosen',
  applied: 'applied',
  counted: 'counted',
  couldRespond: 'could respond',
  result: 'result',
  response: 'response',
  later: 'late',
};

/** The example of docs/internals/write-path.md. */
const TRACE = {
  slot: 9,
  epoch: 1,
  ballot: { round: 4, leader: 1 },
  commands: 1,
  proposedAtMs: 0.071,
  syncMs: 0.983,
  accepted: [
    { id: 1, atMs: 1.163, heldMs: 1.05 },
    { id: 3, atMs: 1.675, heldMs: 0.951, networkMs: 0.653 },
  ],
  chosenAtMs: 1.681,
  appliedAtMs: 1.739,
};

/** One line for each event: who sent it, where it happened, and when. */
function linesOf({ events }: Drawing): readonly string[] {
  return events.map(({ from, on, text, time }) => {
    return [from === undefined ? on : `${from} > ${on}`, text, time].filter(Boolean).join(': ');
  });
}

test('draws a write as the leader measured it', () => {
  const drawing = tracedDrawing(TRACE, [2], TEXT);
  expect(drawing.lanes.map(({ name }) => name)).toEqual(['client', 'R1', 'R2', 'R3']);
  expect(linesOf(drawing)).toEqual([
    'client: request',
    'client > R1: request: 0.00 ms',
    'R1: propose 9: 0.07 ms',
    'R1 > R3: accept(4.1, 9)',
    'R1 > R2: accept(4.1, 9)',
    'R1: accepted: 1.16 ms',
    'R3 > R1: accepted: 1.68 ms',
    'R1: quorum: 1.68 ms',
    'R1: applied: 1.74 ms',
    'R1 > client: response',
    'R2 > R1: accepted',
  ]);
});

test('draws the way through a follower, which forwarded the write', () => {
  const forwarded = { by: 2, waitedMs: 0.052, roundTripMs: 2.397 };
  const drawing = tracedDrawing({ ...TRACE, forwarded }, [], TEXT);
  expect(linesOf(drawing).slice(0, 3)).toEqual([
    'client: request',
    'client > R2: request',
    'R2 > R1: forward: 0.00 ms',
  ]);
  expect(drawing.lanes).toHaveLength(4);
  expect(linesOf(drawing).slice(-2)).toEqual(['R1 > R2: result', 'R2 > client: response']);
});

/** A write at R2, which counted the votes itself. The way to the leader takes 0.3 ms. */
function countedAfter(afterMs: number, from = [1, 2]) {
  const forwarded = { by: 2, waitedMs: 0, roundTripMs: 2.339, learned: { afterMs, from } };
  return { ...TRACE, forwarded };
}

test.each([0.1, 1.8])('draws a follower that knew before the leader, after %f ms', (afterMs) => {
  const drawing = tracedDrawing(countedAfter(afterMs), [], TEXT);
  expect(linesOf(drawing).slice(5)).toEqual([
    'R1 > R2: accept(4.1, 9)',
    'R1: accepted: 1.16 ms',
    'R1 > R2: accepted',
    'R2: counted',
    'R2: could respond',
    'R3 > R1: accepted: 1.68 ms',
    'R1: quorum: 1.68 ms',
    'R1: applied: 1.74 ms',
    'R1 > R2: result',
    'R2 > client: response',
  ]);
  expect(drawing.events.filter(({ mark }) => mark)).toMatchObject([{ on: 'R2' }]);
});

test('a follower that knew after the leader got each vote from where it was given', () => {
  const drawing = tracedDrawing(countedAfter(2.2, [1, 2, 4]), [], TEXT);
  const votes = drawing.events.filter(({ on, text }) => on === 'R2' && text === 'accepted');
  expect(votes.map(({ sentAt = 0 }) => linesOf(drawing)[sentAt])).toEqual([
    'R1: accepted: 1.16 ms',
    'R1 > R4: accept(4.1, 9)',
  ]);
  expect(drawing.events.filter(({ mark }) => mark)).toMatchObject([{ on: 'R1' }]);
});

test('a link keeps the votes that a follower counted, unless they are damaged', () => {
  const text = JSON.stringify(countedAfter(2));
  expect(traceInLink(text, 9)).toEqual(countedAfter(2));
  expect(traceInLink(text.replace('[1,2]', '1'), 9)).toBeUndefined();
});

test('every message leaves in a row above the one in which it arrives', () => {
  const { events } = tracedDrawing(TRACE, [2], TEXT);
  const sent = events.map(({ sentAt }, row) => sentAt === undefined || sentAt < row);
  expect(sent.every(Boolean)).toBe(true);
});

test('invents no times for a write that nobody measured', () => {
  const command = { type: 'noop', timeMs: 0, commands: [] } as const;
  const { slot, epoch, ballot } = TRACE;
  const found = { slot, epoch, ballot, state: 'applied', acceptedBy: [3, 1], command } as const;
  const drawing = untracedDrawing(found, TEXT);
  expect(drawing.events.every(({ time }) => time === undefined)).toBe(true);
  expect(linesOf(drawing)).toEqual([
    'R1: propose 9',
    'R1 > R3: accept(4.1, 9)',
    'R3 > R1: accepted',
    'R1: quorum',
  ]);
});

test('a link with a trace of another slot, or with half of one, has none', () => {
  const text = JSON.stringify(TRACE);
  expect(traceInLink(text, 9)?.slot).toBe(9);
  expect(traceInLink(text, 8)).toBeUndefined();
  expect(traceInLink(text.slice(0, 50), 9)).toBeUndefined();
  expect(traceInLink(text.replace('0.983', '"x"'), 9)).toBeUndefined();
  expect(traceInLink(null, 9)).toBeUndefined();
});
