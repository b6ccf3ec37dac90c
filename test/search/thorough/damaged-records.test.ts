/** More seeds for test/recovery/thorough/damaged-records.test.ts. */
import { describe, expect, test } from 'vitest';
import { RECORD_KINDS } from '../../../src/kv/soundness/record-kinds.ts';
import { damageKind } from '../../recovery/damaged-records.ts';

describe.each(['key', ...Object.keys(RECORD_KINDS)])(
  'after damage to a record of kind "%s"',
  (tag) => {
    test.for([2, 3, 4, 5])('the state is sound with seed %i', async (seed) => {
      await expect(damageKind(tag, seed)).resolves.toBeUndefined();
    });
  },
);
