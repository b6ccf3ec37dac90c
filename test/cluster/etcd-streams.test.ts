/** Watches, leases, locks and elections of the etcd port, as the npm package `etcd3` uses them. */
import { once } from 'node:events';
import { Etcd3, EtcdLockFailedError } from 'etcd3';
import { expect, it, onTestFinished } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { sharedCluster } from '../support/cluster.ts';
import { linesOf } from '../support/etcd-streams.ts';
import { eventually } from '../support/until.ts';

const cluster = sharedCluster({ etcd: true });

function clientOf(...replicas: readonly ReplicaProcess[]): Etcd3 {
  const client = new Etcd3({ hosts: replicas.map(({ etcdUrl }) => etcdUrl) });
  onTestFinished(() => closeSoon(client));
  return client;
}

it('keeps a lease alive, and deletes its keys when it is revoked', async () => {
  const client = clientOf(cluster().replica(1));
  const watcher = await clientOf(cluster().replica(2)).watch().prefix('lease/').create();
  const lease = client.lease(60, { autoKeepAlive: false });
  const id = await lease.grant();
  for (const key of ['lease/b', 'lease/a']) await lease.put(key).value('v');
  expect(await lease.keepaliveOnce()).toMatchObject({ ID: id, TTL: '60' });
  const deleted: string[] = [];
  watcher.on('delete', ({ key }) => deleted.push(key.toString()));
  await lease.revoke();
  await eventually(() => deleted.length === 2, 'two deletes');
  expect(deleted).toEqual(['lease/a', 'lease/b']);
  expect(await client.leaseClient.leaseTimeToLive({ ID: id })).toMatchObject({ TTL: '-1' });
  await watcher.cancel();
});

it("gives the client's own lock to one holder at a time", async () => {
  const [first, second] = [clientOf(cluster().replica(1)), clientOf(cluster().replica(2))];
  const held = await first.lock('own').ttl(60).acquire();
  await expect(second.lock('own').acquire()).rejects.toThrow(EtcdLockFailedError);
  await held.release();
  expect(await second.lock('own').do(() => 'held')).toBe('held');
});

it('removes the key of a waiter that hangs up, and passes the lock to the next', async () => {
  const client = clientOf(cluster().replica(1));
  const lock = async (id: number, signal: AbortSignal | null = null): Promise<unknown> => {
    const body = JSON.stringify({ name: btoa('job') });
    const url = `${cluster().replica(id).etcdUrl}/v3/lock/lock`;
    return (await fetch(url, { method: 'POST', body, signal })).json();
  };
  const keys = () => client.getAll().prefix('job/').sort('Create', 'Ascend').keys();
  await lock(1);
  const abort = new AbortController();
  const impatient = lock(2, abort.signal);
  await eventually(async () => (await keys()).length === 2, 'a waiter');
  const patient = lock(3);
  await eventually(async () => (await keys()).length === 3, 'two waiters');
  const [holder = '', , last = ''] = await keys();
  abort.abort();
  await expect(impatient).rejects.toThrow('aborted');
  await eventually(async () => (await keys()).length === 2, 'one waiter');
  await client.delete().key(holder);
  expect(await patient).toMatchObject({ key: btoa(last) });
});

it("elects one of the client's campaigns after the other, and the service observes it", async () => {
  const [one, two, three] = [cluster().replica(1), cluster().replica(2), cluster().replica(3)];
  const first = clientOf(one).election('chief').campaign('a');
  await once(first, 'elected');
  const observed = await linesOf(three, '/election/observe', { name: btoa('election/chief') });
  await eventually(() => observed.length === 1, 'the first leader');
  const second = clientOf(two).election('chief').campaign('b');
  const elected = once(second, 'elected');
  await first.proclaim('a2');
  await first.resign();
  await elected;
  await eventually(() => observed.length === 3, 'three values');
  expect(observed).toMatchObject(
    ['a', 'a2', 'b'].map((value) => ({ result: { kv: { value: btoa(value) } } })),
  );
  await second.resign();
});

it('tells every change once, and keeps a lease, while the leader is killed', async () => {
  const leader = await cluster().leader();
  const followers = await cluster().followers();
  const writer = clientOf(...followers);
  const lease = writer.lease(60, { autoKeepAlive: false });
  await lease.put('kept').value('v');
  const watcher = await clientOf(...followers)
    .watch()
    .prefix('seen/')
    .create();
  const seen: string[] = [];
  watcher.on('put', ({ key }) => seen.push(key.toString()));
  const keys = Array.from({ length: 40 }, (_, at) => `seen/${at}`);
  for (const key of keys.slice(0, 20)) await writer.put(key).value('v');

  await leader.kill();
  await cluster().leader();
  expect(await lease.keepaliveOnce()).toMatchObject({ TTL: '60' });
  for (const key of keys.slice(20)) await writer.put(key).value('v');
  await eventually(() => seen.length >= keys.length, 'all events');
  expect(seen).toEqual(keys);
  expect(await writer.get('kept')).toBe('v');

  await cluster().start();
  const revision = (await writer.get('seen/20').exec()).kvs[0]?.mod_revision ?? '';
  const resumed: string[] = [];
  const again = clientOf(leader).watch().prefix('seen/').startRevision(revision).watcher();
  again.on('put', ({ key }) => resumed.push(key.toString()));
  await eventually(() => resumed.length >= 20, 'the events that it missed');
  expect(resumed).toEqual(keys.slice(20));
  await Promise.all([watcher.cancel(), again.cancel(), lease.revoke()]);
});

it('ends a watch with an error when its replica stops', async () => {
  const [follower = cluster().replica(1)] = await cluster().followers();
  const lines = await linesOf(follower, '/watch', { create_request: { key: btoa('k') } });
  await eventually(() => lines.length === 1, 'the watch');
  await follower.stop();
  await eventually(() => lines.length === 2, 'its end');
  expect(lines).toMatchObject([
    { result: { created: true } },
    { error: { grpc_code: 14, message: 'etcdserver: server stopped' } },
  ]);
});
