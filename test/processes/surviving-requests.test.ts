/** Plain clients of the followers, on both ports, while the leader fails: no error, nothing twice. */
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { sharedCluster } from '../support/cluster.ts';

const WRITES_PER_PHASE = 40;
const cluster = sharedCluster({ etcd: true, linkHost: '127.0.0.1' });

const HELD = z.object({ fence: z.number() });
const RANGE = z.object({ kvs: z.tuple([z.object({ version: z.coerce.number() })]) });

const FAILURES: Record<string, (leader: ReplicaProcess) => unknown> = {
  killed: (leader) => leader.kill(),
  stopped: (leader) => leader.stop(),
  frozen: (leader) => leader.pause(),
  'cut off': ({ id }) => cluster().links.isolate(id),
};

async function send(url: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

function post(url: string, json: object): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  return send(url, { method: 'POST', headers, body: JSON.stringify(json) });
}

describe.each(Object.entries(FAILURES))('the leader', (how, fail) => {
  test(`is ${how}`, async () => {
    const name = how.replace(' ', '-');
    const key = btoa(name);
    const leader = await cluster().leader();
    const followers = cluster().replicas.filter((replica) => replica !== leader);
    const { clientUrl } = followers[0] ?? leader;
    const lock = `${clientUrl}/v1/locks/${name}`;
    const { fence } = HELD.parse(await (await post(lock, { ttl: '60s' })).json());
    const waiter = post(lock, { ttl: '60s', wait: '60s' });

    let writes = 0;
    let isOver = false;
    const repeat = async (request: () => Promise<Response>, counts: number): Promise<void> => {
      for (;;) {
        await (await request()).arrayBuffer();
        writes += counts;
        if (isOver) return;
      }
    };
    await send(`${clientUrl}/v1/kv/${name}`, { method: 'PUT', body: 'first' });
    const clients = Promise.all(
      followers.flatMap((at) => [
        repeat(() => send(`${at.clientUrl}/v1/kv/${name}`, { method: 'PUT', body: 'x' }), 1),
        repeat(() => post(`${at.etcdUrl}/v3/kv/put`, { key }), 1),
        repeat(() => send(`${at.clientUrl}/v1/kv/${name}`), 0),
        repeat(() => post(`${at.etcdUrl}/v3/kv/range`, { key }), 0),
      ]),
    );
    const progress = (): Promise<unknown> => {
      const wanted = writes + WRITES_PER_PHASE;
      const what = 'more writes';
      const made = waitFor(async () => writes >= wanted || undefined, { what, limitMs: 30_000 });
      return Promise.race([made, clients, waiter]);
    };
    await progress();
    await fail(leader);
    await progress();
    leader.resume();
    cluster().links.heal();
    await progress();
    isOver = true;
    await clients;

    const range = await post(`${followers[1]?.etcdUrl}/v3/kv/range`, { key });
    expect(RANGE.parse(await range.json()).kvs[0].version).toBe(1 + writes);
    await send(lock, { method: 'DELETE', headers: { fence: `${name}=${fence}` } });
    expect(HELD.parse(await (await waiter).json()).fence).toBeGreaterThan(fence);
  });
});
