import { join } from 'node:path';

import { writeConfig } from '../../src/dev/processes/cluster-layout.ts';
import {
  type ClusterOptions,
  ReplicaCluster,
} from '../../test/harness/processes/replica-cluster.ts';
import type { DelayedLinks } from './delayed-links.ts';
import { STOP_LIMIT_MS, type System, type SystemReplica } from './system.ts';

export interface SynodSystem extends System {
  readonly cluster: ReplicaCluster;
}

/** Each replica opens both ports. */
export async function startSynod(
  options: ClusterOptions,
  delays?: DelayedLinks,
): Promise<SynodSystem> {
  const cluster = await ReplicaCluster.create({ ...options, etcd: true });
  if (delays !== undefined) await connectThrough(delays, cluster, options);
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

async function connectThrough(
  delays: DelayedLinks,
  { replicas }: ReplicaCluster,
  { directory, settings }: ClusterOptions,
): Promise<void> {
  const members = [];
  for (const { plan } of replicas) {
    members.push({ ...plan, peerUrl: `http://127.0.0.1:${await delays.open(plan.peerPort)}` });
  }
  const secretFile = join(directory, 'secret');
  for (const plan of members) writeConfig(plan, members, { secretFile, settings });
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
