/**
 * A leader loses its connection to the cluster under the load of 64 clients, which still talk to
 * it. It is paused and resumed, or cut off without a closed connection. It must not answer anything
 * that the cluster did not choose.
 */
import { describe, it } from 'vitest';

import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { expectAllHeldBy, expectNothingLost } from '../support/load-checks.ts';
import { ClientLoad } from '../support/client-load.ts';
import { clientOf, clientsOf, startCluster } from '../support/cluster.ts';

const OPERATIONS = 200;
/** Fewer, because the lost leader delays each client that asks it. */
const OPERATIONS_WITHOUT = 100;
const FAULTS = 2;

interface Fault {
  readonly name: string;
  readonly strike: () => void;
  readonly heal: () => void;
}

describe('a leader that is lost under load and comes back', () => {
  it('loses nothing and gives no wrong answer after a pause', async () => {
    const cluster = await startCluster();
    await expectSurvival(cluster, async () => {
      const leader = await cluster.leader();
      return { name: 'stopped', strike: () => leader.pause(), heal: () => leader.resume() };
    });
  });

  it('loses nothing and gives no wrong answer after it was cut off', async () => {
    const cluster = await startCluster({ linkHost: '127.0.0.1' });
    await expectSurvival(cluster, async () => {
      const { id } = await cluster.leader();
      return {
        name: 'cut off',
        strike: () => cluster.links.isolate(id),
        heal: () => cluster.links.heal(),
      };
    });
  });
});

async function expectSurvival(cluster: ReplicaCluster, next: () => Promise<Fault>): Promise<void> {
  const clients = clientsOf(cluster);
  const load = new ClientLoad(clients, '');
  let name = '';
  for (let fault = 1; fault <= FAULTS; fault += 1) {
    await load.progress(OPERATIONS);
    const { name: kind, strike, heal } = await next();
    name = kind;
    strike();
    await load.progress(OPERATIONS_WITHOUT);
    heal();
    await cluster.ready();
  }
  await load.progress(OPERATIONS);
  await load.stop();
  await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS * FAULTS });
  for (const replica of cluster.replicas) await expectAllHeldBy(clientOf(clients, replica), load);
}
