import { expect, test } from 'vitest';
import {
  emptyManifest,
  manifestWrite,
  readManifest,
} from '../../../src/storage/engine/manifest.ts';

test('a manifest is stored under the field names that version 0.4.0 reads', () => {
  const identity = { clusterId: 'c'.repeat(32), replicaId: 1, incarnation: 'a'.repeat(32) };
  const sizes = { length: 9, liveBytes: 8, lastRevision: 2, lastSuperseded: 1 };
  const manifest = { ...emptyManifest(identity), segments: [{ offset: 7, ...sizes }], spans: 3 };
  const stored = Buffer.from(manifestWrite(manifest).value ?? []);
  expect(JSON.parse(/\{"end".*/.exec(stored.toString())?.[0] ?? '')).toEqual({
    end: 0,
    segments: [{ place: 7, ...sizes }],
    checkpoint: { number: 0, from: 0, bytes: 0 },
    marks: 3,
    size: { keys: 0, bytes: 0 },
  });
  expect(readManifest({ get: () => stored })).toEqual(manifest);
});
