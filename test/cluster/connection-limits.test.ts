/** A replica at its limits on connections says so, and still responds to probes. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { PROBE_CONNECTIONS } from '../../src/api/admission/probe-connections.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { sharedCluster, statusOf } from '../support/cluster.ts';

const CONNECTIONS = 8;
const limitMs = 30_000;
const settings = { limits: { clientConnections: CONNECTIONS } };
const cluster = sharedCluster({ replicas: 1, etcd: true, settings });

async function open(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').on('error', () => socket.destroy());
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
}

/** The start of the response on a new connection, which stays open; empty if it is closed instead. */
async function get(port: number, path: string): Promise<string> {
  const socket = await open(port);
  socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  return new Promise((resolve) => {
    socket.on('data', (bytes) => resolve(bytes.toString())).on('close', () => resolve(''));
  });
}

/** Waits for the text in the log, and returns the warnings that have it. */
async function warningsWith(replica: ReplicaProcess, text: string): Promise<readonly string[]> {
  await waitFor(() => replica.wholeLog().includes(text) || undefined, { what: text, limitMs });
  return (await statusOf(replica)).warnings.filter((warning) => warning.includes(text));
}

test.each([
  ['etcd', '/version', '/health'],
  ['client', '/v1/limits', '/readyz?verbose'],
] as const)(
  'the %s port names its limit, and serves only probes beyond it',
  async (name, other, probe) => {
    const replica = cluster().replica(1);
    const port = replica.plan[`${name}Port`] ?? 0;
    const responses: string[] = [];
    for (let count = 0; count <= CONNECTIONS; count += 1) responses.push(await get(port, other));
    expect(responses[0]).toContain('200 OK');
    expect(responses).toContain('');
    for (let count = 0; count < 3 * PROBE_CONNECTIONS; count += 1) await open(port);
    expect(await warningsWith(replica, `limit clientConnections of the ${name} port`)).toHaveLength(
      1,
    );
    expect(await get(port, probe)).toMatch(/^HTTP\/1.1 200 OK.*Connection: close/s);
    const metrics = await (await fetch(`${replica.clientUrl}/metrics`)).text();
    expect(metrics).toMatch(/^synod_limit_refusals_total\{limit="clientConnections"\} \d+$/m);
  },
);

test('the peer port names its limit', async () => {
  const replica = cluster().replica(1);
  await Promise.all(Array.from({ length: 100 }, () => open(replica.plan.peerPort)));
  expect(await warningsWith(replica, 'limit peerConnections of the peer port')).toHaveLength(1);
});
