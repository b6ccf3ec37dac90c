import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { readCertificate } from '../../../src/certificates/port-certificate.ts';
import { PortTls } from '../../../src/certificates/port-tls.ts';
import { closeSoon, destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { GrpcGate } from '../../../src/etcd/listener/grpc-gate.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { CalmWorld, Pending, put } from '../../replica/calm-world.ts';
import { TestCa } from '../../support/certificates.ts';
import { startLoadBalancer } from '../../support/load-balancer.ts';
import { eventually } from '../../support/until.ts';
import { servePort } from '../served-port.ts';

function gateOf(cluster: CalmWorld, id: number) {
  const said: string[] = [];
  const gate = new GrpcGate({
    replica: cluster.host(id),
    clock: cluster.time,
    warn: (line) => said.push(line),
    onClosed: () => said.push('closed'),
  });
  const isOpenAfter = (ms: number): boolean => {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      cluster.runMs(100);
      gate.check();
    }
    return gate.isOpen;
  };
  return { gate, isOpenAfter, said };
}

function remove(cluster: CalmWorld, id: number): void {
  const outcome = new Pending<unknown>();
  cluster.runMs(1000);
  const leader = cluster.host(cluster.leader);
  leader.changeMembership({ type: 'remove', id }, false, (one) => outcome.settle(one));
  cluster.answered(outcome);
  cluster.until(() => cluster.host(id).isRemoved(), 'removal');
}

/** Whether the port sends its SETTINGS, which is when a gRPC client begins to use a connection. */
function takesGrpc(url: string, options = {}): Promise<boolean> {
  const session = connect(url, options).on('error', () => undefined);
  onTestFinished(() => destroySoon(session));
  return new Promise((resolve) => {
    session.on('remoteSettings', () => resolve(true)).on('close', () => resolve(false));
  });
}

test('the gate is closed from a restart until there is a quorum, and stays open if that is lost', () => {
  const cluster = new CalmWorld().start();
  for (const replica of cluster.replicas) replica.crash();
  cluster.replica(1).start();
  const { gate, isOpenAfter, said } = gateOf(cluster, 1);
  expect(isOpenAfter(5000)).toBe(false);
  gate.noteRefusal();
  gate.noteRefusal();
  cluster.replica(2).start();
  expect(isOpenAfter(3000)).toBe(true);
  cluster.replica(2).crash();
  expect(isOpenAfter(10_000)).toBe(true);
  expect(said).toEqual([expect.stringMatching(/refuses gRPC.*no leader/)]);
});

test('the gate closes while a replica has given up its state, and opens when it has a new one', () => {
  const logMargins = { slots: 1, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
  const cluster = new CalmWorld(3, { trimMs: 10, flushMs: 1, logMargins }).start();
  for (let at = 0; at < 20; at += 1) cluster.answered(cluster.write(cluster.leader, put('key')));
  const [id = 0] = cluster.followers;
  const { isOpenAfter, said } = gateOf(cluster, id);
  expect(isOpenAfter(1000)).toBe(true);
  const others = [1, 2, 3].filter((other) => other !== id);
  cluster.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
  cluster.runMs(20);
  cluster.damageState(id);
  expect([isOpenAfter(1000), isOpenAfter(2000), said]).toEqual([true, false, ['closed']]);
  cluster.network.cut([]);
  expect(isOpenAfter(10_000)).toBe(true);
});

test('the gate closes at a replica that hears its peers but cannot reach them', () => {
  const cluster = new CalmWorld().start();
  const [id = 0, other = 0] = cluster.followers;
  const { isOpenAfter } = gateOf(cluster, id);
  expect(isOpenAfter(1000)).toBe(true);
  cluster.network.cut([cluster.leader, other].map((to) => [id, to]));
  expect(isOpenAfter(9000)).toBe(false);
});

test('a removed replica ends its streams and connections, takes no new ones, and answers probes', async () => {
  const port = await servePort();
  const session = connect(port.url);
  onTestFinished(() => destroySoon(session));
  const path = grpcPathOf('Watch');
  const watch = session
    .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
    .resume();
  await port.untilMetric('streams', 1);
  remove(port.cluster, port.id);
  const [[head]] = await Promise.all([once(watch, 'response'), once(session, 'goaway')]);
  expect(head).toMatchObject({ 'grpc-status': '14' });
  watch.end();
  await port.untilMetric('connections', 0);
  expect(await takesGrpc(port.url)).toBe(false);
  expect(await (await fetch(`${port.url}/readyz`)).text()).toContain('removed');
});

test('a gRPC write that meets the removal is applied once, behind the same address', async () => {
  const [old, other] = [await servePort(), await servePort()];
  const host = old.cluster.host(old.id);
  const url = await startLoadBalancer(() => (host.isRemoved() ? other : old).url);
  const client = new Client(new URL(url).host, credentials.createInsecure());
  onTestFinished(() => closeSoon(client));
  const putA = (): Promise<unknown> =>
    new Promise((done) => {
      const metadata = new Metadata({ waitForReady: true });
      client.makeUnaryRequest(
        grpcPathOf('Put'),
        (hex) => Buffer.from(hex, 'hex'),
        String,
        '0a0161',
        metadata,
        done,
      );
    });
  expect(await putA()).toBeNull();
  const write = host.write.bind(host);
  host.write = (...args) => {
    remove(old.cluster, old.id);
    write(...args);
  };
  expect(await putA()).toBeNull();
  const { kvs } = await other.ask('Range', { key: Buffer.from('a') });
  expect(kvs).toMatchObject([{ version: 1 }]);
});

test('a removed replica does not keep the connections of JSON clients alive', async () => {
  const { cluster, id, url } = await servePort();
  remove(cluster, id);
  const response = await fetch(`${url}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' });
  expect(await response.text()).toContain('removed');
  expect(response.headers.get('connection')).toBe('close');
});

test('with TLS, gRPC is refused too, and a probe that prefers HTTP/2 is served over HTTP/1.1', async () => {
  const files = await (await TestCa.create()).certify({ host: 'localhost' });
  const read = readCertificate('tls.client', files);
  if (read.type === 'refused') throw new Error(read.problem);
  const settings = { ...files, requireCertificate: false, allowPlainText: false };
  const { cluster, id, number } = await servePort({ tls: new PortTls(settings, read.certificate) });
  const trust = { ca: readFileSync(files.caFile), servername: 'localhost' };
  const url = `https://127.0.0.1:${number}`;
  expect(await takesGrpc(url, trust)).toBe(true);
  remove(cluster, id);
  await eventually(async () => !(await takesGrpc(url, trust)), 'a refusal');
  const probe = connectTls(number, '127.0.0.1', { ...trust, ALPNProtocols: ['h2', 'http/1.1'] });
  probe.write('GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  expect(await text(probe)).toMatch(/^HTTP\/1.1 200 /);
});
