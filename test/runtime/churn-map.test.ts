import { array, assert, boolean, nat, property, tuple } from 'fast-check';
import { expect, test } from 'vitest';
import { ChurnMap, ChurnSet } from '../../src/runtime/churn-map.ts';

test('holds what a Map holds, in the same order, across renewals', () => {
  const steps = array(tuple(boolean(), nat(20)), {
    minLength: 1_500,
    maxLength: 2_000,
  });
  const holdsTheSame = property(steps, (all) => {
    const [churn, plain] = [new ChurnMap<number, number>(), new Map<number, number>()];
    for (const [at, [isSet, key]] of all.entries()) {
      for (const map of [churn, plain]) {
        if (isSet) map.set(key, at);
        else map.delete(key);
      }
    }
    expect([...churn.values()]).toEqual([...plain.values()]);
  });
  assert(holdsTheSame, { numRuns: 5 });
});

test('iteration skips entries deleted after the map is rebuilt', () => {
  const set = new ChurnSet<number>();
  for (const value of [1, 2, 3]) set.add(value);
  const seen: number[] = [];
  for (const value of set) {
    seen.push(value);
    for (let other = 10; other < 1_000; other += 1) {
      set.add(other);
      set.delete(other);
    }
    set.delete(2);
  }
  expect(seen.filter((value) => value < 10)).toEqual([1, 3]);
  expect(set.size).toBe(2);
});
