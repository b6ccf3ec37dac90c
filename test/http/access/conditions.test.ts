/** `If-Match` and `If-None-Match` on tokens, users and quotas, through the client and the CLI. */
import { expect, test } from 'vitest';
import * as access from '../../../src/cli/cluster/access.ts';
import * as quota from '../../../src/cli/cluster/quota.ts';
import type { Client } from '../../../src/client/client.ts';
import { ADMIN_RULES } from '../../../src/kv/access/rules.ts';
import { run, tokenFileOf, type User } from '../../cli/undo-commands.ts';
import { startStore } from '../../client/store.ts';
import { addToken, order, turnOn } from './tokens.ts';

const ADMIN = 'the-admin-token-of-this-test';
const CONFLICT = { name: 'ConditionFailed', code: 'condition_failed', outcome: 'not_applied' };

async function setUp() {
  const { replica, store, url } = await startStore({ token: ADMIN }, { adminToken: ADMIN });
  await addToken(replica, 'ops', ADMIN_RULES);
  await addToken(replica, 'web', [{ allow: 'write', keys: 'web/' }]);
  await order(replica, { type: 'usersChange', change: { type: 'userAdd', user: 'ann' } });
  await turnOn(replica);
  await store.quotas.set('web/', { maxKeys: 5 });
  return { store, user: { endpoints: url, tokenFile: tokenFileOf('ops') } };
}

interface Thing {
  readonly list: (user: User) => Promise<string>;
  readonly read: (store: Client) => Promise<{ readonly etag?: string } | undefined>;
  /** Another admin's change. */
  readonly change: (store: Client) => Promise<unknown>;
}

const TOKEN: Thing = {
  list: (user) => run(user, access.access, '', {}),
  read: async ({ auth }) => (await auth.status()).tokens.at(-1),
  change: ({ auth }) => auth.tokenUpdate('web', { rules: [] }),
};
const USER: Thing = {
  list: (user) => run(user, access.listUsers, '', {}),
  read: async ({ auth }) => (await auth.userList()).users[0],
  change: ({ auth }) => auth.userSetRates('ann', { bytesPerSecond: 9 }),
};
const QUOTA: Thing = {
  list: (user) => run(user, quota.listQuotas, '', {}),
  read: async ({ quotas }) => (await quotas.list()).quotas[0],
  change: ({ quotas }) => quotas.set('web/', { maxBytes: 900 }),
};

const rate = '7';

test.each<[string, Thing, (user: User, ifMatch: string) => Promise<string>]>([
  [
    'access change',
    TOKEN,
    (user, ifMatch) => run(user, access.changeToken, 'web', { rate, ifMatch }),
  ],
  ['access renew', TOKEN, (user, ifMatch) => run(user, access.renewToken, 'web', { ifMatch })],
  ['access remove', TOKEN, (user, ifMatch) => run(user, access.removeToken, 'web', { ifMatch })],
  [
    'access change user:',
    USER,
    (user, ifMatch) => run(user, access.changeToken, 'user:ann', { rate, ifMatch }),
  ],
  [
    'quota set',
    QUOTA,
    (user, ifMatch) => run(user, quota.setQuota, 'web/', { keys: '9', ifMatch }),
  ],
  ['quota delete', QUOTA, (user, ifMatch) => run(user, quota.deleteQuota, 'web/', { ifMatch })],
])('%s takes the listed tag, and no older one', async (_, { change, list, read }, command) => {
  const { store, user } = await setUp();
  const listedTag = async () => (await list(user)).trim().split('\t').at(-1) ?? '';
  const old = await listedTag();
  await change(store);
  const changed = await read(store);
  expect(await command(user, old)).toMatch(/^4: .* was changed or deleted since you read it/);
  expect(await read(store)).toEqual(changed);
  const fresh = await listedTag();
  await store.put('web/counted', 'Usage is no part of a tag.');
  expect(await command(user, fresh)).toMatch(/^0: /);
  expect((await read(store))?.etag).not.toBe(fresh);
});

test('a deleted quota does not come back, and a new one replaces none', async () => {
  const { store, user } = await setUp();
  const ifMatch = (await QUOTA.read(store))?.etag;
  const create = () => run(user, quota.setQuota, 'web/', { keys: '1', ifAbsent: true });
  expect(await create()).toMatch(/^4: .*there is such a quota already/);
  await store.quotas.delete('web/');
  await expect(store.quotas.set('web/', { maxKeys: 9 }, { ifMatch })).rejects.toMatchObject(
    CONFLICT,
  );
  expect(await QUOTA.read(store)).toBeUndefined();
  expect(await create()).toMatch(/^0: /);
});

test.each([
  ['add', access.addToken, 'shop'],
  ['change', access.changeToken, 'web'],
])('access %s says that * is not a wildcard', async (_, command, name) => {
  const { user } = await setUp();
  const said = await run(user, command, name, { write: ['keys:shop/', 'locks:shop/*'] });
  expect(said.match(/not a wildcard, so the rule on \S+/g)).toEqual([
    'not a wildcard, so the rule on shop/*',
  ]);
});

test('access add and change warn of a space at an end, and a terminal shows it', async () => {
  const { user } = await setUp();
  const rules = { read: ['keys:c/ '] };
  const warning = 'the prefix "c/ " begins or ends with a space';
  expect(await run(user, access.addToken, 'c', rules)).toContain(warning);
  const said = await run({ ...user, isTerminal: true }, access.changeToken, 'c', rules);
  expect(said).toContain(warning);
  expect(said).toContain('read keys:"c/ "');
});

test('access add names the command that renews a token whose name is taken', async () => {
  const { user } = await setUp();
  const said = await run(user, access.addToken, 'web', { read: ['keys'] });
  expect(said).toContain('"synod access renew NAME --endpoints=');
  expect(said).not.toContain('POST');
});
