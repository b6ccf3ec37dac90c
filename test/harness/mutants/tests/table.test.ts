import { expect, test } from 'vitest';
import { formatStaleHints } from '../table.ts';

test('a hint is called stale only if another seed found the bug', () => {
  const mutants = ['M01', 'M02', 'M03'].map((id) => ({ id, hints: [5, 7] }));
  const lines = formatStaleHints(mutants, [
    { id: 'M01', verdict: 'killed', seed: 7 },
    { id: 'M02', verdict: 'killed', seed: 9 },
    { id: 'M03', verdict: 'killed by another', seed: 9 },
  ]);
  expect(lines).toBe('M02: its hints are stale; write `hints: [9]` in the catalogue\n');
});
