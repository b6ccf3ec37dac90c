/** The typed calls against the real HTTP layer, and how each kind of them is retried. */
/* oxlint-disable no-thenable -- the name is the API's */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { collect } from '../../src/backup/stores/object-store.ts';
import { type Client, pagesOf, UnknownOutcome } from '../../src/client/client.ts';
import { reasonFields, warningFields } from '../../src/notices/notice.ts';
import { API } from '../http/openapi/api-document.ts';
import { A, answer, B, broken, down, problem, replicas, silent } from './replicas.ts';
import { startStore, type StoreFixture } from './store.ts';

const ADDRESS = { peerUrl: 'http://10.0.0.4:7601', clientUrl: 'http://10.0.0.4:7600' };
const ADMIN_TOKEN = 'an-admin-token-that-is-long-enough-for-this';
const RULES = [{ allow: 'read', keys: 'app/' }] as const;
const REPORT = { dryRun: false, after: {} };

const done = () => answer(200, { ...REPORT, id: '1', remaining: '1s', members: [] });

/** For browsers and load balancers. `HEAD` and `OPTIONS` say nothing that `GET` does not. */
const NOT_FOR_PROGRAMS = /^(HEAD|OPTIONS) |^GET \/(docs\b|ui\b|$)/;

async function useKeys({ store: { kv }, store }: StoreFixture): Promise<void> {
  const put = await kv.put('app/a', 'one', { ttl: '1m', ifRevision: 0, trace: true });
  expect(put).toMatchObject({ key: 'app/a', created: true, trace: null });
  await kv.put(Uint8Array.of(0xff, 1), Uint8Array.of(0xfe));
  expect(await kv.increment('app/deep/n', 3)).toBe(3);
  expect(await kv.get('app/a')).toMatchObject({ value: 'one', ttl: '60s' });
  expect((await kv.value('app/a')).text).toBe('one');
  expect(await kv.range({ prefix: Uint8Array.of(0xff) })).toMatchObject({
    items: [{ key64: '_wE', encoding: 'base64' }],
  });
  const folder = await kv.keys({ prefix: 'app/' }, { delimiter: '/' });
  expect(folder).toMatchObject({ items: ['app/a'], prefixes: ['app/deep/'] });
  const pages: unknown[] = [];
  for await (const { items } of pagesOf((cursor) => kv.keys({}, { limit: 2, cursor }))) {
    pages.push(items);
  }
  expect(pages).toEqual([['app/a', 'app/deep/n'], [{ key64: '_wE' }]]);
  expect(await kv.count({ prefix: 'app/' })).toEqual({ revision: 3, count: 2 });
  expect(await kv.txn({ then: [{ op: 'delete', key: 'app/a' }] })).toMatchObject({ revision: 4 });
  expect(await kv.txn('{"then":[{"op":"get","key":"app/a"}]}')).toMatchObject({ results: [null] });
  expect((await kv.history('app/a', { limit: 1 })).items).toEqual([{ revision: 4, deleted: true }]);
  expect((await kv.changes({ prefix: 'app/' }, { limit: 1 })).items).toEqual([
    { revision: 4, written: 0, deleted: 1, expired: 0, keys: ['app/a'] },
  ]);
  expect(await kv.moment({ revision: 4 })).toMatchObject({ revision: 4 });
  expect(await collect(await kv.undoPlan(4))).toMatchObject([
    { event: 'revert', key: 'app/a', current: 0 },
    { event: 'bookmark', revision: 4 },
  ]);
  await expect(kv.delete('app/a')).rejects.toMatchObject({ code: 'key_not_found' });
  expect(await kv.deleteRange({ prefix: 'app/' })).toMatchObject({ deleted: 1 });
  const changes = store.watch({ key: 'app/a', since: 3 })[Symbol.asyncIterator]();
  expect((await changes.next()).value).toMatchObject({ type: 'delete' });
  await changes.return();
  expect(await kv.compact(2)).toMatchObject({ compacted: 2 });
}

async function useLeases({ store: { leases, locks } }: StoreFixture): Promise<void> {
  const { id } = await leases.grant('30s', { id: '17' });
  expect((await leases.list()).items).toMatchObject([{ id: '17' }]);
  expect(await leases.get(id)).toMatchObject({ ttl: '30s', keys: [] });
  expect(await leases.keepAlive(id)).toMatchObject({ remaining: '30s' });
  expect(await leases.revoke(id)).toMatchObject({ deleted: 0 });
  const { fence: number, name } = await locks.acquire('a/job', '5s');
  expect((await locks.list({ prefix: 'a/' })).items).toMatchObject([{ name: 'a/job' }]);
  expect(await locks.get(name)).toMatchObject({ name: 'a/job', fence: number });
  expect(await locks.keepAlive({ name, number })).toMatchObject({ remaining: '5s' });
  expect(await locks.release({ name, number })).toMatchObject({ fence: number });
}

