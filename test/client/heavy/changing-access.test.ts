/** Mirrors, watches and waits for locks, while their token's rights and secret change. */
import { expect, onTestFinished, test } from 'vitest';
import { connect, NotAllowed } from '../../../src/client/client.ts';
import { eventually } from '../../support/until.ts';
import { startStore } from '../store.ts';

const ADMIN_TOKEN = 'an-admin-token-that-is-long-enough-for-this';

const rulesFor = (keys: string) =>
  [
    { allow: 'read', keys },
    { allow: 'write', locks: '' },
  ] as const;

async function start(keys: string) {
  const {
    replica,
    store: admin,
    url,
  } = await startStore({ token: ADMIN_TOKEN }, { adminToken: ADMIN_TOKEN });
  await admin.auth.enable();
  for (const key of ['pay/a', 'web/a']) await admin.put(key, '1');
  const file = { ...(await admin.auth.tokenAdd({ name: 'app', rules: rulesFor(keys) })) };
  /** The requests so far, each as its path and its token. */
  const sent: string[] = [];
  const store = connect(url, {
    token: () => file.token,
    fetch(target, init) {
      sent.push(`${new URL(target).pathname} ${file.token}`);
      return fetch(target, init);
    },
  });
  onTestFinished(() => store.close());
  return { admin, file, replica, sent, store };
}

test.each([
  ['widen', 'web/', '', 'pay/a,web/a,web/b'],
  ['narrow', '', 'web/', 'web/a,web/b'],
  ['move', 'web/', 'pay/', 'pay/a'],
  ['are turned off', 'web/', undefined, 'pay/a,web/a,web/b'],
])('a mirror and a watch with `initial` follow rights that %s', async (_, before, after, keys) => {
  const { admin, store } = await start(before);
  const mirror = await store.mirror('', { allowPartial: true });
  const watched = new Set<string>();
  const watch = store.watch({ prefix: '', initial: true });
  const watching = (async () => {
    for await (const { item, key } of watch) watched[item ? 'add' : 'delete'](key);
  })();
  await watch.ready;
  await mirror.waitFor((await admin.put('web/b', '1')).revision);
  const { revision } = await (after === undefined
    ? admin.auth.disable()
    : admin.auth.tokenUpdate('app', { rules: rulesFor(after) }));
  await mirror.waitFor(revision);
  expect(mirror.keys().join()).toBe(keys);
  await eventually(() => [...watched].toSorted().join() === keys);
  await Promise.all([store.close(), watching]);
});

test('a mirror refuses a prefix that its token may read only in part', async () => {
  const { store } = await start('web/');
  await expect(store.mirror('')).rejects.toThrow(NotAllowed);
  await expect(store.json().mirror('')).rejects.toThrow('allowPartial');
  expect((await store.namespace('web/').mirror('')).keys()).toEqual(['a']);
  expect((await store.mirror('', { allowPartial: true })).isWhole).toBe(false);
});

test('a mirror keeps its last whole state while its token may read only a part', async () => {
  const { admin, store } = await start('');
  const mirror = await store.mirror('');
  await admin.auth.tokenUpdate('app', { rules: rulesFor('web/') });
  await eventually(() => mirror.error instanceof NotAllowed);
  expect([mirror.keys().join(), mirror.isCurrent]).toEqual(['pay/a,web/a', false]);
  await admin.auth.tokenUpdate('app', { rules: rulesFor('') });
  await mirror.waitFor((await admin.put('pay/b', '1')).revision);
  await eventually(() => mirror.isCurrent);
  expect(mirror.keys().join()).toBe('pay/a,pay/b,web/a');
});

test('a mirror that waits for a valid value drops what it may no longer read, and no more', async () => {
  const { admin, store } = await start('');
  await admin.put('pay/b', '1');
  const told: string[] = [];
  const mirror = await store.json().mirror('', {
    allowPartial: true,
    onInvalid: () => undefined,
    onChange: ({ changes }) => told.push(changes.map(({ key }) => key).join()),
  });
  const { revision } = mirror;
  await admin.put('web/typo', '{');
  for (const key of ['pay/b', 'web/a']) await admin.delete(key);
  await eventually(() => !mirror.isCurrent);
  await admin.auth.tokenUpdate('app', { rules: rulesFor('web/') });
  await eventually(() => !mirror.has('pay/a'));
  expect([mirror.keys(), mirror.revision, mirror.isCurrent]).toEqual([['web/a'], revision, false]);
  await mirror.waitFor((await admin.put('web/typo', '1')).revision);
  expect([mirror.keys(), told]).toEqual([['web/typo'], ['pay/b,pay/a', 'web/typo,web/a']]);
});

test('an idle watch moves to a new secret, but not to half of one', async () => {
  const { admin, file, replica, sent, store } = await start('');
  const expiring = async () =>
    /^synod_tokens_expiring\S* (\d+)/m.exec((await admin.request('GET', '/metrics')).text)?.[1];
  const watch = store.watch({ key: 'k' });
  const next = watch[Symbol.asyncIterator]().next();
  await watch.ready;
  const { token } = await admin.auth.tokenRenew('app', { overlap: '100s' });
  replica.timeMs += 90_000;
  expect(await expiring()).toBe('1');
  file.token = token.slice(0, 20);
  await eventually(() => sent.includes(`/v1/access/self ${file.token}`));
  file.token = token;
  await eventually(async () => (await expiring()) === '0');
  await admin.put('k', 'seen');
  expect((await next).value?.item?.text).toBe('seen');
});

test('a wait for a lock outlasts the overlap of its secret', async () => {
  const { admin, file, replica, sent, store } = await start('');
  const held = await admin.lock('a', { ttlMs: 600_000 });
  const waiting = store.lock('a').catch(String);
  // The first request only fetches a ticket. Each has a revision.
  await eventually(() => replica.store.revision === held.fence.number + 2);
  file.token = (await admin.auth.tokenRenew('app', { overlap: '1s' })).token;
  replica.timeMs += 1_000;
  await admin.put('time', 'passes');
  await held.release();
  expect(await waiting).toMatchObject({ fence: { name: 'a' } });
  expect(sent.at(-1)).toBe(`/v1/locks/a ${file.token}`);
});

const MAY_REGISTER = [
  { allow: 'write', keys: '' },
  { allow: 'write', ownLeases: true },
] as const;

test('a `set` that was refused for its rights is not written later', async () => {
  const { admin, store } = await start('');
  await admin.auth.tokenUpdate('app', { rules: MAY_REGISTER });
  const me = await store.register('me', 'first', { ttlMs: 600_000 });
  await admin.auth.tokenUpdate('app', { rules: rulesFor('') });
  await expect(me.set('refused')).rejects.toMatchObject({ status: 403, outcome: 'not_applied' });
  await admin.auth.tokenUpdate('app', { rules: MAY_REGISTER });
  await admin.delete('me');
  await eventually(async () => (await admin.get('me')) !== undefined);
  expect((await admin.get('me'))?.text).toBe('first');
});

test('a `set` that runs out of time says what holds it up', async () => {
  const { admin, store } = await start('');
  await admin.auth.tokenUpdate('app', { rules: MAY_REGISTER, bytesPerSecond: 1 });
  const me = await store.register('me', 'x'.repeat(1000), { ttlMs: 600_000 });
  const failure = () => me.set('slow', { timeoutMs: 100 }).catch(String);
  await eventually(async () => String(await failure()).includes('may write 1 bytes a second'));
  expect((await admin.get('me'))?.text).toHaveLength(1000);
});
