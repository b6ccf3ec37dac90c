import { describe, expect, test } from 'vitest';
import { ADMIN_TOKEN, bytes, type ServedPort, servePort, text } from '../served-port.ts';
import { until } from '../../support/until.ts';

const [READ, WRITE, READ_WRITE] = [0, 1, 2];
const denied = (call: Promise<unknown>) =>
  expect(call).rejects.toThrow('7 etcdserver: permission denied');
const at = (key: string, end = '') => ({ key: bytes(key), range_end: bytes(end) });

/** Turns access control on as etcdctl does, in a cluster without an admin token. */
async function withRoot() {
  const port = await servePort();
  const { ask } = port;
  await expect(ask('AuthEnable', {})).rejects.toThrow('9 etcdserver: root user does not exist');
  await ask('UserAdd', { name: 'root', password: 'r' });
  await expect(ask('AuthEnable', {})).rejects.toThrow('does not have root role');
  await ask('UserGrantRole', { user: 'root', role: 'root' });
  await ask('AuthEnable', {});
  const root = await signIn(port, 'root', 'r');
  /** Its password is its name, and so is that of its role. */
  const addUser = async (
    name: string,
    ...permissions: readonly (readonly [number, string, string?])[]
  ) => {
    await ask('UserAdd', { name, password: name }, root);
    await ask('RoleAdd', { name }, root);
    await ask('UserGrantRole', { user: name, role: name }, root);
    for (const [permType, key, end] of permissions) {
      await ask('RoleGrantPermission', { name, perm: { permType, ...at(key, end) } }, root);
    }
    return signIn(port, name, name);
  };
  return { ...port, root, addUser };
}

async function signIn({ ask }: Pick<ServedPort, 'ask'>, name: string, password: string) {
  return { token: (await ask('Authenticate', { name, password })).token };
}

test('a user may do what its roles allow on keys, prefixes and ranges', async () => {
  const { addUser, ask } = await withRoot();
  const anna = await addUser(
    '安娜',
    [READ_WRITE, 'a/', 'a0'],
    [READ, 'm', 'p'],
    [READ, 'p', 'q'],
    [WRITE, 'w'],
    [READ, 'z', '\0'],
  );
  await ask('Put', at('a/1'), anna);
  await ask('Put', at('w'), anna);
  await ask('DeleteRange', at('w'), anna);
  for (const range of [at('a/', 'a0'), at('m', 'q'), at('zz', '\0')])
    await ask('Range', range, anna);
  for (const range of [at('a', 'a0'), at('m', 'r'), at('w'), at('\0', '\0')])
    await denied(ask('Range', range, anna));
  for (const key of ['a0', 'm', 'w1']) await denied(ask('Put', at(key), anna));
  await denied(ask('Put', { ...at('w'), prev_kv: true }, anna));
  await denied(ask('DeleteRange', { ...at('w', 'w\0'), prev_kv: true }, anna));
  await denied(ask('Compact', { revision: 1 }, anna));
  await denied(ask('UserAdd', { name: 'other' }, anna));
  await denied(ask('UserList', {}, anna));
  await denied(ask('UserGet', { name: 'root' }, anna));
  await denied(ask('RoleGet', { role: 'root' }, anna));
  expect((await ask('UserGet', { name: '安娜' }, anna)).roles).toEqual(['安娜']);
  const { perm } = await ask('RoleGet', { role: '安娜' }, anna);
  expect(perm.map(({ key, permType }) => `${text(key)} ${permType}`)).toEqual([
    'a/ 2',
    'm 0',
    'p 0',
    'w 1',
    'z 0',
  ]);
});

