/** The web UI with access control on: tokens, streams, backups, and a visit by keyboard alone. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { drawTokenText } from '../../src/api/access/token-text.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { objectOf, textIn } from '../../src/client/json.ts';
import { layOutCluster } from '../support/cluster.ts';
import {
  hasBrowser,
  type Look,
  LOOKS,
  sharedBrowser,
  UiPage,
  type View,
  PHONE,
} from './support/page.ts';
import { storeOf } from './support/store.ts';

const ADMIN = randomBytes(32).toString('hex');
const MAX_TABS = 80;
const folder = mkdtempSync(path.join(tmpdir(), 'synod-page-'));
const adminTokenFile = path.join(folder, 'admin.token');
writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });

const GUARDED = { replicas: 1, settings: { adminTokenFile } };
const browser = sharedBrowser();
let cluster: ReplicaCluster;
const page = () => new UiPage(browser(), cluster);

beforeAll(async () => {
  cluster = await ReplicaCluster.create({ ...GUARDED, etcd: true, directory: folder });
  await start(cluster);
});
afterAll(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true });
});

/** `cluster.start` asks for the reasons of `/readyz`, which need a token. */
async function start(guarded: ReplicaCluster): Promise<void> {
  const replica = guarded.replica(1);
  replica.start();
  const isReady = () =>
    fetch(`${replica.clientUrl}/readyz`).then(
      ({ ok }) => ok || undefined,
      () => undefined,
    );
  await waitFor(isReady, { what: 'readiness', limitMs: 20_000, everyMs: 50 });
}

async function tokenFor(name: string, rules: readonly object[]): Promise<string> {
  const answer = await storeOf(page(), ADMIN).request('POST', '/v1/access/tokens', {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name, rules }),
  });
  return textIn(objectOf(answer.json()), 'token');
}

async function enter({ tab }: View, token: string): Promise<void> {
  await tab.locator('#token').fill(token);
  await tab.keyboard.press('Enter');
}

async function openWith(token: string, route: string, look?: Look): Promise<View> {
  const view = await page().open(route, look);
  await enter(view, token);
  await view.tab.locator('#token').waitFor({ state: 'detached' });
  return view;
}

function buttonsOf({ tab }: View): Promise<string[]> {
  return tab.locator('main :is(.buttons, .row-actions) button').allInnerTexts();
}

