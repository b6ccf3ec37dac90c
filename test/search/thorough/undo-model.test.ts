/** Undo and rollback against their model, in many histories and with planted bugs. */
import { readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { importMutant } from '../../support/mutant.ts';
import { ROLLBACK_IGNORES_LEASE, UNDO_IGNORES_RIGHTS } from '../../support/mutations.ts';
import { REAL, propertyOf } from '../../cli/undo-model.ts';

test('undo and rollback match the model in many more histories', async () => {
  await expect(fc.assert(await propertyOf(REAL), { numRuns: 400 })).resolves.toBeUndefined();
});

test.for([
  {
    name: 'a rollback that ignores leases',
    bug: ROLLBACK_IGNORES_LEASE,
    shown: { command: 'rollback', overwriteLeased: false },
  },
  {
    name: 'an undo that ignores rights',
    bug: UNDO_IGNORES_RIGHTS,
    shown: { prefix: '' },
  },
])('the model finds $name', async ({ bug, shown }) => {
  const modules = [
    'cli/session.ts',
    'cli/keys/undo/undo.ts',
    'cli/keys/undo/rollback.ts',
    'http/server.ts',
  ];
  const code = await importMutant<typeof REAL>([bug], modules, readdirSync('src'));
  const found = await fc.check(await propertyOf(code), {
    seed: 1,
    numRuns: 500,
    endOnFailure: true,
  });
  expect(found).toMatchObject({
    counterexample: [shown],
    errorInstance: { name: 'AssertionError' },
  });
});
