/** Membership changes under load, while replicas are killed. */
import { expect, it } from 'vitest';
import { ClientLoad } from '../support/client-load.ts';
import { clientOf, clientsOf, layOutCluster } from '../support/cluster.ts';
import { order, done, voters, add } from '../support/members.ts';

const LIMIT_MS = 60_000;
const OPERATIONS = 300;

it('a cluster changes from 1 to 3 to 5 to 3 replicas under load, and its history stays linearizable', async () => {
  const cluster = await layOutCluster({ replicas: 5, founders: 1 });
  await cluster.startOnly([1]);
  const clients = clientsOf(cluster);
  const load = new ClientLoad([clientOf(clients, cluster.replica(1))], 'a/');
  await load.progress(OPERATIONS);
  for (const id of [2, 3]) {
    await add(cluster, 1, id);
    await voters(cluster, [1, 2, 3].slice(0, id));
  }
  await cluster.replica(2).kill();
  await load.progress(OPERATIONS);
  cluster.replica(2).start();
  await cluster.replica(2).becomeReady(LIMIT_MS);
  for (const id of [4, 5]) {
    await add(cluster, 3, id);
    await voters(cluster, [1, 2, 3, 4, 5].slice(0, id));
  }
  await cluster.replica(3).kill();
  await load.progress(OPERATIONS);
  await done(() => order(cluster, 4, 'DELETE', 'members/3'));
  await done(() => order(cluster, 5, 'DELETE', 'members/2'));
  await voters(cluster, [1, 4, 5]);
  const removed = await fetch(`${cluster.replica(2).clientUrl}/readyz?verbose`);
  expect(removed.status).toBe(503);
  expect(await removed.text()).toContain('removed');
  await load.progress(OPERATIONS);
  await load.stop();
  expect(load.history.check('membership')).toMatchObject({ type: 'linearizable', findings: [] });
});
