/** Rules, times, the rotation of keys, and floods. */
import { webcrypto } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { COOLDOWN_MS, REFRESH_MS } from '../../../src/api/jwt/issuer-keys.ts';
import { MAX_WAITING_SIGNATURES } from '../../../src/api/jwt/signature-queue.ts';
import { CACHE_BYTES } from '../../../src/api/jwt/verifier.ts';
import { eventually } from '../../support/until.ts';
import { ISSUER, jwksOf, NOW_S, SigningKey, SUBJECT, trustedIssuer } from './issuer.ts';

/** Counts the signatures that reach the thread pool. */
function countVerifications() {
  const count = { all: 0, running: 0, mostAtOnce: 0 };
  const verify = webcrypto.subtle.verify.bind(webcrypto.subtle);
  const spy = vi.spyOn(webcrypto.subtle, 'verify').mockImplementation((...parts) => {
    count.all += 1;
    count.running += 1;
    count.mostAtOnce = Math.max(count.mostAtOnce, count.running);
    return verify(...parts).finally(() => (count.running -= 1));
  });
  onTestFinished(() => spy.mockRestore());
  return count;
}

/** Distinct JWTs that pass every check but that of their signature. */
function forgeries(key: SigningKey, count: number, claims: object = {}): string[] {
  const signed = key.sign(claims).slice(0, -86);
  return Array.from({ length: count }, (_, at) => signed + `${at}A`.padStart(86, 'B'));
}

test('the first rule wins whose subject and claims all match exactly', async () => {
  const { judge, key } = trustedIssuer({
    rules: [
      { subject: 'a', claims: { ref: 'main', protected: true }, token: 'both' },
      { claims: { 'kubernetes.io': { namespace: 'shop', pod: { id: 1 } } }, token: 'nested' },
      { claims: { constructor: { name: 'Object' } }, token: 'inherited' },
      { subject: 'a', token: 'subject' },
    ],
  });
  const tokenOf = async (claims: object) => {
    const verdict = await judge(key.sign(claims));
    return verdict.type === 'accepted' ? verdict.token : verdict.why;
  };
  const pod = { namespace: 'shop', pod: { id: 1, name: 'web' } };
  expect(await tokenOf({ sub: 'a', ref: 'main', protected: true })).toBe('both');
  expect(await tokenOf({ sub: 'a', ref: 'main', protected: 'true' })).toBe('subject');
  expect(await tokenOf({ sub: 'a', 'kubernetes.io': pod })).toBe('nested');
  for (const claims of [
    { sub: 'A', ref: 'main', protected: true },
    { sub: 'ab' },
    { 'kubernetes.io': { ...pod, namespace: ['shop'] } },
    { 'kubernetes.io': { ...pod, pod: null } },
    pod,
  ])
    expect(await tokenOf(claims)).toMatch(/^no rule matches/);
  expect(await tokenOf({ sub: 'b' })).toMatch(/rule \d, the claim "kubernetes.io" is missing$/);
});

test('`exp` is required and exact, and the clock of the issuer may be a minute ahead', async () => {
  const { judge, key, time } = trustedIssuer();
  const typeOf = async (claims: object) => (await judge(key.sign(claims))).type;
  expect(await typeOf({ exp: NOW_S + 0.001, nbf: NOW_S + 60, iat: NOW_S + 60 })).toBe('accepted');
  expect(await typeOf({ exp: NOW_S })).toBe('expired');
  for (const claims of [{ exp: undefined }, { exp: `${NOW_S + 9}` }, { nbf: '0' }, { iat: null }])
    expect(await typeOf(claims)).toBe('refused');
  const early = [key.sign({ nbf: NOW_S + 61 }), key.sign({ iat: NOW_S + 61 })];
  for (const jwt of early) expect((await judge(jwt)).type).toBe('refused');
  time.ms += 1000;
  for (const jwt of early) expect((await judge(jwt)).type).toBe('accepted');
});

