import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { systemKey } from '../../../../src/kv/system-records.ts';
import { ItemCache } from '../../../../src/storage/legacy-store/item-cache.ts';
import { type Held, heldOf } from '../../../../src/storage/legacy-store/state-layer.ts';
import { bytes, textOf } from '../../records.ts';

function held(text?: string): Held {
  return heldOf(text === undefined ? undefined : bytes(text));
}

/** The digest of a key that does not exist means nothing. */
function contentOf(found: Held | undefined): unknown {
  if (found?.stored === undefined) return found && 'no item';
  return [textOf(found.stored), found.digest];
}

describe('the cache of items', () => {
  it('never exceeds its size', () => {
    const cache = new ItemCache(10_000);
    const keys = Array.from({ length: 100 }, (_, at) => `k${at}`);
    for (const key of keys) cache.put(key, held('x'.repeat(1000)));
    const count = keys.toReversed().filter((key) => cache.get(key) !== undefined).length;
    expect(count).toBeGreaterThan(3);
    expect(count).toBeLessThan(10);
  });

  it('keeps recently used items and evicts others', () => {
    const cache = new ItemCache(10_000);
    for (let i = 0; i < 500; i += 1) {
      cache.put(`cold${i}`, held('x'));
      cache.put('written', held(`${i}`));
      if (i === 0) cache.put('read', held('y'));
      expect(cache.get('read')).toBeDefined();
    }
    expect(textOf(cache.get('written')?.stored)).toBe('499');
    expect(cache.get('cold0')).toBeUndefined();
    expect(cache.get('cold499')).toBeDefined();
  });

  it('remembers that a key does not exist', () => {
    const cache = new ItemCache(10_000);
    expect(cache.get('a')).toBeUndefined();
    cache.put('a', held());
    expect(cache.get('a')).toMatchObject({ stored: undefined });
  });

  it('holds nothing if its size is too small', () => {
    const cache = new ItemCache(0);
    cache.put('a', held('x'));
    expect(cache.get('a')).toBeUndefined();
  });

  it('returns what was put last, or nothing', () => {
    const names = fc.constantFrom('a', '\0', '\xff', '\0a', 'ab', 'k'.repeat(1024));
    const key = fc
      .tuple(names, fc.nat({ max: 60 }), fc.boolean())
      .map(([name, at, isSystem]) => (isSystem ? systemKey(`${name}${at}`) : `${name}${at}`));
    const word = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 });
    const digest = fc.option(fc.tuple(word, word, word, fc.constant(1)), { nil: undefined });
    const value = fc.option(fc.uint8Array({ maxLength: 700 }), { nil: undefined });
    const put = fc.tuple(value, digest).map(([stored, sum]) => heldOf(stored, sum));
    const step = fc.tuple(key, fc.option(put, { nil: undefined, freq: 2 }));
    const steps = fc.array(step, { minLength: 200, maxLength: 1_000, size: 'max' });
    const seen = { kept: 0, dropped: 0, lost: 0 };
    fc.assert(
      fc.property(steps, fc.constantFrom(2_000, 20_000, 60_000, 1_000_000), (all, maxBytes) => {
        const cache = new ItemCache(maxBytes);
        const model = new Map<string, Held>();
        for (const [name, written] of all) {
          if (written !== undefined) {
            cache.put(name, written);
            model.set(name, written);
          }
          const found = cache.get(name);
          if (found !== undefined) seen.kept += 1;
          else if (model.has(name)) seen.dropped += 1;
          // In a loop of this length, `expect` would take most of the time.
          if (found !== undefined) deepStrictEqual(contentOf(found), contentOf(model.get(name)));
        }
        const left = [...model]
          .map(([name, held]) => [cache.get(name), held])
          .filter(([found]) => found !== undefined);
        for (const [found, held] of left) expect(contentOf(found)).toEqual(contentOf(held));
        if (maxBytes === 1_000_000) seen.lost += model.size - left.length;
      }),
      { numRuns: 100 },
    );
    expect(seen.kept).toBeGreaterThan(10_000);
    expect(seen.dropped).toBeGreaterThan(1_000);
    // Everything fits into the largest cache.
    expect(seen.lost).toBe(0);
  });
});
