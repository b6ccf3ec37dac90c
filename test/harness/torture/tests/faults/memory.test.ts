import { expect, test } from 'vitest';
import { memoryFinding } from '../../faults/memory.ts';

test('reports memory above the limit', () => {
  expect(memoryFinding({ id: 2, mib: 511.7 }, 512)).toBeUndefined();
  expect(memoryFinding({ id: 2, mib: 700.2 }, 512)).toBe(
    'replica 2 needed 700 MiB; the limit is 512 MiB',
  );
});
