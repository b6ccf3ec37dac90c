import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { layOutCluster, sharedCluster } from '../support/cluster.ts';

const cluster = sharedCluster({ etcd: true });

function clientOf({ etcdUrl }: ReplicaProcess): Etcd3 {
  const client = new Etcd3({ hosts: etcdUrl });
  onTestFinished(() => closeSoon(client));
  return client;
}

test('etcd3 writes at one replica, and reads at another and on the client port', async () => {
  const [one, two] = [clientOf(cluster().replica(1)), clientOf(cluster().replica(2))];
  const large = Buffer.alloc(1_500_000, 7);
  await one.put('shop/a').value('1');
  await one.put('large').value(large);
  expect(large.equals((await two.get('large').buffer()) ?? Buffer.of())).toBe(true);
  const create = () =>
    two.if('shop/b', 'Create', '==', 0).then(two.put('shop/b').value('2')).commit();
  expect([(await create()).succeeded, (await create()).succeeded]).toEqual([true, false]);
  expect(await one.getAll().prefix('shop/').strings()).toEqual({ 'shop/a': '1', 'shop/b': '2' });
  expect(await (await fetch(`${cluster().replica(3).clientUrl}/v1/kv/shop/b`)).text()).toBe('2');
  expect((await two.delete().prefix('shop/')).deleted).toBe('2');
  expect(Number((await one.maintenance.status()).dbSize)).toBeGreaterThan(0);
});

test('every member knows the etcd ports of the others', async () => {
  const urls = cluster().replicas.map(({ etcdUrl }) => [etcdUrl]);
  for (const replica of cluster().replicas) {
    const client = clientOf(replica);
    const known = async () => {
      const found = (await client.cluster.memberList({})).members.map(
        ({ clientURLs }) => clientURLs,
      );
      return found.flat().length === urls.length ? found : undefined;
    };
    expect(await waitFor(known, { what: 'URLs of all members', limitMs: 20_000 })).toEqual(urls);
  }
});

test('a leader with an open watch stops cleanly, and counts its keys again after its restart', async () => {
  const leader = await cluster().leader();
  const client = clientOf(leader);
  for (const key of 'abc') await client.put(`kept/${key}`).value(key);
  const body = '{"create_request":{"key":"YQ=="}}';
  const watch = await fetch(`${leader.etcdUrl}/v3/watch`, { method: 'POST', body });
  expect(await leader.stop()).toBe(0);
  expect(await watch.text()).toContain('etcdserver: server stopped');
  await cluster().start();
  expect(await clientOf(leader).getAll().prefix('kept/').count()).toBe(3);
});

test('the port reports the version of etcd that is set', async () => {
  const own = await layOutCluster({ replicas: 1, etcd: true });
  const replica = own.replica(1);
  replica.environment = { SYNOD_LISTEN_ETCD_VERSION: '3.6.7' };
  await own.start();
  const response = await fetch(`${replica.etcdUrl}/version`);
  expect(await response.json()).toMatchObject({ etcdserver: '3.6.7', etcdcluster: '3.6.0' });
  expect((await clientOf(replica).maintenance.status()).version).toBe('3.6.7');
});
