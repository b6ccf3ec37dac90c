/** `undo` and `rollback` against a model, after random histories with leases and rights. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { REAL, EXAMPLES, propertyOf } from '../undo-model.ts';

test('undo and rollback write what the model does, and say "ok" only if that is all', async () => {
  const options = { numRuns: 25, examples: EXAMPLES };
  await expect(fc.assert(await propertyOf(REAL), options)).resolves.toBeUndefined();
});
