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
  // A write with a bare `+` is refused, so none gets a hint about it. And no request to the routes
  // below needs level 10: they had no other conflict than `level_too_low`.
  const meant =
    /^(?!GET \/v1\/(?!undo)|HEAD).*Synod-Hint is gone$|^DeleteRangeAnswer.*hint|"level_too_low"$/;
  const gone = narrowings(released, today).filter((line) => !meant.test(line));
  expect(gone).toEqual([
    'DELETE /v1/kv: status 409 is gone',
    'GET /v1/undo: status 409 is gone',
    'DELETE /v1/quotas: status 409 is gone',
    'POST /v1/compact: status 409 is gone',
    'DELETE /v1/backup/destinations: status 409 is gone',
  ]);
});
