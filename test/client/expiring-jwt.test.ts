/** What is under way at the moment when a JWT expires, and its file is not replaced yet. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { LIFE_S, NOW_S, trustedIssuer } from '../api/jwt/issuer.ts';
import { addToken, turnOn } from '../http/access/tokens.ts';
import { startHttp } from '../http/http-fixture.ts';
import { eventually } from '../support/until.ts';

const ADMIN = 'an-admin-token-that-is-long-enough-for-this';

async function start() {
  const { key, time, verifier } = trustedIssuer();
  const { api, replica, server, url } = await startHttp({}, { adminToken: ADMIN, jwts: verifier });
  onTestFinished(() => server.close());
  await turnOn(replica);
  await addToken(replica, 'web', [
    { allow: 'read', keys: '' },
    { allow: 'write', locks: '' },
  ]);
  const state = { jwt: key.sign(), wasRefused: false };
  const admin = connect(url, { token: ADMIN });
  const store = connect(url, {
    token: () => state.jwt,
    async fetch(target, init) {
      const response = await fetch(target, init);
      state.wasRefused ||= response.status === 401;
      return response;
    },
  });
  onTestFinished(async () => void (await Promise.all([admin.close(), store.close()])));
  const expire = (): void => void (time.ms = LIFE_S * 1000);
  const replace = (): void => void (state.jwt = key.sign({ exp: NOW_S + 2 * LIFE_S }));
  return { admin, api, expire, key, replace, replica, state, store, time };
}

test('a mirror misses no change that comes before the replica has ended its stream', async () => {
  const { admin, expire, replace, state, store } = await start();
  const mirror = await store.mirror('app/');
  await mirror.waitFor((await admin.put('app/a', 'old')).revision);
  expire();
  const { revision } = await admin.put('app/a', 'new');
  await eventually(() => state.wasRefused || mirror.revision >= revision);
  replace();
  await mirror.waitFor(revision);
  expect(mirror.get('app/a')?.text).toBe('new');
});

test('a wait for a lock goes on with the next JWT', async () => {
  const { admin, api, expire, replace, replica, state, store } = await start();
  const held = await admin.lock('a', { ttlMs: 600_000 });
  const waiting = store.lock('a').catch(String);
  // The first request only fetches a ticket. Each has a revision.
  await eventually(() => replica.store.revision === held.fence.number + 2);
  expire();
  api.access.reviewJwts();
  await eventually(() => state.wasRefused);
  replace();
  await held.release();
  expect(await waiting).toMatchObject({ fence: { name: 'a' } });
});

test('a wait for a lock outlasts any number of JWTs', async () => {
  const { admin, api, key, replica, state, store, time } = await start();
  const held = await admin.lock('a', { ttlMs: 600_000 });
  const waiting = store.lock('a').catch(String);
  await eventually(() => replica.store.revision === held.fence.number + 2);
  const now = performance.now.bind(performance);
  using clock = vi.spyOn(performance, 'now');
  for (let life = 1; life <= 6; life += 1) {
    const { revision } = replica.store;
    clock.mockImplementation(() => now() + life * 11_000);
    state.jwt = key.sign({ exp: NOW_S + (life + 1) * LIFE_S });
    time.ms = life * LIFE_S * 1000;
    api.access.reviewJwts();
    // The request that has ended leaves the queue, and the next one joins it.
    await eventually(() => replica.store.revision >= revision + 2);
  }
  await held.release();
  expect(await waiting).toMatchObject({ fence: { name: 'a' } });
});
