/** The workloads of daily use. Each returns a cost in milliseconds, so less is better. */
import { randomInt } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { median } from '../latency.ts';
import { drawValue, KEY_SHAPES, prefixOf } from '../requests.ts';
import { clusterCpuMs, type System } from '../system.ts';
import { many, times } from '../turns/site.ts';
import { at, expectAt, expectThat, textAt } from '../turns/turn-clients.ts';
import { type Client, type Clients, VALUE_BYTES } from './client.ts';

export interface Run extends Clients {
  readonly system: System;
  readonly keys: number;
  readonly seconds: number;
}

export type Workload = (run: Run) => Promise<number>;

const COMPARE_MOD_REVISION = 2;
const PAGE_KEYS = 500;
const LEASE_TTL_S = 86_400;
const EVENT_LIMIT_MS = 10_000;
const RANDOM_GETS_PER_S = 50;

function keyOf(n: number): Buffer {
  return Buffer.from(prefixOf('short') + String(n).padStart(KEY_SHAPES.short.length - 1, '0'));
}

export function drawKey({ keys }: Run): Buffer {
  return keyOf(Math.floor(Math.random() * keys));
}

export function putAt(replica: 'leader' | 'follower'): Workload {
  return (run) => medianMs(run, () => run[replica].put(drawKey(run)));
}

export function getAt(replica: 'leader' | 'follower'): Workload {
  return (run) => medianMs(run, () => run[replica].get(drawKey(run)));
}

/** Pauses for a random time between puts, so that they do not fall into step with heartbeats. */
export async function eventAtFollower(run: Run): Promise<number> {
  const events = new EventEmitter();
  await run.follower.get(drawKey(run));
  await run.follower.watch(() => events.emit('event'));
  let put: Promise<unknown> = Promise.resolve();
  const putAndWait = (): Promise<unknown> => {
    const event = once(events, 'event', { signal: AbortSignal.timeout(EVENT_LIMIT_MS) });
    put = run.leader.put(drawKey(run));
    return Promise.race([event, put.then(() => event)]);
  };
  return medianMs(run, putAndWait, () => put.then(() => sleep(20 + 50 * Math.random())));
}

/** The mean latency of gets at a follower that do not wait for each other. */
export async function getsAtRandomTimes(run: Run): Promise<number> {
  const timeOne = async (): Promise<number> => {
    await sleep(1_000 * run.seconds * Math.random());
    const startMs = performance.now();
    await run.follower.get(drawKey(run));
    return performance.now() - startMs;
  };
  const timesMs = await Promise.all(times(Math.ceil(RANDOM_GETS_PER_S * run.seconds), timeOne));
  return timesMs.reduce((sum, ms) => sum + ms, 0) / timesMs.length;
}

/** Meanwhile the leader gets puts at a steady rate, however long each takes. */
export function besidePuts(perSecond: number, workload: Workload): Workload {
  return async (run) => {
    const puts = atRate(run, perSecond, () => run.leader.put(drawKey(run)));
    const [cost] = await Promise.all([workload(run), puts]);
    return cost;
  };
}

/** Meanwhile a client at another follower puts. Short pauses keep the two out of step. */
export function besideWriter(workload: Workload): Workload {
  return async (run) => {
    const put = (): Promise<unknown> => run.nth(2).put(drawKey(run));
    const puts = medianMs(run, () => sleep(20 * Math.random()).then(put));
    const [cost] = await Promise.all([workload(run), puts]);
    return cost;
  };
}

/** Takes a free lock. The unlock does not count. */
export async function lockAtFollower(run: Run): Promise<number> {
  const { follower } = run;
  const request = { name: Buffer.from('lock'), lease: await grantLease(follower) };
  let held: unknown;
  return medianMs(
    run,
    async () => (held = await follower.ask('Lock', request)),
    () => follower.ask('Unlock', { key: Buffer.from(textAt(held, 'key')) }),
  );
}

export async function contendedLock(run: Run): Promise<number> {
  const leases = await Promise.all(times(6, (n) => grantLease(run.nth(n))));
  const name = Buffer.from('lock');
  return msPerOperation(run, leases.length, async (client, n) => {
    const held = await client.ask('Lock', { name, lease: leases[n] ?? 0 });
    await client.ask('Unlock', { key: Buffer.from(textAt(held, 'key')) });
  });
}

export function busyUpdates(run: Run): Promise<number> {
  return withUpdates(run, (update) => msPerOperation(run, 12, update));
}

