import { array, assert, integer, nat, property, tuple } from 'fast-check';
import { expect, test } from 'vitest';
import { bufferSizesOf } from '../../../src/config/memory-limit.ts';
import { RecordCache } from '../../../src/storage/engine/record-cache.ts';

const recordAt = (offset: number, length: number) => Buffer.alloc(length, `${offset};`);

test('gives the bytes that were added at an offset, or nothing', () => {
  const adds = array(tuple(nat(7), integer({ min: 1, max: 260 })), { size: 'large' });
  const isExact = property(adds, (all) => {
    const cache = new RecordCache(1024);
    const newest = new Map<number, number>();
    const spans = all.map(([key, length], offset) => {
      cache.add(offset, recordAt(offset, length), newest.get(key));
      newest.set(key, offset);
      return { offset, length };
    });
    for (const span of spans) {
      const bytes = recordAt(span.offset, span.length);
      expect(Buffer.compare(cache.peek(span) ?? bytes, bytes)).toBe(0);
    }
  });
  assert(isExact);
});

test('the smallest default cache holds the largest default value', () => {
  const cache = new RecordCache(bufferSizesOf({ memoryBytes: 1 }).stateCacheBytes);
  cache.add(0, recordAt(0, 1_600_000));
  expect(cache.has(0)).toBe(true);
});

test('overwriting one key pushes no other out', () => {
  const cache = new RecordCache(4096);
  cache.add(0, recordAt(0, 100));
  for (let offset = 1; offset < 1_000; offset += 1) {
    cache.add(offset, recordAt(offset, 100 + (offset % 9)), offset === 1 ? undefined : offset - 1);
  }
  expect([0, 998, 999].map((offset) => cache.has(offset))).toEqual([true, false, true]);
});

test.each([36, 311, 4_096])('the hash table grows, and loses no record of %i bytes', (step) => {
  const cache = new RecordCache(160 * 1024 * 1024);
  const spans = Array.from({ length: 20_000 }, (_, at) => ({ offset: step * at, length: 40 }));
  expect(cache.tableBytes).toBeLessThan(1_000);
  for (const { length, offset } of spans) cache.add(offset, recordAt(offset, length));
  expect(cache.tableBytes / spans.length).toBeLessThan(200);
  const kept = spans.filter((span) => cache.peek(span)?.equals(recordAt(span.offset, span.length)));
  expect(kept.length).toBe(spans.length);
});

test('the hash table does not grow for records that the ring has dropped', () => {
  const cache = new RecordCache(1024 * 1024);
  const record = recordAt(0, 10_000);
  for (let at = 0; at < 20_000; at += 1) cache.add(record.length * at, record);
  expect(cache.tableBytes).toBeLessThan(20_000);
});
