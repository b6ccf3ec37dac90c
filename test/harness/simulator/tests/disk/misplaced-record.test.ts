/** A write that goes to the wrong place. */
import { expect, test } from 'vitest';
import { misplaceRecord } from '../../disk/misplaced-record.ts';
import { Random } from '../../random.ts';
import { promiseKey, slotKey } from '../../../../../src/storage/log/log-records.ts';
import { SortedByteMap } from '../../../memory-storage/sorted-byte-map.ts';

function logOf(name: string): SortedByteMap {
  const log = new SortedByteMap();
  const keys = [promiseKey(1), slotKey(1, 1), slotKey(1, 2)];
  log.apply(keys.map((key, at) => ({ key, value: Buffer.from(`${name}${at}`) })));
  return log;
}

function contentOf(log: SortedByteMap): readonly string[] {
  return Array.from({ length: log.size }, (_, at) => String(log.at(at)?.[1]));
}

test('a record replaces one of its kind in the same log or another', () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 60; seed += 1) {
    const log = logOf('a');
    const before = contentOf(log);
    if (!misplaceRecord(log, logOf('b'), new Random(seed))) continue;
    const changed = contentOf(log).filter((value, at) => value !== before[at]);
    expect(changed).toHaveLength(1);
    seen.add(contentOf(log).join(' '));
  }
  const ofOne = ['a0 a2 a2', 'a0 a1 a1'];
  const ofAnother = ['b0 a1 a2', 'a0 b1 a2', 'a0 b2 a2', 'a0 a1 b1', 'a0 a1 b2'];
  expect([...seen].toSorted()).toEqual([...ofOne, ...ofAnother].toSorted());
});

test('an empty log has no record to misplace', () => {
  expect(misplaceRecord(new SortedByteMap(), logOf('b'), new Random(1))).toBe(false);
});
