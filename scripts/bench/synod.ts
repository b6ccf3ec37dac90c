import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '../../src/client/client.ts';
import { useCredentials } from '../../src/dev/processes/replica-requests.ts';
import { writeConfig } from '../../src/dev/processes/cluster-layout.ts';
import {
  type ClusterOptions,
  ReplicaCluster,
  toHttps,
} from '../../test/harness/processes/replica-cluster.ts';
import type { DelayedLinks } from './delayed-links.ts';
import { STOP_LIMIT_MS, type System, type SystemReplica, type TlsFiles } from './system.ts';

export interface SynodSystem extends System {
  readonly cluster: ReplicaCluster;
}

export const ADMIN_TOKEN = randomBytes(32).toString('hex');

/** Only a replica with an admin token issues tokens. Access control ends up off. */
export async function startWithAdmin(
  options: ClusterOptions & { readonly directory: string },
): Promise<SynodSystem> {
  const adminTokenFile = join(options.directory, 'admin-token');
  mkdirSync(options.directory, { recursive: true });
  writeFileSync(adminTokenFile, ADMIN_TOKEN, { mode: 0o600 });
  useCredentials({ token: ADMIN_TOKEN });
  const system = await startSynod({
    ...options,
    settings: { ...options.settings, adminTokenFile },
  });
  const { auth } = connect((await system.leader()).clientUrl, { token: ADMIN_TOKEN });
  await auth.enable();
  await auth.disable();
  useCredentials({});
  return system;
}

/**
 * Each replica opens both ports. Unless `wrap` is given, `prefix` goes
 * before its command. `tls` applies only together with `delays`.
 */
export async function startSynod(
  { prefix = [], ...options }: ClusterOptions & { readonly prefix?: readonly string[] },
  delays?: DelayedLinks,
  tls?: TlsFiles,
): Promise<SynodSystem> {
  const cluster = await ReplicaCluster.create({
    wrap: (_, command) => [...prefix, ...command],
    ...options,
    etcd: true,
  });
  if (delays !== undefined) await connectThrough(delays, cluster, options, tls);
  await cluster.start();
  await cluster.leader();
  return {
    name: 'synod',
    cluster,
    replicas: () =>
      tls === undefined
        ? cluster.replicas
        : cluster.replicas.map(({ child, clientUrl, etcdUrl, id }) => {
            return { id, child, clientUrl, etcdUrl, tlsUrl: toHttps(etcdUrl) };
          }),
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
  tls: TlsFiles | undefined,
): Promise<void> {
  const members = [];
  for (const { plan } of replicas) {
    const peerUrl = `http://127.0.0.1:${await delays.open(plan.peerPort)}`;
    members.push(
      tls === undefined
        ? { ...plan, peerUrl }
        : { ...plan, peerUrl: toHttps(peerUrl), clientUrl: toHttps(plan.clientUrl) },
    );
  }
  const secretFile = join(directory, 'secret');
  const all = { ...settings, ...(tls && { tls: tlsSettings(tls) }) };
  for (const plan of members) writeConfig(plan, members, { secretFile, settings: all });
}

function tlsSettings({ caFile, ...own }: TlsFiles): object {
  return {
    client: { allowPlainText: true, ...own },
    peer: { requireCertificate: true, caFile, ...own },
  };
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
