import { expect, test } from 'vitest';
import { partPattern } from '../../../src/ui/keys/part-pattern.ts';

test.each([
  ['caf\u00E9', 'Cafe\u0301'],
  ['cafe\u0301', 'CAF\u00C9'],
  ['a|b.', 'a|b.'],
])('a search for %s finds and marks %s', (part, name) => {
  expect(`x/${name}/ab`.split(partPattern(part))).toEqual(['x/', name, '/ab']);
});