export function steadyUpdates(run: Run): Promise<number> {
  return withUpdates(run, (update) => cpuMsPerSecond(run, 100, update));
}

export async function listAll({ follower, keys }: Run): Promise<number> {
  const startMs = performance.now();
  let revision = 0;
  for (let from = 0; from < keys; from += PAGE_KEYS) {
    const range = { key: keyOf(from), range_end: keyOf(keys), limit: PAGE_KEYS, revision };
    const page = await follower.ask('Range', range);
    expectAt(page, 'kvs.length', Math.min(PAGE_KEYS, keys - from));
    revision ||= Number(at(page, 'header.revision'));
  }
  return performance.now() - startMs;
}

const leasesOf = new WeakMap<System, readonly number[]>();

/** There is a lease for every five keys. Each is renewed every 10 s, by a call of its own. */
export async function leaseRenewals(run: Run): Promise<number> {
  const leases = [...(leasesOf.get(run.system) ?? [])];
  const missing = run.keys / 5 - leases.length;
  await many(missing, 64, async (n) => leases.push(await grantLease(run.nth(n))));
  leasesOf.set(run.system, leases);
  const first = Math.floor(Math.random() * leases.length);
  return cpuMsPerSecond(run, leases.length / 10, async (client, n) => {
    const ID = leases[(first + n) % leases.length] ?? 0;
    expectAt(await client.ask('LeaseKeepAlive', { ID }), 'TTL', LEASE_TTL_S);
  });
}

export async function grantLease(client: Client): Promise<number> {
  const ID = randomInt(1, 2 ** 47);
  await client.ask('LeaseGrant', { ID, TTL: LEASE_TTL_S });
  return ID;
}

type Operation = (client: Client, n: number) => Promise<unknown>;

/** An update is a get and a guarded put. A watcher at each replica must see every one. */
async function withUpdates(
  run: Run,
  measure: (update: Operation) => Promise<number>,
): Promise<number> {
  let missingEvents = 0;
  await Promise.all(run.all.map((client) => client.get(drawKey(run))));
  await Promise.all(run.all.map((client) => client.watch((count) => (missingEvents -= count))));
  const cost = await measure(async (client) => {
    const key = drawKey(run);
    const response = await client.ask('Txn', {
      compare: [{ key, target: COMPARE_MOD_REVISION, mod_revision: await client.get(key) }],
      success: [{ request_put: { key, value: drawValue(VALUE_BYTES) } }],
    });
    if (at(response, 'succeeded') === true) missingEvents += run.all.length;
  });
  await waitFor(() => missingEvents <= 0 || undefined, { what: 'event', limitMs: EVENT_LIMIT_MS });
  expectThat(missingEvents, 0, 'missing events');
  return cost;
}

/** The median latency of one client. The time that `after` takes does not count. */
export async function medianMs(
  { seconds }: Run,
  operation: () => Promise<unknown>,
  after?: () => Promise<unknown>,
): Promise<number> {
  const timesMs: number[] = [];
  const endMs = performance.now() + 1_000 * seconds;
  while (performance.now() < endMs) {
    const startMs = performance.now();
    await operation();
    timesMs.push(performance.now() - startMs);
    await after?.();
  }
  return median(timesMs);
}

/** The inverse of the throughput, with clients at all replicas. */
async function msPerOperation(run: Run, clients: number, operation: Operation): Promise<number> {
  const startMs = performance.now();
  let done = 0;
  const work = async (n: number): Promise<void> => {
    for (; performance.now() < startMs + 1_000 * run.seconds; done += 1)
      await operation(run.nth(n), n);
  };
  await Promise.all(times(clients, work));
  return (performance.now() - startMs) / done;
}

/** The CPU time of all replicas for one second's worth of operations, sent at a steady rate. */
async function cpuMsPerSecond(run: Run, perSecond: number, operation: Operation): Promise<number> {
  const beforeMs = clusterCpuMs(run.system);
  await atRate(run, perSecond, operation);
  return (clusterCpuMs(run.system) - beforeMs) / run.seconds;
}

export async function atRate(run: Run, perSecond: number, operation: Operation): Promise<void> {
  const startMs = performance.now();
  await many(Math.ceil(perSecond * run.seconds), 256, async (n) => {
    await sleep(Math.max(0, startMs + (1_000 * n) / perSecond - performance.now()));
    await operation(run.nth(n), n);
  });
}
