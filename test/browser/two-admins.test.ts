/** The screens for tokens and quotas, while a second admin works in another browser. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { start } from '../released/replicas.ts';
import { submitUnconfirmed } from './support/lost-response.ts';
import { hasBrowser, type Look, PHONE, sharedBrowser, UiPage, type View } from './support/page.ts';
import { storeOf } from './support/store.ts';

const ADMIN = randomBytes(32).toString('hex');
const folder = mkdtempSync(path.join(tmpdir(), 'synod-admins-'));
const adminTokenFile = path.join(folder, 'admin.token');
writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });

const SHOP = { allow: 'write', keys: 'shop/' } as const;
const SECRETS = { allow: 'read', keys: 'secrets/' } as const;

const browser = sharedBrowser();
let cluster: ReplicaCluster;
const page = () => new UiPage(browser(), cluster);
const admin = () => storeOf(page(), ADMIN);

beforeAll(async () => {
  const settings = { adminTokenFile };
  cluster = await ReplicaCluster.create({ replicas: 1, settings, etcd: true, directory: folder });
  await start(cluster.replica(1));
});
afterAll(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true });
});

/** Opens a screen as an admin with a token of their own. */
async function open(route: string, look?: Look): Promise<View> {
  const name = `z-admin-${randomBytes(4).toString('hex')}`;
  const rules = [
    { allow: 'write', access: true },
    { allow: 'read', keys: '' },
    { allow: 'read', cluster: true },
  ] as const;
  const { token } = await admin().auth.tokenAdd({ name, rules });
  const view = await page().open(route, look);
  view.expectFailures(401, 403, 412);
  await view.tab.locator('#token').fill(token);
  await view.tab.keyboard.press('Enter');
  await view.tab.locator('#token').waitFor({ state: 'detached' });
  return view;
}

function pressInRow({ tab }: View, row: string, name: string): Promise<void> {
  return tab.getByRole('row', { name: row }).getByRole('button', { name }).click();
}

/** Confirms the dialog, and waits until its change is made. */
async function confirm({ tab }: View): Promise<void> {
  await tab.locator('dialog [type=submit]').click();
  await tab.locator('dialog').waitFor({ state: 'detached' });
}

/** Confirms the dialog, and returns what it says about the conflict. */
async function conflict({ tab }: View): Promise<string> {
  await tab.locator('dialog [type=submit]').click();
  return (await tab.locator('dialog [role=alert]:focus').innerText()).replaceAll(/\s+/g, ' ');
}

function valueOf({ tab }: View, name: string): Promise<string> {
  return tab.getByRole('textbox', { name, exact: true }).inputValue();
}

async function tokenNamed(name: string) {
  return (await admin().auth.status()).tokens.find((one) => one.name === name);
}

async function quotaOn(prefix: string) {
  return (await admin().quotas.list()).quotas.find((one) => one.prefix === prefix);
}

async function openBoth(route: string): Promise<readonly [View, View]> {
  return [await open(route), await open(route)];
}

