/**
 * `scripts/demo` with a running cluster, and with one that it starts. The test of the README runs
 * it, too.
 */
import { expect, test } from 'vitest';
import { freeBasePort, LauncherProcess, makeFolder, runScript } from '../processes/launcher.ts';

test('the demo passes with a running cluster and with one of its own', async () => {
  const folder = makeFolder();
  const port = await freeBasePort();
  const launcher = await new LauncherProcess(folder, '--port', String(port)).ready();
  for (let run = 0; run < 2; run += 1) {
    const demo = await runScript('demo', '--data', folder);
    expect(demo).toMatchObject({ status: 0, output: expect.stringContaining('it caught up') });
  }
  await runScript('fault', 'pause', '2', '--data', folder);
  expect(await runScript('demo', '--data', folder)).toMatchObject({
    status: 1,
    output: expect.stringContaining('replica 2: paused'),
  });
  await launcher.end('SIGTERM');
  const own = await runScript('demo', '--data', folder);
  expect(own.output).toContain('starting one for the demo');
  expect(own).toMatchObject({ status: 0, output: expect.stringContaining('it caught up') });
  expect((await runScript('fault', 'status', '--data', folder)).status).toBe(1);
});
