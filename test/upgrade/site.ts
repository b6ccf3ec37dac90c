/** A cluster of a release, with TLS and tokens, and the programs that use it. */
import { readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { CallProperties } from '@grpc/grpc-js';
import { Etcd3 } from 'etcd3';
import { onTestFinished } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import type { Client } from '../../src/client/client.ts';
import { fetchWith } from '../../src/client/tls.ts';
import type { Fetch } from '../../src/client/transport.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { askReplica, useCredentials } from '../../src/dev/processes/replica-requests.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { toHttps } from '../harness/processes/replica-cluster.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { ADMIN_TOKEN } from '../released/contents.ts';
import type { Release } from '../released/releases.ts';
import { TestCa } from '../support/certificates.ts';
import type { Access } from '../support/client.ts';
import { buildRelease, type ReleasedBuild } from '../support/released-build.ts';
import { beginUpgrade, type Upgrade } from '../support/upgrade.ts';

export const TODAY: ReleasedBuild = { folder: resolve('.'), node: process.execPath };
/** Ends the wait for something that never happens. */
export const LIMIT_MS = 60_000;

const SETTINGS = {
  // With short logs, a replica that was down needs a snapshot from one with another version.
  limits: { logSlots: 20, logChainBytes: 0 },
  // An election or a deadline that a busy machine causes would leave a result unknown.
  timing: { leaderTimeoutMs: 2_000, requestMs: 30_000, historyMs: 3_600_000 },
};

export interface Site extends Upgrade {
  readonly release: Release;
  readonly old: ReleasedBuild;
  readonly ca: TestCa;
  /** Absent for a caller that signs in with its certificate. */
  readonly access: Access | undefined;
  readonly environment: NodeJS.ProcessEnv;
  readonly fetch: Fetch;
}

export async function openSite(release: Release): Promise<Site> {
  const [old, ca] = [buildRelease(release.commit), await TestCa.create()];
  const common = { release, old, ca, fetch: fetchWith({ ca: ca.pem }) };
  const files = await ca.certify({ alias: 'localhost', chain: [ca] });
  const adminTokenFile = join(ca.folder, 'admin.token');
  writeFileSync(adminTokenFile, ADMIN_TOKEN, { mode: 0o600 });
  useCredentials({ token: ADMIN_TOKEN, tls: files });
  onTestFinished(() => useCredentials({}));
  const tls = { client: files, peer: { ...files, requireCertificate: true } };
  const settings = { ...SETTINGS, adminTokenFile, tls };
  return {
    ...common,
    ...(await beginUpgrade(old, { settings, etcd: true, https: true })),
    access: { ca: ca.pem, token: ADMIN_TOKEN },
    environment: { SYNOD_TOKEN_FILE: adminTokenFile, NODE_EXTRA_CA_CERTS: ca.caFile },
  };
}

/** Unlike `cluster.ready`, this does not ask that a handshake and a response fit into a second. */
export async function untilReady({ cluster }: Site): Promise<void> {
  for (const { clientUrl, id } of cluster.replicas) {
    const isReady = async () => {
      const response = await askReplica(`${clientUrl}/readyz`);
      await response.text();
      return response.ok || undefined;
    };
    await waitFor(isReady, { what: `ready replica ${id}`, limitMs: LIMIT_MS, everyMs: 50 });
  }
}

/** The build that the replica does not run. */
export function otherBuildThan({ linkOf, old }: Site, replica: ReplicaProcess): ReleasedBuild {
  return readlinkSync(linkOf(replica)) === old.folder ? TODAY : old;
}

export function manifestOf({ folder }: ReleasedBuild) {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
}

export function commandOf(
  site: Site,
  build: ReleasedBuild,
  replicas = site.cluster.replicas,
): SynodCommand {
  const main = join(build.folder, manifestOf(build).bin.synod);
  const urls = replicas.map(({ clientUrl }) => clientUrl);
  return new SynodCommand(urls, site.environment, { node: build.node, main });
}

export async function libraryOf(
  site: Site,
  build: ReleasedBuild,
  replicas = site.cluster.replicas,
): Promise<Client> {
  const file = join(build.folder, manifestOf(build).exports['./client'].import.default);
  const { connect } = await import(file);
  const urls = replicas.map(({ clientUrl }) => clientUrl);
  const store: Client = connect(urls, { ...site.access, timeoutMs: LIMIT_MS });
  onTestFinished(() => store.close());
  return store;
}

/** Uses a gRPC connection of its own, so that no backoff is left over from a restart. */
export async function withEtcd<T>(
  site: Site,
  { etcdUrl }: ReplicaProcess,
  use: (etcd: Etcd3) => PromiseLike<T>,
  auth = { username: 'admin', password: ADMIN_TOKEN },
): Promise<T> {
  let token: string | undefined;
  const etcd = new Etcd3({
    hosts: toHttps(etcdUrl),
    credentials: { rootCertificate: Buffer.from(site.ca.pem) },
    grpcOptions: {
      'grpc.use_local_subchannel_pool': 1,
      // grpc-js would send the IP address as the TLS server name, which Node 26 refuses.
      'grpc.ssl_target_name_override': 'localhost',
      callInvocationTransformer(call: CallProperties<unknown, unknown>) {
        if (token !== undefined) call.metadata.set('token', token);
        return call;
      },
    },
  });
  try {
    // The option `auth` would sign in over another connection, which ignores `grpcOptions`.
    ({ token } = await etcd.auth.authenticate({ name: auth.username, password: auth.password }));
    return await use(etcd);
  } finally {
    closeSoon(etcd);
  }
}
