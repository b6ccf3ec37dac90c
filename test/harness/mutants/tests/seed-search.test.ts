/**
 * The search for a seed that finds a planted bug: the first seed in order counts, whichever report
 * arrives first.
 */
import { describe, expect, test } from 'vitest';
import { SeedSearch } from '../seed-search.ts';
import { failureOf, isExpected } from '../verdict.ts';
import { AssertionFailed } from '../../../../src/runtime/assert.ts';
import { InvariantViolation, violationOf } from '../../simulator/ghost/invariant.ts';

const I1 = { label: 'I1', message: 'I1: agreement' };
const L1 = { label: 'L1', message: 'L1: no progress' };

function searchFor(
  expected: readonly string[],
  seeds: readonly number[] = [1, 2, 3, 4],
): SeedSearch {
  return new SeedSearch({ id: 'M01', expected }, seeds);
}

describe('a search', () => {
  test('hands out seeds in order, and ends without a result after the last', () => {
    const search = searchFor(['I1'], [7, 8]);
    expect([search.take(), search.take(), search.take()]).toEqual([7, 8, undefined]);
    search.report({ seed: 8, failure: undefined });
    expect(search.isOver).toBe(false);
    search.report({ seed: 7, failure: undefined });
    expect([search.isOver, search.kill, search.settled]).toEqual([true, undefined, 2]);
  });

  test('takes the first seed in order, not the first report', () => {
    const search = searchFor(['I1']);
    for (const _ of [1, 2, 3]) search.take();
    search.report({ seed: 3, failure: I1 });
    expect([search.kill, search.take()]).toEqual([undefined, undefined]);
    search.report({ seed: 1, failure: undefined });
    search.report({ seed: 2, failure: I1 });
    expect(search.kill).toMatchObject({ seed: 2, number: 2, label: 'I1' });
  });

  test('continues after an unexpected failure, and remembers it', () => {
    const search = searchFor(['I1']);
    search.report({ seed: search.take() ?? 0, failure: L1 });
    expect([search.isOver, search.otherKill?.label]).toEqual([false, 'L1']);
    search.report({ seed: search.take() ?? 0, failure: I1 });
    expect(search.kill?.seed).toBe(2);
  });
});

describe('the failure of a world', () => {
  test('has the label of its invariant, or else the name of its error', () => {
    expect(failureOf(new InvariantViolation('I14: client truth', 'x')).label).toBe('I14');
    expect(failureOf(violationOf(new AssertionFailed('P1a: a leader'))).label).toBe('P1a');
    expect(failureOf(violationOf(new AssertionFailed('in order'))).label).toBe('AssertionFailed');
    expect(failureOf(violationOf(new TypeError('no such thing'))).label).toBe('TypeError');
    expect(failureOf('words').label).toBe('thrown');
  });

  test('is expected by its label, by words of its message, or if nothing is named', () => {
    expect(isExpected(['I1'], I1)).toBe(true);
    expect(isExpected(['I1'], { label: 'I11', message: 'I11: I1 is named here' })).toBe(false);
    expect(isExpected(['agreement'], I1)).toBe(true);
    expect(isExpected([], L1)).toBe(true);
    expect(isExpected(['I1'], L1)).toBe(false);
  });
});
