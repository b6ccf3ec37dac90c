/** Signing in with a JWT on the client port. */
import { get } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { AuditEntry } from '../../../src/api/access/audit.ts';
import { COOLDOWN_MS, REFRESH_MS } from '../../../src/api/jwt/issuer-keys.ts';
import { connect } from '../../../src/client/client.ts';
import { jwksOf, LIFE_S, NOW_S, SigningKey, SUBJECT, trustedIssuer } from '../../api/jwt/issuer.ts';
import { eventually } from '../../support/until.ts';
import { startHttp } from '../http-fixture.ts';
import { addToken, changeToken, order, revoke, textOf, turnOn } from './tokens.ts';

/** It has the form of a JWT, which must not keep it from working. */
const ADMIN_TOKEN = 'eyes.of.the-admin-are-everywhere';
const RULES = [
  { allow: 'write', keys: 'app/' },
  { allow: 'write', ownLeases: true },
] as const;

async function setUp({ isDown = false } = {}) {
  const trusted = trustedIssuer({}, isDown);
  const audited: AuditEntry[] = [];
  const audit = (entry: AuditEntry): void => void audited.push(entry);
  const http = await startHttp({}, { adminToken: ADMIN_TOKEN, audit, jwts: trusted.verifier });
  onTestFinished(() => http.server.close());
  await turnOn(http.replica);
  await addToken(http.replica, 'web', RULES);
  const send = (token: string, path: string, init: RequestInit = {}) =>
    fetch(http.url + path, { headers: { authorization: `Bearer ${token}` }, ...init });
  const put = (token: string, key = 'app/a') =>
    send(token, `/v1/kv/${key}`, { method: 'PUT', body: 'v' });
  const clientOf = (token: string) => {
    const client = connect(http.url, { token });
    onTestFinished(() => client.close());
    return client;
  };
  const pass = (ms: number): void => {
    trusted.time.ms += ms;
    http.api.access.reviewJwts();
  };
  const watch = async (token: string) => {
    const response = await send(token, '/v1/watch?prefix=app/');
    expect(response.status).toBe(200);
    const seen = { text: '', isOver: false };
    const write = (chunk: Uint8Array) => void (seen.text += Buffer.from(chunk).toString());
    const end = () => void (seen.isOver = true);
    void response.body?.pipeTo(new WritableStream({ write })).then(end, end);
    return seen;
  };
  const admin = clientOf(ADMIN_TOKEN);
  const jwt = trusted.key.sign();
  return { ...trusted, ...http, admin, audited, clientOf, jwt, pass, put, send, watch };
}

type World = Awaited<ReturnType<typeof setUp>>;

test('a JWT has the rights of its token, and the audit and /self name its subject', async () => {
  const { audited, clientOf, configure, key, put } = await setUp();
  const subject = 'repo:商店/"web"';
  configure({ rules: [{ subject, token: 'web' }] });
  const jwt = key.sign({ sub: subject, padding: 'x'.repeat(8000) });
  expect([(await put(jwt)).status, (await put(jwt, 'other')).status]).toEqual([201, 403]);
  expect(await clientOf(jwt).auth.self()).toMatchObject({ name: 'web', subject, rules: RULES });
  expect(await clientOf(textOf('web')).auth.self()).not.toHaveProperty('subject');
  expect(audited).toMatchObject([
    { token: 'web', subject, outcome: 'done' },
    { token: 'web', subject, status: 403 },
  ]);
  expect(audited[1]).not.toHaveProperty('jwtRefused');
});

test('a JWT shares the leases and the rate of its token', async () => {
  const { admin, clientOf, jwt, put, replica } = await setUp();
  const { id } = await clientOf(jwt).leases.grant('1m');
  await addToken(replica, 'other', RULES);
  expect(await clientOf(textOf('web')).leases.get(id)).toMatchObject({ id });
  await expect(clientOf(textOf('other')).leases.get(id)).rejects.toMatchObject({ status: 403 });
  await admin.auth.tokenUpdate('web', { rules: RULES, bytesPerSecond: 1 });
  expect([(await put(textOf('web'))).status, (await put(jwt)).status]).toEqual([201, 429]);
});

