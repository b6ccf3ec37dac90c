/** Builds the last release before the suites that run it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { LAST_RELEASE } from '../released/releases.ts';
import { buildRelease, whyNoRelease } from '../support/released-build.ts';

it.for([LAST_RELEASE])('builds version $version', { timeout: 600_000 }, ({ commit }, { skip }) => {
  const reason = whyNoRelease(commit);
  if (reason !== undefined) skip(reason);
  expect(existsSync(join(buildRelease(commit).folder, 'dist/src/main.js'))).toBe(true);
});
