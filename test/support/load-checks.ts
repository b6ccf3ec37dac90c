/** Checks that apply when the faults are over and the load has stopped. */
import { expect } from 'vitest';

import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { KvClient } from './client.ts';
import type { ClientLoad } from './client-load.ts';
import { caughtUp, clientOf } from './cluster.ts';
import { findLosses, repeatedRevisions } from './write-workload.ts';

export interface Aftermath {
  readonly cluster: ReplicaCluster;
  readonly clients: readonly KvClient[];
  readonly load: ClientLoad;
  /** The name of the test, for the file that keeps a history that is not linearizable. */
  readonly name: string;
  /** How many acknowledged operations of each kind the check needs to be meaningful. */
  readonly operations: number;
}

/**
 * All replicas have caught up. Each acknowledged write has its revision, which no other write got.
 * The history of the registers is linearizable.
 */
export async function expectNothingLost(after: Aftermath): Promise<void> {
  const { cluster, clients, load } = after;
  await caughtUp(cluster);
  const { acknowledged } = load.writes;
  expect(acknowledged.length).toBeGreaterThan(after.operations);
  expect(repeatedRevisions(acknowledged)).toEqual([]);
  const leader = clientOf(clients, await cluster.leader());
  expect(await findLosses(leader, acknowledged)).toEqual([]);
  const verdict = load.history.check(after.name);
  expect(verdict).toMatchObject({ type: 'linearizable', findings: [] });
  expect(verdict.knownCalls).toBeGreaterThan(after.operations);
}

/** Uses local reads, so the replica cannot ask its peers. */
export async function expectAllHeldBy(own: KvClient, load: ClientLoad): Promise<void> {
  expect(await findLosses(own, load.writes.acknowledged, '?consistency=local')).toEqual([]);
}