test('a new key works at its first use, or is undecided until the cooldown ends', async () => {
  const { issuer, judge, key, time, verifier } = trustedIssuer();
  const [second, third] = [new SigningKey('second'), new SigningKey('third')];
  await judge(key.sign());
  time.ms += COOLDOWN_MS;
  issuer.published = jwksOf(second);
  expect((await judge(second.sign())).type).toBe('accepted');
  time.ms += 1;
  issuer.published = jwksOf(second, third);
  const jwt = third.sign();
  expect((await judge(jwt)).type).toBe('unchecked');
  time.ms += COOLDOWN_MS;
  verifier.review();
  expect([(await judge(jwt)).type, issuer.requests.length]).toEqual(['accepted', 3]);
});

test('keys in PEM fit any key id, and a wrong signature makes it look for new ones', async () => {
  const { configure, issuer, judge, key, time } = trustedIssuer();
  const [second, third] = [new SigningKey('second'), new SigningKey('third')];
  issuer.published = key.pem + second.pem;
  configure({});
  expect(await judge(second.sign())).toEqual({ type: 'accepted', token: 'web', subject: SUBJECT });
  issuer.published = third.pem;
  time.ms += COOLDOWN_MS;
  const jwt = third.sign();
  await eventually(async () => (await judge(jwt)).type === 'accepted');
});

test('while the issuer is down, its known keys work, also after a reload, with a warning', async () => {
  const { configure, issuer, judge, key, time, verifier } = trustedIssuer();
  await judge(key.sign());
  issuer.isDown = true;
  time.ms += REFRESH_MS;
  verifier.review();
  expect((await judge(key.sign())).type).toBe('accepted');
  configure({});
  expect((await judge(key.sign())).type).toBe('accepted');
  expect(verifier.warnings).toMatchObject([
    {
      code: 'jwt_keys_unavailable',
      values: { issuer: ISSUER, detail: 'connection refused', keys: 1 },
    },
  ]);
  issuer.isDown = false;
  time.ms += COOLDOWN_MS;
  verifier.review();
  await eventually(() => verifier.warnings.length === 0);
});

test('a signature is verified once, and not at all if a cheaper check fails', async () => {
  const count = countVerifications();
  const { judge, key } = trustedIssuer();
  const wrong = [{ iss: 'other' }, { aud: 'other' }, { exp: NOW_S }, { nbf: NOW_S + 99 }];
  for (const claims of wrong) await judge(key.sign(claims));
  await judge(key.sign({}, { kid: 'unknown' }));
  expect(count.all).toBe(0);
  const jwts = [key.sign(), ...forgeries(key, 1)];
  await Promise.all([...jwts, ...jwts].map((jwt) => judge(jwt)));
  for (const jwt of jwts) await judge(jwt);
  expect(count.all).toBe(2);
});

test('a flood takes one thread, and a valid JWT from another address is next', async () => {
  const { find, issuer, judge, key } = trustedIssuer();
  const known = key.sign();
  await judge(known);
  const count = countVerifications();
  const flood = forgeries(key, MAX_WAITING_SIGNATURES + 101).map((jwt) => judge(jwt, 'flooder'));
  expect(find(known).verdict.type).toBe('accepted');
  expect((await judge(key.sign(), 'honest')).type).toBe('accepted');
  expect(count.all).toBeLessThanOrEqual(4);
  const types = (await Promise.all(flood)).map(({ type }) => type);
  expect(types.filter((type) => type === 'unchecked')).toHaveLength(101);
  expect([count.mostAtOnce, issuer.requests.length]).toEqual([1, 1]);
});

test('a flood evicts its own JWTs from the cache, and none that has signed in', async () => {
  const { find, judge, key } = trustedIssuer();
  const known = key.sign();
  await judge(known);
  const [first = '', ...others] = forgeries(key, CACHE_BYTES / 8192, { padding: 'x'.repeat(8192) });
  await judge(first);
  expect(find(first).verdict.type).toBe('refused');
  for (const jwt of others) find(jwt);
  expect([find(first).verdict.type, find(known).verdict.type]).toEqual(['unchecked', 'accepted']);
});

test('a JWT that was saved with its quotes is refused with that reason', () => {
  const { key, verifier } = trustedIssuer();
  expect(verifier.find(`"${key.sign()}"`)?.verdict).toMatchObject({
    why: expect.stringContaining('in quotes'),
  });
});
