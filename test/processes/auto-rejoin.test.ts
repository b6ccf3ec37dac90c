/** The settings `autoRejoin` and `mayFound`, on real replicas. */
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { addressOf, voters } from '../support/members.ts';
import { eventually } from '../support/until.ts';

const LIMIT_MS = 60_000;

test('a replica rejoins on an empty disk, and again on its old one, whose data it keeps', async () => {
  const cluster = await startCluster({ replicas: 3, settings: { autoRejoin: true } });
  const replica = cluster.replica(1);
  const dataDir = replica.plan.directory;
  const key = `${replica.clientUrl}/v1/kv/a?timeout=30s`;
  const rejoinsAfter = async (value: string, change: () => void): Promise<void> => {
    expect((await fetch(key, { method: 'PUT', body: value })).ok).toBe(true);
    await replica.kill();
    change();
    replica.start();
    await replica.becomeReady(LIMIT_MS);
    await voters(cluster, [1, 2, 3]);
    expect(await (await fetch(key)).text()).toBe(value);
  };
  await rejoinsAfter('first', () => renameSync(dataDir, `${dataDir}-old`));
  await rejoinsAfter('second', () => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}-old`, dataDir);
  });
  const [kept = 'missing'] = readdirSync(dataDir).filter((name) => name.startsWith('outdated-'));
  expect(readdirSync(join(dataDir, kept))).toEqual(
    expect.arrayContaining(['identity.json', 'log', 'state']),
  );
  expect(replica.wholeLog()).toContain(`${kept} until you delete it`);
});

test('without autoRejoin, a replica warns that its disk was replaced', async () => {
  const cluster = await startCluster({ replicas: 3 });
  const replica = cluster.replica(3);
  const dataDir = replica.plan.directory;
  const client = connect(cluster.replica(1).clientUrl, { timeoutMs: LIMIT_MS });
  onTestFinished(() => client.close());
  await replica.kill();
  renameSync(dataDir, `${dataDir}-old`);
  replica.start();
  await eventually(async () => replica.wholeLog().includes('synod members replace'));
  await client.cluster.memberReplace(3, addressOf(cluster, 3));
  await replica.becomeReady(LIMIT_MS);
  await voters(cluster, [1, 2, 3]);
  const warning = 'has an outdated data directory';
  expect(replica.wholeLog()).not.toContain(warning);

  await replica.kill();
  rmSync(dataDir, { recursive: true });
  renameSync(`${dataDir}-old`, dataDir);
  replica.start();
  await eventually(async () => replica.wholeLog().includes(warning));
  const readiness = async () => (await fetch(`${replica.clientUrl}/readyz?verbose`)).text();
  await eventually(async () => (await readiness()).includes(warning));
  expect(await replica.isReady()).toBe(false);
});

test('with mayFound off, an empty replica founds nothing, and its log names the guide', async () => {
  const cluster = await layOutCluster({ replicas: 1, settings: { mayFound: false } });
  const replica = cluster.replica(1);
  replica.start();
  await waitFor(() => replica.wholeLog().includes('docs/guide/backup.md') || undefined, {
    what: 'the advice',
    limitMs: LIMIT_MS,
  });
  expect(await replica.isReady()).toBe(false);
  expect(readdirSync(replica.plan.directory)).not.toContain('genesis.json');
});

test('a replica with a hand-written configuration founds no second cluster', async () => {
  const replica = (await startCluster({ replicas: 1 })).replica(1);
  await replica.kill();
  rmSync(replica.plan.directory, { recursive: true });
  replica.start();
  const readiness = () => fetch(`${replica.clientUrl}/readyz?verbose`).then((one) => one.text());
  await expect.poll(readiness, { timeout: LIMIT_MS }).toContain('founded/replica-1.id on every');
  expect(readdirSync(replica.plan.directory)).not.toContain('genesis.json');
});
