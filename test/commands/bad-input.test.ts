/** Sends all the bad input of the table to a real leader and to a real follower. */
import { expect, it } from 'vitest';

import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { clusterStatus } from '../../src/dev/processes/replica-status.ts';
import { casesOf, runCases } from '../http/bad-input-cases.ts';
import { caughtUp, sharedCluster } from '../support/cluster.ts';

const clusterOf = sharedCluster();

it('uses no slot at the leader, which continues to serve', async () => {
  const cluster = clusterOf();
  expect(await badInputAt(cluster, await cluster.leader(), 'leader')).toEqual([]);
});

it('uses no slot at a follower, which continues to serve', async () => {
  const cluster = clusterOf();
  const [follower] = await cluster.followers();
  if (follower === undefined) throw new Error('no follower');
  expect(await badInputAt(cluster, follower, 'follower')).toEqual([]);
});

/** Returns what went wrong. */
async function badInputAt(
  cluster: ReplicaCluster,
  replica: ReplicaProcess,
  start: string,
): Promise<readonly string[]> {
  await caughtUp(cluster);
  const leader = await cluster.leader();
  const pids = cluster.replicas.map(({ child }) => child.pid);
  const slotsUsed = async (): Promise<number> => {
    const status = await clusterStatus(leader.clientUrl);
    if (status === undefined) throw new Error(`replica ${leader.id} does not answer`);
    return status.chosenUpTo;
  };
  const failures = await runCases(replica.plan.clientPort, slotsUsed, casesOf(start));
  await cluster.ready();
  expect(cluster.replicas.map(({ child }) => child.pid)).toEqual(pids);
  return failures;
}
