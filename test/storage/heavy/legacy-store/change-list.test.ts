import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { systemKey } from '../../../../src/kv/system-records.ts';
import { changeListWrites, OpenList } from '../../../../src/storage/legacy-store/change-list.ts';
import { longItemKey } from '../../../../src/storage/legacy-store/long-items.ts';
import { currentKey, supersededKey } from '../../../../src/storage/legacy-store/state-records.ts';

const name = fc
  .uint8Array({ minLength: 1, maxLength: 30 })
  .map((bytes) => Buffer.from(bytes).toString('latin1'));
const revision = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const change = fc
  .record({
    revision,
    key: fc.oneof(name, name.map(systemKey), fc.constantFrom('\0', 'a\0', 'a\0\x01')),
    superseded: fc.option(fc.nat(), { nil: undefined }),
    longItem: fc.option(revision, { nil: undefined }),
    isDeleted: fc.boolean(),
    isExpired: fc.boolean(),
  })
  .map((one) => (one.superseded === undefined ? { ...one, longItem: undefined } : one));

describe('a list of changes', () => {
  it('names the records of the items that were superseded', () => {
    fc.assert(
      fc.property(fc.array(change, { minLength: 1 }), (changes) => {
        const [write] = changeListWrites({ timeMs: 1, changes }, Number.POSITIVE_INFINITY);
        const list = new OpenList(write?.key ?? Buffer.of(), write?.value ?? Buffer.of());
        const from = list.position;
        expect(changes.map(() => list.take())).toEqual(changes);
        const expected = changes
          .filter(({ superseded }) => superseded !== undefined)
          .flatMap(({ key, longItem, revision }) => {
            const current = currentKey(key);
            const superseded = supersededKey(current, revision);
            return longItem === undefined
              ? [superseded]
              : [superseded, longItemKey(current, longItem)];
          });
        expect([...list.supersededKeys(from, list.position)]).toEqual(expected);
      }),
    );
  });
});
