/** Real replicas with the default settings, on links that are long or narrow. */
import { expect, test } from 'vitest';
import type { LinkRules } from '../../src/dev/links/fault-table.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { caughtUp, layOutCluster, statusOf } from '../support/cluster.ts';

const START_LIMIT_MS = 60_000;

async function startOn(rules: LinkRules): Promise<ReplicaCluster> {
  const cluster = await layOutCluster({ linkHost: '127.0.0.1' });
  for (const from of cluster.replicas) {
    for (const to of cluster.replicas) {
      if (from !== to) cluster.links.setRules(from.id, to.id, rules);
    }
  }
  await cluster.start(START_LIMIT_MS);
  await caughtUp(cluster);
  return cluster;
}

async function expectService(replicas: readonly ReplicaProcess[], value: string): Promise<void> {
  for (const { clientUrl } of replicas) {
    const put = await fetch(`${clientUrl}/v1/kv/key`, { method: 'PUT', body: value });
    expect({ ok: put.ok, body: await put.text() }).toMatchObject({ ok: true });
    expect(await (await fetch(`${clientUrl}/v1/kv/key`)).text()).toBe(value);
  }
}

test('with 400 ms each way, a cluster is founded, serves, loses its leader and a member', async () => {
  const cluster = await startOn({ delayMs: [400, 400] });
  const first = await cluster.leader();
  const { ballot } = await statusOf(first);
  await expectService(cluster.replicas, 'before');
  expect(await statusOf(first)).toMatchObject({ role: 'leader', ballot });

  await first.kill();
  const second = await cluster.leader();
  const others = cluster.replicas.filter((replica) => replica !== first);
  await expectService(others, 'after');
  first.start();
  await cluster.ready();
  await caughtUp(cluster);
  expect(await cluster.leader()).toBe(second);

  const asked = cluster.replicas.find((replica) => replica !== first && replica !== second);
  const url = `${asked?.clientUrl}/v1/cluster/members/${first.id}`;
  const removal = await fetch(url, { method: 'DELETE' });
  expect({ status: removal.status, body: await removal.text() }).toMatchObject({ status: 200 });
  await expectService(others, 'in the next epoch');
});

test('a leader keeps its leadership while one proposal fills its links for seconds', async () => {
  const cluster = await startOn({ bytesPerSecond: 600_000 });
  const leader = await cluster.leader();
  const { ballot } = await statusOf(leader);
  await expectService([leader], 'x'.repeat(1_000_000));
  await expectService([leader], 'small');
  await caughtUp(cluster);
  expect(await statusOf(leader)).toMatchObject({ role: 'leader', ballot });
});
