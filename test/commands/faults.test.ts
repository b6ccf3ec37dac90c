/** `scripts/fault` on real replicas. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { askLauncher } from '../../src/dev/local-cluster/control.ts';
import { startFaulty, IDS } from './faulty-cluster.ts';
import { LauncherProcess } from '../processes/launcher.ts';

const LIMIT_MS = 30_000;

test('a partition survives a crash of the links, which stay in place until heal', async () => {
  const { fault, folder, launcher, leader, put, urlOf } = await startFaulty();
  const noted = () => JSON.parse(readFileSync(path.join(folder, 'cluster.json'), 'utf8')).links;
  expect(await fault('partition', '1,7')).toMatchObject({ status: 1 });
  expect(await fault('partitoin', '1')).toMatchObject({ status: 2 });
  expect(noted()).toBeUndefined();

  const cut = await fault('partition', 'leader');
  expect(cut).toMatchObject({
    status: 0,
    output: expect.stringMatching(/^replica \d leads; replicas/m),
  });
  expect(cut.output).toContain(`undo: scripts/fault heal links --data ${folder}`);
  const [, old] = /; replica (\d) led/.exec(cut.output) ?? [];
  const led = await leader();
  expect(led).not.toBe(Number(old));
  expect([await put(Number(old), 'a'), await put(led, 'b')]).toEqual([503, 201]);

  const links = async () => (await askLauncher(folder, { do: 'status' }))?.links;
  const before = await links();
  process.kill(before?.pid ?? 0, 'SIGKILL');
  const after = await waitFor(
    async () => {
      const now = await links();
      return now?.pid === before?.pid ? undefined : now;
    },
    { what: 'links that were reopened', limitMs: LIMIT_MS },
  );
  // Their first response already has the rules, or the partition would have healed for a moment.
  expect(after.links).toHaveLength(4);
  expect(after.links).toEqual(before?.links);
  expect([await put(Number(old), 'c'), noted()]).toEqual([503, true]);

  // The rules end with the launcher. The next launcher opens the links before it starts the
  // replicas.
  expect(await launcher.end('SIGTERM')).toBe(0);
  await new LauncherProcess(folder).ready();
  expect((await fault('status')).output).toMatch(/messages {2}\d+ passed/);
  expect(await fault('heal')).toMatchObject({
    status: 0,
    output: expect.stringContaining('reach each other directly again'),
  });
  expect(noted()).toBe(false);
  const all = await Promise.all(
    IDS.map(async (id) => (await fetch(`${urlOf(id)}/v1/kv/key`)).text()),
  );
  expect(all).toEqual(['b', 'b', 'b']);
});
