/** Read leases of members, on real replicas. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { expect, test } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { addressOf, done, order } from '../support/members.ts';
import { SynodCommand } from '../processes/synod-command.ts';

/** Longer than the test may run, so a write that had to wait out a lease would fail it. */
const LEASE_MS = 500_000;
/** An election while a holder is down would stall too, so a busy machine must not cause one. */
const TIMING = { requestMs: 600_000, leaderTimeoutMs: 3_000 };
const SETTINGS = { defaultConsistency: 'lease', timing: TIMING };
/** A gRPC message with a `RangeRequest` for the key `a`. */
const RANGE = Buffer.from('00000000030a0161', 'hex');

function until(what: string, isSo: () => Promise<boolean>): Promise<boolean> {
  return waitFor(async () => (await isSo()) || undefined, { what, limitMs: 60_000, everyMs: 50 });
}

async function put({ clientUrl }: ReplicaProcess, body: string): Promise<void> {
  const response = await fetch(`${clientUrl}/v1/kv/a?timeout=30s`, { method: 'PUT', body });
  expect({ ok: response.ok, text: await response.text() }).toMatchObject({ ok: true });
}

/** Reads the value by HTTP, etcd's JSON and gRPC. Returns the consistencies that they report. */
async function read({ clientUrl, etcdUrl }: ReplicaProcess, value: string): Promise<string> {
  const http = await fetch(`${clientUrl}/v1/kv/a`);
  expect(await http.text()).toBe(value);
  const json = await fetch(`${etcdUrl}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' });
  expect(await json.json()).toMatchObject({ kvs: [{ value: btoa(value) }] });
  const session = connect(etcdUrl);
  const head = { ':method': 'POST', 'content-type': 'application/grpc' };
  const stream = session.request({ ...head, ':path': '/etcdserverpb.KV/Range' }).end(RANGE);
  const [grpc] = await once(stream, 'response');
  expect(Buffer.concat(await stream.toArray()).toString()).toContain(value);
  closeSoon(session);
  const name = 'synod-consistency';
  return [...new Set([http.headers.get(name), json.headers.get(name), grpc[name]])].join();
}

function leased(replica: ReplicaProcess, value: string): Promise<boolean> {
  return until(
    `lease reads at ${replica.id}`,
    async () => (await read(replica, value)) === 'lease',
  );
}

test('holders serve reads on both ports, and give their leases back when they stop', async () => {
  const cluster = await layOutCluster({ replicas: 4, founders: 3, etcd: true, settings: SETTINGS });
  const reader = cluster.replica(4);
  await cluster.startOnly([1, 2, 3]);
  reader.start();
  const member = { ...addressOf(cluster, 4), role: 'nonVoting' };
  await until(
    'replica 4',
    async () => (await order(cluster, 1, 'POST', 'members', member)).status === 202,
  );
  await reader.becomeReady(60_000);
  const first = await cluster.leader();
  const follower = cluster.replica((first.id % 3) + 1);
  await put(first, 'first');
  expect(await read(reader, 'first')).toBe('linearizable');

  const synod = new SynodCommand([follower.clientUrl]);
  const on = ['members', 'read-lease', '4', 'on', '--length'];
  expect((await synod.run([...on, '10ms'])).stderr).toContain('could end before it is renewed');
  const effect = 'the read lease of replica 4 is on, with a length of 8 min 20 s';
  expect(await synod.output(...on, `${LEASE_MS}ms`, '--dry-run')).toContain(effect);
  expect(await synod.output('members', 'priority', '4', '1', '--dry-run')).toContain('has no vote');
  expect(await synod.output(...on, `${LEASE_MS}ms`)).toContain(effect);
  const lease = `members/${follower.id}/read-lease`;
  await done(() => order(cluster, first.id, 'PUT', lease, { lengthMs: LEASE_MS }));
  await put(first, 'second');
  await leased(reader, 'second');
  await leased(follower, 'second');
  const metrics = await (await fetch(`${reader.clientUrl}/metrics`)).text();
  expect(metrics).toContain('synod_member_read_lease_held{member="4"} 1');
  expect(metrics).toMatch(/synod_lease_reads_total\{consistency="lease"\} [1-9]/);
  expect(metrics).toMatch(/synod_lease_reads_total\{consistency="linearizable"\} [1-9]/);
  const { stdout } = await synod.run(['status']);
  expect(stdout).toContain(`${follower.clientUrl}\theld (8 min 20 s)`);
  expect(stdout).toContain(`${first.clientUrl}\toff`);

  await reader.stop();
  await put(first, 'third');
  expect(await synod.run(['members', 'read-lease', '4', 'off'])).toMatchObject({ status: 0 });
  await put(first, 'fourth');
  await leased(follower, 'fourth');
  await follower.stop();
  await put(first, 'fifth');
});

// A leader stops trying to hand over after a second, which a busy machine may exceed.
test('a holder that leads stops without stalling writes', async () => {
  const cluster = await startCluster({ replicas: 3, etcd: true, settings: SETTINGS });
  const leader = await cluster.leader();
  const follower = cluster.replica((leader.id % 3) + 1);
  const lease = `members/${leader.id}/read-lease`;
  await done(() => order(cluster, leader.id, 'PUT', lease, { lengthMs: LEASE_MS }));
  await put(follower, 'first');
  await leased(leader, 'first');
  expect(await leader.status()).toMatchObject({ role: 'leader' });
  await leader.stop();
  await put(follower, 'second');
});
