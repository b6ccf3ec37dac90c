/** The points of RFC 8725, section 3, as SECURITY.md lists them. */
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { deflateRawSync } from 'node:zlib';
import { EncryptJWT, SignJWT } from 'jose';
import { expect, test } from 'vitest';
import { parseKeys } from '../../../src/api/jwt/public-keys.ts';
import {
  claimsWith,
  encoded,
  ISSUER,
  jwksOf,
  SETTINGS,
  SigningKey,
  SUBJECT,
  trustedIssuer,
} from './issuer.ts';

const RSA = new SigningKey('rsa', generateKeyPairSync('rsa', { modulusLength: 2048 }));

/** `whyOf` gives the reason for the log, or `accepted`. */
function setUp(...jwks: readonly object[]) {
  const trusted = trustedIssuer();
  trusted.issuer.published = JSON.stringify({ keys: [trusted.key.jwk, ...jwks] });
  trusted.configure({});
  const whyOf = async (jwt: string): Promise<string> => {
    const verdict = await trusted.judge(jwt);
    return verdict.type === 'accepted' ? verdict.type : `${verdict.type}: ${verdict.why}`;
  };
  return { ...trusted, whyOf };
}

test('3.1 a key is used only with the algorithm that it names, or else with those of its kind', async () => {
  const { whyOf } = setUp(RSA.jwk, { ...RSA.jwk, kid: 'strong', alg: 'RS512' });
  const signed = (kid: string, alg: string) => whyOf(RSA.sign({}, { kid, alg }));
  expect(await signed('rsa', 'RS256')).toBe('accepted');
  for (const alg of ['RS384', 'RS512', 'PS256', 'PS384', 'PS512']) {
    const jwt = new SignJWT({ ...claimsWith() }).setProtectedHeader({ alg, kid: 'rsa' });
    expect(await whyOf(await jwt.sign(RSA.pair.privateKey))).toBe('accepted');
  }
  // This signature has the padding of RS256.
  expect(await signed('rsa', 'PS256')).toBe('refused: its signature is wrong');
  expect(await signed('rsa', 'ES256')).toBe('refused: the issuer has no key "rsa" for ES256');
  expect(await signed('strong', 'RS512')).toBe('accepted');
  expect(await signed('strong', 'RS256')).toBe('refused: the issuer has no key "strong" for RS256');
});

test.for([
  ['PS384', () => RSA.pair],
  ['ES384', () => generateKeyPairSync('ec', { namedCurve: 'P-384' })],
  ['ES512', () => generateKeyPairSync('ec', { namedCurve: 'P-521' })],
  ['EdDSA', () => generateKeyPairSync('ed25519')],
  ['Ed25519', () => generateKeyPairSync('ed25519')],
] as const)('3.2 %s is allowed', async ([alg, generate]) => {
  const { jwk, pair } = new SigningKey('own', generate());
  const jwt = new SignJWT({ ...claimsWith() }).setProtectedHeader({ alg, kid: 'own' });
  expect(await setUp({ ...jwk, alg }).whyOf(await jwt.sign(pair.privateKey))).toBe('accepted');
});

test('3.2 neither `none` nor an HMAC, with the public key or a published secret', async () => {
  const { whyOf } = setUp(RSA.jwk, { kty: 'oct', kid: 'rsa', k: encoded(Buffer.from(RSA.pem)) });
  for (const alg of ['none', 'NoNe', 'HS256', 'rs256']) {
    const signed = `${encoded({ alg, kid: 'rsa' })}.${encoded(claimsWith())}`;
    for (const mac of ['', createHmac('sha256', RSA.pem).update(signed).digest('base64url')])
      expect(await whyOf(`${signed}.${mac}`)).toBe(
        `refused: the algorithm "${alg}" is not allowed`,
      );
  }
});

