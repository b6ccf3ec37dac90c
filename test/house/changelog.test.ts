import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

test('the changelog begins with the present version', () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  expect(/^## (.+)/m.exec(readFileSync('CHANGELOG.md', 'utf8'))?.[1]).toBe(version);
});