test('a change of a role holds at once, and a new password ends the old token and its watch', async () => {
  const { addUser, ask, post, root } = await withRoot();
  const web = await addUser('web', [READ_WRITE, 'a']);
  await ask('RoleGrantPermission', { name: 'web', perm: { permType: READ, ...at('a') } }, root);
  await denied(ask('Put', at('a'), web));
  const watch = await post('/v3/watch', '{"create_request":{"key":"YQ=="}}', web);
  await ask('UserChangePassword', { name: 'web', password: 'new' }, root);
  expect(await watch.text()).toContain('invalid auth token');
  await expect(signIn({ ask }, 'web', 'web')).rejects.toThrow('authentication failed');
  const again = await signIn({ ask }, 'web', 'new');
  await ask('Range', at('a'), again);
  await ask('RoleDelete', { role: 'web' }, root);
  await ask('RoleAdd', { name: 'web' }, root);
  expect((await ask('UserGet', { name: 'web' }, root)).roles).toEqual([]);
  await denied(ask('Range', at('a'), again));
  await ask('UserDelete', { name: 'web' }, root);
  await expect(ask('Range', at('a'), again)).rejects.toThrow('invalid auth token');
});

test('a user may use only leases whose keys it may all write', async () => {
  const { addUser, ask, post, root } = await withRoot();
  const [anna, bert] = [
    await addUser('anna', [READ_WRITE, 'a', 'b']),
    await addUser('bert', [READ_WRITE, 'b', 'c']),
  ];
  const { ID } = await ask('LeaseGrant', { TTL: 600 }, anna);
  const puts = Array.from({ length: 100 }, (_, number) => ({
    request_put: { key: bytes(`a${number}`), lease: ID },
  }));
  await ask('Txn', { success: puts }, anna);
  const renew = async (who: typeof anna) =>
    (await post('/v3/lease/keepalive', `{"ID":${ID}}`, who)).text();
  await denied(ask('Put', { key: bytes('b'), lease: ID }, bert));
  await denied(ask('LeaseRevoke', { ID }, bert));
  expect([await renew(anna), await renew(bert)]).toEqual([
    expect.stringContaining('"TTL":"600"'),
    expect.stringContaining('permission denied'),
  ]);
  await ask('Put', { key: bytes('c'), lease: ID }, root);
  await denied(ask('LeaseRevoke', { ID }, anna));
  await ask('DeleteRange', at('c'), root);
  await ask('LeaseRevoke', { ID }, anna);
  expect((await ask('Range', at('a', 'b'), anna)).count).toBe(0);
});

test('a user lists leases only while it may read all of their keys', async () => {
  const { addUser, ask, root } = await withRoot();
  const reader = await addUser('reader', [READ, 'pub/', 'pub0']);
  const { ID } = await ask('LeaseGrant', { TTL: 60_000 }, root);
  await ask('Put', { key: bytes('pub/a'), lease: ID }, root);
  expect((await ask('LeaseLeases', {}, reader)).leases).toMatchObject([{ ID }]);
  await ask('Put', { key: bytes('secret'), lease: ID }, root);
  await denied(ask('LeaseLeases', {}, reader));
  expect((await ask('LeaseLeases', {}, root)).leases).toHaveLength(1);
});

test('only a right that a call needs ends it', async () => {
  const { addUser, ask, cluster, id, post, root } = await withRoot();
  const web = await addUser('web', [READ_WRITE, 'a', 'b'], [READ, 'x']);
  const leaseOf = async () => (await ask('LeaseGrant', { TTL: 60_000 }, web)).ID;
  const [name, first, second] = [bytes('a'), await leaseOf(), await leaseOf()];
  const { header, key } = await ask('Lock', { name, lease: first }, web);
  const waiting = ask('Lock', { name, lease: second }, web);
  await until(() => cluster.host(id).revision > (header?.revision ?? 0));
  const watch = await post('/v3/watch', '{"create_request":{"key":"YQ=="}}', web);
  await ask('RoleGrantPermission', { name: 'web', perm: { permType: READ, ...at('y') } }, root);
  await ask('RoleRevokePermission', { role: 'web', ...at('x') }, root);
  await ask('UserChangePassword', { name: 'web', password: 'web' }, root);
  await ask('Put', { key: name, value: bytes('seen') }, web);
  await ask('Unlock', { key }, web);
  await waiting;
  const observer = await post('/v3/election/observe', '{"name":"YQ=="}', web);
  await ask('RoleRevokePermission', { role: 'web', ...at('a', 'b') }, root);
  expect(await watch.text()).toMatch(/c2Vlbg==[^]*have changed/);
  expect(await observer.text()).toContain('have changed');
});

