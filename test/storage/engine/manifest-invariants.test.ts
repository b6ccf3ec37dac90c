import { expect, test } from 'vitest';
import { assertNextManifest } from '../../../src/storage/engine/manifest-invariants.ts';
import { emptyManifest, type Manifest } from '../../../src/storage/engine/manifest.ts';
import { IDENTITY } from '../records.ts';

const DEAD = { offset: 0, length: 10, liveBytes: 0, lastRevision: 0, lastSuperseded: 0 };
const HISTORY = { ...DEAD, offset: 10, lastSuperseded: 1 };
const LIVE = { ...DEAD, offset: 20, liveBytes: 5 };
const REPLAYED = { ...DEAD, offset: 30 };
const all = [DEAD, HISTORY, LIVE, REPLAYED];
const checkpoint = { number: 1, from: 30, bytes: 1 };
const BEFORE: Manifest = { ...emptyManifest(IDENTITY), end: 40, segments: all, checkpoint };

function follow(change: Partial<Manifest>): void {
  assertNextManifest(BEFORE, { ...BEFORE, ...change }, { all, written: 40 });
}

test('a manifest may drop a dead segment', () => {
  expect(() => follow({ segments: [HISTORY, LIVE, REPLAYED] })).not.toThrow();
});

test.each<[string, Partial<Manifest>]>([
  ['F1: a manifest covers only durable records', { end: 41 }],
  ['F1: segments ascend', { segments: all.toReversed() }],
  ['F2: the checkpoint never goes back', { checkpoint: { ...checkpoint, from: 20 } }],
  ['F3: a manifest covers all records to replay', { segments: [HISTORY, LIVE] }],
  ['F4: a dropped segment has no live items', { segments: [HISTORY, REPLAYED] }],
  ['F4: no history is in a dropped segment', { segments: [LIVE, REPLAYED] }],
])('%s', (invariant, change) => {
  expect(() => follow(change)).toThrow(invariant);
});