test('3.3 no part of a JWT can be changed, and none goes unchecked', async () => {
  const { key, whyOf } = setUp();
  const [header, claims, signature] = key.sign().split('.');
  const [otherHeader, otherClaims] = key.sign({ jti: '1' }, { typ: 'JWT' }).split('.');
  expect(await whyOf(key.sign())).toBe('accepted');
  for (const parts of [
    [otherHeader, claims, signature],
    [header, otherClaims, signature],
    [header, claims, ''],
    [header, claims, encoded(Buffer.alloc(64))],
  ])
    expect(await whyOf(parts.join('.'))).toBe('refused: its signature is wrong');
  expect(await whyOf(key.sign(Buffer.from(key.sign()), { cty: 'JWT' }))).toMatch('not a JSON');
  expect(await whyOf(key.sign({}, { crit: ['b64'], b64: false }))).toMatch('has "crit"');
});

test('3.4 keys that are invalid, private or not for signatures are left out', () => {
  const { jwk, pair } = new SigningKey('good');
  const keys = [
    { ...jwk, y: encoded(Buffer.alloc(32, 1)) },
    pair.privateKey.export({ format: 'jwk' }),
    { ...jwk, use: 'enc' },
    { ...jwk, key_ops: ['encrypt'] },
    { ...jwk, alg: 'ES384' },
    generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey.export({ format: 'jwk' }),
    null,
    jwk,
  ];
  expect(parseKeys(JSON.stringify({ keys }))).toMatchObject([
    { id: 'good', algorithms: ['ES256'] },
  ]);
  const privatePem = pair.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  expect(() => parseKeys(privatePem)).toThrow('neither a JWKS nor public keys');
});

test('3.4 deep or odd members of a key set cost no other key', () => {
  const deep = '['.repeat(5000) + ']'.repeat(5000);
  const odd = [RSA.jwk, new SigningKey('odd').jwk].flatMap((jwk) =>
    ['kty', 'crv', 'x', 'n', 'e', 'alg', 'use', 'key_ops', 'kid'].flatMap((name) =>
      [deep, '""', '"AA"', 'null', '{"toString":1}'].map(
        (value) => `${JSON.stringify(jwk).slice(0, -1)},"${name}":${value}}`,
      ),
    ),
  );
  const good = JSON.stringify(new SigningKey('good').jwk);
  expect(parseKeys(`{"keys":[${deep},${odd.join()},${good}]}`).at(-1)?.id).toBe('good');
});

test('3.5 short RSA keys and shared secrets are left out', () => {
  const short = new SigningKey('short', generateKeyPairSync('rsa', { modulusLength: 1024 }));
  const keys = [short.jwk, { kty: 'oct', k: encoded(Buffer.alloc(32, 1)), alg: 'HS256' }, RSA.jwk];
  expect(parseKeys(JSON.stringify({ keys }))).toMatchObject([{ id: 'rsa' }]);
});

test('3.6 nothing is decrypted or decompressed', async () => {
  const { key, verifier, whyOf } = setUp(RSA.jwk);
  const jwe = new EncryptJWT({ ...claimsWith() });
  jwe.setProtectedHeader({ alg: 'RSA-OAEP-256', enc: 'A256GCM' });
  expect(verifier.find(await jwe.encrypt(RSA.pair.publicKey))).toBeUndefined();
  const deflated = deflateRawSync(JSON.stringify(claimsWith()));
  expect(await whyOf(key.sign(deflated, { zip: 'DEF' }))).toMatch('not a JSON object');
});

test('3.7 only UTF-8', async () => {
  const { key, whyOf } = setUp();
  const json = JSON.stringify(claimsWith({ name: 'é' }));
  expect(await whyOf(key.sign(Buffer.from(json)))).toBe('accepted');
  for (const encoding of ['utf16le', 'latin1'] as const)
    expect(await whyOf(key.sign(Buffer.from(json, encoding)))).toMatch('in UTF-8');
});

