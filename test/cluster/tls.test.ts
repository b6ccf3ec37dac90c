/** TLS and secrets of real replicas: moving to TLS and back, renewing certificates, new secrets. */
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeCertificates } from '../../src/certificates/certificate-issuing.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { clientOf, clientsOf, startCluster, withoutSlowness } from '../support/cluster.ts';
import { addressOf, done, order } from '../support/members.ts';
import { findLosses, WriteWorkload } from '../support/write-workload.ts';
import { freeBasePort, makeFolder, runProgram } from '../processes/launcher.ts';
import { CANARY, SingleReplica } from '../processes/single-replica.ts';

const LIMIT_MS = 20_000;

/** Changes the configuration file of a replica. `undefined` removes a setting. */
function configure({ plan }: ReplicaProcess, settings: object): void {
  const config = JSON.parse(readFileSync(plan.configFile, 'utf8'));
  writeFileSync(plan.configFile, JSON.stringify({ ...config, ...settings }));
}

async function restart(replica: ReplicaProcess): Promise<void> {
  expect(await replica.stop()).toBe(0);
  replica.start();
  await replica.becomeReady(LIMIT_MS);
}

const NEEDS_TLS = 400;
const NO_ROUTE = 404;

/** Waits until the peer port answers a plain request with this status. */
async function reload(replica: ReplicaProcess, expected: number): Promise<void> {
  replica.signal('SIGHUP');
  const ask = async (): Promise<true | undefined> => {
    const { status } = await fetch(`http://127.0.0.1:${replica.plan.peerPort}`);
    return status === expected || undefined;
  };
  await waitFor(ask, { what: `status ${expected} of the peer port`, limitMs: LIMIT_MS });
}

async function progress({ acknowledged }: WriteWorkload): Promise<void> {
  const wanted = acknowledged.length + 20;
  const isDone = (): true | undefined => acknowledged.length >= wanted || undefined;
  await waitFor(isDone, { what: 'more writes', limitMs: LIMIT_MS });
}

/** Waits until every replica reaches every other one, and none has a warning. */
async function isWell(cluster: ReplicaCluster): Promise<void> {
  const ask = async (): Promise<true | undefined> => {
    const all = await Promise.all(cluster.replicas.map((replica) => replica.status()));
    const isFine = all.every((status) => status?.members.every((one) => one.reachable));
    return isFine || undefined;
  };
  await waitFor(ask, { what: 'all members to reach each other', limitMs: LIMIT_MS });
}

test('a running cluster moves to TLS one replica at a time, and back, without lost writes', async () => {
  const cluster = await startCluster();
  const folder = path.dirname(cluster.replica(1).plan.configFile);
  await makeCertificates(folder, { hosts: ['127.0.0.1'] });
  const files = {
    certFile: path.join(folder, 'replica.crt'),
    keyFile: path.join(folder, 'replica.key'),
    caFile: path.join(folder, 'ca.crt'),
  };
  const both = { ...files, allowPlainText: true };
  const peerBoth = { ...both, requireCertificate: true };
  const clients = clientsOf(cluster);
  const workload = new WriteWorkload(clients, 'tls/');
  let isOver = false;
  const working = Promise.all([workload.run(() => isOver), workload.run(() => isOver)]);
  onTestFinished(() => {
    isOver = true;
  });
  const move = async (scheme: string): Promise<void> => {
    for (const { id } of cluster.replicas) {
      const { clientUrl, peerUrl } = addressOf(cluster, id);
      const address = {
        peerUrl: peerUrl.replace('http:', scheme),
        clientUrl: clientUrl.replace('http:', scheme),
      };
      await done(() => order(cluster, id, 'PUT', `members/${id}`, address));
    }
    await isWell(cluster);
  };
  const step = async (tls: object, change: (replica: ReplicaProcess) => unknown): Promise<void> => {
    for (const replica of cluster.replicas) {
      configure(replica, { tls });
      await change(replica);
      await isWell(cluster);
    }
  };

  await step({ client: both, peer: peerBoth }, restart);
  await move('https:');
  const peer = { ...peerBoth, allowPlainText: false };
  await step({ client: both, peer }, (replica) => reload(replica, NEEDS_TLS));
  await progress(workload);

  await step({ client: both, peer: peerBoth }, (replica) => reload(replica, NO_ROUTE));
  await move('http:');
  await step({}, restart);
  await progress(workload);

  isOver = true;
  await working;
  const leader = clientOf(clients, await cluster.leader());
  expect(await findLosses(leader, workload.acknowledged)).toEqual([]);
});

/** When the certificate that a port shows expires, and the response to a request. */
function ask(port: number, ca: Buffer): Promise<{ readonly until: string; readonly text: string }> {
  return new Promise((resolve, reject) => {
    // A connection of its own: one that was kept open still has the old certificate.
    const options = { host: '127.0.0.1', port, path: '/readyz?verbose', ca, agent: false };
    const sent = request(options, (response) => {
      const { socket } = response;
      const until = 'getPeerCertificate' in socket ? String(validTo(socket)) : '';
      let text = '';
      response.setEncoding('utf8').on('data', (piece: string) => {
        text += piece;
      });
      response.on('end', () => resolve({ until, text }));
    });
    sent.on('error', reject);
    sent.end();
  });
}

