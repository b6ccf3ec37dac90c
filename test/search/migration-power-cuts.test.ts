/** A power cut at every write of the migration to the engine. */
import { expect, test } from 'vitest';
import { cutAtWrites } from '../storage/legacy-store/migration/power-cuts.ts';

test.for([1, 2, 3, 4, 5, 6])('the migration resumes (%i)', (seed) => {
  expect(cutAtWrites(seed, 1)).toBeGreaterThan(10);
});
