/** `three-damaged` damages each of three replicas in another place, but only if no chosen slot is lost. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isStoredTwice, readStoredSlots, type StoredSlots } from '../../faults/three-damaged.ts';
import {
  accepted,
  contentOf,
  folder,
  put,
  writeDirectory,
} from '../../../../recovery/directories.ts';

const LEVEL: StoredSlots = { appliedUpTo: 90, chosenUpTo: 95, trimmedUpTo: 80 };
const BEHIND: StoredSlots = { appliedUpTo: 50, chosenUpTo: 55, trimmedUpTo: 40 };

describe('the slots that only the state of the second replica holds', () => {
  test.each([
    ['are in all other states too', LEVEL, LEVEL, LEVEL, true],
    ['are in the state of the replica that loses its log', LEVEL, LEVEL, BEHIND, true],
    ['are in the state of the replica that loses its witness', BEHIND, LEVEL, LEVEL, true],
    [
      'are known as chosen in the log of that replica',
      BEHIND,
      LEVEL,
      { ...BEHIND, chosenUpTo: 80 },
      true,
    ],
    ['are only in the log that is lost', { ...BEHIND, chosenUpTo: 95 }, LEVEL, BEHIND, false],
    ['are nowhere else', BEHIND, LEVEL, BEHIND, false],
    ['do not exist', BEHIND, BEHIND, BEHIND, true],
  ])('%s', (_, withoutLog, withoutState, withoutWitness, isThere) => {
    expect(isStoredTwice({ withoutLog, withoutState, withoutWitness })).toBe(isThere);
  });
});

test('reads a complete directory without changing it, and returns nothing for a damaged one', async () => {
  const root = await writeDirectory(join(folder(), 'data'), {
    batches: [1, 2, 3, 4].map((slot) => [accepted(slot, put(`key ${slot}`, `value ${slot}`))]),
    chosenUpTo: 3,
    appliedUpTo: 2,
  });
  const before = contentOf(root);
  expect(await readStoredSlots(root)).toEqual({ appliedUpTo: 2, chosenUpTo: 3, trimmedUpTo: 0 });
  expect(contentOf(root)).toEqual(before);
  rmSync(join(root, 'log'), { recursive: true });
  expect(await readStoredSlots(root)).toBeUndefined();
  expect(await readStoredSlots(join(root, 'nowhere'))).toBeUndefined();
});
