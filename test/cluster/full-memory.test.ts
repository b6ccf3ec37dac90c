/** One replica has little memory. The cluster warns, refuses new keys, and recovers by itself. */
import { expect, test } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster, statusOf } from '../support/cluster.ts';
import { SynodCommand } from '../processes/synod-command.ts';

/** An eighth of it is for keys. */
const MEMORY_BYTES = 4 * 1024 * 1024;
const KEYS_AT_ONCE = 10;
const LIMIT_MS = 30_000;
const REFUSAL = /out of memory for keys, so new keys are refused: delete keys, .* more memory/;

function post(url: string, body: object): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  return fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
}

function put({ clientUrl }: ReplicaProcess, key: string): Promise<Response> {
  return fetch(`${clientUrl}/v1/kv/${key}`, { method: 'PUT', body: '1' });
}

function putAsEtcd({ etcdUrl }: ReplicaProcess, key: string): Promise<Response> {
  return post(`${etcdUrl}/v3/kv/put`, { key: btoa(key), value: '' });
}

async function metric({ clientUrl }: ReplicaProcess, name: string): Promise<number> {
  const text = await (await fetch(`${clientUrl}/metrics`)).text();
  return Number(new RegExp(`^${name} (.+)$`, 'm').exec(text)?.[1]);
}

function eventually(what: string, isTrue: () => Promise<boolean>): Promise<true> {
  const ask = async () => (await isTrue()) || undefined;
  return waitFor(ask, { what, limitMs: LIMIT_MS, everyMs: 20 });
}

test('keys fill the memory of one replica', async () => {
  const cluster = await layOutCluster({
    etcd: true,
    wrap: (id, command) =>
      id === 3 ? [...command, '--limits-memory-bytes', `${MEMORY_BYTES}`] : command,
  });
  await cluster.start();
  const [first, small] = [cluster.replica(1), cluster.replica(3)];
  const synod = new SynodCommand(cluster.replicas.map(({ clientUrl }) => clientUrl));
  await cluster.leader();
  expect((await put(first, 'old')).status).toBe(201);
  const limitBytes = await metric(small, 'synod_key_memory_limit_bytes');
  expect(limitBytes).toBe(MEMORY_BYTES / 8);

  let count = 0;
  const putMore = async (): Promise<readonly number[]> => {
    const keys = Array.from({ length: KEYS_AT_ONCE }, () => `many/${count++}`.padEnd(900, 'x'));
    return Promise.all(keys.map(async (key) => (await put(first, key)).status));
  };
  while ((await metric(small, 'synod_key_memory_bytes')) <= 0.75 * limitBytes) {
    expect(count).toBeLessThan(limitBytes / 500);
    expect(new Set(await putMore())).toEqual(new Set([201]));
  }
  const memoryOfSmall = async () => (await statusOf(first)).members[2]?.memory;
  await eventually('warning', async () => (await memoryOfSmall()) === 'low');
  expect((await statusOf(small)).warnings).toContainEqual(expect.stringMatching(/is filling up/));
  await eventually('refusal', async () => (await putMore()).includes(507));

  for (const replica of cluster.replicas) {
    expect(await (await put(replica, 'new')).json()).toMatchObject({
      status: 507,
      code: 'memory_full',
      outcome: 'not_applied',
      detail: expect.stringMatching(REFUSAL),
    });
    const refused = await (await putAsEtcd(replica, 'new')).json();
    expect(refused).toMatchObject({ code: 8, message: expect.stringMatching(REFUSAL) });
    expect((await put(replica, 'old')).status).toBe(200);
    expect((await putAsEtcd(replica, 'old')).status).toBe(200);
    expect((await fetch(`${replica.clientUrl}/v1/kv/old`)).status).toBe(200);
  }
  const alarms = await post(`${(await cluster.leader()).etcdUrl}/v3/maintenance/alarm`, {});
  expect(await alarms.json()).toMatchObject({ alarms: [{ memberID: '3', alarm: 'NOSPACE' }] });
  const health = await synod.run(['health']);
  expect(health.status).toBe(8);
  expect(health.stdout).toContain('its memory for keys is full');

  const deleted = await fetch(`${first.clientUrl}/v1/kv?prefix=many/`, { method: 'DELETE' });
  expect(deleted.status).toBe(200);
  await eventually('room', async () => (await memoryOfSmall()) === 'ok');
  await eventually('new key', async () => (await put(first, 'new')).ok);
  expect(small.wholeLog()).toMatch(/is filling up.*is nearly full.*enough memory for keys again/s);
});