async function useCluster({ replica, store: { cluster } }: StoreFixture): Promise<void> {
  const report = {
    epoch: 2,
    before: replica.deciders(),
    after: replica.deciders(),
    warnings: [],
    warningCodes: [],
  };
  replica.orderOutcome = { type: 'changed', report };
  expect((await cluster.status()).members).toHaveLength(3);
  expect((await cluster.reports()).replicas).toMatchObject([{ id: 1 }, { id: 2 }, { id: 3 }]);
  expect((await cluster.load()).callers[0]?.total.requests).toBeGreaterThan(0);
  await cluster.memberAdd({ id: 4, ...ADDRESS, role: 'nonVoting' });
  await cluster.memberUpdate(4, ADDRESS);
  await cluster.memberPromote(4);
  await cluster.setReadLease(4);
  await cluster.setReadLease(4, { lengthMs: 2500, dryRun: true });
  await cluster.removeReadLease(4);
  await cluster.setPriority(4, 10);
  await cluster.memberReplace(4, { id: 5, ...ADDRESS });
  await cluster.setQuorums({ phase1: 3, phase2: 1 });
  expect(await cluster.finishUpgrade()).toMatchObject({ level: replica.level });
  expect(await cluster.memberRemove(5, { dryRun: true })).toMatchObject(report);
  expect(replica.membershipRequests).toMatchObject([
    { order: { type: 'add', id: 4, address: ADDRESS, role: 'nonVoting' }, dryRun: false },
    { order: { type: 'move', id: 4, address: ADDRESS } },
    { order: { type: 'promote', id: 4 } },
    { order: { type: 'readLease', id: 4, readLeaseMs: 1000 }, dryRun: false },
    { order: { type: 'readLease', id: 4, readLeaseMs: 2500 }, dryRun: true },
    { order: { type: 'readLease', id: 4, readLeaseMs: 0 } },
    { order: { type: 'priority', id: 4, priority: 10 } },
    { order: { type: 'replace', id: 4, by: 5 } },
    { order: { type: 'quorums', quorums: { phase1: 3, phase2: 1 } } },
    { order: { type: 'level' } },
    { order: { type: 'remove', id: 5 }, dryRun: true },
  ]);
  expect(await cluster.moveLeader(2)).toEqual({ leader: 2 });
}

async function useQuotas({ store: { quotas } }: StoreFixture): Promise<void> {
  const limits = { maxKeys: 5, maxBytes: null };
  expect(await quotas.set('shop/', limits)).toMatchObject({ prefix: 'shop/', ...limits });
  expect((await quotas.list()).quotas).toMatchObject([limits]);
  expect(await quotas.delete('shop/')).toMatchObject({ prefix: 'shop/' });
}

async function useAuth({ replica, store: { auth } }: StoreFixture): Promise<void> {
  expect(await auth.self()).toMatchObject({ enabled: false, name: null });
  const { token } = await auth.tokenAdd({ name: 'web', rules: [] });
  await auth.tokenUpdate('web', { rules: RULES, ratePerSecond: 5 });
  expect((await auth.tokenRenew('web')).token).not.toBe(token);
  expect((await auth.status()).tokens).toMatchObject([{ rules: RULES, ratePerSecond: 5 }]);
  expect(await auth.tokenDelete('web')).toMatchObject({ name: 'web' });
  replica.unapplied.push({ type: 'usersChange', change: { type: 'userAdd', user: 'ann' } });
  await auth.userSetRates('ann', { bytesPerSecond: 9 });
  expect(await auth.userList()).toMatchObject({ users: [{ name: 'ann', bytesPerSecond: 9 }] });
  expect(await auth.enable()).toMatchObject({ enabled: true });
  expect(await auth.disable()).toMatchObject({ enabled: false });
}

async function useMaintenance({ replica, store: { maintenance } }: StoreFixture): Promise<void> {
  await maintenance.live();
  expect(await maintenance.health()).toEqual({
    ready: true,
    ...reasonFields([]),
    ...warningFields([]),
  });
  expect(await maintenance.metrics()).toContain('# TYPE synod_');
  expect(await maintenance.limits()).toMatchObject({ keyBytes: 1536 });
  expect((await maintenance.traffic()).writes.count).toBeGreaterThan(0);
  expect(await maintenance.setLogLevel('debug')).toEqual({ replica: 1, level: 'debug' });
  expect(await maintenance.logLevel()).toEqual({ replica: 1, level: 'debug' });
  expect(await maintenance.openApi()).toMatchObject({ openapi: '3.1.0' });
  expect(await maintenance.log({ from: 1, to: 1 })).toEqual({
    items: [await maintenance.logEntry(1)],
    next: null,
  });
  const events = (await maintenance.events({ kinds: ['standing'] }))[Symbol.asyncIterator]();
  expect((await events.next()).value).toMatchObject({ event: 'standing' });
  await events.return?.();
  const pieces = [Buffer.from('backup')];
  replica.backupOutcome = {
    type: 'backup',
    backup: {
      clusterId: 'c'.repeat(32),
      slot: 9,
      next: (done) => done(undefined, pieces.shift()),
      close: () => undefined,
    },
  };
  const received: Uint8Array[] = [];
  for await (const piece of await maintenance.snapshot()) received.push(piece);
  expect(Buffer.concat(received).toString()).toBe('backup');
  expect(Buffer.concat(await collect(await maintenance.backupLog())).toString()).toContain(
    'synod-log',
  );
  expect(await maintenance.recordBackup()).toHaveProperty('revision');
  await maintenance.expectBackups('磁带 1+', { everyMs: 1000 });
  expect(await maintenance.retireDestination('磁带 1+')).toHaveProperty('revision');
}

