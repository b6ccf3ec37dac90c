/** Range deletes and new quotas at their real limits, with real replicas. */
import { expect, it } from 'vitest';
import { connect, UnknownOutcome } from '../../src/client/client.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { caughtUp, startCluster, statusOf } from '../support/cluster.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';

const MILLION = 1_000_000;
const LIMIT_MS = 240_000;
const RANGE = { key: btoa('big/'), range_end: btoa('big0') };

function post(url: string, body: object, headers = {}): Promise<Response> {
  const json = { 'Content-Type': 'application/json', ...headers };
  return fetch(url, { method: 'POST', headers: json, body: JSON.stringify(body) });
}

async function fill({ clientUrl }: ReplicaProcess, keys: number, value: string): Promise<void> {
  const step = Math.min(1000, Math.ceil(MILLION / value.length));
  for (let from = 0; from < keys; from += step) {
    const puts = Array.from({ length: Math.min(step, keys - from) }, (_, at) => {
      return { op: 'put', key: `big/${`${from + at}`.padStart(20, '0')}`, value };
    });
    // oxlint-disable-next-line no-thenable -- the name is the API's
    const response = await post(`${clientUrl}/v1/txn`, { then: puts });
    expect(await response.json()).toMatchObject({ succeeded: true });
  }
}

async function countAt({ clientUrl }: ReplicaProcess): Promise<number> {
  const response = await fetch(`${clientUrl}/v1/kv?prefix=big/&count&consistency=local`);
  return JSON.parse(await response.text()).count;
}

async function* linesIn({ body }: Response): AsyncGenerator<string> {
  let rest = '';
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

/** Opens a watch on each port. The result counts their events until they end the next revision. */
async function watchBoth(replica: ReplicaProcess, prev: boolean): Promise<() => Promise<number[]>> {
  const request = { create_request: { ...RANGE, prev_kv: prev } };
  const etcd = linesIn(await post(`${replica.etcdUrl}/v3/watch`, request));
  await etcd.next();
  const url = `${replica.clientUrl}/v1/watch?prefix=big/${prev ? '&prev' : ''}`;
  const http = linesIn(await fetch(url, { headers: { Accept: 'text/event-stream' } }));
  async function countEtcd(): Promise<number> {
    let events = 0;
    for await (const line of etcd) {
      const { result } = JSON.parse(line);
      events += result.events?.length ?? 0;
      if (events > 0 && result.fragment !== true) break;
    }
    return events;
  }
  async function countHttp(): Promise<number> {
    let [events, hasId] = [0, false];
    for await (const line of http) {
      if (line === 'event: delete') events += 1;
      if (line === '' && hasId && events > 0) break;
      hasId = line !== '' && (hasId || line.startsWith('id:'));
    }
    return events;
  }
  return () => Promise.all([countEtcd(), countHttp()]);
}

async function expectQuotaCounts(
  { replicas }: ReplicaCluster,
  leader: ReplicaProcess,
): Promise<void> {
  const client = connect(leader.clientUrl, { timeoutMs: LIMIT_MS });
  const limits = { maxKeys: MILLION, maxBytes: null };
  // On a slow machine the count outlasts the request, and is applied all the same.
  await client.quotas.set('big/', limits).catch((error: unknown) => {
    if (!(error instanceof UnknownOutcome)) throw error;
  });
  for (const replica of replicas) {
    expect(await connect(replica.clientUrl, { timeoutMs: LIMIT_MS }).quotas.list()).toMatchObject({
      quotas: [{ prefix: 'big/', ...limits, keys: MILLION, bytes: 25 * MILLION }],
    });
  }
  await expect(client.put('big/more', 'v')).rejects.toMatchObject({ code: 'quota_exceeded' });
  // The delete is checked without a quota.
  await client.quotas.delete('big/');
}

it(
  'counts a million keys for a quota, and deletes them atomically, without an election',
  { timeout: 600_000 },
  async () => {
    const cluster = await startCluster({ etcd: true });
    await fill(await cluster.leader(), MILLION + 1, 'v');
    await caughtUp(cluster);
    const leader = await cluster.leader();
    const { ballot } = await statusOf(leader);
    const deleteRange = (timeout: string) =>
      post(`${leader.etcdUrl}/v3/kv/deleterange`, RANGE, { 'Grpc-Timeout': timeout });
    expect(await (await deleteRange('60S')).text()).toContain('synod del');
    await fetch(`${leader.clientUrl}/v1/kv/big/${'0'.repeat(20)}`, { method: 'DELETE' });
    await caughtUp(cluster);
    await expectQuotaCounts(cluster, leader);

    const { revision } = await statusOf(leader);
    const events = (await watchBoth(leader, false))();
    await deleteRange('200m');
    const isDeleted = async (): Promise<true | undefined> => {
      const counts = await Promise.all(cluster.replicas.map(countAt));
      expect(counts.filter((count) => count !== 0 && count !== MILLION)).toEqual([]);
      return counts.every((count) => count === 0) || undefined;
    };
    await waitFor(isDeleted, { what: 'empty prefix', limitMs: LIMIT_MS, everyMs: 1000 });
    expect(await events).toEqual([MILLION, MILLION]);
    expect(await statusOf(leader)).toMatchObject({ ballot, revision: revision + 1 });
  },
);

it('deletes 1,000 values of 70 kB at once, and gives watches each previous value', async () => {
  const replica = await (await startCluster({ etcd: true, replicas: 1 })).leader();
  await fill(replica, 1000, 'x'.repeat(70_000));
  const refused = await post(`${replica.etcdUrl}/v3/kv/deleterange`, { ...RANGE, prev_kv: true });
  expect(await refused.text()).toContain('synod del');
  const events = (await watchBoth(replica, true))();
  expect(await del(replica)).toMatchObject({
    stderr: expect.stringMatching(/^To undo this: {2}synod undo \d+ \S+\n$/),
    status: 0,
  });
  expect(await events).toEqual([1000, 1000]);
});

function del({ clientUrl }: ReplicaProcess) {
  return new SynodCommand([clientUrl]).run(['del', '--prefix', 'big/', '--yes']);
}
