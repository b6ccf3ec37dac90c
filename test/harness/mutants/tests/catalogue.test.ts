/** The catalogue of planted bugs. test/house/quotations.test.ts checks that each can be planted. */
import { describe, expect, test } from 'vitest';
import { CATALOGUE } from '../catalogue.ts';

describe('the catalogue', () => {
  test('has unique ids', () => {
    expect(new Set(CATALOGUE.map(({ id }) => id)).size).toBe(CATALOGUE.length);
  });

  test('names what should find each bug', () => {
    expect(CATALOGUE.filter(({ expected }) => expected.length === 0)).toEqual([]);
  });
});
