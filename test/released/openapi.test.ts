/** The current API offers everything that the API of each release did. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { describeApiInSteps } from '../../src/http/openapi/document.ts';
import { ROUTES } from '../http/all-routes.ts';
import { narrowings } from './narrowings.ts';
import { RELEASES } from './releases.ts';
import { runToEnd } from '../../src/kv/pausable.ts';

/** The routes that need no token, and the statuses of their answers. */
const PUBLIC_ROUTES = {
  '/livez': [200, 400, 415, 417, 431],
  '/readyz': [200, 400, 415, 417, 431, 503],
  '/docs': [200, 400, 415, 417, 431, 503],
};

/** Intentional differences from release 1af4307, with their reasons. */
const NAMED_CHANGES: ReadonlyMap<string, string> = new Map(
  Object.entries(PUBLIC_ROUTES).flatMap(([path, statuses]) =>
    ['GET', 'HEAD'].flatMap((method) =>
      statuses.map((status) => [
        `${method} ${path}: ${status}: header Synod-Revision may be missing`,
        'while access control is on, nobody without a token learns the revision',
      ]),
    ),
  ),
);

test.each(RELEASES)('the API offers everything that version $version did', ({ commit }) => {
  const changes = commit === '1af4307' ? NAMED_CHANGES : new Map<string, string>();
  const released = JSON.parse(readFileSync(`test/released/${commit}/openapi.json`, 'utf8'));
  const today = JSON.parse(
    JSON.stringify(runToEnd(describeApiInSteps(ROUTES, DEFAULT_HTTP_LIMITS, '0.1.0'))),
  );
  const found = narrowings(released, today);
  expect(found.filter((line) => !changes.has(line))).toEqual([]);
  // Differences that no longer exist must be removed from the list.
  expect([...changes.keys()].filter((line) => !found.includes(line))).toEqual([]);
});
