/** An incremental hash that depends only on the content. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ContentSum } from '../../../src/storage/state/content-sum.ts';

const bytes = fc.uint8Array({ maxLength: 40 });
const record = fc.tuple(bytes, bytes);
type Record = readonly [Uint8Array, Uint8Array];

function sumOf(records: readonly Record[], start?: string): ContentSum {
  const sum = new ContentSum(start);
  for (const [key, value] of records) sum.add(key, value);
  return sum;
}

describe('a content sum', () => {
  test('does not depend on the order of its records', () => {
    fc.assert(
      fc.property(fc.array(record), (records) => {
        expect(sumOf(records.toReversed()).hex).toBe(sumOf(records).hex);
      }),
    );
  });

  test('continues from its text form', () => {
    fc.assert(
      fc.property(fc.array(record), fc.array(record), (first, second) => {
        expect(sumOf(second, sumOf(first).hex).hex).toBe(sumOf([...first, ...second]).hex);
      }),
    );
  });

  test('distinguishes records that consist of the same bytes', () => {
    const a = sumOf([[Buffer.from('ab'), Buffer.from('c')]]);
    const b = sumOf([[Buffer.from('a'), Buffer.from('bc')]]);
    expect(a.hex).not.toBe(b.hex);
  });

  test('is what the releases have stored, also when it overflows', () => {
    const records = Array.from({ length: 100 }, (_, at): Record => [
      Buffer.from(`key ${at}`),
      Buffer.from('value'),
    ]);
    expect(sumOf(records).hex).toBe('144e439c880acfb33f62d41b4733e804');
    expect(new ContentSum().hex).toBe('0'.repeat(32));
  });

  test('covers records of any length completely', () => {
    const long = Buffer.alloc(100_000, 1);
    const other = Buffer.from(long);
    other[99_999] = 2;
    const key = Buffer.from('key');
    expect(sumOf([[key, long]]).hex).not.toBe(sumOf([[key, other]]).hex);
  });
});
