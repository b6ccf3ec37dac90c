/** Tokens that expire, and renewals with an overlap, as a program sees them through the client. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { type Client, connect } from '../../../src/client/client.ts';
import { encodeToken } from '../../../src/kv/access/access-records.ts';
import { textsOf } from '../../../src/notices/notice.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { eventually } from '../../support/until.ts';
import { turnOn } from './tokens.ts';

const ADMIN_TOKEN = 'the-secret-of-the-admin';
const HOUR_MS = 3_600_000;
const rules = [{ allow: 'write', keys: '' }] as const;

let http: HttpFixture;
let auth: Client['auth'];

beforeEach(async () => {
  http = await startHttp({}, { adminToken: ADMIN_TOKEN });
  await turnOn(http.replica);
  ({ auth } = clientOf(ADMIN_TOKEN));
});
afterEach(() => http.server.close());

function clientOf(token: string): Client {
  const client = connect(http.url, { token });
  onTestFinished(() => client.close());
  return client;
}

async function add(ttl?: string, name = 'web'): Promise<string> {
  return (await auth.tokenAdd({ name, rules, ttl })).token;
}

async function renew(options?: { ttl?: string; overlap?: string }): Promise<string> {
  return (await auth.tokenRenew('web', options)).token;
}

function passHours(hours: number): void {
  http.replica.ageTokens(hours * HOUR_MS);
}

/** What becomes of a write with each secret. */
function writeWith(...tokens: readonly string[]): Promise<string[]> {
  return Promise.all(
    tokens.map(async (token) => {
      const headers = { authorization: `Bearer ${token}` };
      const response = await fetch(`${http.url}/v1/kv/a`, { method: 'PUT', body: 'v', headers });
      const text = await response.text();
      if (response.status !== 401) return response.ok ? 'done' : text;
      return text.includes('has expired') ? 'expired' : 'invalid';
    }),
  );
}

test('a token works until its last millisecond, even beyond the range of a timer', async () => {
  const token = await add('2400h');
  http.replica.ageTokens(2400 * HOUR_MS - 1);
  expect(await clientOf(token).auth.self()).toMatchObject({ remaining: '1ms' });
  expect(await writeWith(token)).toEqual(['done']);
  http.replica.ageTokens(1);
  await expect(clientOf(token).get('a')).rejects.toMatchObject({
    detail: expect.stringContaining('the token "web" has expired'),
    reasonCode: { code: 'token_expired', values: { name: 'web' } },
  });
  expect((await auth.status()).tokens).toMatchObject([{ ttl: '8640000s', expired: true }]);
});

test('a write whose token expires on the way to the log has no effect, and says why', async () => {
  const token = await add('1h');
  const { replica } = http;
  const write = replica.write.bind(replica);
  vi.spyOn(replica, 'write').mockImplementation((...parts) => {
    passHours(1);
    write(...parts);
  });
  expect(await writeWith(token)).toEqual(['expired']);
  expect(replica.store.item('a')).toBeUndefined();
});

test('the name in a certificate expires with the token, and works again after a renewal', async () => {
  const { access } = http.api;
  await add('1h');
  passHours(1);
  expect(access.tokenNamed('web')).toBeUndefined();
  expect(access.expiredToken(undefined, 'web')?.name).toBe('web');
  await renew();
  expect(access.tokenNamed('web')?.name).toBe('web');
});

test('neither a renewal without a TTL nor a change of rules makes a token last forever', async () => {
  const first = await add('2h');
  passHours(3);
  const second = await renew({ overlap: '1h' });
  expect(await writeWith(first, second)).toEqual(['invalid', 'done']);
  await auth.tokenUpdate('web', { rules });
  passHours(2);
  expect(await writeWith(second)).toEqual(['expired']);
});

test('a second overlap spares the first secret, but does not extend it', async () => {
  const tokens = [await add(), await renew({ overlap: '1h' }), await renew({ overlap: '2h' })];
  expect((await auth.status()).tokens).toMatchObject([{ overlapRemaining: '7200s' }]);
  expect(await writeWith(...tokens)).toEqual(['done', 'done', 'done']);
  passHours(1);
  expect(await writeWith(...tokens)).toEqual(['expired', 'done', 'done']);
  await renew();
  expect(await writeWith(...tokens)).toEqual(['invalid', 'invalid', 'invalid']);
});

test('four old secrets are kept, which follow the rules of the token and end with it', async () => {
  const tokens = [await add(), await renew({ overlap: '1h' })];
  for (let count = 0; count < 4; count += 1) await renew({ overlap: '1h' });
  expect(await writeWith(...tokens)).toEqual(['invalid', 'done']);
  await auth.tokenUpdate('web', { rules: [] });
  expect(await writeWith(...tokens)).toEqual(['invalid', expect.stringContaining('forbidden')]);
  await auth.tokenDelete('web');
  expect(await writeWith(...tokens)).toEqual(['invalid', 'invalid']);
});

test('a warning names a token in use, until its clients have the new secret', async () => {
  const { access, metrics } = http.api;
  const token = await add('100h');
  await add('100h', 'unused');
  await writeWith(token);
  passHours(74);
  expect(access.expiring.warnings).toEqual([]);
  passHours(1);
  expect(textsOf(access.expiring.warnings)).toEqual([expect.stringContaining('"web" is in use')]);
  expect(await metrics.text()).toContain('\nsynod_tokens_expiring 1\n');
  await writeWith(token, await renew({ overlap: '4h' }));
  passHours(3);
  expect(access.expiring.warnings).toEqual([]);
  await writeWith(token);
  expect(textsOf(access.expiring.warnings)).toEqual([expect.stringContaining('an old secret')]);
  passHours(1);
  expect(await metrics.text()).toContain('\nsynod_tokens_expiring 0\n');
});

test('an open watch is a use of its old secret, and reports the expiry', async () => {
  const { access, callerLoads } = http.api;
  const watch = clientOf(await add()).watch({ key: 'a' });
  const ended = watch[Symbol.asyncIterator]().next().catch(String);
  await eventually(() => callerLoads.of('web').watches === 1);
  await renew({ overlap: '4h' });
  expect(access.expiring.warnings).toEqual([]);
  passHours(3);
  expect(textsOf(access.expiring.warnings)).toEqual([expect.stringContaining('is still in use')]);
  passHours(1);
  expect(await ended).toContain('has expired after a renewal');
});

test('a warning names an expired token while it is refused, until it is renewed', async () => {
  const { expiring } = http.api.access;
  const token = await add('1h');
  passHours(1);
  await writeWith(token);
  expect(textsOf(expiring.warnings)).toEqual([expect.stringContaining('"web" has expired')]);
  passHours(1);
  expect(expiring.warnings).toEqual([]);
  await writeWith(token);
  expect(await http.api.metrics.text()).toContain('\nsynod_tokens_expiring 1\n');
  await renew();
  expect(expiring.warnings).toEqual([]);
});

test.each(['0s', '-1s', '5', '', '87601h'])('the duration "%s" is refused', async (text) => {
  await expect(add(text)).rejects.toThrow('at most ten years');
  await expect(renew({ ttl: text })).rejects.toThrow(/ttl.* must be a duration/);
  await expect(renew({ overlap: text })).rejects.toThrow(/overlap.* must be a duration/);
});

test('a token without expiry has the record of earlier versions', () => {
  const hash = 'ab'.repeat(32);
  const record = encodeToken({ hash, issuedRevision: 7, rules, expiry: undefined, replaced: [] });
  expect(Buffer.from(record).toString('hex')).toBe(`${hash}0700010500`);
});
