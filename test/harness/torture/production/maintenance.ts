/** Procedures of docs/guide/operations.md. Each resolves only when its effect has been seen. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect } from 'node:tls';
import type { TortureReplica } from '../replica.ts';
import { eventually } from './patience.ts';
import type { Site } from './site.ts';

const HANDSHAKE_MS = 3_000;

/** Sends no signal: the replicas must notice the new files by themselves, on all three ports. */
export async function renewCertificates(site: Site): Promise<void> {
  const old = site.replicas.map(serialOf);
  await site.synod('init --renew certificates');
  for (const replica of site.replicas) {
    const { clientPort, etcdPort = 0, id, peerPort } = replica.plan;
    const serial = serialOf(replica);
    assert(!old.includes(serial), `replica ${id} got no new certificate`);
    for (const port of [clientPort, peerPort, etcdPort]) {
      const isServed = async () => (await servedSerial(replica, port)) === serial;
      await eventually(`new certificate at port ${port} of replica ${id}`, isServed);
    }
  }
}

/** Starts the replica with an empty volume, and runs the command that it then asks for. */
export async function replaceVolume(site: Site, replica: TortureReplica): Promise<void> {
  const { clientUrl, directory, id, peerUrl } = replica.plan;
  const line = `members replace ${id} ${id} ${peerUrl} ${clientUrl}`;
  await replica.kill();
  rmSync(dirname(directory), { recursive: true });
  const seen = replica.wholeLog().length;
  replica.start();
  await eventually(`"${line}" in the log`, () => replica.wholeLog().includes(line, seen));
  // A command that has timed out may still have taken effect.
  await eventually(
    `replacement of replica ${id}`,
    async () => (await replica.isReady()) || site.synod(line),
  );
  let role: string | undefined;
  await eventually(`readiness of replica ${id}`, async () => {
    const status = await replica.status();
    role = status?.members.find((member) => member.id === id)?.role;
    return status?.ready === true;
  });
  assert.equal(role, 'voter', `replica ${id} is ready while it is ${role}`);
}

function fileOf({ plan }: TortureReplica, name: string): Buffer {
  return readFileSync(join(dirname(plan.configFile), name));
}

function serialOf(replica: TortureReplica): string {
  return new X509Certificate(fileOf(replica, 'replica.crt')).serialNumber;
}

async function servedSerial(replica: TortureReplica, port: number): Promise<string> {
  const [ca, cert, key] = ['ca.crt', 'replica.crt', 'replica.key'].map((name) =>
    fileOf(replica, name),
  );
  const socket = connect({ host: replica.plan.host, port, ca, cert, key });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    return socket.getPeerCertificate().serialNumber;
  } finally {
    socket.destroy();
  }
}
