/** More random runs for the index of keys. */
import { expect, it } from 'vitest';
import { holdAgainstMap } from '../../storage/engine/index/key-index-model.ts';

it('the index behaves like a sorted map', () => {
  expect(() => holdAgainstMap(600)).not.toThrow();
});