test('a user who was added without a password never gets one', async () => {
  const { ask, root } = await withRoot();
  await ask('UserAdd', { name: 'web', options: { no_password: true } }, root);
  await ask('UserChangePassword', { name: 'web', password: '' }, root);
  const change = ask('UserChangePassword', { name: 'web', password: 'p' }, root);
  await expect(change).rejects.toThrow('--no-password');
  for (const password of ['', 'p'])
    await expect(signIn({ ask }, 'web', password)).rejects.toThrow('authentication failed');
});

test('what is wrong is refused, and root stays while access control is on', async () => {
  const { ask, root } = await withRoot();
  const calls = [
    [ask('UserAdd', { name: 'root' }, root), 'user name already exists'],
    [ask('UserAdd', { name: 'x'.repeat(256) }, root), '1 to 255 bytes'],
    [ask('UserAdd', { name: 'a', hashedPassword: 'JDJh' }, root), 'send the password itself'],
    [ask('UserAdd', { name: 'a', password: 'x'.repeat(4097) }, root), 'at most 4096 bytes'],
    [ask('UserDelete', { name: 'root' }, root), 'invalid auth management'],
    [ask('UserRevokeRole', { name: 'root', role: 'root' }, root), 'invalid auth management'],
    [ask('UserGrantRole', { user: 'root', role: 'none' }, root), 'role name not found'],
    [ask('UserGet', { name: 'none' }, root), 'user name not found'],
    [ask('RoleAdd', {}, root), 'role name is empty'],
    [ask('RoleGrantPermission', { name: 'a' }, root), 'permission not given'],
    [
      ask('RoleGrantPermission', { name: 'a', perm: at('b', 'a') }, root),
      'invalid auth management',
    ],
    [
      ask('RoleGrantPermission', { name: 'a', perm: { permType: 3, ...at('a') } }, root),
      'invalid auth management',
    ],
  ] as const;
  await Promise.all(calls.map(([call, message]) => expect(call).rejects.toThrow(message)));
  expect((await ask('UserList', {}, root)).users).toEqual(['root']);
});

describe('a password', () => {
  test('is in neither the state nor the audit, and neither is its token', async () => {
    const { ask, audited, cluster, id } = await servePort({ isGuarded: true });
    await ask('UserAdd', { name: 'admin', password: 'open sesame' }, { token: ADMIN_TOKEN });
    const { token } = await signIn({ ask }, 'admin', 'open sesame');
    await denied(ask('Put', at('a'), { token }));
    const kept = JSON.stringify([[...cluster.host(id).access().users], audited]);
    expect(kept).toContain('user:admin');
    for (const secret of ['sesame', token]) expect(kept).not.toContain(secret);
  });

  test('that is being guessed holds up neither other calls nor a client that knows it', async () => {
    const { ask, root } = await withRoot();
    let refused = 0;
    const guess = (number: number) =>
      signIn({ ask }, 'root', `${number}`).catch(() => (refused += 1));
    const guesses = Array.from({ length: 30 }, (_, number) => guess(number));
    expect(await signIn({ ask }, 'root', 'r')).toEqual(root);
    await ask('Put', at('a'), root);
    expect(refused).toBeLessThan(30);
    await Promise.all(guesses);
    expect(refused).toBe(30);
  });
});

test('with an admin token, only a manager changes users while access control is off', async () => {
  const { ask, audited } = await servePort({ isGuarded: true });
  await ask('AuthDisable', {}, { token: ADMIN_TOKEN });
  await denied(ask('UserAdd', { name: 'root', password: 'r' }));
  await denied(ask('AuthEnable', {}));
  const admin = await signIn({ ask }, 'admin', ADMIN_TOKEN);
  await ask('RoleAdd', { name: 'web' }, admin);
  expect(audited.at(-1)).toMatchObject({ token: 'admin', on: ['role:web'], outcome: 'done' });
  await ask('AuthEnable', {}, admin);
  expect((await ask('AuthStatus', {})).enabled).toBe(true);
});