test('the audit says why a JWT was refused, and the caller is told nothing', async () => {
  const { audited, configure, key, put } = await setUp();
  configure({ rules: [{ subject: 'orphan', token: 'gone' }] });
  const jwts = [
    key.sign({ iss: 'https://other.example' }),
    key.sign({ aud: 'vault' }),
    new SigningKey(key.id).sign({ sub: 'orphan' }),
    key.sign(),
    key.sign({ sub: 'orphan' }),
  ];
  const told = new Set<string>();
  for (const token of [...jwts, 'no-jwt']) {
    const response = await put(token);
    const text = [response.status, [...response.headers.keys()], await response.text()].join();
    told.add(text.replace(response.headers.get('request-id') ?? '', ''));
  }
  expect([...told]).toEqual([expect.stringMatching(/^401,.*a valid token is required/)]);
  expect(audited.map(({ jwtRefused, subject, token }) => [token, subject, jwtRefused])).toEqual([
    [null, undefined, 'the issuer "https://other.example" is not trusted'],
    [null, undefined, 'its audience is "vault", not "synod"'],
    [null, undefined, 'its signature is wrong'],
    [null, SUBJECT, 'no rule matches'],
    [null, 'orphan', 'its rule names the token "gone", which does not exist'],
    [null, undefined, undefined],
  ]);
  for (const part of jwts.flatMap((jwt) => jwt.split('.')))
    expect(JSON.stringify(audited)).not.toContain(part);
});

test('a flood of forged JWTs writes a few lines, and asks the issuer once', async () => {
  const { api, audited, issuer, pass, put } = await setUp();
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  pass(COOLDOWN_MS);
  const forger = new SigningKey('');
  const jwts = Array.from({ length: 40 }, (_, at) => forger.sign({}, { kid: `${at}` }));
  await Promise.all(jwts.map(async (jwt) => (await put(jwt)).text()));
  api.audit.flush();
  expect([audited.length, audited.at(-1)?.omitted, issuer.requests.length]).toEqual([11, 29, 2]);
});

test('a JWT that cannot be judged yet gets a 503, and works once the issuer is up', async () => {
  const { issuer, jwt, pass, put } = await setUp({ isDown: true });
  expect((await put(textOf('web'))).status).toBe(201);
  const { headers, status } = await put(jwt);
  expect([status, headers.get('synod-revision')]).toEqual([503, '0']);
  issuer.isDown = false;
  pass(COOLDOWN_MS);
  expect((await put(jwt)).status).toBe(200);
});

test('a wait ends when its JWT expires, with the refusal that every later request gets', async () => {
  const { admin, clientOf, jwt, key, pass, send, verifier } = await setUp();
  const { revision } = await admin.put('app/a', 'v');
  const unchanged = { 'if-none-match': `"${revision}"`, prefer: 'wait=60' };
  const headers = { authorization: `Bearer ${jwt}`, ...unchanged };
  const waiting = send(jwt, '/v1/kv/app/a', { headers });
  await eventually(() => verifier.find(jwt)?.judge().type === 'accepted');
  await admin.get('app/a');
  pass(LIFE_S * 1000);
  expect(await (await waiting).json()).toMatchObject({
    status: 401,
    detail: expect.stringContaining('the JWT has expired'),
  });
  // That says nothing about the issuers.
  for (const token of [jwt, key.sign({ iss: 'https://other.example' })])
    await expect(clientOf(token).get('app/a')).rejects.toMatchObject({
      reasonCode: { code: 'jwt_expired' },
    });
});

test('each stream ends when its own JWT expires, and not before', async () => {
  const { admin, jwt, key, pass, watch } = await setUp();
  const [first, second] = [await watch(jwt), await watch(key.sign({ exp: NOW_S + 2 * LIFE_S }))];
  pass(LIFE_S * 1000 - 1);
  await admin.put('app/early', 'v');
  await eventually(() => first.text.includes('app/early'));
  pass(1);
  await eventually(() => first.isOver);
  await admin.put('app/late', 'v');
  await eventually(() => second.text.includes('app/late'));
  pass(LIFE_S * 1000);
  await eventually(() => second.isOver);
  expect(first.text).not.toContain('app/late');
});

