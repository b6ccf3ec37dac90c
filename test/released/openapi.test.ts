/** The current API offers everything that the API of the last release did. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { describeApiInSteps } from '../../src/http/openapi/document.ts';
import { ROUTES } from '../http/all-routes.ts';
import { narrowings } from './narrowings.ts';
import { LAST_RELEASE } from './releases.ts';
import { runToEnd } from '../../src/kv/pausable.ts';

test('the API offers everything that the last release did', () => {
  const { commit, version } = LAST_RELEASE;
  const released = JSON.parse(readFileSync(`test/released/${commit}/openapi.json`, 'utf8'));
  const today = JSON.parse(
    JSON.stringify(runToEnd(describeApiInSteps(ROUTES, DEFAULT_HTTP_LIMITS, version))),
  );
  // A defragmentation cuts no history, so no event has that cause.
  // Every token may read the limits.
  expect(narrowings(released, today)).toEqual([
    'GET /v1/limits: status 403 is gone',
    'HEAD /v1/limits: status 403 is gone',
    'GET /v1/events: 200: text/event-stream.cause is never "defragment"',
    'Happening.cause is never "defragment"',
  ]);
});
