/** What real replicas tell an operator: their metrics, and why they are slow. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { Shim } from '../../src/dev/shim/shim.ts';
import { layOutCluster, sharedCluster } from '../support/cluster.ts';
import { makeFolder } from '../support/pipe.ts';
import { hasPromtool, panelQueries, promtool, rules, samplesIn } from '../support/prometheus.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const limitMs = 30_000;
const cluster = sharedCluster({ etcd: true });
const missing = await shimMissing();
if (missing !== undefined) console.error(`SKIPPED: ${missing}`);
if (!hasPromtool) console.error('SKIPPED: promtool is missing, so /metrics was not checked');

async function scrape({ clientUrl }: ReplicaProcess): Promise<string> {
  return (await fetch(`${clientUrl}/metrics`)).text();
}

async function metric(replica: ReplicaProcess, name: string): Promise<number | undefined> {
  return samplesIn(await scrape(replica)).get(name);
}

async function ask(url: string, method: string, body: string | null = null): Promise<string> {
  return (await fetch(url, { method, body })).text();
}

function says(replica: ReplicaProcess, line: RegExp): Promise<true> {
  const found = () => line.test(replica.wholeLog()) || undefined;
  return waitFor(found, { what: `line like ${line}`, limitMs });
}

test('every metric that an alert or a panel names exists', async () => {
  const types = (await scrape(await cluster().leader())).matchAll(/^# TYPE (\w+) (\w+)$/gm);
  const known = [...types].flatMap(([, name, type]) =>
    type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
  );
  const queries = [...rules().map(({ expr }) => expr), ...panelQueries()];
  const names = queries.flatMap((text) => text.match(/\b(?:synod|process)_\w+/g) ?? []);
  expect(names.length).toBeGreaterThan(40);
  expect(names.filter((name) => !known.includes(name))).toEqual([]);
});

test('requests of both ports are timed, but no streams and no waits', async () => {
  const leader = await cluster().leader();
  const { clientUrl, etcdUrl } = leader;
  await ask(`${clientUrl}/v1/kv/a`, 'PUT', 'x'.repeat(10_000));
  await ask(`${etcdUrl}/v3/kv/put`, 'POST', '{"key":"Yg==","value":"Yg=="}');
  expect(await ask(`${etcdUrl}/v3/lock/lock`, 'POST', '{"name":"bA=="}')).toContain('"key"');
  const headers = { 'If-None-Match': '*', Prefer: 'wait=1' };
  expect((await fetch(`${clientUrl}/v1/kv/b`, { headers })).status).toBe(304);
  await ask(`${etcdUrl}/v3/lease/keepalive`, 'POST', '{"ID":"1"}');
  await (await fetch(`${clientUrl}/v1/watch?prefix=a`)).body?.cancel();
  const samples = samplesIn(await scrape(leader));
  const timed = [...samples.keys()].flatMap(
    (name) => /^synod_request_duration_seconds_count.*kind="(\w+)"/.exec(name)?.[1] ?? [],
  );
  const others = new Set(['metrics', 'cluster', 'readyz']);
  expect(timed.filter((kind) => !others.has(kind))).toEqual(['putKey', 'Put']);
  expect(samples.get('synod_keys')).toBe(3);
  expect(samples.get('synod_leader_timeout_seconds')).toBeGreaterThanOrEqual(0.3);
  for (const name of ['synod_data_bytes', 'synod_log_bytes'])
    expect(samples.get(name)).toBeGreaterThan(10_000);
  for (const name of ['synod_log_sync_seconds', 'synod_event_loop_delay_seconds'])
    expect(samples.get(`${name}_count`)).toBeGreaterThan(0);
  for (const { id } of await cluster().followers()) {
    const name = `synod_peer_round_trip_seconds_sum{member="${id}"}`;
    const sum = await waitFor(() => metric(leader, name), { what: name, limitMs });
    expect(sum).toBeGreaterThan(0);
  }
});

test('a replica that is still starting exports why, its warnings, and no progress', async () => {
  const limits = { diskSoftBytes: Number.MAX_SAFE_INTEGER };
  const replica = (await layOutCluster({ settings: { limits } })).replica(1);
  replica.start();
  const samples = samplesIn(await waitFor(() => scrape(replica), { what: 'metrics', limitMs }));
  expect(samples.get('synod_not_ready{code="awaiting_members"}')).toBe(1);
  expect(samples.get('synod_warning{code="disk_low"}')).toBe(1);
  expect(samples.get('synod_disk_free_bytes')).toBeGreaterThan(0);
  expect([...samples.keys()].filter((name) => /_(revision|slot|epoch)$/.test(name))).toEqual([]);
});

test.skipIf(!hasPromtool)('promtool finds nothing wrong with the metrics', async () => {
  const text = await scrape(await cluster().leader());
  expect(promtool(['check', 'metrics'], text)).toEqual({ status: 0, output: '' });
});

test('an election is counted and logged, and the old leader has the same sizes again', async () => {
  const old = await cluster().leader();
  const followers = await cluster().followers();
  for (const value of ['old', 'new']) await ask(`${old.clientUrl}/v1/kv/c`, 'PUT', value);
  const sizes = async () => {
    const samples = samplesIn(await scrape(old));
    const hasHistory = (samples.get('synod_history_bytes') ?? 0) > 0;
    const isKnown = samples.has('synod_keys') && hasHistory;
    return isKnown ? [samples.get('synod_keys'), samples.get('synod_data_bytes')] : undefined;
  };
  const before = await waitFor(sizes, { what: 'sizes', limitMs });
  expect(await old.stop()).toBe(0);
  for (const follower of followers) {
    await says(follower, new RegExp(`election: .* after replica ${old.id}: the leader `));
    expect(await metric(follower, 'synod_elections_total')).toBeGreaterThan(0);
  }
  await cluster().start();
  expect(await waitFor(sizes, { what: 'sizes', limitMs })).toEqual(before);
});

test.skipIf(missing !== undefined)(
  'a slow disk is logged, and `synod health` names it',
  async () => {
    const slow = await layOutCluster({ replicas: 1 });
    const replica = slow.replica(1);
    const shim = new Shim(join(makeFolder(), 'shim'), replica.plan.directory);
    onTestFinished(() => shim.close());
    replica.environment = shim.environment();
    await slow.start();
    shim.add({ on: ['sync'], action: { type: 'sleep', ms: 700 } });
    const isWarned = async () => {
      await ask(`${replica.clientUrl}/v1/kv/private-key`, 'PUT', 'private-value');
      return replica.wholeLog().includes('the disk of replica 1 is too slow') || undefined;
    };
    await waitFor(isWarned, { what: 'warning', limitMs });
    await says(replica, /slow sync: .* the disk was slow/);
    await says(replica, /slow request: putKey on the client port .* the disk was slow/);
    expect(replica.wholeLog()).not.toContain('private-');
    expect(await new SynodCommand([replica.clientUrl]).run(['health'])).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('the disk of replica 1 is too slow'),
    });
  },
);

test('a write to a frozen leader is counted, and `synod health` names that replica', async () => {
  const frozen = await cluster().leader();
  const others = await cluster().followers();
  frozen.pause();
  // The pause is the fault. In a rest, its first second may pass before any timer is late.
  const paused = new Promise((done) => setTimeout(done, 4_500));
  await Promise.all([paused, ...others.map(({ clientUrl }) => ask(`${clientUrl}/v1/kv/d`, 'PUT'))]);
  frozen.resume();
  const counts = await Promise.all(
    others.map((one) => metric(one, 'synod_resubmitted_writes_total')),
  );
  expect(counts.some((count = 0) => count > 0)).toBe(true);
  const command = new SynodCommand(cluster().replicas.map(({ clientUrl }) => clientUrl));
  const isNamed = async () => {
    const { stderr } = await command.run(['health']);
    return stderr.includes(`the processor of replica ${frozen.id} is too slow`) || undefined;
  };
  expect(await waitFor(isNamed, { what: 'warning', limitMs })).toBe(true);
});
