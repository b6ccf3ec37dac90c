/** A follower's watcher can hear of a write before the leader has applied it. */
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { caughtUp, startCluster, statusOf } from '../support/cluster.ts';

/** How long votes take to reach the leader. Its own messages are not delayed. */
const DELAY_MS = 250;
const KEY = Buffer.from('a').toString('base64');

async function post(url: string, body: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  return (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json();
}

/** Opens a stream. The function that it returns waits until the stream has shown this text. */
async function follow(url: string, init?: RequestInit): Promise<(text: string) => Promise<void>> {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const response = await fetch(url, { signal: abort.signal, ...init });
  expect(response.status).toBe(200);
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let seen = '';
  return async (text) => {
    while (!seen.includes(text)) {
      const { value } = (await reader?.read()) ?? {};
      if (value === undefined) throw new Error(`the stream ended without ${text}: ${seen}`);
      seen += value;
    }
  };
}

function etcd({ plan }: ReplicaProcess, path: string): string {
  return `http://127.0.0.1:${plan.etcdPort}/v3/${path}`;
}

test('its revision can be read, watched and compacted at every replica, on both ports', async () => {
  const settings = { timing: { leaderTimeoutMs: 8 * DELAY_MS } };
  const cluster = await startCluster({ linkHost: '127.0.0.1', etcd: true, settings });
  const [leader, followers] = [await cluster.leader(), await cluster.followers()];
  const put = (body: string) => fetch(`${leader.clientUrl}/v1/kv/a`, { method: 'PUT', body });
  const shows = await follow(`${followers[0]?.clientUrl}/v1/watch?key=a`);
  await put('first');
  await shows('first');
  await caughtUp(cluster);
  for (const { id } of followers)
    cluster.links.setRules(id, leader.id, { delayMs: [DELAY_MS, DELAY_MS] });

  /** Writes until the event is ahead of the leader, which a stall of this process can prevent. */
  let count = 0;
  const earlyRevision = (): Promise<number> =>
    waitFor(
      async () => {
        await caughtUp(cluster);
        const { revision } = await statusOf(leader);
        void put(`value ${(count += 1)}.`).catch(() => undefined);
        await shows(`value ${count}.`);
        return (await statusOf(leader)).revision === revision ? revision + 1 : undefined;
      },
      { what: 'an event before the leader has applied its write', limitMs: 20_000 },
    );

  const revision = await earlyRevision();
  const create_request = { key: KEY, start_revision: revision };
  await Promise.all(
    cluster.replicas.flatMap((replica) => [
      fetch(`${replica.clientUrl}/v1/kv/a?revision=${revision}`).then(async (response) =>
        expect(await response.text()).toBe(`value ${count}.`),
      ),
      post(etcd(replica, 'kv/range'), { key: KEY, revision }).then((range) =>
        expect(range).toMatchObject({ kvs: [{ mod_revision: `${revision}` }] }),
      ),
      post(etcd(replica, 'kv/range'), { key: KEY, revision, serializable: true }).then((range) =>
        expect(range).toMatchObject({ kvs: [{ mod_revision: `${revision}` }] }),
      ),
      post(etcd(replica, 'kv/range'), { key: KEY, revision: 999, serializable: true }).then(
        (range) => expect(JSON.stringify(range)).toContain('future revision'),
      ),
      follow(`${replica.clientUrl}/v1/watch?key=a&since=${revision}`),
      follow(etcd(replica, 'watch'), {
        method: 'POST',
        body: JSON.stringify({ create_request }),
      }).then((has) => has(`"mod_revision":"${revision}"`)),
    ]),
  );

  const compacted = await earlyRevision();
  await expect(
    post(`${leader.clientUrl}/v1/compact`, { revision: compacted }),
  ).resolves.toMatchObject({ compacted });
  const last = await earlyRevision();
  await expect(post(etcd(leader, 'kv/compaction'), { revision: last })).resolves.toMatchObject({
    header: { revision: `${last}` },
  });
});
