/**
 * Replicas are killed with SIGKILL under the load of 64 clients. No acknowledged write is lost, the
 * history is linearizable, and the killed replicas catch up. Set `CRASH_RUNS=20` for more than one
 * run of each test.
 */
import { describe, it } from 'vitest';

import { expectAllHeldBy, expectNothingLost } from '../support/load-checks.ts';
import { ClientLoad } from '../support/client-load.ts';
import { clientOf, clientsOf, sharedCluster } from '../support/cluster.ts';

const RUNS = Number(process.env['CRASH_RUNS'] ?? 1);
/** How many acknowledged operations of each kind come before a fault, and after it. */
const OPERATIONS = 200;

const clusterOf = sharedCluster();
const runs = Array.from({ length: RUNS }, (_, at) => at + 1);

describe.each(runs)('SIGKILL under load, run %i,', (run) => {
  it('of the leader loses no acknowledged write', async () => {
    const cluster = clusterOf();
    const clients = clientsOf(cluster);
    const load = new ClientLoad(clients, `leader-${run}/`);
    await load.progress(OPERATIONS + Math.floor(Math.random() * OPERATIONS));

    const leader = await cluster.leader();
    await leader.kill();
    await load.progress(OPERATIONS);
    leader.start();
    await cluster.ready();
    await load.progress(OPERATIONS);
    await load.stop();
    const name = `leader killed ${run}`;
    await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS });
    await expectAllHeldBy(clientOf(clients, leader), load);
  });

  it('of all three replicas loses no acknowledged write', async () => {
    const cluster = clusterOf();
    const clients = clientsOf(cluster);
    const load = new ClientLoad(clients, `all-${run}/`);
    await load.progress(OPERATIONS + Math.floor(Math.random() * OPERATIONS));

    await cluster.kill();
    await cluster.start();
    await load.progress(OPERATIONS);
    await load.stop();
    const name = `all killed ${run}`;
    await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS });
  });
});
