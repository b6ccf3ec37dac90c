/** The script `once` of docs/guide/recipes.md, on machines that each have their own clock. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { shellCommand } from '../../src/client/shell-words.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { MAIN, type Running, SynodCommand } from '../processes/synod-command.ts';

const clusterOf = sharedCluster({ replicas: 1 });
const [, RECIPE = ''] =
  /```sh once\n([^]*?)```/.exec(readFileSync('docs/guide/recipes.md', 'utf8')) ?? [];
const SKIPPED = { status: 0, stdout: '', stderr: '' };
const RAN = { ...SKIPPED, stdout: 'ran\n' };

/** Returns a function that starts the job `name` on a machine whose clock shows `time`. */
function crontab(name: string, url = clusterOf().replica(1).clientUrl) {
  const folder = temporaryFolder();
  const { PATH = '' } = process.env;
  const programs = {
    once: RECIPE,
    synod: `#!/bin/sh\nexec ${shellCommand([process.execPath, MAIN])} "$@"`,
    date: `#!/bin/sh\nPATH=${shellCommand([PATH])} exec date -d "$NOW" "$@"`,
  };
  for (const [file, text] of Object.entries(programs))
    writeFileSync(path.join(folder, file), text, { mode: 0o755 });
  const program = { node: 'sh', main: path.join(folder, 'once') };
  const once = new SynodCommand([url], { PATH: `${folder}:${PATH}` }, program);
  return (time: string, job = 'echo ran'): Running =>
    once.start([name, 'sh', '-c', job], { env: { NOW: `2027-01-05 ${time}` } });
}

test('of three starts 3 s apart, only the first runs the job', async () => {
  const at = crontab('apart');
  expect(await at('10:00:00').ended).toEqual(RAN);
  expect(await at('10:00:03').ended).toEqual(SKIPPED);
  expect(await at('10:00:06').ended).toEqual(SKIPPED);
  expect(await at('10:01:00').ended).toEqual(RAN);
});

test('of three starts at once, one runs the job', async () => {
  const at = crontab('together');
  const ends = await Promise.all([1, 2, 3].map(() => at('10:00:00').ended));
  expect(ends.toSorted((a, b) => b.stdout.length - a.stdout.length)).toEqual([
    RAN,
    SKIPPED,
    SKIPPED,
  ]);
});

test('a machine whose clock is behind repeats no tick, even after a later one', async () => {
  const at = crontab('behind');
  for (const time of ['10:00:00', '10:01:00']) expect(await at(time).ended).toEqual(RAN);
  for (const time of ['10:00:01', '10:01:01']) expect(await at(time).ended).toEqual(SKIPPED);
});

test('a job that fails gives its status, and runs again only in the next tick', async () => {
  const at = crontab('failing');
  expect(await at('10:00:00', 'exit 4').ended).toMatchObject({ status: 4 });
  expect(await at('10:00:03').ended).toEqual(SKIPPED);
  expect(await at('10:01:00').ended).toEqual(RAN);
});

test('a job that outlasts its tick makes the next one skip, and say why', async () => {
  const at = crontab('slow');
  const slow = at('10:00:00', 'echo began; exec sleep 600');
  await slow.printed('began');
  const stderr = expect.stringMatching(/holds this lock: .+ pid \d+/);
  expect(await at('10:01:00').ended).toEqual({ status: 4, stdout: '', stderr });
  slow.signal('SIGTERM');
  await slow.ended;
  expect(await at('10:01:03').ended).toEqual(SKIPPED);
  expect(await at('10:02:00').ended).toEqual(RAN);
});

test('without a cluster the job does not run, and the script says so', async () => {
  const [port] = await freePorts(1);
  const ended = await crontab('alone', `http://127.0.0.1:${port}`)('10:00:00').ended;
  expect(ended).toEqual({ status: 5, stdout: '', stderr: expect.stringContaining('synod:') });
});