describe.skipIf(!hasBrowser)('with access control, the web UI', () => {
  test('asks for a token, on a phone', async () => {
    const view = await page().open('', PHONE);
    view.expectFailures(401);
    await enter(view, '错误');
    await view.sees(/does not know this token|令牌无效/);
    await view.shoot('token');
    expect(await view.faults()).toEqual([]);
    await enter(view, ADMIN);
    await view.tab.locator('canvas').first().waitFor();
  });

  test.each(LOOKS)('creates and revokes a token: $language, $theme, $width px', async (look) => {
    const name = `shop-${look.theme}-${look.width}`;
    const view = await page().open('tokens', look);
    const { tab } = view;
    view.expectFailures(401);
    const inspect = async (picture: string): Promise<void> => {
      await view.shoot(picture);
      expect([picture, ...(await view.faults())]).toEqual([picture]);
    };
    await enter(view, ADMIN);
    await tab.locator('main button.primary').click();
    await tab.locator('dialog .fields input').first().fill(name);
    await tab.getByLabel(/Requests a second|每秒请求上限/).fill('500');
    await tab.getByLabel(/Written bytes a second|每秒写入字节上限/).fill('100000');
    await tab.locator('fieldset > button').click();
    const [first, second] = [
      tab.locator('.tokens-rule').first(),
      tab.locator('.tokens-rule').last(),
    ];
    await first.locator('select').first().selectOption('write');
    await first.getByRole('textbox').fill('<b>店/');
    await second.locator('select').first().selectOption('write');
    await second.locator('select').last().selectOption('cluster');
    await view.sees(/take a backup|下载包含所有键的备份/);
    await inspect('token-form');
    await tab.locator('dialog [type=submit]').click();
    const secret = await tab.locator('.notice:focus code').innerText();
    const row = tab.getByRole('row', { name });
    await row.getByText('<b>店/').waitFor();
    await inspect('token-secret');
    const holder = storeOf(page(), secret);
    expect(await holder.auth.self()).toMatchObject({
      name,
      ratePerSecond: 500,
      bytesPerSecond: 100_000,
      rules: [
        { allow: 'write', keys: '<b>店/' },
        { allow: 'write', cluster: true },
      ],
    });
    await tab.locator('.notice > button').click();
    await tab.getByText(secret).waitFor({ state: 'detached' });
    await row.getByRole('button').last().click();
    await inspect('token-revoke');
    expect((await holder.auth.self()).name).toBe(name);
    await tab.locator('dialog [type=submit]').click();
    await row.waitFor({ state: 'detached' });
    await expect(holder.auth.self()).rejects.toMatchObject({ status: 401 });
  });

  test('manages a quota, explains its refusal, and names the team that was refused', async () => {
    const admin = storeOf(page(), ADMIN);
    const token = await tokenFor('mall', [{ allow: 'write', keys: 'mall/' }]);
    for (const name of 'abcd') await admin.put(`mall/${name}`, 'x'.repeat(100));
    const view = await openWith(ADMIN, 'quotas');
    await view.press('New quota');
    await view.fill('Prefix', 'mall/');
    await view.fill('Limit on keys', '5k');
    await view.sees('Enter a whole number');
    await view.fill('Limit on keys', '5');
    await view.fill('Limit on size', '2');
    await view.tab.getByLabel('Unit').selectOption('KiB');
    await view.shoot('quota-form');
    await view.press('Set the quota');
    await view.tab.getByRole('row', { name: '4 / 5 nearly full 80% 424 B / 2 KiB 20%' }).waitFor();
    await view.shoot('quota-usage');
    await view.press('New quota');
    await view.fill('Prefix', 'mall/');
    await view.sees('There is a quota on “mall/” already.');
    await view.press('Cancel');
    await view.press('Edit');
    await view.fill('Limit on keys', '3');
    await view.sees('More than this is in use.');
    view.expectFailures(401);
    expect(await view.faults()).toEqual([]);
    await admin.quotas.set('mall/', { maxBytes: 4096 });
    await view.press('Save the limits');
    await view.sees('Somebody has changed this quota');
    await view.press('Save the limits');
    await view.sees('over the limit');
    expect((await admin.quotas.list()).quotas).toMatchObject([{ maxKeys: 3, maxBytes: 4096 }]);

    const team = await openWith(token, 'keys?prefix=mall/');
    await team.press('中文');
    await team.tab.locator('main button.primary').click();
    await team.tab.locator('dialog input').first().fill('mall/e');
    await team.tab.locator('dialog [type=submit]').click();
    await team.sees('超出“mall/”的配额：上限为 3 个键，写入后将达到 5 个。 请删除');
    await team.shoot('quota-refusal');
    await team.tab.getByRole('link', { name: '查看配额' }).click();
    await team.sees('已超额');
    expect(await team.tab.locator('main :is(.toolbar, table) button').count()).toBe(0);

    await view.go('load?period=total');
    await view.tab.getByRole('link', { name: 'Refusals' }).click();
    await view.tab.locator('[aria-sort]', { hasText: 'Refusals' }).waitFor();
    await view.tab.getByRole('row', { name: /^mall \d+% refused \d+ [1-9]/ }).waitFor();
    const refusals = (await view.tab.locator('td:nth-of-type(2)').allInnerTexts()).map(Number);
    expect(refusals).toEqual(refusals.toSorted((a, b) => b - a));
    await view.shoot('load-total');
    await view.go('log');
    await view.sees('quotaSet mall/');
    await view.go('cluster');
    await view.tab.getByRole('link', { name: 'Show the quotas' }).click();
    await view.press('Delete');
    await view.press('Delete the quota');
    await view.sees('There are no quotas to show.');
  });

  test('says that a program has declared a token', async () => {
    const { auth } = storeOf(page(), ADMIN);
    await auth.tokenAdd({ name: 'app', rules: [], declaredSecret: drawTokenText('app') });
    const view = await openWith(ADMIN, 'tokens');
    await view.sees('Declared by a program');
    view.expectFailures(401);
    expect(await view.faults()).toEqual([]);
    await auth.tokenDelete('app');
  });

  test('sets a time to live and an overlap, and says that a token has expired', async () => {
    const view = await openWith(ADMIN, 'tokens');
    const row = view.tab.getByRole('row', { name: 'guest' });
    await view.press('New token');
    await view.fill('Name', 'guest');
    await view.fill('Time to live', '250h');
    await view.press('Create the token');
    expect(await view.tab.locator('.tokens-rule input:invalid:focus').count()).toBe(1);
    await view.tab.getByLabel('All of them').check();
    await view.press('Create the token');
    const old = await view.tab.locator('.notice:focus code').innerText();
    await row.getByText('10 days').waitFor();
    await row.getByRole('button', { name: 'Renew' }).click();
    await view.sees('it is 10 days again');
    await view.fill('Time to live', '1s');
    await view.fill('Overlap', '100h');
    await view.shoot('token-renew');
    await view.press('Renew the token');
    await row.getByText('expired').waitFor();
    await row.getByText('old secret: 4 days').waitFor();
    await view.shoot('token-expired');
    view.expectFailures(401);
    expect(await view.faults()).toEqual([]);

    const guest = await openWith(old, 'quotas');
    await guest.press('Token: guest');
    await guest.sees('It expires in 4 days.');
    await storeOf(page(), ADMIN).auth.tokenRenew('guest', { overlap: '1ms' });
    await guest.sees('The token of this web UI has expired');
    await guest.tab.reload();
    await guest.sees('The token of this web UI has expired');
    await enter(guest, old);
    await guest.sees('This token has expired.');
    await storeOf(page(), ADMIN).auth.tokenDelete('guest');
  });

  test('gives a token its own leases, and a user its rates', async () => {
    const admin = storeOf(page(), ADMIN);
    await fetch(`${cluster.replica(1).etcdUrl}/v3/auth/user/add`, {
      method: 'POST',
      headers: { authorization: ADMIN },
      body: '{"name":"annika","options":{"no_password":true}}',
    });
    const view = await openWith(ADMIN, 'tokens');
    const row = view.tab.getByRole('row', { name: 'annika' });
    await row.getByRole('button', { name: 'Edit' }).click();
    await view.fill('Written bytes a second', '2048');
    await view.press('Save the rates');
    await row.getByText('2 KiB').waitFor();
    await view.press('New token');
    await view.fill('Name', 'mail');
    await view.tab.getByRole('combobox', { name: 'Access', exact: true }).selectOption('write');
    await view.tab.getByLabel('To', { exact: true }).selectOption('its own leases');
    await view.shoot('token-own-leases');
    await view.press('Create the token');
    const secret = await view.tab.locator('.notice:focus code').innerText();
    await view.shoot('token-users');
    view.expectFailures(401);
    expect(await view.faults()).toEqual([]);

    const own = await storeOf(page(), secret).leases.grant('10m');
    const foreign = await admin.leases.grant('10m');
    const mail = await openWith(secret, 'locks');
    await mail.sees(`Lease ${own.id}`);
    expect(await mail.tab.locator('tbody tr').count()).toBe(1);
    for (const { id } of [own, foreign]) await admin.leases.revoke(id);
  });

  test.each([
    [{}, 'Token', 'Process'],
    [PHONE, '令牌', '进程'],
  ])(
    'names the holder of a lock, and hides its token from readers: %j',
    async (look, token, process) => {
      const name = `cron-${process.length}`;
      const writer = await tokenFor(name, [{ allow: 'write', locks: name }]);
      const reader = await tokenFor(`${name}-reader`, [{ allow: 'read', locks: name }]);
      await storeOf(page(), writer).locks.acquire(name, '10m', { process: 'web-1 pid 4711' });
      const named = `${process} web-1 pid 4711`;
      for (const [secret, shown] of [
        [writer, `${token} ${name}${named}`],
        [reader, named],
      ] as const) {
        const view = await openWith(secret, 'locks', look);
        const holders = view.tab.locator('.locks-holder');
        const expected = expect.stringMatching(`^${shown}`);
        await holders.waitFor();
        expect(await holders.allTextContents()).toEqual([expected]);
        await view.tab.getByRole('link', { name, exact: true }).click();
        await view.tab.locator('.facts .locks-holder').waitFor();
        expect(await holders.allTextContents()).toEqual([expected, expected]);
        await view.shoot(secret === writer ? 'lock-holder' : 'lock-reader');
        // The page asks for the cluster's status before it knows the rights of the token.
        view.expectFailures(401, 403);
        expect(await view.faults()).toEqual([]);
      }
    },
  );

  test('says what is wrong with a new token', async () => {
    await tokenFor('taken', []);
    const view = await openWith(ADMIN, 'tokens');
    await view.press('New token');
    await view.tab.getByLabel('All of them').check();
    for (const [label, value, problem] of [
      ['Name', 'My Shop', 'Use at most 64 lower-case letters'],
      ['Name', 'admin', 'is reserved'],
      ['Requests a second', '0.5', 'Enter a whole number from 1'],
    ] as const) {
      await view.fill(label, value);
      await view.press('Create the token');
      await view.sees(problem);
    }
    await view.fill('Name', 'taken');
    await view.fill('Requests a second', '');
    await view.press('Create the token');
    await view.sees('There is a token with this name: choose another name, or renew that token.');
    const { tokens } = await storeOf(page(), ADMIN).auth.status();
    expect(tokens.find(({ name }) => name === 'taken')?.rules).toEqual([]);
  });

  test('edits and renews the token that it uses, and keeps a binary prefix', async () => {
    const rules = [
      { allow: 'write', access: true },
      { allow: 'read', keys64: '_w' },
    ];
    const old = await tokenFor('manager', rules);
    const view = await openWith(old, 'tokens');
    const row = view.tab.getByRole('row', { name: 'manager' });
    await row.getByRole('button', { name: 'Renew' }).click();
    await view.sees('This is the token that you are using here.');
    await view.press('Renew the token');
    const secret = await view.tab.locator('.notice:focus code').innerText();
    await row.getByRole('button', { name: 'Edit' }).click();
    await view.fill('Requests a second', '900');
    await view.press('Save the rights');
    await row.getByText('900').waitFor();
    await view.sees(secret);
    expect(await storeOf(page(), secret).auth.self()).toMatchObject({ rules, ratePerSecond: 900 });
    await expect(storeOf(page(), old).auth.self()).rejects.toMatchObject({ status: 401 });
  });

  test('says which right is missing to list or to change tokens', async () => {
    const view = await openWith(
      await tokenFor('ops', [{ allow: 'read', cluster: true }]),
      'tokens',
    );
    await view.sees('Use a token that may read tokens and quotas.');
    await view.go('cluster');
    await view.tab.locator('.cluster-card', { hasText: /Free disk[1-9]/ }).waitFor();
    await view.go('tokens');
    await view.press('Token: ops');
    await enter(view, await tokenFor('auditor', [{ allow: 'read', access: true }]));
    await view.sees('Your token may list tokens.');
    await view.tab.getByRole('row', { name: 'auditor' }).waitFor();
    expect(await buttonsOf(view)).toEqual([]);
  });

  test('opens the folder of a token for keys, on a phone', async () => {
    await storeOf(page(), ADMIN).put('team/blue/colour', 'navy');
    const rules = [{ allow: 'write', keys: 'team/blue/' }];
    const view = await page().open('cluster', PHONE);
    await enter(view, await tokenFor('blue', rules));
    await view.tab.getByRole('link', { name: 'colour' }).waitFor();
    expect(view.tab.url()).toContain('#/keys?prefix=team%2Fblue%2F');
    await view.shoot('landing');
    await view.go('cluster');
    await view.sees(/does not allow this screen|无权访问此页面/);
    await view.tab.getByRole('link', { name: 'Synod', exact: true }).click();
    await view.tab.getByRole('link', { name: 'colour' }).waitFor();
  });

  test('opens the locks of a token for locks, and lists no others', async () => {
    for (const name of ['mine/a', 'theirs/a'])
      await storeOf(page(), ADMIN).lock(name, { ttlMs: 600_000 });
    const view = await openWith(await tokenFor('locker', [{ allow: 'read', locks: 'mine/' }]), '');
    await view.sees('mine/a');
    expect(await view.tab.locator('.locks-list a').allInnerTexts()).toEqual(['mine/a']);
  });

  test('undoes a part of a transaction only if the user chooses that', async () => {
    const store = storeOf(page(), ADMIN);
    const puts = ['half/mine/a', 'half/theirs/a'].map((key) => ({ op: 'put', key, value: '' }));
    const { revision } = await store.kv.txn(`{"then":${JSON.stringify(puts)}}`);
    const token = await tokenFor('half', [{ allow: 'write', keys: 'half/mine/' }]);
    const view = await openWith(token, 'keys?prefix=half/mine/&history=1');
    await view.press(`Undo revision ${revision}`);
    await view.sees('changed keys outside the rights of this token');
    await view.press('Preview this folder’s part only');
    await view.press('Set back 1 key');
    await view.sees('is undone in this folder');
    expect((await store.kv.keys({ prefix: 'half/' })).items).toEqual(['half/theirs/a']);
  });

  test.each(LOOKS)('names authors and notes, as text: $language, $width', async (look) => {
    const name = `deploy-${look.language.toLowerCase()}-${look.width}`;
    const [key, note] = [`${name}/app.json`, `<img src=x>\n\u202e修复 ${'4f2a'.repeat(20)}`];
    const store = storeOf(page(), await tokenFor(name, [{ allow: 'write', keys: `${name}/` }]));
    const hosts = 'db.internal,'.repeat(30);
    const valueOf = (port: number) => JSON.stringify({ hosts, port });
    await store.put(key, 'brief', { ttlMs: 1 });
    await expect.poll(async () => (await store.kv.history(key)).items).toHaveLength(2);
    await store.put(key, valueOf(80));
    const { revision } = await store.kv.put(key, `${valueOf(443)}\n`, { note });
    const view = await page().open(`keys?prefix=${name}/&history=1`, look);
    view.expectFailures(401);
    await enter(view, ADMIN);
    const { tab } = view;
    async function inspect(picture: string, scope: string): Promise<string[]> {
      await tab.locator(`${scope} .keys-origin`).first().waitFor();
      await view.shoot(picture);
      expect(await view.faults()).toEqual([]);
      return tab.locator(`${scope} .keys-origin bdi`).allInnerTexts();
    }

    const newest = [name, `<img src=x>↵‹U+202E›修复 ${'4f2a'.repeat(20)}`];
    expect(await inspect('authors-folder', '.keys-changes')).toEqual([...newest, name, '', name]);
    await view.sees(look.language === 'en' ? 'By expiry' : '到期自动删除');
    await tab.locator('.keys-changes .number button').first().click();
    expect(await inspect('authors-undo', 'dialog')).toEqual(newest);
    await tab.locator('dialog .primary').click();
    await tab.locator('dialog').waitFor({ state: 'detached' });
    await view.go(`keys?key=${key}`);
    expect((await inspect('authors-key', '.keys-history')).slice(0, 4)).toEqual([
      'admin',
      `undo of revision ${revision}`,
      ...newest,
    ]);
    await storeOf(page(), ADMIN).auth.tokenDelete(name);
    await view.go(`keys?prefix=${name}/&history=1`);
    await view.sees(look.language === 'en' ? 'Since removed; created in revision' : '现已删除');
    expect(await view.faults()).toEqual([]);
  });

  test('shows only the changes of keys that the token may read', async () => {
    const keys = ['a', 'b', 'c', 'd'].flatMap((name) => [
      `part/hidden/${name}`,
      `part/mine/${name}`,
    ]);
    const puts = keys.map((key) => ({ op: 'put', key, value: `in ${key}` }));
    await storeOf(page(), ADMIN).kv.txn(`{"then":${JSON.stringify(puts)}}`);
    const token = await tokenFor('part', [{ allow: 'read', keys: 'part/mine/' }]);
    const view = await openWith(ADMIN, 'keys?prefix=part/&history=1');
    await view.press('Show more');
    await view.sees('in part/hidden/d');
    await view.press('Token: admin');
    await enter(view, token);
    await view.sees('Showing 3 of 4 written.');
    await view.press('Show more');
    await view.sees('in part/mine/d');
    expect(await view.tab.locator('main').innerText()).not.toContain('hidden');
  });

  test('marks a refused caller, and fits, on a phone', async () => {
    const name = 'refused';
    const caller = storeOf(page(), await tokenFor(name, [{ allow: 'read', keys: '' }]));
    const calm = 'calm-with-a-rather-long-name';
    await storeOf(page(), await tokenFor(calm, [{ allow: 'read', keys: '' }])).get('a');
    for (const key of 'abc') await caller.get(key);
    await expect(caller.put('a', '')).rejects.toMatchObject({ status: 403 });
    const view = await page().open('load?period=total&sort=refusals', PHONE);
    view.expectFailures(401);
    await enter(view, ADMIN);
    const rowOf = (text: string) => view.tab.getByRole('rowheader', { name: text });
    expect(await rowOf(calm).innerText()).toBe(calm);
    await view.shoot('load');
    const last = await view.tab.locator('.load-list td').last().boundingBox();
    expect(last && last.x + last.width).toBeLessThanOrEqual(PHONE.width);
    expect(await rowOf(name).innerText()).toMatch(/25% (refused|被拒绝)$/);
    await view.tab.locator('.load-list a').last().click();
    await view.tab.locator('th:last-child[aria-sort]').waitFor();
    expect(await view.faults()).toEqual([]);
  });

  test('takes rates and times as its tables print them', async () => {
    const view = await openWith(ADMIN, 'tokens');
    await view.press('New token');
    await view.fill('Name', 'printed');
    await view.tab.getByLabel('All of them').check();
    for (const [label, ambiguous, printed] of [
      ['Requests a second', '1,5', '10,000'],
      ['Written bytes a second', '1.500 KiB', '1.5 MiB/s'],
      ['Time to live', '1,5h', '2 h 5 min'],
    ] as const) {
      await view.fill(label, ambiguous);
      await view.sees('A comma only groups thousands');
      await view.fill(label, '');
      await view.tab.keyboard.type(printed);
    }
    await view.press('Create the token');
    await view.tab.getByRole('row', { name: 'printed' }).waitFor();
    const { tokens } = await storeOf(page(), ADMIN).auth.status();
    expect(tokens.find(({ name }) => name === 'printed')).toMatchObject({
      ratePerSecond: 10_000,
      bytesPerSecond: 1_572_864,
      ttl: '7500s',
    });
  });

  test('exports no folder that the token may read only in part', async () => {
    const store = storeOf(page(), ADMIN);
    for (const key of ['part/open/a', 'part/secret']) await store.put(key, 'x');
    const token = await tokenFor('exporter', [{ allow: 'read', keys: 'part/open/' }]);
    const view = await openWith(token, 'keys?prefix=part/');
    await view.press('Export the folder');
    await view.sees('may read only a part of this folder');
    expect(await view.tab.getByText('No file was saved.').count()).toBe(1);
  });

  test('offers only what the token allows', async () => {
    const store = storeOf(page(), ADMIN);
    for (const key of ['own/a', 'shared/a', 'secret/a']) await store.put(key, 'x');
    const rules = [
      { allow: 'write', keys: 'own/' },
      { allow: 'read', keys: 'shared/' },
      { allow: 'read', cluster: true },
    ];
    const token = await tokenFor('web', rules);
    const view = await openWith(token, 'keys');
    await view.sees('shared/');
    expect(await view.tab.locator('.keys-list .mono').allInnerTexts()).toEqual(['own/', 'shared/']);
    await view.sees('$SYNOD_TOKEN');
    expect(await view.tab.content()).not.toContain(token);
    await view.go('keys?key=shared/a');
    await view.sees('Content type');
    expect(await buttonsOf(view)).toEqual(['Watch']);
    await view.go('members');
    await view.sees('For peers');
    expect(await buttonsOf(view)).toEqual([]);
    await view.go('keys?key=own/a');
    await view.sees('Content type');
    expect(await buttonsOf(view)).toEqual(['Edit', 'Delete', 'Watch']);
    for (const [route, name] of [
      ['backup', 'Backup'],
      ['locks', 'Locks'],
      ['keys?key=secret/a', 'secret/a'],
    ] as const) {
      await view.go(route);
      await view.tab.getByRole('heading', { name, level: 1 }).waitFor();
      await view.sees('The token “web” does not allow this screen.');
    }
    await view.shoot('denied');
    await view.go('keys');
    await view.sees('shared/');
    await view.press('Token: web');
    await enter(view, ADMIN);
    await view.sees('secret/');
  });

  test('watches with the token, and asks for another one when it is revoked', async () => {
    const store = storeOf(page(), ADMIN);
    const view = await openWith(
      await tokenFor('reader', [{ allow: 'read', keys: '' }]),
      'keys?key=news',
    );
    const [stream] = await Promise.all([
      view.tab.waitForResponse(/v1\/watch/),
      view.press('Watch'),
    ]);
    expect([stream.status(), stream.request().resourceType()]).toEqual([200, 'fetch']);
    await store.put('news', 'first edition');
    await view.sees('first edition');
    await store.request('DELETE', '/v1/access/tokens/reader');
    await view.sees('has been removed or renewed');
    await enter(view, ADMIN);
    await view.sees('Token: admin');
    await view.press('Watch');
    await store.put('news', 'second edition');
    await view.sees('second edition');
  });

  test('keeps the token over a reload, until the reader removes it', async () => {
    const view = await openWith(ADMIN, 'backup');
    await view.tab.reload();
    await view.press('Token: admin');
    await view.press('Forget the token');
    await view.sees('You need a token to see this.');
    expect(await view.tab.evaluate('JSON.stringify([sessionStorage, localStorage])')).not.toContain(
      ADMIN,
    );
  });

  test('downloads a backup that can be restored', async () => {
    await storeOf(page(), ADMIN).put('precious', 'kept');
    const view = await openWith(ADMIN, 'backup');
    const [file] = await Promise.all([
      view.tab.waitForEvent('download'),
      view.press('Download a backup'),
    ]);
    await view.sees(`The backup is complete: ${file.suggestedFilename()}`);
    const restored = await layOutCluster(GUARDED);
    const options = ['--file', await file.path(), '--config', restored.replica(1).plan.configFile];
    execFileSync(process.execPath, ['dist/src/cli/main.js', 'restore', ...options], {
      stdio: 'pipe',
      env: {},
    });
    await start(restored);
    const store = storeOf(new UiPage(page().browser, restored), ADMIN);
    expect((await store.get('precious'))?.text).toBe('kept');
  });

  test('works by keyboard alone, and the focus follows what happens', async () => {
    const view = await page().open();
    const { tab } = view;
    const focus = tab.locator(':focus');
    const focusIsOn = (text: string) => focus.filter({ hasText: text }).waitFor();
    async function tabTo(role: 'link' | 'button' | 'textbox', name: string): Promise<void> {
      const target = tab.getByRole(role, { name, exact: true });
      await target.first().waitFor();
      for (let tabs = 0; (await target.and(focus).count()) === 0; tabs += 1) {
        expect(tabs).toBeLessThan(MAX_TABS);
        await tab.keyboard.press('Tab');
      }
    }
    async function use(role: 'link' | 'button', name: string, focusAfter?: string): Promise<void> {
      await tabTo(role, name);
      await tab.keyboard.press('Enter');
      if (focusAfter !== undefined) await focusIsOn(focusAfter);
    }
    async function open(name: string): Promise<void> {
      await use('link', name);
      await tab.locator('h1:focus', { hasText: name }).waitFor();
    }

    await tab.locator('#token:focus').waitFor();
    await tab.keyboard.insertText(ADMIN);
    await tab.keyboard.press('Enter');
    await view.sees('Write latency');
    await open('Keys');
    await use('button', 'New key');
    await tab.keyboard.type('typed');
    await tabTo('textbox', 'Value');
    await tab.keyboard.type('by hand');
    await use('button', 'Save', 'was saved in revision');
    await open('typed');
    await view.sees('by hand');
    await use('button', 'Edit');
    await tab.keyboard.press('Escape');
    await focusIsOn('Edit');
    await use('button', 'Delete');
    await use('button', 'Delete the key', 'was deleted');
    await use('link', 'See how the replicas agreed on it', 'Slot');
    await open('Locks');
    await tabTo('textbox', 'Name of a lock');
    await tab.keyboard.type('door\n');
    await use('button', 'Acquire');
    await use('button', 'Acquire door', 'You hold');
    await open('Members');
    await use('button', 'Move');
    await use('button', 'Cancel', 'Move');
    await open('Backup');
    await use('button', 'Download a backup', 'The backup is complete');
    expect(await storeOf(page(), ADMIN).get('typed')).toBeUndefined();
  });
});