test('every route of the OpenAPI document has a call that works', async () => {
  const sent: string[] = [];
  const fixture = await startStore(
    {
      token: ADMIN_TOKEN,
      fetch: (url, init) => {
        sent.push(`${init.method} ${new URL(url).pathname}`);
        return fetch(url, init);
      },
    },
    { adminToken: ADMIN_TOKEN },
  );
  for (const use of [useKeys, useLeases, useCluster, useAuth, useQuotas, useMaintenance])
    await use(fixture);
  const routes = Object.entries(API.paths).flatMap(([path, operations]) =>
    Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const isCalled = (route: string): boolean =>
    sent.some((one) => new RegExp(`^${route.replaceAll(/\{\w+\}/g, '[^/]+')}$`).test(one));
  expect(routes.length).toBeGreaterThan(40);
  expect(routes.filter((route) => !NOT_FOR_PROGRAMS.test(route) && !isCalled(route))).toEqual([]);
});

test('a replica that is not ready is reported with its reasons', async () => {
  const { replica, store } = await startStore();
  replica.ready = false;
  const { reasonCodes, reasons } = replica.status();
  expect(await store.maintenance.health()).toEqual({
    ready: false,
    reasons,
    reasonCodes,
    ...warningFields([]),
  });
  const busy = replicas({ [A]: problem(503, 'overloaded') }).store;
  expect(await busy.maintenance.health()).toMatchObject({ reasons: ['overloaded happened'] });
});

test('JSON that is not from Synod is refused', async () => {
  const { store } = replicas({ [A]: () => answer(200, { status: 'ok' }) });
  await expect(store.cluster.status()).rejects.toMatchObject({ code: 'wrong_answer' });
});

test('events that break off throw, so that nobody takes them for complete', async () => {
  const body = new ReadableStream({ pull: (stream) => stream.error(new Error('reset')) });
  const { store } = replicas({ [A]: () => new Response(body) });
  const events = (await store.maintenance.events())[Symbol.asyncIterator]();
  await expect(events.next()).rejects.toMatchObject({ code: 'connection_lost' });
});

describe('when the connection breaks after the request', () => {
  test.each<[string, (store: Client) => Promise<unknown>, isKeyed: boolean]>([
    ['a read', (store) => store.cluster.status(), false],
    ['a dry run', (store) => store.cluster.memberRemove(3, { dryRun: true }), false],
    ['a renewal', (store) => store.leases.keepAlive('1'), false],
    ['a write that the server remembers', (store) => store.leases.grant('1s'), true],
  ])('%s is retried at the next replica', async (_, call, isKeyed) => {
    const { asked, keys, store } = replicas({ [A]: broken, [B]: done });
    await call(store);
    expect(asked()).toEqual([A, B]);
    expect(keys().map((key) => key !== null)).toEqual([isKeyed]);
  });

  test.each<[string, (store: Client) => Promise<unknown>]>([
    ['the members', (store) => store.cluster.memberRemove(3)],
    ['the leader', (store) => store.cluster.moveLeader(3)],
    ['a token', (store) => store.auth.tokenRenew('web')],
    ['access control', (store) => store.auth.enable()],
  ])('a change of %s is not retried', async (_, call) => {
    const { asked, store } = replicas({ [A]: broken, [B]: done });
    await expect(call(store)).rejects.toBeInstanceOf(UnknownOutcome);
    expect(asked()).toEqual([A]);
  });
});

test('a change that certainly did nothing is retried', async () => {
  const { asked, store } = replicas({ [A]: down, [B]: () => answer(200, REPORT) });
  expect(await store.cluster.memberRemove(3)).toEqual(REPORT);
  expect(asked()).toEqual([A, B]);
});

test('a change that cannot be retried gets all the time of the call', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { seen, store } = replicas({ [A]: silent }, { timeoutMs: 9_000 });
  const failure = store.cluster.memberRemove(3).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(8_900);
  expect(seen.map(({ signal }) => signal?.aborted)).toEqual([false]);
  await vi.advanceTimersByTimeAsync(100);
  expect(await failure).toBeInstanceOf(UnknownOutcome);
});
