/** The changelog stays short enough to read before an upgrade. The manual describes the features. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';

const MAX_HIGHLIGHTS = 10;
/** What somebody who upgrades must know has no limit. Any other entry counts as a highlight. */
const UNLIMITED = /^(Upgrading from|Changed behaviour|Safety|Security)/;

const versions = readFileSync('CHANGELOG.md', 'utf8')
  .split(/^## /m)
  .slice(1)
  .map((text) => ({ version: text.slice(0, text.indexOf('\n')), parts: text.split(/^### /m) }));

test('the changelog begins with the present version', () => {
  const { version }: { readonly version: string } = JSON.parse(
    readFileSync('package.json', 'utf8'),
  );
  expect(versions[0]?.version).toBe(version);
});

describe.each(versions)('version $version', ({ parts }) => {
  test('has one to ten highlights', () => {
    const highlights = parts
      .filter((part) => !UNLIMITED.test(part))
      .flatMap((part) => part.match(/^ *- .*/gm) ?? []);
    expect(highlights.length).toBeGreaterThan(0);
    expect(highlights.length).toBeLessThanOrEqual(MAX_HIGHLIGHTS);
  });
});