test("3.8 one issuer's keys and rules do not count for another", async () => {
  const { issuer, key, verifier, whyOf } = setUp();
  expect(await whyOf(key.sign())).toBe('accepted');
  const otherKey = new SigningKey(key.id);
  const settings = { ...SETTINGS, issuer: 'other', rules: [{ subject: 'job', token: 'ci' }] };
  issuer.isDown = true;
  verifier.configure([{ settings: SETTINGS }, { settings, keys: parseKeys(jwksOf(otherKey)) }]);
  expect(await whyOf(otherKey.sign({ iss: 'other', sub: 'job' }))).toBe('accepted');
  expect(await whyOf(otherKey.sign())).toBe('refused: its signature is wrong');
  expect(await whyOf(otherKey.sign({ iss: 'other' }))).toBe('refused: no rule matches');
  expect(await whyOf(key.sign({ sub: 'job' }))).toBe('refused: no rule matches');
  for (const iss of [`${ISSUER}/`, ISSUER.toUpperCase(), [ISSUER], undefined])
    expect(await whyOf(key.sign({ iss }))).toMatch(/is not trusted|has no "iss"/);
});

test('3.8 a subject is a well-formed text of at most 1,024 bytes', async () => {
  const { configure, key, whyOf } = setUp();
  configure({ rules: [{ claims: { iss: ISSUER }, token: 'web' }] });
  expect(await whyOf(key.sign({ sub: '😀'.repeat(256) }))).toBe('accepted');
  for (const sub of [undefined, '', 7, '\ud83d', `${'😀'.repeat(256)}a`])
    expect(await whyOf(key.sign({ sub }))).toMatch('refused: "sub" is not a text');
});

test('3.9 the audience must be there, and ours', async () => {
  const { key, whyOf } = setUp();
  expect(await whyOf(key.sign({ aud: ['vault', 'synod'] }))).toBe('accepted');
  for (const aud of [undefined, [], 'synod-test', 'vault synod', [['synod']]])
    expect(await whyOf(key.sign({ aud }))).toMatch('refused: its audience is');
});

test('3.10 a header chooses neither an address nor a key, and cannot forge a log line', async () => {
  const { issuer, key, whyOf } = setUp();
  const forger = new SigningKey(key.id);
  const url = 'https://127.0.0.1:1/keys';
  const header = { jku: url, x5u: url, x5c: [forger.pem], jwk: forger.jwk };
  expect(await whyOf(forger.sign({}, header))).toBe('refused: its signature is wrong');
  expect(await whyOf(key.sign({}, header))).toBe('accepted');
  const why = await whyOf(forger.sign({}, { kid: `../keys\n${'x'.repeat(5000)}` }));
  expect(why).toMatch(/^refused: the issuer has no key "\.\.\/keys\\nx{192}" for ES256$/);
  expect(new Set(issuer.requests)).toEqual(new Set([SETTINGS.keysUrl]));
});

test('3.11 a JWT that is typed as something else is refused', async () => {
  const { key, whyOf } = setUp();
  for (const typ of [undefined, 'JWT', 'JOSE', 'application/at+jwt'])
    expect(await whyOf(key.sign({}, { typ }))).toBe('accepted');
  for (const typ of ['secevent+jwt', 'logout+jwt', 'dpop+jwt', 1])
    expect(await whyOf(key.sign({}, { typ }))).toMatch('refused: the type');
});

test("3.12 the issuer's other kinds of JWT are refused, by audience or by claims", async () => {
  const { configure, key, whyOf } = setUp();
  configure({ rules: [{ subject: SUBJECT, claims: { token_use: 'access' }, token: 'web' }] });
  expect(await whyOf(key.sign({ token_use: 'access' }))).toBe('accepted');
  expect(await whyOf(key.sign({ token_use: 'id' }))).toBe(
    'refused: no rule matches; for rule 1, the claim "token_use" is "id"',
  );
  expect(await whyOf(key.sign({ token_use: 'access', aud: ISSUER }))).toMatch('its audience is');
});
