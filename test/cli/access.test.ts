/** What the commands of `synod access` check first, and what they say of rules, rates and expiry. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import {
  access,
  addToken,
  changeToken,
  listUsers,
  renewToken,
  type RuleOptions,
  self,
} from '../../src/cli/cluster/access.ts';
import { startStore } from '../client/store.ts';
import { order, turnOn } from '../http/access/tokens.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

const ADMIN_TOKEN = 'the-secret-of-the-admin';
const read = ['keys'];

async function setUp(ttl: string) {
  const { replica, url } = await startStore({}, { adminToken: ADMIN_TOKEN });
  await turnOn(replica);
  const folder = temporaryFolder();
  const admin = { endpoints: url, tokenFile: path.join(folder, 'admin') };
  const web = { endpoints: url, tokenFile: path.join(folder, 'web') };
  writeFileSync(admin.tokenFile, ADMIN_TOKEN, { mode: 0o600 });
  const added = await run(admin, addToken, 'web', { read, ttl, output: web.tokenFile });
  return { added, admin, folder, replica, web };
}

test('an output file that cannot be written changes no token', async () => {
  const { admin, folder, web } = await setUp('1d');
  const output = path.join(folder, 'missing', 'token');
  expect(await run(admin, renewToken, 'web', { output })).toMatch(/^2: .*cannot write/);
  expect(await run(web, self, '', {})).toMatch(/^0: /);
  expect(await run(admin, addToken, 'job', { read, output })).toMatch(/^2: .*cannot write/);
  expect(await run(admin, addToken, 'job', { read })).toMatch(/^0: /);
});

test('add and renew say when the secrets expire', async () => {
  const { added, admin } = await setUp('2d');
  expect(added).toContain('The token expires in 2 d.');
  expect(await run(admin, renewToken, 'web', { overlap: '1h' })).toContain(
    'The token expires in 2 d.\nThe old secret expires in 1 h.',
  );
  expect(await run(admin, renewToken, 'web', { overlap: '3d' })).toContain('the overlap is only');
});

test('an expired token gets no hint to name its file, and no overlap', async () => {
  const { admin, replica, web } = await setUp('1s');
  replica.ageTokens(1000);
  expect(await run(web, self, '', {})).toMatch(/^7: .*has expired.*\n$/);
  expect(await run(admin, renewToken, 'web', { overlap: '1h' })).toContain('there is no overlap');
});

test('own leases and rates are set and shown, for tokens and users', async () => {
  const { admin, replica, web } = await setUp('1d');
  await run(admin, changeToken, 'web', { write: ['leases:own'], byteRate: '1KiB' });
  expect(await run(admin, access, '', {})).toMatch(/web\twrite leases:own\tany number\t.*\t1024\t/);
  expect(await run(web, access, '', {})).toMatch(
    /^7: .*"read access": "synod access self --endpoints=\S+ --token-file=\S+"/,
  );
  const [name, rates] = ['user:a/b %', { rate: '5', byteRate: '2kB' }];
  expect(await run(admin, changeToken, name, rates)).toMatch(/^1: .*no user with this name/);
  await order(replica, { type: 'usersChange', change: { type: 'userAdd', user: 'a/b %' } });
  await run(admin, changeToken, name, rates);
  expect(await run(admin, listUsers, '', {})).toContain(`${name}\t5\t2000`);
  expect(await run(admin, changeToken, name, { read })).toMatch(/^2: .*only --rate/);
  expect(await run(admin, changeToken, name, { byteRate: '0' })).toMatch(/^2: .*at least 1/);
  await run(admin, changeToken, name, { rate: 'none' });
  expect(await run(admin, listUsers, '', {})).toContain(`${name}\tany number\t2000`);
  await run(admin, changeToken, name, { byteRate: 'none' });
  expect(await run(admin, listUsers, '', {})).toContain(`${name}\tany number\tany number`);
});

test('a change keeps what it does not name', async () => {
  const { admin } = await setUp('1d');
  const changed = async (options: RuleOptions): Promise<string> => {
    expect(await run(admin, changeToken, 'web', options)).toMatch(/^0: /);
    return /^web\t(.*)\t\d+$/m.exec(await run(admin, access, '', {}))?.[1] ?? '';
  };
  expect(await changed({ rate: '50', byteRate: '2kB' })).toBe('read keys\t50\tin 1 d\t2000');
  expect(await changed({ write: ['keys:a/'] })).toBe('write keys:a/\t50\tin 1 d\t2000');
  expect(await changed({ rate: 'none' })).toBe('write keys:a/\tany number\tin 1 d\t2000');
  expect(await run(admin, changeToken, 'web', {})).toMatch(/^2: .*say what to change/);
  expect(await run(admin, changeToken, 'none', { read })).toMatch(/^1: .*no token with this name/);
});
