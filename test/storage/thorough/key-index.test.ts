import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { compareKeys, type Key, MAX_KEY_BYTES } from '../../../src/kv/key.ts';
import { waiterKey } from '../../../src/kv/leases/lease-records.ts';
import { systemKey } from '../../../src/kv/system-records.ts';
import { type IndexEntry, MAX_JUMPS } from '../../../src/storage/engine/index/index-entry.ts';
import { KeyIndex } from '../../../src/storage/engine/index/key-index.ts';
import { MAX_TAGGED_BYTES } from '../../../src/storage/engine/index/probe.ts';
import { holdAgainstMap, entryOf } from '../engine/index/key-index-model.ts';

const COUNT = 20_000;
const numbered = (i: number): Key => `key-${String(i).padStart(8, '0')}`;
const shuffled = (i: number): number => (i * i * 10 + i * 7_919) % COUNT;

const random = (i: number): Key => createHash('md5').update(`${i}`).digest('hex');

function indexOf(keyOf: (i: number) => Key, index = new KeyIndex()): KeyIndex {
  for (let i = 0; i < COUNT; i += 1) index.set(keyOf(i), entryOf(i));
  return index;
}

describe('the index of keys', () => {
  it('behaves like a sorted map, and so does a copy exported during changes', () => {
    expect(() => holdAgainstMap(25)).not.toThrow();
  });

  it.each([
    ['ascending', (i: number) => i],
    ['descending', (i: number) => 999 - i],
    ['scattered', (i: number) => (i * 389) % 1_000],
  ])('holds the longest keys with the largest entries and separators: %s', (_, numberOf) => {
    const most = Number.MAX_SAFE_INTEGER;
    const link = { offset: most, length: most, revision: most, level: most };
    const largest: IndexEntry = {
      ...entryOf(1),
      offset: most,
      length: most,
      valueBytes: 2 ** 52,
      revision: most,
      createRevision: most,
      version: most,
      lifetime: { type: 'lease', lease: most },
      jumps: Array.from({ length: MAX_JUMPS }, () => link),
    };
    // Three neighbours differ only in their last byte, and from the others in their first ones.
    const all = Array.from({ length: 1_000 }, (__, i) => numberOf(i)).map((number) => {
      const stem = `${100 + Math.floor(number / 3)}`.padEnd(MAX_TAGGED_BYTES - 2, '\xff');
      return systemKey(`${stem}${number % 3}`);
    });
    const [index, copy] = [new KeyIndex(), new KeyIndex()];
    for (const [i, key] of all.entries()) index.set(key, i % 2 === 0 ? largest : entryOf(1));
    for (const key of all) index.set(key, largest);
    expect(index.bytes / all.length).toBeLessThan(4 * MAX_KEY_BYTES);
    for (let page = index.exportPage(undefined); page; page = index.exportPage(page.last))
      copy.appendPage(page.bytes);
    for (const key of all) {
      expect(copy.get(key)).toEqual(largest);
      index.delete(key);
      index.compact(16);
    }
    expect(index.bytes).toBe(0);
  });

  it('holds the longest system key, and refuses what it cannot hold', () => {
    const index = new KeyIndex();
    const key = waiterKey('k'.repeat(MAX_KEY_BYTES), 1);
    index.set(key, entryOf(1));
    expect(() => index.set(key + key, entryOf(2))).toThrow('too long');
    expect(() => index.set(key, { ...entryOf(2), length: 1 })).toThrow('invalid number');
    expect([index.size, index.get(key)]).toEqual([1, entryOf(1)]);
  });

  it.each([
    ['in order', numbered, 42],
    ['out of order', (i: number) => numbered(shuffled(i)), 50],
    ['with a long prefix', (i: number) => 'p'.repeat(500) + numbered(i), 50],
  ])('takes few bytes for keys %s', (_, keyOf, most) => {
    const index = new KeyIndex();
    index.set(systemKey('after all others'), entryOf(0));
    indexOf(keyOf, index);
    expect(index.live).toBe(COUNT + 1);
    expect(index.bytes / COUNT).toBeLessThan(most);
  });

  it('allocates lazily, merges nearly empty pages, and reuses them', () => {
    expect(new KeyIndex().allocatedBytes).toBe(0);
    const index = indexOf(numbered);
    const { allocatedBytes, bytes } = index;
    for (let i = 0; i < COUNT; i += 1) if (i % 50 !== 0) index.delete(numbered(i));
    expect(index.bytes).toBeLessThan(bytes / 15);
    indexOf((i) => `new-${numbered(i)}`, index);
    expect(index.allocatedBytes).toBe(allocatedBytes);
  });

  it.each([
    ['random keys', random, 4],
    ['random keys', random, 10],
    ['ascending keys', numbered, 4],
    ['long keys', (i: number) => random(i).repeat(8), 4],
    ['keys of any length', (i: number) => random(i).repeat(1 + (i % 31)), 4],
  ])('frees three quarters of the memory of deleted %s, each time (%#)', (_, keyOf, nth) => {
    const index = indexOf(keyOf);
    const full = index.bytes;
    let keys = Array.from({ length: COUNT }, (_, i) => keyOf(i));
    let next = COUNT;
    for (let round = 0; round < 3; round += 1) {
      const deleted = keys.filter((_, at) => at % nth === 0).toSorted(compareKeys);
      const share = deleted.length / keys.length;
      keys = keys.filter((_, at) => at % nth !== 0);
      for (const key of deleted) index.delete(key);
      expect(index.compact(Infinity)).toBe(true);
      expect(1 - index.bytes / full).toBeGreaterThan(0.75 * share);
      const kept = keys.length;
      for (; index.bytes < full; next += 1) {
        index.set(keyOf(next), entryOf(next));
        keys.push(keyOf(next));
      }
      expect(keys.length - kept).toBeGreaterThan(0.75 * deleted.length);
    }
    expect(keys.filter((key) => index.get(key) === undefined)).toEqual([]);
  });

  it('exports nothing of a deleted key, and refuses pages that are truncated or out of order', () => {
    const index = new KeyIndex();
    for (const key of ['first', 'secret', 'third']) index.set(key, entryOf(1));
    index.delete('secret');
    const bytes = index.exportPage(undefined)?.bytes ?? new Uint8Array();
    expect(Buffer.from(bytes).toString('latin1')).toMatch(/^(?!.*secret).*first.*third/s);
    expect(() => new KeyIndex().appendPage(bytes.subarray(0, -1))).toThrow('index page');
    expect(() => index.appendPage(bytes)).toThrow('not in order');
  });
});
