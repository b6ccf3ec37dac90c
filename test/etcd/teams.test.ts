/** Own leases, rates and missing rights on the etcd port. */
import { once } from 'node:events';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { hashOfToken } from '../../src/api/access/access-control.ts';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../src/etcd/protocol/methods.ts';
import type { UsersChange } from '../../src/kv/access/users.ts';
import { bytes, servePort } from './served-port.ts';

const DENIED = /^7 etcdserver: permission denied$/;
const TOO_MANY = /^8 etcdserver: too many requests$/;
const [MAIL, SHOP] = [{ token: 'secret-mail' }, { token: 'secret-shop' }];
const rules = [
  { allow: 'write', keys: 'a/' },
  { allow: 'write', ownLeases: true },
] as const;
const key = bytes('a/1');

test('a lease is seen and used by its creator alone, also in locks and elections', async () => {
  const { all, ask, createToken } = await servePort({ isGuarded: true });
  for (const name of ['mail', 'shop']) await createToken({ name, rules });
  const { ID } = await ask('LeaseGrant', { ID: 77, TTL: 100_000 }, SHOP);
  expect((await ask('LeaseLeases', {}, MAIL)).leases).toEqual([]);
  expect((await ask('LeaseLeases', {}, SHOP)).leases).toEqual([{ ID }]);
  const uses: ((as: typeof MAIL) => Promise<unknown>)[] = [
    (as) => ask('LeaseTimeToLive', { ID }, as),
    (as) => all('LeaseKeepAlive', { ID }, as),
    (as) => ask('Put', { key, lease: ID }, as),
    (as) => ask('Txn', { failure: [{ request_put: { key, lease: ID } }] }, as),
    (as) => ask('Lock', { name: bytes('a/lock'), lease: ID }, as),
    (as) => ask('Campaign', { name: bytes('a/leader'), lease: ID }, as),
    (as) => ask('LeaseRevoke', { ID }, as),
  ];
  for (const use of uses) {
    await expect(use(MAIL)).rejects.toThrow(DENIED);
    await use(SHOP);
  }
  await ask('Lock', { name: bytes('a/lock') }, MAIL);
});

test('a refusal names the missing right in its metadata', async () => {
  const { createToken, post, write } = await servePort({ isGuarded: true });
  await createToken({ name: 'mail', rules });
  await write({ type: 'leaseGrant', ttlMs: 100_000_000 });
  const name = Buffer.from('é\n').toString('base64');
  for (const [path, body, right] of [
    ['kv/put', { key: name }, 'write keys:%c3%a9%0a'],
    ['kv/range', { key: btoa('b') }, 'read keys:b'],
    ['lock/lock', { name }, 'write keys:%c3%a9%0a/'],
    ['lease/revoke', { ID: 1 }, 'write leases'],
    ['lease/keepalive', { ID: 1 }, 'write leases'],
    ['kv/compaction', {}, 'write cluster'],
  ] as const) {
    const { headers, status } = await post(`/v3/${path}`, JSON.stringify(body), MAIL);
    expect([path, status, headers.get('synod-missing-right')]).toEqual([path, 403, right]);
  }
});

test('a refused watch names the missing right in the headers of its stream', async () => {
  const { createToken, number, post } = await servePort({ isGuarded: true });
  await createToken({ name: 'mail', rules });
  const json = await post('/v3/watch', `{"create_request":{"key":"${btoa('b')}"}}`, MAIL);
  await json.body?.cancel();
  expect(json.headers.get('synod-missing-right')).toBe('read keys:b');

  const client = new Client(`127.0.0.1:${number}`, credentials.createInsecure());
  onTestFinished(() => closeSoon(client));
  const stream = client.makeServerStreamRequest(
    grpcPathOf('Watch'),
    (request) => Buffer.from(binaryCodecOf('WatchRequest').encode(request)),
    binaryCodecOf('WatchResponse').decode,
    { create_request: { key: bytes('b') } },
    Metadata.fromHttp2Headers(MAIL),
  );
  const [[headers], [response]] = await Promise.all([
    once(stream, 'metadata'),
    once(stream, 'data'),
  ]);
  stream.on('error', () => undefined).cancel();
  expect(headers.get('synod-missing-right')).toEqual(['read keys:b']);
  expect(response.cancel_reason).toMatch(/ = etcdserver: permission denied$/);
});

test('a user has both rates, which other changes neither drop nor refill', async () => {
  const { ask, audited, time, write } = await servePort({ isGuarded: true });
  const change = (one: UsersChange) => write({ type: 'usersChange', change: one });
  const [user, password] = ['mail', { recipe: '', hash: hashOfToken(MAIL.token) }];
  await change({ type: 'userAdd', user });
  await change({ type: 'userRates', user, ratePerSecond: 3, bytesPerSecond: 100 });
  await change({ type: 'userPassword', user, password });
  await change({ type: 'userGrant', user, role: 'root' });
  await ask('Put', { key, value: Buffer.alloc(500) }, MAIL);
  await change({ type: 'roleAdd', role: 'other' });
  await expect(ask('Put', { key }, MAIL)).rejects.toThrow(TOO_MANY);
  expect(audited.at(-1)).toMatchObject({ token: 'user:mail', status: 429 });
  await ask('Range', { key }, MAIL);
  await expect(ask('Range', { key }, MAIL)).rejects.toThrow(TOO_MANY);
  time.ms += 5000;
  await ask('Put', { key }, MAIL);
});