describe.skipIf(!hasBrowser)('two admins', () => {
  test('an edit of a token does not give back a right that the other has removed', async () => {
    const name = 'edited';
    await admin().auth.tokenAdd({ name, rules: [SHOP, SECRETS] });
    const [ann, bob] = await openBoth('tokens');
    await pressInRow(ann, name, 'Edit');
    await ann.fill('Requests a second', '50');
    await ann.press('Add a right');
    await ann.tab.getByPlaceholder('Prefix').last().fill('news/');
    await ann.fill('Note (optional)', `for ${name}`);
    await pressInRow(bob, name, 'Edit');
    await bob.tab.getByRole('button', { name: 'Remove' }).last().click();
    await bob.fill('Written bytes a second', '2048');
    await confirm(bob);

    expect(await conflict(ann)).toMatch(/begin with shop\/ Requests .* no limit .* 2 KiB/);
    expect(await tokenNamed(name)).not.toHaveProperty('ratePerSecond');
    await ann.shoot('token-conflict');
    expect(await ann.faults()).toEqual([]);
    await confirm(ann);
    expect(await tokenNamed(name)).toMatchObject({
      rules: [SHOP, { allow: 'read', keys: 'news/' }],
      ratePerSecond: 50,
      bytesPerSecond: 2048,
    });
    await expect.poll(() => cluster.replica(1).wholeLog()).toContain(`"note":"for ${name}"`);
  });

  test('a renewal or revocation does not hit a secret that the other has just issued', async () => {
    const name = 'renewed';
    await admin().auth.tokenAdd({ name, rules: [SHOP] });
    const [ann, bob] = await openBoth('tokens');
    for (const action of ['Renew', 'Revoke']) {
      await pressInRow(ann, name, action);
      const { token } = await admin().auth.tokenRenew(name);
      expect(await conflict(ann)).toContain('changed or renewed this token');
      expect(await storeOf(page(), token).auth.self()).toMatchObject({ name });
      if (action === 'Renew') await ann.press('Cancel');
    }
    await pressInRow(bob, name, 'Edit');
    await bob.fill('Requests a second', '5');
    await confirm(ann);
    expect(await tokenNamed(name)).toBeUndefined();
    expect(await conflict(bob)).toContain('Somebody has revoked this token');
    expect(await bob.tab.locator('dialog [type=submit]').count()).toBe(0);
  });

  test("a user's rates are shown as the other has set them", async () => {
    const name = 'annika';
    await fetch(`${cluster.replica(1).etcdUrl}/v3/auth/user/add`, {
      method: 'POST',
      headers: { authorization: ADMIN },
      body: JSON.stringify({ name, options: { no_password: true } }),
    });
    const [ann, bob] = await openBoth('tokens');
    for (const view of [ann, bob]) await pressInRow(view, name, 'Edit');
    await ann.fill('Requests a second', '50');
    await bob.fill('Requests a second', '7');
    await bob.fill('Written bytes a second', '2048');
    await confirm(bob);
    expect(await conflict(ann)).toContain('Requests a second: 7');
    await confirm(ann);
    expect((await admin().auth.userList()).users.at(-1)).toMatchObject({
      ratePerSecond: 50,
      bytesPerSecond: 2048,
    });
  });

  test('a quota is not replaced, deleted or brought back unseen', async () => {
    const prefix = 'team/';
    const [ann, bob] = await openBoth('quotas');
    for (const view of [ann, bob]) {
      await view.press('New quota');
      await view.fill('Prefix', prefix);
    }
    await ann.fill('Limit on keys', '10');
    await bob.fill('Limit on keys', '20');
    await bob.fill('Limit on size', '2');
    await confirm(bob);
    expect(await conflict(ann)).toContain('Limit on keys: 20 Limit on size: 2 MiB');
    await ann.shoot('quota-conflict');
    expect(await ann.faults()).toEqual([]);
    await pressInRow(bob, prefix, 'Delete');
    await confirm(ann);
    expect(await conflict(bob)).toContain('Limit on keys: 10 Limit on size: 2 MiB');

    await ann.tab.getByRole('row', { name: `${prefix} 0 / 10` }).waitFor();
    await pressInRow(ann, prefix, 'Edit');
    await ann.fill('Limit on keys', '30');
    await confirm(bob);
    expect(await conflict(ann)).toContain('Somebody has deleted this quota');
    expect([await quotaOn(prefix), await valueOf(ann, 'Limit on keys')]).toEqual([undefined, '30']);
    await ann.press('Set the quota');
    await ann.sees(`The quota on “${prefix}” was set.`);
    expect(await quotaOn(prefix)).toMatchObject({ maxKeys: 30, maxBytes: 2 ** 21 });
  });
});

