import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hasPrefix, keyAfter, prefixEnd } from '../../src/kv/key-range.ts';
import { compareKeys, isKey, isPrefix, keyFromText } from '../../src/kv/key.ts';
import { anyKey, anyPrefix } from './samples.ts';

describe('a key', () => {
  it('is ordered by its bytes', () => {
    fc.assert(
      fc.property(anyKey, anyKey, (a, b) => {
        const order = Buffer.compare(Buffer.from(a, 'latin1'), Buffer.from(b, 'latin1'));
        expect(compareKeys(a, b)).toBe(order);
        expect(compareKeys(a, a)).toBe(0);
      }),
    );
  });

  it('has 1 to 1,536 bytes and contains only bytes, while a prefix may be empty', () => {
    const texts = ['', 'a', '\xff', '\u0100', 'a'.repeat(1536), 'a'.repeat(1537)];
    expect(texts.map(isKey)).toEqual([false, true, true, false, true, false]);
    expect(texts.map(isPrefix)).toEqual([true, true, true, false, true, false]);
  });

  it('is the UTF-8 of a string', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const key = keyFromText(text);
        expect(key).toBe(Buffer.from(text, 'utf8').toString('latin1'));
      }),
    );
    expect(keyFromText('é')).toBe('\xc3\xa9');
    expect(keyFromText('\ud800')).toBeUndefined();
  });
});

describe('a prefix', () => {
  it('ends right after its last key', () => {
    fc.assert(
      fc.property(anyPrefix, anyKey, (prefix, key) => {
        const end = prefixEnd(prefix);
        const inRange = key >= prefix && (end === undefined || key < end);
        expect(inRange).toBe(hasPrefix(key, prefix));
        expect(prefix + key < (end ?? prefix + key + '\xff')).toBe(true);
      }),
      { numRuns: 2000 },
    );
    const high = fc.string({ unit: fc.constantFrom('\x00', '\xfe', '\xff'), maxLength: 3 });
    fc.assert(
      fc.property(high, high, (prefix, key) => {
        const end = prefixEnd(prefix);
        const inRange = key >= prefix && (end === undefined || key < end);
        expect(inRange).toBe(hasPrefix(key, prefix));
      }),
    );
  });

  it('has no end if it is empty or consists of the highest byte', () => {
    const prefixes = ['', '\xff', '\xff\xff', 'a', 'a\xff', 'a\xff\xff', '\x00'];
    const none = undefined;
    expect(prefixes.map(prefixEnd)).toEqual([none, none, none, 'b', 'b', 'b', '\x01']);
  });

  it('leaves no gap between a key and the next key', () => {
    fc.assert(
      fc.property(anyKey, anyKey, (key, other) => {
        expect(other > key).toBe(other >= keyAfter(key));
      }),
    );
  });
});
