/**
 * Clusters of real replicas that end with their test, or with the suite if its tests share one.
 * When a test fails, the end of each log is printed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, beforeEach, onTestFailed, onTestFinished } from 'vitest';

import { type ClusterOptions, ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import type { ClusterStatus } from '../../src/client/routes/cluster.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { type Access, KvClient } from './client.ts';

export type TestClusterOptions = Partial<Omit<ClusterOptions, 'directory'>> & {
  /** The caller creates and deletes it. */
  readonly directory?: string;
};

const RESPONSE_LIMIT_MS = 10_000;
const CATCH_UP_LIMIT_MS = 20_000;

function createCluster(options: TestClusterOptions, directory: string): Promise<ReplicaCluster> {
  return ReplicaCluster.create({ replicas: 3, ...options, directory });
}

function makeDirectory(): string {
  return mkdtempSync(join(tmpdir(), 'synod-processes-'));
}

/** Creates a cluster without starting its replicas. */
export async function layOutCluster(options: TestClusterOptions = {}): Promise<ReplicaCluster> {
  const directory = options.directory ?? makeDirectory();
  const cluster = await createCluster(options, directory);
  onTestFinished(async ({ task }) => {
    // Not in `onTestFailed`, which runs after the logs are deleted.
    if (task.result?.state === 'fail') console.error(cluster.logTails());
    await cluster.close();
    if (options.directory === undefined) rmSync(directory, { recursive: true, force: true });
  });
  return cluster;
}

/** Starts three replicas, and waits until one of them leads. */
export async function startCluster(options: TestClusterOptions = {}): Promise<ReplicaCluster> {
  const cluster = await layOutCluster(options);
  await cluster.start();
  await cluster.leader();
  return cluster;
}

/**
 * Shares a cluster between the tests of a file or a suite. Before each test, all replicas are
 * ready.
 */
export function sharedCluster(
  options: Omit<TestClusterOptions, 'directory'> = {},
): () => ReplicaCluster {
  let cluster: ReplicaCluster | undefined;
  beforeAll(async () => {
    const directory = makeDirectory();
    cluster = await createCluster(options, directory);
    return async () => {
      await cluster?.close();
      rmSync(directory, { recursive: true, force: true });
    };
  });
  beforeEach(async () => {
    onTestFailed(() => console.error(cluster?.logTails()));
    await cluster?.start();
    await cluster?.leader();
  });
  return () => {
    if (cluster === undefined) throw new Error('the cluster only exists during a test');
    return cluster;
  };
}

/** The clients are in the order of the replicas, and close with the test. */
export function clientsOf(cluster: ReplicaCluster, access?: Access): readonly KvClient[] {
  const clients = cluster.replicas.map(({ id, clientUrl }) => new KvClient(id, clientUrl, access));
  onTestFinished(async () => {
    await Promise.all(clients.map((client) => client.close()));
  });
  return clients;
}

export function clientOf(clients: readonly KvClient[], replica: ReplicaProcess): KvClient {
  const found = clients.find((client) => client.url === replica.clientUrl);
  if (found === undefined) throw new Error(`no client for replica ${replica.id}`);
  return found;
}

/** Waits until the replica answers, unlike `replica.status()`. */
export function statusOf(replica: ReplicaProcess): Promise<ClusterStatus> {
  const what = `status of replica ${replica.id}`;
  return waitFor(() => replica.status(), { what, limitMs: RESPONSE_LIMIT_MS });
}

/** Leaves out the warnings that depend on how busy the machine of the test is. */
export function withoutSlowness(warnings: readonly string[]): readonly string[] {
  return warnings.filter((text) => !/^the (disk|processor) of replica \d+ is too slow/.test(text));
}

/** Waits until each replica has applied everything that was chosen. Returns the last slot. */
export async function caughtUp(cluster: ReplicaCluster): Promise<number> {
  const ask = async (): Promise<number | undefined> => {
    const own = await Promise.all(cluster.replicas.map((replica) => replica.status()));
    const furthest = Math.max(...own.map((progress) => progress?.chosenUpTo ?? 0));
    const equal = own.every((one) => one?.chosenUpTo === furthest && one.appliedUpTo === furthest);
    return equal && furthest > 0 ? furthest : undefined;
  };
  const what = 'equal chosenUpTo and appliedUpTo on all replicas';
  return waitFor(ask, { what, limitMs: CATCH_UP_LIMIT_MS, everyMs: 50 });
}