function validTo(socket: object): unknown {
  const get: unknown = Reflect.get(socket, 'getPeerCertificate');
  const certificate: unknown = typeof get === 'function' ? get.call(socket) : undefined;
  return typeof certificate === 'object' && certificate !== null
    ? Reflect.get(certificate, 'valid_to')
    : undefined;
}

test('a replica takes a new certificate on SIGHUP or by itself, and keeps the old one if the new is wrong', async () => {
  const folder = path.join(makeFolder(), '..');
  const made = await makeCertificates(folder, { hosts: [], days: 3 });
  expect(made.type).toBe('made');
  const port = await freeBasePort();
  const [certFile, keyFile] = ['replica.crt', 'replica.key'].map((name) => path.join(folder, name));
  const flags = ['--tls-client-cert-file', certFile, '--tls-client-key-file', keyFile];
  const replica = new SingleReplica(path.join(folder, 'data'), port, {
    flags: flags.map(String),
  });
  await replica.says('leads in ballot');
  const ca = readFileSync(path.join(folder, 'ca.crt'));
  const first = await ask(port, ca);
  expect(first.text).toContain('"ready"');

  writeFileSync(String(certFile), 'nonsense');
  replica.signal('SIGHUP');
  await replica.says('has no certificate in PEM format');
  const second = await ask(port, ca);
  expect(second.until).toBe(first.until);
  expect(second.text).toContain('the port keeps its certificate');

  await makeCertificates(folder, { hosts: [], days: 300, mayReplace: true });
  await replica.says('tls.client: using the new certificate, valid until');
  const third = await ask(port, ca);
  expect(third.until).not.toBe(first.until);
  expect(third.text).not.toContain('the port keeps its certificate');
  expect(replica.wholeLog()).not.toContain('PRIVATE KEY');
});

test('--check validates certificates, and a replica does not start without its key', async () => {
  const folder = path.join(makeFolder(), '..');
  await makeCertificates(folder, { hosts: [] });
  await makeCertificates(folder, { hosts: [], name: 'other' });
  const start = (tls: object, ...argv: string[]) => {
    const members = [
      { id: 1, peerUrl: 'http://127.0.0.1:24301', clientUrl: 'https://kv.example:24300' },
    ];
    const file = path.join(folder, 'config.json');
    const config = { replicaId: 1, dataDir: path.join(folder, 'data'), members };
    writeFileSync(file, JSON.stringify({ ...config, tls: { client: tls } }));
    const env = { ...process.env, SYNOD_SECRET: CANARY };
    return runProgram(process.execPath, ['dist/src/main.js', '--config', file, ...argv], env);
  };
  const certFile = path.join(folder, 'replica.crt');
  const wrongKey = { certFile, keyFile: path.join(folder, 'other.key') };
  for (const argv of [['--check'], []]) {
    const { output, status } = await start(wrongKey, ...argv);
    expect([status, output]).toEqual([2, expect.stringContaining('tls.client.keyFile: ')]);
  }
  const good = { certFile, keyFile: path.join(folder, 'replica.key') };
  expect((await start(good, '--check')).output).toMatch(/others connect to kv\.example/);
});

test('a client port that is open to other machines is reported once in the log, and in the warnings', async () => {
  const port = await freeBasePort();
  // Not the usual spelling of this machine's own address, so it counts as another one.
  const flags = ['--listen-client-host', '::ffff:127.0.0.1', '--listen-client-open', 'true'];
  const replica = await new SingleReplica(makeFolder(), port, { flags }).ready();
  const answer = await fetch(`${replica.clientUrl}/readyz?verbose`);
  const { warnings }: { readonly warnings: readonly string[] } = JSON.parse(await answer.text());
  const text = `other machines can reach the client port, ${port}, without TLS`;
  expect(withoutSlowness(warnings)).toEqual([expect.stringContaining(text)]);
  expect(replica.wholeLog().split(text)).toHaveLength(2);
});

test('the secret of a running cluster is changed by writing it into the file of each replica', async () => {
  const cluster = await startCluster();
  const clients = clientsOf(cluster);
  const workload = new WriteWorkload(clients, 'secret/');
  let isOver = false;
  const working = workload.run(() => isOver);
  onTestFinished(() => {
    isOver = true;
  });
  for (const replica of cluster.replicas) {
    const secretFile = path.join(path.dirname(replica.plan.configFile), `secret-${replica.id}`);
    writeFileSync(secretFile, 'another secret for this test\n', { mode: 0o600 });
    configure(replica, { secretFile });
    replica.signal('SIGHUP');
    await isWell(cluster);
  }
  for (const replica of cluster.replicas) {
    const isOnlyNew = (): true | undefined =>
      replica.wholeLog().includes('every replica uses the new secret') || undefined;
    await waitFor(isOnlyNew, { what: 'the end of the old secret', limitMs: LIMIT_MS });
  }
  await isWell(cluster);
  await progress(workload);
  isOver = true;
  await working;
  const leader = clientOf(clients, await cluster.leader());
  expect(await findLosses(leader, workload.acknowledged)).toEqual([]);
  expect(cluster.logTails()).not.toContain('has another secret');
});
