/** A copy of a data directory is started beside the original, or later in its place. */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { caughtUp, layOutCluster, startCluster, statusOf } from '../support/cluster.ts';
import { folder, recover } from '../support/recover-command.ts';
import { cutLog, incarnationOf } from '../support/suspect-replica.ts';

const WAIT = { timeout: 30_000, interval: 100 };

async function put({ clientUrl }: ReplicaProcess, key: string, body: string): Promise<void> {
  const send = async () => (await fetch(`${clientUrl}/v1/kv/${key}`, { method: 'PUT', body })).ok;
  await expect.poll(send, WAIT).toBe(true);
}

async function get({ clientUrl }: ReplicaProcess, key: string): Promise<string | number> {
  const response = await fetch(`${clientUrl}/v1/kv/${key}`);
  return response.ok ? response.text() : response.status;
}

it('a copy that has lost votes never takes the place of the original', async () => {
  const cluster = await startCluster();
  const original = cluster.replica(3);
  const incarnation = incarnationOf(original);
  await put(original, 'k', 'value');
  await original.stop();
  const directory = join(folder(), 'copy');
  cpSync(original.plan.directory, directory, { recursive: true });
  const port = await freeBasePort();
  const ports = ['--listen-client-port', `${port}`, '--listen-peer-port', `${port + 1}`];
  const plan = { ...original.plan, directory, logFile: `${directory}.log` };
  const copy = new ReplicaProcess(plan, [...original.command, '--data-dir', directory, ...ports]);
  onTestFinished(() => copy.kill());
  cutLog(copy);
  copy.start();
  await expect.poll(() => copy.wholeLog(), WAIT).toContain('no peer has reached this process');
  await copy.stop();

  await cluster.start();
  copy.start();
  await expect.poll(() => copy.isRunning(), WAIT).toBe(false);
  expect(await copy.child.ended).not.toBe(0);
  expect(copy.wholeLog()).toContain('this data directory is a copy');
  await put(original, 'k', 'later');
  expect(incarnationOf(original)).toBe(incarnation);
  expect(await statusOf(cluster.replica(1))).toMatchObject({ epoch: 1 });
});

/** Only replica 1, which is down, has `k=new`. The others have chosen other writes in those slots. */
async function forked(end: 'stop' | 'kill', writes: { lost: number; later: number }) {
  const cluster = await startCluster();
  const [one, two, three] = [cluster.replica(1), cluster.replica(2), cluster.replica(3)];
  await put(one, 'k', 'old');
  await caughtUp(cluster);
  await three.stop();
  await two.stop();
  const { directory } = two.plan;
  cpSync(directory, `${directory}.copy`, { recursive: true });
  // Each election raises the ballot, so the votes of replica 1 outrank what is chosen later.
  for (let round = 0; round < 3; round += 1) {
    await cluster.startOnly([1, 2]);
    for (let at = 0; at < writes.lost; at += 1) await put(one, 'k', 'new');
    await Promise.all([one[end](), two[end]()]);
  }
  rmSync(directory, { recursive: true });
  renameSync(`${directory}.copy`, directory);
  await cluster.startOnly([2, 3]);
  for (let at = 0; at < writes.later; at += 1) await put(two, 'other', `${at}`);
  return cluster;
}

it.each([
  ['shorter', 'kill', { lost: 1, later: 60 }],
  ['longer', 'stop', { lost: 20, later: 3 }],
] as const)(
  'a replica with another, %s history takes that of the majority, and keeps its own (%s)',
  async (_, end, writes) => {
    const cluster = await forked(end, writes);
    const one = cluster.replica(1);
    const reports = () => one.wholeLog().match(/diverged: its (state|log) differs/g)?.length;
    one.start();
    await expect.poll(reports, WAIT).toBe(1);
    if (end === 'kill') await one.kill();
    await cluster.start();
    for (const replica of cluster.replicas) expect(await get(replica, 'k')).toBe('old');
    expect(reports()).toBe(1);

    // The remedy of the manual, while the cluster runs.
    const kept = join(one.plan.directory, 'diverged');
    const warnings = async () => (await statusOf(one)).warnings.join();
    expect(await warnings()).toContain(kept);
    const side = await layOutCluster({ replicas: 1 });
    const { configFile } = side.replica(1).plan;
    const { code, said } = await recover('--dir', kept, '--write', '--config', configFile);
    expect([code, said]).toEqual([0, expect.stringContaining('new cluster')]);
    await side.start();
    expect(await get(side.replica(1), 'k')).toBe('new');
    rmSync(kept, { recursive: true });
    await expect.poll(warnings, WAIT).not.toContain(kept);
  },
);

it('the loser of a fork sets its data aside although it has been removed', async () => {
  const cluster = await forked('stop', { lost: 3, later: 3 });
  const one = cluster.replica(1);
  const removal = await new SynodCommand([cluster.replica(2).clientUrl]).run([
    'members',
    'remove',
    '1',
    '--yes',
  ]);
  expect(removal).toMatchObject({ status: 0 });
  one.start();
  await expect
    .poll(() => statusOf(one), WAIT)
    .toMatchObject({
      reasons: expect.arrayContaining([expect.stringMatching(/^removed/)]),
      warnings: expect.arrayContaining([expect.stringContaining('replica 1 had diverged')]),
    });
});

it('the loser of a fork ends its open watches', async () => {
  const cluster = await forked('stop', { lost: 20, later: 3 });
  const one = cluster.replica(1);
  await Promise.all([cluster.replica(2).stop(), cluster.replica(3).stop()]);
  one.start();
  await expect.poll(() => get(one, 'k?consistency=local'), WAIT).toBe('new');
  const watch = await fetch(
    `${one.clientUrl}/v1/watch?prefix=k&since=${(await statusOf(one)).revision}`,
  );
  expect(watch.status).toBe(200);
  await cluster.start();
  expect(await watch.text()).not.toContain('event:');
  expect(await get(one, 'k?consistency=local')).toBe('old');
});
