/** A change of a token or of a user's rates keeps what it does not name. */
import { describe, expect, test } from 'vitest';
import { startStore } from '../../client/store.ts';
import { order, turnOn } from './tokens.ts';

const ADMIN = 'the-admin-token-of-this-test';
const WIDE = [{ allow: 'write', keys: 'wide/' }] as const;
const NARROW = [{ allow: 'read', keys: 'narrow/' }] as const;
const RATES = { ratePerSecond: 50, bytesPerSecond: 1_000 };
const etag = expect.any(String);

async function setUp() {
  const { replica, url } = await startStore({}, { adminToken: ADMIN });
  await turnOn(replica);
  const ask = async (method: string, path: string, body?: object) => {
    const headers = { Authorization: `Bearer ${ADMIN}`, 'Content-Type': 'application/json' };
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const response = await fetch(`${url}/v1/access${path}`, { method, headers, ...sent });
    const { revision: _, ...json } = JSON.parse(await response.text());
    return json;
  };
  await ask('POST', '/tokens', { name: 'web', rules: WIDE, ...RATES });
  await order(replica, { type: 'usersChange', change: { type: 'userAdd', user: 'ann' } });
  return { ask, replica };
}

describe('a change of some fields', () => {
  test('a token keeps what is left out, and null removes a limit', async () => {
    const { ask } = await setUp();
    for (const [body, rates] of [
      [{ rules: NARROW }, RATES],
      [{ ratePerSecond: 7 }, { ...RATES, ratePerSecond: 7 }],
      [{ bytesPerSecond: null }, { ratePerSecond: 7 }],
      [{ rules: NARROW, ratePerSecond: null, bytesPerSecond: null }, {}],
    ] as const) {
      const token = { name: 'web', rules: NARROW, ...rates };
      expect(await ask('PUT', '/tokens/web', body)).toEqual(token);
      expect((await ask('GET', '')).tokens).toEqual([{ ...token, createdRevision: 2, etag }]);
    }
  });

  test('so does a user', async () => {
    const { ask } = await setUp();
    for (const [body, rates] of [
      [{ ratePerSecond: 50 }, { ratePerSecond: 50 }],
      [{ bytesPerSecond: 1_000 }, RATES],
      [{ ratePerSecond: null }, { bytesPerSecond: 1_000 }],
    ] as const) {
      expect(await ask('PUT', '/users/ann/rates', body)).toEqual({ name: 'ann', ...rates });
      expect((await ask('GET', '/users')).users).toEqual([{ name: 'ann', ...rates, etag }]);
    }
  });

  test.each([
    ['/tokens/web', {}, 'invalid_json'],
    ['/tokens/web', { rules: null }, 'invalid_json'],
    ['/tokens/web', { ratePerSecond: 0 }, 'invalid_json'],
    ['/users/ann/rates', {}, 'invalid_json'],
    ['/tokens/none', { ratePerSecond: 1 }, 'token_not_found'],
    ['/users/none/rates', { ratePerSecond: 1 }, 'user_not_found'],
  ])('%s refuses %j', async (path, body, code) => {
    const { ask } = await setUp();
    expect(await ask('PUT', path, body)).toMatchObject({ code });
  });
});

test('a new rate does not bring back a right that is revoked just before its slot', async () => {
  const { ask, replica } = await setUp();
  const write = replica.write.bind(replica);
  replica.write = (operation, options, done) =>
    write({ type: 'tokenChange', name: 'web', rules: NARROW, ...RATES }, options, () =>
      write(operation, options, done),
    );
  expect(await ask('PUT', '/tokens/web', { ratePerSecond: 7 })).toMatchObject({
    rules: NARROW,
    ratePerSecond: 7,
  });
});
