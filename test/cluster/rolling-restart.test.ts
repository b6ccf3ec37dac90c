/**
 * Replicas end with SIGTERM under load, the leader first. How long writes pause is tested in
 * test/replica/outages.test.ts.
 */
import { expect, it } from 'vitest';

import { ClientLoad } from '../support/client-load.ts';
import { clientsOf, startCluster } from '../support/cluster.ts';
import { expectNothingLost } from '../support/load-checks.ts';

const OPERATIONS = 150;

it('a cluster serves during a rolling restart, and loses no write', async () => {
  const cluster = await startCluster();
  const clients = clientsOf(cluster);
  const load = new ClientLoad(clients, '', 16);
  await load.progress(OPERATIONS);
  for (const replica of [await cluster.leader(), ...(await cluster.followers())]) {
    expect(await replica.stop()).toBe(0);
    await load.progress(OPERATIONS);
    replica.start();
    await cluster.ready();
    await load.progress(OPERATIONS);
  }
  await load.stop();
  const name = 'rolling restart';
  await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS });
});

it('the leader hands over before it ends, and its successor logs that', async () => {
  const cluster = await startCluster({ settings: { timing: { leaderTimeoutMs: 2_000 } } });
  expect(await (await cluster.leader()).stop()).toBe(0);
  const next = await cluster.leader();
  await expect.poll(() => next.wholeLog(), { timeout: 30_000 }).toContain('the leader handed over');
});