test.for(['expires', 'loses its rule'])(
  'a stream skips no change between the moment that its JWT %s and its end',
  async (ending) => {
    const { admin, configure, jwt, pass, time, watch } = await setUp();
    const stream = await watch(jwt);
    if (ending === 'expires') time.ms += LIFE_S * 1000;
    else configure({ rules: [] });
    await admin.put('app/between', 'v');
    await eventually(() => stream.text.includes('app/between'));
    expect(stream.isOver).toBe(false);
    pass(0);
    await eventually(() => stream.isOver);
  },
);

const ENDINGS: Record<string, readonly [number, (world: World) => unknown]> = {
  'its token is removed': [401, ({ replica }) => revoke(replica, 'web')],
  'its token is narrowed': [403, ({ replica }) => changeToken(replica, 'web', [])],
  'its token expires': [
    401,
    async ({ admin, replica }) => {
      await admin.auth.tokenRenew('web', { ttl: '1h' });
      replica.ageTokens(3_600_000);
    },
  ],
  'its rule is removed': [401, ({ configure }) => configure({ rules: [] })],
  'its issuer is removed': [401, ({ verifier }) => verifier.configure([])],
  'its key is withdrawn': [
    401,
    async ({ find, issuer, jwt, pass }) => {
      issuer.published = jwksOf(new SigningKey('second'));
      pass(REFRESH_MS);
      await eventually(() => find(jwt).judge().type === 'refused');
    },
  ],
  'its rule names another token': [
    201,
    async ({ configure, replica }) => {
      await addToken(replica, 'other', RULES);
      configure({ rules: [{ subject: SUBJECT, token: 'other' }] });
    },
  ],
};

test.for(Object.entries(ENDINGS))('the stream of a JWT ends when %s', async ([, [status, end]]) => {
  const world = await setUp();
  const stream = await world.watch(world.jwt);
  await end(world);
  expect((await world.put(world.jwt)).status).toBe(status);
  world.pass(0);
  await eventually(() => stream.isOver);
});

test("a renewal of the token's secret spares the stream and the write of a JWT", async () => {
  const { configure, jwt, pass, put, replica, watch } = await setUp();
  const stream = await watch(jwt);
  configure({});
  pass(0);
  const write = replica.write.bind(replica);
  vi.spyOn(replica, 'write').mockImplementationOnce((...parts) => {
    void order(replica, { type: 'tokenRenew', name: 'web', hash: 'a'.repeat(64) }).then(() =>
      write(...parts),
    );
  });
  expect([(await put(jwt)).status, (await put(textOf('web'))).status]).toEqual([201, 401]);
  await eventually(() => stream.text.includes('app/a'));
});

test('a write that the log forbids is not tried again and again', async () => {
  const { jwt, put, replica } = await setUp();
  const write = replica.write.bind(replica);
  const spy = vi.spyOn(replica, 'write').mockImplementation((operation, options, done) => {
    write(operation, { ...options, by: { name: 'gone', issuedRevision: 1 } }, done);
  });
  expect([(await put(jwt)).status, spy.mock.calls.length]).toEqual([403, 1]);
});

test('a stream that began while access control was off goes on when it is turned on', async () => {
  const { admin, jwt, put, watch } = await setUp();
  await admin.auth.disable();
  const stream = await watch(jwt);
  await admin.auth.enable();
  await put(ADMIN_TOKEN);
  await eventually(() => stream.isOver || stream.text.includes('app/a'));
  expect(stream.isOver).toBe(false);
});

test('a browser may use any host name with a valid JWT, and needs none for the web UI', async () => {
  const { jwt, key, port } = await setUp();
  const statusOf = (token: string, path: string, host = 'proxy.example') =>
    new Promise((resolve) => {
      const headers = { host, origin: `http://${host}`, authorization: `Bearer ${token}` };
      get({ host: '127.0.0.1', port, path, headers }, (response) =>
        resolve(response.resume().statusCode),
      );
    });
  const forged = new SigningKey(key.id).sign();
  expect(await statusOf(forged, '/ui/', 'localhost')).toBe(200);
  expect(await statusOf(forged, '/ui/')).toBe(421);
  expect(await statusOf(forged, '/v1/access/self')).toBe(421);
  expect(await statusOf(jwt, '/v1/access/self')).toBe(200);
});
