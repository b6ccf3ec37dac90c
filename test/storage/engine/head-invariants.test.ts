import { expect, test } from 'vitest';
import { assertNextHead } from '../../../src/storage/engine/head-invariants.ts';
import { emptyHead, type Head } from '../../../src/storage/engine/head.ts';
import { IDENTITY } from '../records.ts';

const DEAD = { place: 0, length: 10, liveBytes: 0, lastRevision: 0, lastSuperseded: 0 };
const HISTORY = { ...DEAD, place: 10, lastSuperseded: 1 };
const LIVE = { ...DEAD, place: 20, liveBytes: 5 };
const REPLAYED = { ...DEAD, place: 30 };
const all = [DEAD, HISTORY, LIVE, REPLAYED];
const checkpoint = { number: 1, from: 30, bytes: 1 };
const BEFORE: Head = { ...emptyHead(IDENTITY), end: 40, segments: all, checkpoint };

function follow(change: Partial<Head>): void {
  assertNextHead(BEFORE, { ...BEFORE, ...change }, { all, written: 40 });
}

test('a head may drop a dead segment', () => {
  expect(() => follow({ segments: [HISTORY, LIVE, REPLAYED] })).not.toThrow();
});

test.each<[string, Partial<Head>]>([
  ['F1: a head names only durable records', { end: 41 }],
  ['F1: segments ascend', { segments: all.toReversed() }],
  ['F2: the checkpoint never goes back', { checkpoint: { ...checkpoint, from: 20 } }],
  ['F3: a head names all that a start replays', { segments: [HISTORY, LIVE] }],
  ['F4: nothing lives in a dropped segment', { segments: [HISTORY, REPLAYED] }],
  ['F4: no history is in a dropped segment', { segments: [LIVE, REPLAYED] }],
])('%s', (invariant, change) => {
  expect(() => follow(change)).toThrow(invariant);
});
