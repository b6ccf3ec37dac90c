/** Rules, times, the rotation of keys, and floods. */
import { generateKeyPairSync, webcrypto } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { COOLDOWN_MS, REFRESH_MS } from '../../../src/api/jwt/issuer-keys.ts';
import { MAX_WAITING_SIGNATURES } from '../../../src/api/jwt/signature-queue.ts';
import { CACHE_BYTES } from '../../../src/api/jwt/verifier.ts';
import { eventually } from '../../support/until.ts';
import { claimsWith, ISSUER, jwksOf, NOW_S, SigningKey, SUBJECT, trustedIssuer } from './issuer.ts';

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

function lists(levels: number): string {
  return '['.repeat(levels) + ']'.repeat(levels);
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

test('a list in a rule names members that the claim must all have', async () => {
  const { configure, judge, key } = trustedIssuer({
    rules: [
      { claims: { groups: ['ops', 'oncall'] }, token: 'both' },
      { claims: { groups: ['ops'] }, token: 'one' },
      { claims: { realm_access: { roles: [7] } }, token: 'nested' },
    ],
  });
  const tokenOf = async (claims: object) => {
    const verdict = await judge(key.sign(claims));
    return verdict.type === 'accepted' ? verdict.token : verdict.why;
  };
  expect(await tokenOf({ groups: ['oncall', 'dev', 'ops'] })).toBe('both');
  expect(await tokenOf({ groups: ['dev', 'ops'] })).toBe('one');
  expect(await tokenOf({ groups: 'ops' })).toBe('one');
  expect(await tokenOf({ realm_access: { roles: [1, 7] } })).toBe('nested');
  for (const groups of [[], ['oncall'], ['devops'], 'devops', 'dev ops', [['ops']], { 0: 'ops' }])
    expect(await tokenOf({ groups, realm_access: { roles: ['7'] } })).toMatch(/^no rule matches/);
  configure({ rules: [{ claims: { groups: 'ops' }, token: 'exact' }] });
  expect(await tokenOf({ groups: ['ops'] })).toMatch(
    'is ["ops"]: to match a member, write ["ops"]',
  );
});

test('a JWT of more than 32 levels is refused, wherever they are', async () => {
  const { judge, key } = trustedIssuer({ rules: [{ claims: { team: 'web' }, token: 'web' }] });
  const signed = (more: string): string =>
    key.sign(Buffer.from(`${JSON.stringify(claimsWith()).slice(0, -1)},${more}}`));
  expect((await judge(signed(`"team":"web","notes":${lists(31)}`))).type).toBe('accepted');
  for (const jwt of [
    signed(`"team":"web","notes":${lists(32)}`),
    signed(`"team":${lists(50_000)}`),
    key.sign({ team: 'web' }, { notes: JSON.parse(lists(32)) }),
  ])
    expect(await judge(jwt)).toEqual({
      type: 'refused',
      why: 'it is nested deeper than 32 levels',
    });
});

test('a bug in judging a JWT refuses it, and the next one is checked', async () => {
  const broken = {
    token: 'web',
    get subject(): string {
      throw new RangeError('too deep');
    },
  };
  const { judge, key } = trustedIssuer({ rules: [{ subject: SUBJECT, token: 'web' }, broken] });
  const [other, own] = await Promise.all([judge(key.sign({ sub: 'other' })), judge(key.sign())]);
  expect(other).toEqual({ type: 'refused', why: 'Synod has failed to judge it: "too deep"' });
  expect(own.type).toBe('accepted');
});

test("SPIFFE's bundle signs the JWTs of its trust domain, which need no `iss`", async () => {
  const [domain, ca] = ['spiffe://shop.example', new SigningKey('ca')];
  const sub = `${domain}/web`;
  const { configure, issuer, judge, key } = trustedIssuer();
  const keys = [
    { ...ca.jwk, use: 'x509-svid' },
    { ...key.jwk, use: 'jwt-svid' },
  ];
  issuer.published = JSON.stringify({ keys, spiffe_sequence: 1 });
  configure({ issuer: domain, rules: [{ claims: { aud: ['synod'] }, token: 'web' }] });
  const typeOf = async (claims: object, by = key) => (await judge(by.sign(claims))).type;
  expect(await typeOf({ iss: undefined, sub, aud: ['synod'] })).toBe('accepted');
  expect(await typeOf({ iss: domain, sub })).toBe('accepted');
  expect(await typeOf({ iss: undefined, sub }, ca)).toBe('refused');
  expect(await typeOf({ iss: 'other', sub })).toBe('refused');
  for (const other of [`${domain}.org/web`, `spiffe://other/${sub}`, 'web'])
    expect(await typeOf({ iss: undefined, sub: other })).toBe('refused');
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
  expect(find(known).judge().type).toBe('accepted');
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
  expect(find(first).judge().type).toBe('refused');
  for (const jwt of others) find(jwt);
  expect([find(first).judge().type, find(known).judge().type]).toEqual(['unchecked', 'accepted']);
});

test('a JWT that was saved with its quotes is refused with that reason', () => {
  const { key, verifier } = trustedIssuer();
  expect(verifier.find(`"${key.sign()}"`)?.judge()).toMatchObject({
    why: expect.stringContaining('in quotes'),
  });
});

test('the log names the rule that comes closest', async () => {
  const { judge, key } = trustedIssuer({
    rules: [
      { claims: { groups: ['ops'] }, token: 'group' },
      { claims: { team: 'ops' }, token: 'team' },
      { claims: { realm: { roles: 'admin' } }, token: 'nested' },
    ],
  });
  for (const [claims, why] of [
    [{ team: ['ops'] }, 'rule 2, the claim "team" is ["ops"]: to match a member, write ["ops"]'],
    [{ groups: ['dev'], team: ['ops'] }, 'rule 2, the claim "team"'],
    [{ team: 'dev' }, 'rule 2, the claim "team" is "dev"'],
    [{ realm: { roles: ['admin'] } }, 'to match a member, write {"roles":["admin"]}'],
  ] as const)
    expect(await judge(key.sign(claims))).toMatchObject({ why: expect.stringContaining(why) });
});

test('a known key with another algorithm is refused at once, until the issuer allows it', async () => {
  const { issuer, judge, key, time, verifier } = trustedIssuer();
  await judge(key.sign());
  time.ms += 1;
  const rsa = new SigningKey(key.id, generateKeyPairSync('rsa', { modulusLength: 2048 }));
  const jwt = rsa.sign();
  expect(await judge(jwt)).toEqual({
    type: 'refused',
    why: 'the issuer has no key "first" for RS256',
  });
  issuer.published = jwksOf(rsa);
  time.ms += COOLDOWN_MS;
  verifier.review();
  await eventually(async () => (await judge(jwt)).type === 'accepted');
});

test('the log says that a JWT names no key or no audience', async () => {
  const { judge, key } = trustedIssuer();
  expect(await judge(key.sign({}, { kid: undefined, alg: 'ES384' }))).toMatchObject({
    why: 'it has no "kid", and the issuer has no key for ES384',
  });
  expect(await judge(key.sign({ aud: undefined }))).toMatchObject({
    why: 'its audience is missing: it must be "synod"',
  });
});