describe.skipIf(!hasBrowser)('an admin', () => {
  test('reads a conflict in Chinese, on a phone', async () => {
    await admin().auth.tokenAdd({ name: 'phone', rules: [SHOP, SECRETS] });
    const view = await open('tokens', PHONE);
    await pressInRow(view, 'phone', '编辑');
    await view.fill('每秒请求上限', '50');
    await admin().auth.tokenUpdate('phone', { rules: [SHOP] });
    expect(await conflict(view)).toContain('该令牌刚被其他人修改');
    await view.shoot('token-conflict');
    expect(await view.faults()).toEqual([]);
  });

  test('is warned of a * in a rule, and asked before a secret is lost', async () => {
    const view = await open('tokens');
    const leave = () => view.tab.getByRole('link', { name: 'Quotas', exact: true }).click();
    await view.press('New token');
    await view.fill('Name', 'starred');
    await view.tab.getByPlaceholder('Prefix').fill('shop/*');
    await view.sees('* is not a wildcard, so “shop/*” covers only');
    await view.shoot('token-wildcard');
    await confirm(view);
    const secret = await view.tab.locator('.notice:focus code').innerText();
    await leave();
    await view.sees('you will have to renew the token');
    await view.press('Stay');
    expect(await view.tab.locator('main').innerText()).toContain(secret);
    await view.press('I have saved it');
    await leave();
    await view.sees('A write that would exceed a quota');
  });

  test('is warned of a space at an end of a prefix, and sees it afterwards', async () => {
    const view = await open('tokens');
    await view.press('New token');
    await view.fill('Name', 'spaced');
    await view.tab.getByPlaceholder('Prefix').fill(' app/');
    await view.sees('The prefix begins or ends with a space');
    await view.shoot('token-space');
    await view.press('Remove the space');
    await confirm(view);
    expect((await tokenNamed('spaced'))?.rules).toEqual([{ allow: 'read', keys: 'app/' }]);
    await view.press('I have saved it');
    await view.go('quotas');
    await view.press('New quota');
    await view.fill('Prefix', 'app/ ');
    await view.sees('The prefix begins or ends with a space');
    await confirm(view);
    await view.go('log');
    await view.sees(String.raw`quotaSet app/\x20`);
  });

  test('is told to renew a token that an unconfirmed attempt has created', async () => {
    const view = await open('tokens');
    await view.press('New token');
    await view.fill('Name', 'unconfirmed');
    await view.tab.getByLabel('All of them').check();
    await submitUnconfirmed(view);
    await view.press('Create the token');
    await view.sees('Your earlier attempt probably created this token');
    expect(await view.tab.getByRole('alert').innerText()).not.toContain('another name');
  });

  test('is warned of a new quota below the usage', async () => {
    for (const name of 'abc') await admin().put(`used/${name}`, 'x'.repeat(1000));
    const view = await open('quotas');
    await view.press('New quota');
    await view.fill('Prefix', 'used/');
    await view.fill('Limit on keys', '2');
    await view.sees('More than this is in use.');
    await view.fill('Limit on keys', '3');
    await view.tab.getByText('More than this is in use.').waitFor({ state: 'detached' });
    await view.fill('Limit on size', '1 KiB');
    await view.fill('Note (optional)', 'agreed with the team');
    await confirm(view);
    await view.sees('was set. Its usage is above the limit');
    expect(await quotaOn('used/')).toMatchObject({ maxKeys: 3, maxBytes: 1024 });
    await view.go('log');
    await view.sees('agreed with the team');
  });

  test('gets both lists back after an outage, and keeps an open dialog', async () => {
    await admin().auth.tokenAdd({ name: 'lasting', rules: [] });
    await admin().quotas.set('lasting/', { maxKeys: 1 });
    const views = [await open('tokens'), await open('quotas')] as const;
    const rows = views.map(({ tab }) => tab.locator('tbody th', { hasText: 'lasting' }));
    for (const row of rows) await row.waitFor();
    await pressInRow(views[0], 'lasting', 'Edit');
    await views[0].fill('Requests a second', '50');
    await cluster.replica(1).kill();
    // A list goes away when the client has given up on it.
    for (const row of rows) await row.waitFor({ state: 'detached', timeout: 30_000 });
    await start(cluster.replica(1));
    for (const row of rows) await row.waitFor();
    await confirm(views[0]);
    expect(await tokenNamed('lasting')).toMatchObject({ ratePerSecond: 50 });
  }, 90_000);
});
