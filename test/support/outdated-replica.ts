/**
 * A replica that is down while the others write so much that their logs no longer reach back to it.
 */
import { expect } from 'vitest';
import type { ClusterStatus } from '../../src/client/routes/cluster.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { expectAllHeldBy, expectNothingLost } from './load-checks.ts';
import { ClientLoad } from './client-load.ts';
import { clientOf, clientsOf, startCluster, statusOf } from './cluster.ts';

const LIMIT_MS = 30_000;
export const OPERATIONS = 200;
/** Short logs, and snapshots of many chunks. */
export const SMALL = { logSlots: 20, logChainBytes: 0, snapshotChunkBytes: 2_048 };
/** Makes a transfer take seconds. */
export const SLOW = { ...SMALL, snapshotBytesPerSecond: 60_000 };

export function isUnderWay({ transfers }: ClusterStatus): boolean {
  return transfers.some(({ direction, records }) => direction === 'from' && records > 0);
}

export function untilStatus(
  replica: ReplicaProcess,
  what: string,
  isSo: (status: ClusterStatus) => boolean,
): Promise<ClusterStatus> {
  const ask = async (): Promise<ClusterStatus | undefined> => {
    const status = await replica.status();
    return status !== undefined && isSo(status) ? status : undefined;
  };
  return waitFor(ask, {
    what: `${what}, at replica ${replica.id}`,
    limitMs: LIMIT_MS,
    everyMs: 20,
  });
}

export function printed(replica: ReplicaProcess, text: string): Promise<true> {
  const found = (): true | undefined => (replica.wholeLog().includes(text) ? true : undefined);
  return waitFor(found, { what: `line of replica ${replica.id}: ${text}`, limitMs: LIMIT_MS });
}

interface Scene {
  readonly cluster: ReplicaCluster;
  readonly victim: ReplicaProcess;
  readonly leader: ReplicaProcess;
  readonly load: ClientLoad;
  /** Writes at one of the other replicas. */
  readonly writeOne: (key: string) => Promise<void>;
  /** The checks for the end of the test, after the load has stopped. */
  readonly conclude: (name: string) => Promise<void>;
}

/** Stops a follower until the others have deleted the slots that it needs. */
export async function leftBehind(limits: object): Promise<Scene> {
  const cluster = await startCluster({ settings: { limits } });
  const clients = clientsOf(cluster);
  const load = new ClientLoad(clients, '');
  await load.progress(OPERATIONS);
  const [victim] = await cluster.followers();
  const leader = await cluster.leader();
  if (victim === undefined) throw new Error('no follower');
  const { appliedUpTo } = await statusOf(victim);
  await victim.kill();
  await load.progress(OPERATIONS);
  for (const other of cluster.replicas) {
    if (other !== victim)
      await untilStatus(other, 'a higher floor', ({ floor }) => floor > appliedUpTo + 50);
  }
  const writeOne = async (key: string): Promise<void> => {
    expect(await clientOf(clients, leader).put(key, 'value')).toMatchObject({ type: 'ok' });
  };
  const conclude = async (name: string): Promise<void> => {
    await expectNothingLost({ cluster, clients, load, name, operations: OPERATIONS });
    await expectAllHeldBy(clientOf(clients, victim), load);
  };
  return { cluster, victim, leader, load, writeOne, conclude };
}
