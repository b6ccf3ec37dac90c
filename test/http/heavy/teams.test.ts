/** What keeps one team from harming another: own leases, rates in bytes, and room for tokens. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { rollback } from '../../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../../src/cli/keys/undo/undo.ts';
import { type Client, connect } from '../../../src/client/client.ts';
import type { NewToken, Rule } from '../../../src/client/routes/auth.ts';
import { MAX_TOKENS } from '../../../src/kv/access/access-operations.ts';
import { livingLease } from '../../../src/kv/leases/lease-draft.ts';
import { ACCESS_HEAD, encodeHead, headIn } from '../../../src/kv/name-lists.ts';
import { checkState } from '../../../src/kv/soundness/state-check.ts';
import { replaceItem } from '../../../src/storage/directory/new-state.ts';
import { recordsOf } from '../../../src/storage/directory/state-repair.ts';
import { run } from '../../cli/undo-commands.ts';
import { startStore, type StoreFixture } from '../../client/store.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { eventually } from '../../support/until.ts';
import { turnOn } from '../access/tokens.ts';

const ADMIN = 'the-secret-of-the-admin';
const KEYS: Rule = { allow: 'write', keys: 'a/' };
const OWN: Rule = { allow: 'write', ownLeases: true };
const RULES: readonly Rule[] = [KEYS, OWN, { allow: 'write', locks: 'a/' }];

let http: StoreFixture;
let admin: Client;
let nowMs = 0;

beforeEach(async () => {
  http = await startStore({ token: ADMIN }, { adminToken: ADMIN, clock: { nowMs: () => nowMs } });
  admin = http.store;
  await turnOn(http.replica);
});

function clientOf({ token }: { readonly token: string }): Client {
  const client = connect(http.url, { token });
  onTestFinished(() => client.close());
  return client;
}

async function team(name: string, more: Partial<NewToken> = {}): Promise<Client> {
  return clientOf(await admin.auth.tokenAdd({ name, rules: RULES, ...more }));
}

function lacking(right: string): object {
  const reasonCode = { code: 'right_missing', values: { right } };
  return { status: 403, detail: expect.stringContaining(`"${right}"`), reasonCode };
}

describe('own leases', () => {
  test.each<[string, string, (store: Client, lease: string) => Promise<unknown>]>([
    ['reading', 'read', (store, lease) => store.leases.get(lease)],
    ['renewing', 'write', (store, lease) => store.leases.keepAlive(lease)],
    ['ending', 'write', (store, lease) => store.leases.revoke(lease)],
    ['attaching to', 'write', (store, lease) => store.kv.put('a/1', '', { lease })],
    [
      'an inner transaction on',
      'write',
      (store, lease) =>
        store.kv.txn({
          then: [{ op: 'txn', then: [], else: [{ op: 'put', key: 'a/1', value: '', lease }] }],
        }),
    ],
  ])('%s a lease is for its creator alone', async (_, allow, use) => {
    const [mail, shop] = [await team('mail'), await team('shop')];
    const { id } = await shop.leases.grant('1m');
    await admin.leases.grant('1m', { id: '77' });
    for (const lease of [id, '77'])
      await expect(use(mail, lease)).rejects.toMatchObject(lacking(`${allow} leases`));
    await use(shop, id);
  });

  test('the list and the log show no others, and the rule `leases` still covers all', async () => {
    const mail = await team('mail', { rules: [OWN, { allow: 'read', cluster: true }] });
    const wide = await team('wide', { rules: [{ allow: 'write', leases: true }] });
    for (const one of [wide, wide, mail, wide, wide, mail, wide]) await one.leases.grant('1m');
    const first = await mail.leases.list({ limit: 1 });
    const second = await mail.leases.list({ limit: 1, cursor: first.next ?? '' });
    expect([first, second]).toMatchObject([
      { items: [{ id: '3' }] },
      { items: [{ id: '6' }], next: null },
    ]);
    await wide.leases.revoke('3');
    expect((await mail.request('GET', '/v1/log')).text).not.toContain('"op":"lease');
    await expect(mail.leases.keepAlive('3')).rejects.toMatchObject({ code: 'lease_expired' });
  });

  test('they survive a renewal and a change of the token, but not its removal', async () => {
    const { id } = await (await team('mail')).leases.grant('1m');
    await admin.auth.tokenUpdate('mail', { rules: [OWN] });
    await clientOf(await admin.auth.tokenRenew('mail')).leases.keepAlive(id);
    await admin.auth.tokenDelete('mail');
    await expect((await team('mail')).leases.keepAlive(id)).rejects.toMatchObject({ status: 403 });
  });

  test('a chosen id that changes hands under a waiting write is foreign', async () => {
    const mail = await team('mail');
    await mail.leases.grant('1m', { id: '9' });
    http.replica.unapplied.push(
      { type: 'leaseRevoke', lease: 9 },
      { type: 'leaseGrant', lease: 9, ttlMs: 60_000 },
    );
    await expect(mail.leases.revoke('9')).rejects.toMatchObject(lacking('write leases'));
  });

  test('a lock that was waited for has the lease of its holder, while that may use the lock', async () => {
    const [mail, shop] = [await team('mail'), await team('shop')];
    const first = await shop.lock('a/job');
    const { revision } = http.replica.store;
    const waiting = mail.elect('a/job', 'mail');
    await eventually(() => http.replica.store.revision > revision);
    await first.release();
    await waiting;
    const { lease } = await admin.locks.get('a/job');
    expect(await admin.get('a/job')).toMatchObject({ lease });
    await expect(shop.leases.revoke(lease)).rejects.toMatchObject({ status: 403 });
    await admin.auth.tokenUpdate('mail', { rules: [OWN] });
    await expect(mail.leases.keepAlive(lease)).rejects.toMatchObject({ status: 403 });
  });

  test.each<['undo' | 'rollback', Rule[]]>([
    ['undo', []],
    ['rollback', []],
    ['rollback', [{ allow: 'read', leases: true }]],
  ])('%s skips the key of a foreign lease (further rules: %j)', async (command, more) => {
    const issued = await admin.auth.tokenAdd({ name: 'mail', rules: [...RULES, ...more] });
    await admin.kv.put('a/own', '', { lease: (await clientOf(issued).leases.grant('1m')).id });
    const { revision } = await admin.kv.put('a/other', '', {
      lease: (await admin.leases.grant('1m')).id,
    });
    await admin.request('DELETE', '/v1/kv', { query: { prefix: 'a/' } });
    const user = { endpoints: http.url, tokenFile: path.join(temporaryFolder(), 'token') };
    writeFileSync(user.tokenFile, issued.token, { mode: 0o600 });
    const said =
      command === 'undo'
        ? run(user, undo, `${revision + 1}`, {})
        : run(user, rollback, 'a/', { to: `${revision}` });
    expect(await said).toMatch(/skip\ta\/other\tthis token may not attach.*1 restored/s);
  });

  test('the check of a state drops only an owner that a later token could become', async () => {
    await (await team('mail')).leases.grant('1m');
    const records = recordsOf(http.replica.store);
    expect(checkState(records).flaws).toEqual([]);
    const { changes } = checkState({ ...records, revision: 1 });
    expect(livingLease({ item: (key) => changes.get(key) }, 1)).toMatchObject({
      createdBy: undefined,
    });
  });
});

test.each([
  ['GET /v1/kv/b/%C3%A9', 'read keys:b/é'],
  ['PUT /v1/kv/b/1', 'write keys:b/1'],
  ['PUT /v1/kv/a/1?lease=1', 'write leases:own'],
  ['GET /v1/kv?prefix=b/', 'read keys:b/'],
  ['GET /v1/watch?key=b', 'read keys:b'],
  ['DELETE /v1/kv?prefix=a', 'write keys:a'],
  ['DELETE /v1/kv?start=a/&end=c', 'write keys a/..c'],
  ['GET /v1/undo?from=2', 'write keys'],
  ['POST /v1/leases', 'write leases:own'],
  ['GET /v1/leases', 'read leases'],
  ['POST /v1/locks/job', 'write locks:job'],
  ['GET /v1/locks', 'read locks'],
  ['GET /readyz?verbose', 'read cluster'],
  ['GET /v1/snapshot', 'write cluster'],
  ['DELETE /v1/quotas?prefix=a/', 'write access'],
])('the 403 of %s names the right "%s"', async (request, right) => {
  await admin.put('b/1', '');
  const { token } = await admin.auth.tokenAdd({ name: 'mail', rules: [KEYS] });
  const [method = '', target = ''] = request.split(' ');
  const response = await fetch(http.url + target, {
    method,
    headers: { authorization: `Bearer ${token}` },
  });
  expect(await response.json()).toMatchObject(lacking(right));
});

test('beyond its rate in bytes, a token waits to write, but still reads, renews and deletes', async () => {
  await admin.auth.tokenAdd({ name: 'mail', rules: RULES, bytesPerSecond: 1000 });
  const issued = await admin.auth.tokenRenew('mail');
  const mail = clientOf(issued);
  const waitAfter = async (action: object): Promise<string | null> => {
    const headers = { authorization: `Bearer ${issued.token}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ then: [{ op: 'put', key: 'a/1', ...action }] });
    const response = await fetch(`${http.url}/v1/txn`, { method: 'POST', headers, body });
    return response.ok ? 'done' : response.headers.get('retry-after');
  };
  await mail.put('a/1', 'x'.repeat(5500));
  expect(await waitAfter({ value: '' })).toBe('5');
  nowMs += 60_000;
  expect([await waitAfter({ keepValue: true }), await waitAfter({ value: '' })]).toEqual([
    'done',
    '5',
  ]);
  expect(http.reached).toContain('bytesPerSecond');
  await mail.leases.keepAlive((await mail.leases.grant('1m')).id);
  await mail.delete('a/1');
  expect(await mail.auth.self()).toMatchObject({ bytesPerSecond: 1000 });
  await admin.auth.tokenUpdate('mail', { bytesPerSecond: null });
  expect(await waitAfter({ value: '' })).toBe('done');
});

test('without room, a new token replaces the one that expired first, and never a valid one', async () => {
  const { replica } = http;
  for (const [name, ttl] of Object.entries({ late: '2s', early: '1s', overlapping: '1h' }))
    await team(name, { ttl });
  await admin.auth.tokenRenew('overlapping', { ttl: '1ms', overlap: '1h' });
  const full = encodeHead(ACCESS_HEAD, {
    ...headIn(replica.store, ACCESS_HEAD),
    counts: [MAX_TOKENS],
  });
  replaceItem(replica.store, replica.store.meta, ACCESS_HEAD.key, () => full);
  replica.ageTokens(2000);
  replica.level = 6;
  await expect(team('a', { rules: [] })).rejects.toMatchObject({ code: 'too_many_tokens' });
  replica.level = 7;
  await team('a');
  expect((await admin.auth.status()).tokens.map(({ name }) => name)).toEqual([
    'a',
    'late',
    'overlapping',
  ]);
  await team('b');
  await expect(team('c')).rejects.toMatchObject({ code: 'too_many_tokens' });
});
