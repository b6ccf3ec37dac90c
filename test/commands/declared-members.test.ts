/** `synod members apply` and priorities on real replicas, while a client writes. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { startLoadBalancer } from '../support/load-balancer.ts';
import { addressOf, votersAt } from '../support/members.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { type Ended, SynodCommand } from '../processes/synod-command.ts';

const LIMIT_MS = 120_000;
const THREE = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];

function apply(synod: SynodCommand, members: object[], ...flags: string[]): Promise<Ended> {
  return synod.run(['members', 'apply', '-', ...flags], { input: JSON.stringify(members) });
}

function listOf(cluster: ReplicaCluster, ids: readonly number[]): object[] {
  return ids.map((id) => addressOf(cluster, id));
}

/** Increments until the returned function is called, which expects no error and returns the count. */
function keepIncrementing(increment: () => Promise<unknown>): () => Promise<string> {
  const errors: unknown[] = [];
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const counting = (async () => {
    let count = 0;
    for (; !stop.signal.aborted; count += 1) {
      await increment().catch((error: unknown) => errors.push(error));
      await sleep(20);
    }
    return count;
  })();
  return async () => {
    stop.abort();
    const count = await counting;
    expect(errors).toEqual([]);
    return `${count}`;
  };
}

test('3 to 5 to 3 to 5 replicas with their old data loses no increment behind one address', async () => {
  const cluster = await layOutCluster({ replicas: 5, founders: 3 });
  await cluster.startOnly(THREE);
  const [first, fourth, fifth] = [cluster.replica(1), cluster.replica(4), cluster.replica(5)];
  const synod = new SynodCommand([first.clientUrl]);
  const incrementing = async (key: string) => {
    const url = await startLoadBalancer(
      async () => ((await fifth.isReady()) ? fifth : first).clientUrl,
    );
    const store = connect([url], { timeoutMs: 30_000 });
    onTestFinished(() => store.close());
    const stop = keepIncrementing(() => store.increment(key));
    return async () => expect(await stop()).toBe((await synod.output('get', key)).trim());
  };
  const reach = async (ids: readonly number[], by = synod): Promise<void> => {
    const { status, stderr, stdout } = await apply(by, listOf(cluster, ids), '--yes', '--json');
    expect({ status, stderr }).toMatchObject({ status: 0 });
    expect(JSON.parse(stdout)).toMatchObject({ changed: true, warnings: [] });
    expect(await votersAt(cluster, 1)).toEqual(ids);
  };
  const checkFirst = await incrementing('first');

  expect(await apply(synod, listOf(cluster, FIVE), '--wait', '1s')).toMatchObject({
    status: 5,
    stderr: expect.stringContaining('replica 4 did not answer'),
  });
  for (const one of [fourth, fifth]) one.start();
  await reach(FIVE);

  // The replica that leaves is the leader, a client's backend and the command's only endpoint.
  await fifth.becomeReady(LIMIT_MS);
  await synod.output('leader', 'transfer', '5');
  const checkSecond = await incrementing('second');
  expect((await apply(synod, listOf(cluster, THREE))).stderr).toContain('Confirm it with --yes');
  await reach(THREE, new SynodCommand([fifth.clientUrl]));
  await checkSecond();

  for (const one of [fourth, fifth]) await one.stop();
  for (const one of [fourth, fifth]) one.start();
  await reach(FIVE);
  expect((await apply(synod, listOf(cluster, FIVE))).stdout).toContain('nothing to do');
  await checkFirst();
});

test('a preferred voter takes over without a failed write, and a restore drops priorities', async () => {
  const cluster = await startCluster({ replicas: 3 });
  const { clientUrl, id } = await cluster.leader();
  const preferred = (id % 3) + 1;
  const synod = new SynodCommand([clientUrl]);
  const stop = keepIncrementing(async () => {
    const response = await fetch(`${clientUrl}/v1/kv/n?incr=1&timeout=30s`, { method: 'POST' });
    expect({ ok: response.ok, text: await response.text() }).toMatchObject({ ok: true });
  });
  await synod.output('members', 'priority', `${preferred}`, '10');
  const leads = async () => (await cluster.leader()).id === preferred || undefined;
  await waitFor(leads, { what: 'the handover', limitMs: LIMIT_MS, everyMs: 250 });
  expect(await synod.output('status')).toContain(`${cluster.replica(preferred).clientUrl}\t10`);
  expect((await synod.run(['leader', 'transfer', `${id}`])).stderr).toContain(
    `replica ${preferred} has a higher priority`,
  );
  const count = await stop();

  const backup = join(temporaryFolder(), 'today.backup');
  await synod.output('backup', backup);
  const restored = await layOutCluster({ replicas: 3 });
  const sole = restored.replica(1);
  await synod.output('restore', backup, '--config', sole.plan.configFile);
  for (const one of THREE) restored.replica(one).start();
  const other = new SynodCommand([sole.clientUrl]);
  const grown = await apply(other, listOf(restored, THREE), '--json');
  expect(grown).toMatchObject({ status: 0 });
  expect(JSON.parse(grown.stdout)).toMatchObject({ changed: true, warnings: [] });
  expect((await other.output('get', 'n')).trim()).toBe(count);

  const mixedUp = await apply(other, listOf(cluster, THREE), '--yes', '--wait', '1s');
  expect(mixedUp.stderr).toMatch(/belongs to cluster|the cluster would stop|did not answer/);
  const { members } = JSON.parse(await other.output('members', '--json'));
  for (const member of listOf(restored, THREE)) {
    expect(members).toContainEqual(
      expect.objectContaining({ ...member, role: 'voter', priority: 0 }),
    );
  }
});

test('with quorums 3 1, the CLI tells what works without a third voter', async () => {
  const cluster = await startCluster({ replicas: 3 });
  const { clientUrl, id } = await cluster.leader();
  const preferred = id === 3 ? 2 : 3;
  const synod = new SynodCommand([clientUrl]);
  await synod.output('quorums', 'set', '3', '1');
  for (const one of [id, preferred]) await synod.output('members', 'priority', `${one}`, '10');
  await synod.output('leader', 'transfer', `${id}`);
  expect(await synod.output('leader', 'transfer')).toBe(`replica ${preferred} leads\n`);
  await cluster.replica(6 - id - preferred).kill();
  const says = async () => (await synod.run(['status'])).stderr.match(/2 of 3 .*/)?.[0];
  expect(await waitFor(says, { what: 'a missing voter', limitMs: LIMIT_MS })).toContain(
    'the cluster serves, but can elect no new leader',
  );
  const { status, stdout } = await synod.run(['leader', 'transfer', `${id}`, '--json']);
  expect([status, JSON.parse(stdout).reasonCode.code]).toEqual([1, 'election_impossible']);
});
