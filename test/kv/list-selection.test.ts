import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ListSelection } from '../../src/kv/list-selection.ts';
import { entriesIn, listed } from '../harness/simulator/ghost/model/list-model.ts';
import { anyKey, anyListOptions } from './samples.ts';

const small = fc.integer({ min: 1, max: 5 });
const anyItem = fc.record({
  value: fc.uint8Array({ maxLength: 2, max: 1 }),
  contentType: fc.constant(''),
  createRevision: small,
  revision: small,
  version: small,
});

it('a selection chooses what the model does, and holds at most twice its limit', () => {
  const anyItems = fc.array(fc.tuple(anyKey, anyItem), { maxLength: 30, size: 'max' });
  const anyLimit = fc.constantFrom(0, 1, 2, 5, Number.POSITIVE_INFINITY);
  const anyOptions = fc.record(anyListOptions(small), { requiredKeys: ['count'] });
  fc.assert(
    fc.property(anyItems, anyLimit, anyOptions, (items, limit, options) => {
      const all = entriesIn(new Map(items), '', undefined);
      const longest = Math.max(1, ...all.map(({ item, key }) => key.length + item.value.length));
      const selection = new ListSelection(limit, options);
      for (const entry of all) {
        selection.add(entry);
        expect(selection.heldBytes).toBeLessThanOrEqual(2 * limit * longest);
      }
      const { count, more } = selection;
      expect({ type: 'listed', items: selection.entries(), more, count }).toEqual(
        listed(all, { type: 'list', start: '', limit, keysOnly: false, ...options }),
      );
    }),
    { numRuns: 300 },
  );
});

it('a selection pauses while it sorts long values', () => {
  const selection = new ListSelection(8, { order: { by: 'value', descending: false } });
  const value = new Uint8Array(100_000);
  const item = { value, contentType: '', createRevision: 1, revision: 1, version: 1 };
  const pauses = Array.from({ length: 16 }, (_, at) => [
    ...(selection.addInSteps({ key: `k${at}`, item }) ?? []),
  ]);
  expect(pauses.flat().length).toBeGreaterThan(16);
  expect([...selection.entriesInSteps()].length).toBeGreaterThan(8);
});
