/** How watches on the etcd port end, and what a slow client gets, with real replicas. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Etcd3, type IWatchResponse } from 'etcd3';
import { expect, it, onTestFinished } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { linesOf } from '../support/etcd-streams.ts';
import { eventually } from '../support/until.ts';

const WATCH = { create_request: { key: btoa('k') } };
const CREATED = { result: { created: true } };

it('ends watches when there is no leader, and lets one without `hasleader` wait when it returns', async () => {
  const cluster = await startCluster({ etcd: true });
  const [left, ...others] = [cluster.replica(1), cluster.replica(2), cluster.replica(3)];
  const strict = await linesOf(left, '/watch', WATCH, { 'Grpc-Metadata-hasleader': 'true' });
  const plain = await linesOf(left, '/watch', WATCH);
  await eventually(() => strict.length + plain.length === 2, 'both watches');
  await Promise.all(others.map((other) => other.kill()));
  await eventually(() => strict.length === 2, 'the end of one');
  expect(strict[1]).toMatchObject({ error: { grpc_code: 14, message: 'etcdserver: no leader' } });
  await eventually(() => plain.length === 2, 'the end of the other');
  const message = expect.stringContaining('use another');
  expect(plain[1]).toMatchObject({ error: { grpc_code: 14, message } });
  const patient = await linesOf(left, '/watch', WATCH);
  await eventually(() => patient.length === 1, 'the watch again');
  await cluster.start();
  await cluster.leader();
  await fetch(`${cluster.replica(2).clientUrl}/v1/kv/k`, { method: 'PUT', body: 'v' });
  await eventually(() => JSON.stringify(patient).includes('events'), 'the event');
  expect(patient).toMatchObject([CREATED, { result: { events: [{ kv: { value: btoa('v') } }] } }]);
});

it('ends a watch when its token is revoked, before any later event', async () => {
  const admin = 'the-admin-token-of-this-test';
  const cluster = await layOutCluster({ etcd: true, replicas: 1 });
  const replica = cluster.replica(1);
  replica.environment = { SYNOD_ADMIN_TOKEN: admin };
  replica.start();
  // `cluster.start` asks for details that need a token.
  const isReady = () =>
    fetch(`${replica.clientUrl}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await eventually(isReady, 'a ready replica');
  const headers = { Authorization: `Bearer ${admin}`, 'Content-Type': 'application/json' };
  const tokens = `${replica.clientUrl}/v1/access/tokens`;
  const body = JSON.stringify({ name: 'web', rules: [{ allow: 'read', keys: 'k' }] });
  const made = await (await fetch(tokens, { method: 'POST', headers, body })).text();
  const [, token = ''] = /"token":"([^"]+)"/.exec(made) ?? [];
  const lines = await linesOf(replica, '/watch', WATCH, { Authorization: token });
  await eventually(() => lines.length === 1, 'the watch');
  await fetch(`${tokens}/web`, { method: 'DELETE', headers });
  await fetch(`${replica.clientUrl}/v1/kv/k`, { method: 'PUT', headers, body: '1' });
  await eventually(() => lines.length >= 2, 'its end');
  expect(lines).toMatchObject([CREATED, { error: { grpc_code: 16 } }]);
});

it('tells a watch from before a restore where it can begin again', async () => {
  const old = (await startCluster({ etcd: true, replicas: 1 })).replica(1);
  await fetch(`${old.clientUrl}/v1/kv/k`, { method: 'PUT', body: 'old' });
  const cluster = await layOutCluster({ etcd: true, replicas: 1 });
  const replica = cluster.replica(1);
  const { configFile } = replica.plan;
  const file = join(dirname(configFile), 'a.backup');
  const backup = await fetch(`${old.clientUrl}/v1/snapshot`);
  writeFileSync(file, new Uint8Array(await backup.arrayBuffer()));
  const restore = ['dist/src/cli/main.js', 'restore'];
  execFileSync(process.execPath, [...restore, '--file', file, '--config', configFile]);
  await cluster.start();
  const put = await fetch(`${replica.clientUrl}/v1/kv/k`, { method: 'PUT', body: 'new' });
  const revision = put.headers.get('Synod-Revision');
  const from = (start: string | null) =>
    linesOf(replica, '/watch', { create_request: { key: btoa('k'), start_revision: start } });
  const [stale, fresh] = [await from('2'), await from(revision)];
  await eventually(() => stale.length + fresh.length === 4, 'both answers');
  expect(stale).toMatchObject([
    CREATED,
    { result: { canceled: true, compact_revision: revision } },
  ]);
  expect(fresh).toMatchObject([CREATED, { result: { events: [{ kv: { value: btoa('new') } }] } }]);
});

it('gives a client that has stopped reading every event afterwards, in fragments', async () => {
  const [watches, keys] = [8, 60];
  const replica = (await startCluster({ etcd: true, replicas: 1 })).replica(1);
  const [reader, writer] = [
    new Etcd3({ hosts: replica.etcdUrl }),
    new Etcd3({ hosts: replica.etcdUrl }),
  ];
  const stream = await reader.watchClient.watch();
  const responses: IWatchResponse[] = [];
  onTestFinished(() => {
    closeSoon({ close: () => stream.cancel() });
    closeSoon(reader);
    closeSoon(writer);
  });
  const errors: Error[] = [];
  stream.on('error', (error) => errors.push(error));
  const range = { key: Buffer.from('k'), range_end: Buffer.from('l') };
  for (let count = 0; count < watches; count += 1) {
    stream.write({
      create_request: { ...range, start_revision: 1, prev_kv: true, fragment: true },
    });
  }
  // The stream reads nothing until it has a listener for its data.
  const value = Buffer.alloc(200_000);
  for (let at = 0; at < keys; at += 1) await writer.put(`k${at}`).value(value);
  await writer.delete().prefix('k');
  stream.write({ progress_request: {} });
  stream.on('data', (response) => responses.push(response));
  await eventually(() => errors.length > 0 || responses.at(-1)?.watch_id === '-1', 'the progress');
  expect(errors).toEqual([]);
  const puts = Array.from({ length: keys }, (_, at) => at + 2);
  const revisions = [...puts, ...puts.map(() => keys + 2)];
  for (let id = 0; id < watches; id += 1) {
    const events = responses.flatMap((one) => (one.watch_id === `${id}` ? one.events : []));
    expect(events.map(({ kv }) => Number(kv.mod_revision))).toEqual(revisions);
  }
  expect(Math.max(...responses.map(({ events }) => events.length))).toBe(7);
});

it('serves as many watches as `limits.watches` allows, and cancels one more', async () => {
  const watches = 20_000;
  const cluster = await startCluster({
    etcd: true,
    replicas: 1,
    settings: { limits: { watches } },
  });
  const client = new Etcd3({ hosts: cluster.replica(1).etcdUrl });
  const stream = await client.watchClient.watch();
  onTestFinished(() => {
    closeSoon({ close: () => stream.cancel() });
    closeSoon(client);
  });
  const ends: string[] = [];
  const told = new Set<string>();
  stream.on('error', ({ message }) => ends.push(message));
  stream.on('data', ({ cancel_reason, canceled, events, watch_id }) => {
    if (canceled) ends.push(cancel_reason);
    if (events.length > 0) told.add(watch_id);
  });
  for (let at = 0; at <= watches; at += 1)
    stream.write({ create_request: { key: Buffer.from('k') } });
  await eventually(() => ends.length > 0, 'the refusal of the last watch');
  await client.put('k').value('v');
  await eventually(() => told.size === watches, 'an event for each watch');
  expect(ends).toEqual([expect.stringContaining('limits.watches')]);
});
