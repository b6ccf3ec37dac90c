/** `/v1/access`: tokens are created, changed, renewed and revoked over HTTP. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { startHttp } from '../http-fixture.ts';
import { turnOn } from './tokens.ts';

const ADMIN = 'the-admin-token-of-this-test';
const RULES = [
  { allow: 'write', keys: 'web/' },
  { allow: 'read', locks64: '_w' },
  { allow: 'read', cluster: true },
];

type Json = Readonly<Record<string, unknown>>;
type Ask = (method: string, path: string, body?: object, token?: string) => Promise<Reply>;

interface Reply {
  readonly status: number;
  readonly json: Json;
}

/** A server that asks for tokens. Requests are the admin's unless they have another token. */
async function guarded(): Promise<Ask> {
  const http = await startHttp({}, { adminToken: ADMIN });
  onTestFinished(() => http.server.close());
  await turnOn(http.replica);
  return async (method, path, body, token = ADMIN) => {
    const type = body === undefined ? {} : { 'Content-Type': 'application/json' };
    const headers = { Authorization: `Bearer ${token}`, ...type };
    const response = await fetch(`${http.url}${path}`, {
      method,
      headers,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    return { status: response.status, json: text === '' ? {} : JSON.parse(text) };
  };
}

async function create(ask: Ask, name: string, rules: readonly object[]): Promise<string> {
  const { json, status } = await ask('POST', '/v1/access/tokens', { name, rules });
  expect(status).toBe(201);
  expect(json.token).toMatch(new RegExp(`^synod_${name}_[\\w-]{43}$`));
  return String(json.token);
}

describe('a token', () => {
  test('can do what its rules say, and see them', async () => {
    const ask = await guarded();
    const token = await create(ask, 'web', RULES);
    const statuses = await Promise.all([
      ask('PUT', '/v1/kv/web%2Fa', {}, token),
      ask('PUT', '/v1/kv/other', {}, token),
      ask('GET', '/v1/cluster', undefined, token),
      ask('GET', '/v1/access', undefined, token),
    ]);
    expect(statuses.map(({ status }) => status)).toEqual([201, 403, 200, 403]);
    const self = await ask('GET', '/v1/access/self', undefined, token);
    expect(self.json).toEqual({ enabled: true, name: 'web', rules: RULES });
  });

  test('is listed without its text', async () => {
    const ask = await guarded();
    const token = await create(ask, 'web', RULES);
    await ask('POST', '/v1/access/tokens', { name: 'ci', rules: [], ratePerSecond: 5 });
    const { json } = await ask('GET', '/v1/access');
    expect(json).toEqual({
      enabled: true,
      tokens: [
        { name: 'ci', rules: [], ratePerSecond: 5, createdRevision: 3, etag: expect.any(String) },
        { name: 'web', rules: RULES, createdRevision: 2, etag: expect.any(String) },
      ],
    });
    expect(JSON.stringify(await ask('GET', '/v1/log'))).not.toContain(token);
  });

  test('loses its rights when it is changed, renewed or revoked', async () => {
    const ask = await guarded();
    const first = await create(ask, 'web', RULES);
    const put = async (token: string) => (await ask('PUT', '/v1/kv/web%2Fa', {}, token)).status;
    const change = await ask('PUT', '/v1/access/tokens/web', { rules: [], ratePerSecond: 9 });
    expect(change.json).toMatchObject({ name: 'web', rules: [], ratePerSecond: 9 });
    expect(await put(first)).toBe(403);
    await ask('PUT', '/v1/access/tokens/web', { rules: RULES });
    expect(await put(first)).toBe(201);
    const { json } = await ask('POST', '/v1/access/tokens/web/renew');
    const second = String(json.token);
    expect([await put(first), await put(second)]).toEqual([401, 200]);
    expect((await ask('DELETE', '/v1/access/tokens/web')).status).toBe(200);
    expect(await put(second)).toBe(401);
    expect((await ask('DELETE', '/v1/access/tokens/web')).json.code).toBe('token_not_found');
  });

  test.each<[string, string, object, string]>([
    ['a taken name', '/v1/access/tokens', { name: 'web', rules: [] }, 'token_exists'],
    ['the name of the admin', '/v1/access/tokens', { name: 'admin', rules: [] }, 'invalid_json'],
    ['no rules', '/v1/access/tokens', { name: 'ci' }, 'invalid_json'],
    [
      'a rule about two things',
      '/v1/access/tokens',
      { name: 'ci', rules: [{ allow: 'read', keys: '', leases: true }] },
      'invalid_json',
    ],
    [
      'a prefix that is longer than any key',
      '/v1/access/tokens',
      { name: 'ci', rules: [{ allow: 'read', keys: 'x'.repeat(1537) }] },
      'invalid_json',
    ],
  ])('is refused with %s', async (_, path, body, code) => {
    const ask = await guarded();
    await create(ask, 'web', []);
    expect((await ask('POST', path, body)).json.code).toBe(code);
  });
});

describe('access control', () => {
  test('can be turned off, and then everybody may do everything', async () => {
    const ask = await guarded();
    expect((await ask('PUT', '/v1/access', { enabled: false })).json).toMatchObject({
      enabled: false,
    });
    const self = await ask('GET', '/v1/access/self', undefined, 'anything');
    expect(self.json).toMatchObject({ enabled: false, name: null });
    expect((await ask('PUT', '/v1/kv/a', {}, 'anything')).status).toBe(201);
  });

  test('needs the admin also while it is off, so that nobody prepares a token for later', async () => {
    const ask = await guarded();
    await ask('PUT', '/v1/access', { enabled: false });
    const body = { name: 'later', rules: [{ allow: 'write', access: true }] };
    expect((await ask('POST', '/v1/access/tokens', body, 'anything')).status).toBe(401);
    expect((await ask('POST', '/v1/access/tokens', body)).status).toBe(201);
  });

  test('is not turned on through a replica without an admin token', async () => {
    const http = await startHttp();
    onTestFinished(() => http.server.close());
    const response = await fetch(`${http.url}/v1/access`, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: '{"enabled":true}',
    });
    expect(response.status).toBe(409);
    expect(await response.json()).toMatchObject({
      code: 'access_refused',
      detail: expect.stringContaining('adminTokenFile'),
    });
  });
});
