/** Runs the stories in `src/dev/stories` on real replicas. */
import { expect, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { isReady } from '../../src/dev/processes/replica-status.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { startFaulty } from './faulty-cluster.ts';

const LIMIT_MS = 30_000;

test('the stories pass, and a damaged replica repairs itself', async () => {
  const { fault, leader, story, urlOf } = await startFaulty();
  for (const name of ['old-leader', 'one-way']) {
    expect({ name, ...(await story(name)) }).toMatchObject({
      status: 0,
      output: expect.stringMatching(/\nPASSED\n$/),
    });
  }
  const missing = await shimMissing();
  const can = missing === undefined;
  const outcome = can ? await story('clock-disk-power') : await fault('skew', '1', '5000');
  const expected = can
    ? /wall clock is 60000 ms ahead[^]*ENOSPC[^]*acknowledged/
    : /cannot be changed/;
  expect(outcome).toMatchObject({ status: can ? 0 : 1, output: expect.stringMatching(expected) });
  const follower = ((await leader()) % 3) + 1;
  await fault('pause', String((follower % 3) + 1));
  expect(await fault('corrupt', String(follower))).toMatchObject({
    status: 1,
    output: expect.stringContaining('was not damaged'),
  });
  expect(await fault('heal')).toMatchObject({ status: 0 });
  expect(await fault('corrupt', String(follower))).toMatchObject({
    status: 0,
    output: expect.stringMatching(/bits? flipped in (log|state)\//),
  });
  await waitFor(async () => (await isReady(urlOf(follower))) || undefined, {
    what: 'repaired replica',
    limitMs: LIMIT_MS,
  });
});
