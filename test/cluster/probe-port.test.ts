/** The port for probes and metrics, on replicas whose clients need a certificate and a token. */
import { once } from 'node:events';
import {
  copyFileSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { fetchWith } from '../../src/client/tls.ts';
import { freePorts } from '../../src/dev/processes/ports.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { PROBE_PORT_CONNECTIONS } from '../../src/http/probe-port.ts';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';
import { runProgram } from '../processes/launcher.ts';

const TOKEN = 'hidden'.repeat(10);
const ADMIN = { authorization: `Bearer ${TOKEN}` };

async function giveProbePort(replica: ReplicaProcess, isOpen: boolean): Promise<number> {
  const [port = 0] = await freePorts(1);
  replica.environment = {
    SYNOD_LISTEN_PROBE_PORT: `${port}`,
    SYNOD_LISTEN_PROBE_OPEN: `${isOpen}`,
  };
  return port;
}

/** The whole response to a request without TLS, or an empty string if the port is closed. */
function ask(port: number, request: string, headers = 'Host: 127.0.0.1'): Promise<string> {
  const socket = connect(port, '127.0.0.1');
  socket.write(`${request} HTTP/1.1\r\n${headers}\r\nConnection: close\r\n\r\n`);
  return text(socket).catch(() => '');
}

async function statusOf(...request: Parameters<typeof ask>): Promise<number> {
  return Number((await ask(...request)).split(' ')[1]);
}

async function startSecured(isOpen: boolean) {
  const ca = await TestCa.create();
  const adminTokenFile = path.join(ca.folder, 'admin.token');
  writeFileSync(adminTokenFile, TOKEN, { mode: 0o600 });
  const client = { ...(await ca.certify()), requireCertificate: true };
  const cluster = await layOutCluster({
    replicas: 1,
    settings: { adminTokenFile, tls: { client } },
  });
  const replica = cluster.replica(1);
  const port = await giveProbePort(replica, isOpen);
  replica.start();
  await eventually(async () => (await statusOf(port, 'GET /readyz')) === 200);
  const { certFile, keyFile } = await ca.certify({ name: 'hidden-user', purpose: 'clientAuth' });
  const identity = {
    ca: ca.pem,
    cert: readFileSync(certFile, 'utf8'),
    key: readFileSync(keyFile, 'utf8'),
  };
  return { client, identity, port, replica };
}

test('an open port serves probes and metrics to anyone, and nothing else', async () => {
  const { identity, port, replica } = await startSecured(true);
  const send = fetchWith(identity);
  const clientUrl = replica.clientUrl.replace('http:', 'https:');
  const put = { method: 'PUT', body: 'hidden-value', headers: ADMIN };
  expect((await send(`${clientUrl}/v1/kv/hidden-key`, put)).status).toBe(201);
  expect((await send(`${clientUrl}/metrics`, {})).status).toBe(401);

  for (const request of ['GET /livez', 'HEAD /readyz', 'OPTIONS /', 'GET /metrics']) {
    const response = await ask(port, request);
    expect(response).toMatch(/^HTTP\/1.1 200/);
    expect(response).not.toContain('hidden');
  }
  expect(await ask(port, 'GET /metrics')).toContain('synod_http_answers_total{status="201"} 1');
  expect(await ask(port, 'GET /metrics')).not.toContain('"admin"');
  const guarded = await send(`${clientUrl}/metrics`, { headers: ADMIN });
  expect(await guarded.text()).toContain('{caller="admin"}');
  const asAdmin = `Host: 127.0.0.1\r\nAuthorization: ${ADMIN.authorization}`;
  for (const target of ['/v1/kv/hidden-key', '/ui/', '/'])
    expect(await ask(port, `GET ${target}`, asAdmin)).toMatch(/^HTTP\/1.1 404.*client port/s);
  const document = await send(`${clientUrl}/openapi.json`, { headers: ADMIN });
  const { paths }: { paths: Record<string, object> } = JSON.parse(await document.text());
  const served = new Set<string>();
  for (const [target, methods] of Object.entries(paths)) {
    for (const method of Object.keys(methods)) {
      const request = `${method.toUpperCase()} ${target.replace(/\{.*\}/, '1')}`;
      const response = await ask(port, request, asAdmin);
      const refusal = method === 'head' ? 'HTTP/1.1 404' : 'route_not_found';
      if (!response.includes(refusal)) served.add(target);
    }
  }
  expect(served).toEqual(new Set(['/', '/livez', '/readyz', '/metrics']));
  expect(await ask(port, 'GET /readyz?verbose', asAdmin)).toMatch(/^HTTP\/1.1 400.*client port/s);
  // On the client port a valid token lifts the host check, which would show that it is valid.
  const ofPage = `${asAdmin.replace('127.0.0.1', 'other.test')}\r\nSec-Fetch-Site: same-origin`;
  expect(await ask(port, 'GET /metrics', ofPage)).toContain('foreign_host');

  const silent = Array.from({ length: PROBE_PORT_CONNECTIONS + 1 }, () =>
    connect(port, '127.0.0.1')
      .on('error', () => {})
      .resume(),
  );
  await eventually(() => replica.wholeLog().includes('probeConnections of the probe port'));
  expect(await statusOf(port, 'GET /readyz')).toBe(200);
  for (const socket of silent) socket.destroy();
  expect(await replica.stop()).toBe(0);
});

test('by default, metrics need a certificate and a token, and health checks neither', async () => {
  const { client, identity, port, replica } = await startSecured(false);
  const url = `https://127.0.0.1:${port}`;
  const send = fetchWith(identity);
  expect(await statusOf(port, 'GET /metrics')).toBe(400);
  await eventually(() => /probe port: .*set listen.probe.open/.test(replica.wholeLog()));
  expect((await fetchWith({ ca: identity.ca })(`${url}/metrics`, { headers: ADMIN })).status).toBe(
    400,
  );
  for (const target of ['/metrics', '/readyz?verbose']) {
    expect((await send(url + target, {})).status).toBe(401);
    expect((await send(url + target, { headers: ADMIN })).status).toBe(200);
  }
  expect((await send(`${url}/v1/cluster`, { headers: ADMIN })).status).toBe(404);
  const env = { ...process.env, SYNOD_LISTEN_CLIENT_PORT: new URL(replica.clientUrl).port };
  expect(await runProgram('bash', ['scripts/container-ready'], env)).toMatchObject({ status: 0 });

  const nextCa = await TestCa.create('Next');
  const renewed = await nextCa.certify();
  copyFileSync(renewed.certFile, client.certFile);
  copyFileSync(renewed.keyFile, client.keyFile);
  replica.signal('SIGHUP');
  const trustingNext = fetchWith({ ...identity, ca: nextCa.pem });
  await eventually(() =>
    trustingNext(`${url}/livez`, {}).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
});

test('the port responds before the cluster exists, and after a restart within the process', async () => {
  const cluster = await layOutCluster({ settings: { autoRejoin: true } });
  const replica = cluster.replica(3);
  const port = await giveProbePort(replica, true);
  replica.start();
  await eventually(async () => (await statusOf(port, 'GET /livez')) === 200);
  expect(await statusOf(port, 'GET /readyz')).toBe(503);
  expect(await statusOf(port, 'GET /metrics')).toBe(200);
  await cluster.start();
  const restartAfter = async (change: () => void): Promise<void> => {
    await replica.stop();
    change();
    replica.start();
    await eventually(async () => (await statusOf(port, 'GET /readyz')) === 200);
  };
  const { directory } = replica.plan;
  await restartAfter(() => renameSync(directory, `${directory}-old`));
  // With outdated data, the replica rejoins and opens all its ports anew.
  await restartAfter(() => {
    rmSync(directory, { recursive: true });
    renameSync(`${directory}-old`, directory);
  });
  expect(readdirSync(directory)).toContainEqual(expect.stringMatching(/^outdated-/));
});

test('a replica does not start if its probe port is taken', async () => {
  const replica = (await layOutCluster({ replicas: 1 })).replica(1);
  const port = await giveProbePort(replica, true);
  const other = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  replica.start();
  await eventually(() => !replica.isRunning());
  expect(replica.wholeLog()).toContain(`already in use 127.0.0.1:${port}`);
});
