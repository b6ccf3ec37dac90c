/** If you change a quoted line of `src/paxos`, update it in `src/course/engine/source-lines.ts`. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SOURCE_LINES } from '../../../src/course/engine/source-lines.ts';

test.each(Object.entries(SOURCE_LINES))('the course quotes %s correctly', (_, { code, file }) => {
  const lines = readFileSync(file, 'utf8').split('\n');
  const matches = lines.filter((line) => line.trim() === code);
  expect(matches, `${file} must hold this line once: ${code}`).toHaveLength(1);
});
