import { applyLoad, type LoadResult } from './load.ts';
import {
  type ClusterOptions,
  ReplicaCluster,
} from '../../test/harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { STOP_LIMIT_MS, type System, type SystemReplica } from './system.ts';

export interface SynodSystem extends System {
  readonly cluster: ReplicaCluster;
}

export async function startSynod(options: ClusterOptions): Promise<SynodSystem> {
  const cluster = await ReplicaCluster.create(options);
  await cluster.start();
  await cluster.leader();
  return {
    name: 'synod',
    cluster,
    replicas: () => cluster.replicas,
    leader: () => cluster.leader(),
    restart: async (id) => {
      const replica = cluster.replica(id);
      await replica.child.ended;
      replica.start();
    },
    ready: (limitMs) => cluster.ready(limitMs),
    put,
    termLedBy: async ({ id }) => {
      const status = await cluster.replica(id).status();
      return status?.role === 'leader' ? status.ballot?.round : undefined;
    },
    transfer: async (leader, to) => {
      const response = await fetch(`${cluster.replica(leader.id).clientUrl}/v1/cluster/leader`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ to: to.id }),
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`Synod did not hand over: ${response.status} ${text}`);
    },
    isolate: (id) => cluster.links.isolate(id),
    heal: () => cluster.links.heal(),
    stop: async () => {
      await Promise.all(cluster.replicas.map((replica) => replica.stop(STOP_LIMIT_MS)));
      await cluster.close();
    },
  };
}

/** The same cluster for clients of etcd's API. It must have been started with its etcd ports. */
export function throughEtcdPort(synod: SynodSystem): System {
  const { cluster } = synod;
  return {
    ...synod,
    replicas: () => cluster.replicas.map(atEtcdPort),
    leader: async () => atEtcdPort(await cluster.leader()),
    put: (replica, key, limitMs) => put(cluster.replica(replica.id), key, limitMs),
  };
}

function atEtcdPort({ child, etcdUrl, id }: ReplicaProcess): SystemReplica {
  return { id, child, clientUrl: etcdUrl };
}

async function put(replica: SystemReplica, key: string, limitMs: number): Promise<boolean> {
  const response = await fetch(`${replica.clientUrl}/v1/kv/${key}`, {
    method: 'PUT',
    body: '1',
    signal: AbortSignal.timeout(limitMs),
  });
  await response.arrayBuffer();
  return response.ok;
}

const FILLS = 3;

/** Writes the keys with single puts, many at a time. */
export async function fillSynod(
  leader: SystemReplica,
  fill: { keys: number; valueBytes: number; connections: number },
  fillsLeft = FILLS - 1,
): Promise<LoadResult> {
  const result = await applyLoad('own', {
    system: 'synod',
    operation: 'fill',
    url: leader.clientUrl,
    seconds: 0,
    ...fill,
  });
  if (result.failures === 0) return result;
  // The leader has changed. Every key must exist, so all are written again.
  if (fillsLeft === 0)
    throw new Error(`${result.failures} puts failed while the keys were written`);
  console.log(`${result.failures} puts failed while the keys were written; trying again`);
  return fillSynod(leader, fill, fillsLeft - 1);
}
