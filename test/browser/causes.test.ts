/** A screen names the real cause, also when somebody else has changed the cluster. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { CLUSTER, type MemberReport } from '../../src/client/routes/cluster.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { notice, reasonFields } from '../../src/notices/notice.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { makeFolder, runProgram } from '../processes/launcher.ts';
import { layOutCluster, startCluster } from '../support/cluster.ts';
import { addressOf, voters } from '../support/members.ts';
import { hasBrowser, PHONE, sharedBrowser, UiPage, type View } from './support/page.ts';
import { storeOf } from './support/store.ts';

const ADMIN = randomBytes(32).toString('hex');
const browser = sharedBrowser();

/** Runs the CLI, as a second user does. */
function synod(cluster: ReplicaCluster, ...words: readonly string[]) {
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl).join(',');
  return runProgram(process.execPath, ['dist/cli/synod.cjs', ...words, '--endpoints', urls]);
}

async function guardedPage(replicas = 1): Promise<UiPage> {
  const adminTokenFile = `${makeFolder()}.token`;
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  const cluster = await layOutCluster({ replicas, settings: { adminTokenFile } });
  const page = new UiPage(browser(), cluster);
  for (const replica of cluster.replicas) replica.start();
  for (const { clientUrl } of cluster.replicas) await readiness(clientUrl, 200);
  return page;
}

async function readiness(url: string, wanted: number): Promise<void> {
  const ask = () =>
    fetch(`${url}/readyz`).then(
      ({ status }) => status === wanted || undefined,
      () => undefined,
    );
  await waitFor(ask, { what: `${wanted} from /readyz`, limitMs: 20_000, everyMs: 50 });
}

async function enter({ tab }: View, token: string): Promise<void> {
  await tab.locator('#token').fill(token);
  await tab.keyboard.press('Enter');
  await tab.locator('#token').waitFor({ state: 'detached' });
}

function mainText({ tab }: View): Promise<string> {
  return tab.locator('main').innerText();
}

function seesRow({ tab }: View, name: string): Promise<void> {
  return tab.getByRole('row', { name, exact: true }).waitFor();
}

describe.skipIf(!hasBrowser)('a screen names the real cause', () => {
  test('when its replica is removed, and after that is stopped', async () => {
    const cluster = await startCluster();
    const page = new UiPage(browser(), cluster);
    const [view, phone] = [await page.open(), await page.open('members', PHONE)];
    view.expectFailures(503, 'network');
    await view.sees('3 of 3 replicas answer');
    expect(await synod(cluster, 'members', 'remove', '1', '--yes')).toMatchObject({ status: 0 });
    const removed = 'Replica 1, which serves this web UI, was removed from the cluster.';
    await view.sees(removed);
    await phone.sees('当前连接的副本 1 已被移出集群');
    await Promise.all([view.shoot('removed'), phone.shoot('removed')]);
    const wrong = /not answer|may be down|replace|nothing can be written|too few|no quorum/i;
    for (const route of ['members', 'log', 'load', 'backup', 'keys', 'cluster']) {
      await view.go(route);
      await view.sees(removed);
      expect(await mainText(view)).not.toMatch(wrong);
    }
    expect([await view.faults(), await phone.faults()]).toEqual([[], []]);
    await cluster.replica(1).kill();
    await view.tab.waitForEvent('requestfailed');
    expect(await mainText(view)).not.toMatch(wrong);
    await view.tab.getByRole('link', { name: cluster.replica(2).clientUrl }).click();
    await view.sees('2 of 2 replicas answer');
  });

  test('without a majority, and recovers when that is back', async () => {
    const cluster = await startCluster();
    const page = new UiPage(browser(), cluster);
    await storeOf(page).quotas.set('shop/', { maxKeys: 5 });
    const view = await page.open();
    await Promise.all([cluster.replica(2).kill(), cluster.replica(3).kill()]);
    await view.sees('This replica hears no other');
    await view.sees('no replica leads');
    expect(await mainText(view)).not.toContain('replace replica');
    await view.shoot('alone');

    const dryRun = synod(cluster, 'members', 'remove', '3', '--dry-run');
    const reader = await page.open('tokens');
    await view.go('members?do=remove&replica=3');
    for (const { tab } of [view, reader]) {
      const alert = tab.getByRole('alert').filter({ hasText: 'Nothing was changed' });
      expect(await alert.innerText({ timeout: 30_000 })).toContain('knows of no leader');
    }
    await view.shoot('dry-run');
    const { output } = await dryRun;
    expect(output).toContain('knows of no leader');
    expect(output).not.toMatch(/unknown|may have/);

    await cluster.start();
    await reader.tab.getByRole('alert').waitFor({ state: 'detached' });
    await reader.sees('Access control is off');
  });

  test('and gives a user any time to enter a token', async () => {
    const page = await guardedPage();
    const admin = storeOf(page, ADMIN);
    const rules = [
      { allow: 'write', keys: '' },
      { allow: 'read', cluster: true },
    ] as const;
    const first = await admin.auth.tokenAdd({ name: 'ada', rules });
    const view = await page.open('log');
    view.expectFailures(401);
    await enter(view, first.token);
    await view.press('Follow a write');
    // Her write, and not a poll of the status, is to meet the renewed token first.
    await view.tab.route('**/v1/cluster', () => undefined);
    await view.tab.waitForRequest('**/v1/cluster');
    const { token } = await admin.auth.tokenRenew('ada');
    await view.press('Write it');
    await view.tab.locator('#token').waitFor();
    await view.tab.unroute('**/v1/cluster');
    // Longer than the timeout of a call.
    await view.tab.waitForTimeout(13_000);
    await enter(view, token);
    await view.tab.locator('.log-commands li').first().waitFor();
    expect(await mainText(view)).not.toContain('did not re');
  });

  test('when its replica cannot check a token', async () => {
    const page = await guardedPage(3);
    const { cluster } = page;
    const admin = storeOf(page, ADMIN);
    const ask = async (id: number, token?: string, path = '/v1/access/self') => {
      const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
      return (await fetch(cluster.replica(id).clientUrl + path, { headers })).json();
    };
    await admin.send(CLUSTER.memberRemove(1));
    await readiness(page.url, 503);
    const rules = [{ allow: 'read', keys: 'app/' }] as const;
    const { token } = await admin.auth.tokenAdd({ name: 'late', rules });

    const [view, phone] = [await page.open(), await page.open('', PHONE)];
    for (const one of [view, phone]) {
      one.expectFailures(401, 503);
      await one.tab.locator('#token').fill(token);
      await one.tab.keyboard.press('Enter');
    }
    await view.sees('This replica cannot check the token');
    await phone.sees('无法验证令牌。请改用其他副本');
    await phone.shoot('unchecked-token');

    const reasonCode = notice('token_unchecked');
    const unchecked = { status: 503, code: 'not_ready', detail: reasonCode.text, reasonCode };
    expect(await ask(1, token)).toMatchObject(unchecked);
    expect(await ask(1, token, '/readyz?verbose')).toMatchObject(unchecked);
    expect(await ask(1)).toMatchObject({ status: 401 });
    const file = `${makeFolder()}.token`;
    writeFileSync(file, token, { mode: 0o600 });
    const self = await synod(cluster, 'access', 'self', '--token-file', file);
    expect(self).toMatchObject({ status: 0, output: expect.stringContaining('late') });
    expect(await ask(2, 'wrong')).toMatchObject({ status: 401 });

    // A stranger cannot tell a removed replica from one that has lost touch.
    await cluster.replica(3).kill();
    await readiness(cluster.replica(2).clientUrl, 503);
    expect(await ask(2, 'wrong')).toMatchObject(unchecked);
  });

  test('when a replica fails or comes back after the preview of a change', async () => {
    const cluster = await startCluster();
    const view = await new UiPage(browser(), cluster).open();
    const outdated = 'A replica has failed or come back since the check. Check the change again.';
    await view.sees('3 of 3 replicas answer');
    await view.go('members?do=remove&replica=1');
    await seesRow(view, 'Voters that answer 1, 2, 3 2, 3');
    await cluster.replica(3).kill();
    await view.sees(outdated);
    expect(await view.tab.locator('.members-report').count()).toBe(0);
    await view.press('Cancel');

    await view.go('members?do=priority&replica=2');
    await view.fill('Priority', '1');
    await view.press('Check the change');
    await seesRow(view, 'Voters that answer 1, 2 1, 2');
    await cluster.start();
    await view.sees(outdated);
    await view.press('Check the change');
    await seesRow(view, 'Voters that answer 1, 2, 3 1, 2, 3');
  });

  test('in the log, with the sender and the note for those who may see them', async () => {
    const page = await guardedPage();
    const admin = storeOf(page, ADMIN);
    const rules = [
      { allow: 'read', keys: 'shop/' },
      { allow: 'read', cluster: true },
    ] as const;
    const { token } = await admin.auth.tokenAdd({ name: 'reader', rules });
    const view = await page.open('log');
    view.expectFailures(401, 503, 'network');
    await enter(view, ADMIN);
    await admin.quotas.set('shop/', { maxKeys: 1 });
    await admin.put('shop/a', '1', { note: 'spring sale 春季' });
    await admin.put('pay/a', '1', { note: 'a secret reason' });
    const fence = { name: 'lock', number: 1 };
    await expect(admin.put('shop/b', '1')).rejects.toMatchObject({ code: 'quota_exceeded' });
    await expect(admin.put('shop/a', '2', { fence })).rejects.toMatchObject({
      code: 'stale_fence',
    });
    await expect(admin.put('shop/a', '2', { ifRevision: 1 })).rejects.toMatchObject({
      status: 412,
    });
    await admin.deletePrefix('shop/none/');
    await view.sees('put shop/b refused: over a quota');
    await view.sees('put shop/a refused: its fence was stale');
    await view.sees('put shop/a refused: its condition did not hold');
    await view.sees('deletePrefix shop/none/ nothing changed');
    const sale = view.tab.getByRole('row').filter({ hasText: 'spring sale 春季' });
    expect(await sale.innerText()).toMatch(/put shop\/a\s+By the token admin\s+Note spring/);
    await view.sees('a secret reason');
    await view.shoot('log-results');
    const phone = await page.open('log', PHONE);
    phone.expectFailures(401);
    await enter(phone, ADMIN);
    await phone.sees('已拒绝：超出配额');
    await phone.shoot('log-results');
    expect([await view.faults(), await phone.faults()]).toEqual([[], []]);

    await view.press('Token: admin');
    await enter(view, token);
    await view.tab.getByText('a secret reason').waitFor({ state: 'detached' });
    await sale.getByRole('link').click();
    await view.sees('What it holds');
    await view.sees('spring sale');
    expect(await mainText(view)).not.toContain('admin');
    await view.shoot('slot-note');

    await page.cluster.replica(1).stop();
    page.cluster.replica(1).start();
    await view.go('log');
    await view.sees('put shop/b result not known');
    await view.sees('A replica remembers only');
  });

  test('in the preview of a change of the members', async () => {
    const cluster = await layOutCluster({ replicas: 4, founders: 3 });
    await cluster.startOnly([1, 2, 3]);
    const view = await new UiPage(browser(), cluster).open('members', { width: 320 });
    const { clientUrl, peerUrl } = addressOf(cluster, 4);
    const check = async (): Promise<void> => {
      await view.press('Add a replica');
      await view.fill('Address for peers', peerUrl);
      await view.fill('Address for clients', clientUrl);
      await view.press('Check the change');
    };
    await check();
    await seesRow(view, 'Voters 1, 2, 3 1, 2, 3, 4');
    await seesRow(view, 'Votes for a write 2 3');
    await seesRow(view, 'May still fail 1 0');
    await view.sees('Replica 4 did not answer');
    const dryRun = () => synod(cluster, 'members', 'add', '4', peerUrl, clientUrl, '--dry-run');
    expect((await dryRun()).output).toMatch(/once caught up.*; 0 may fail \(no answer: 4\)/);
    cluster.replica(4).start();
    await waitFor(() => cluster.replica(4).status(), { what: 'start', limitMs: 20_000 });
    await view.press('Cancel');
    await check();
    await seesRow(view, 'May still fail 1 1');
    await view.sees('Until then, the voters are 1, 2, 3: an election needs 2, a write needs 2');
    expect((await dryRun()).output).toMatch(
      /once caught up\s+voters 1, 2, 3, 4; a leader needs 3, a write 3; 1 may fail\n/,
    );

    // A real replica is behind for too short a time, so its report is edited on the way.
    await view.tab.route('**/v1/cluster/reports', async (route) => {
      const { replicas }: { replicas: MemberReport[] } = await (await route.fetch()).json();
      const behind = reasonFields([notice('catching_up', { slot: 1, goal: 9_000 })]);
      const edited = replicas.map((one) =>
        one.id === 3 ? { ...one, report: { ...one.report, ...behind } } : one,
      );
      await route.fulfill({ json: { replicas: edited } });
    });
    await seesRow(view, 'Of these, not ready 3 3');
    await seesRow(view, 'May still fail 0 0');
    await view.tab.getByRole('row', { name: 'May still fail' }).scrollIntoViewIfNeeded();
    await view.shoot('preview');
    expect(await view.faults()).toEqual([]);
    await view.tab.unrouteAll({ behavior: 'wait' });

    expect(await synod(cluster, 'members', 'remove', '3', '--yes')).toMatchObject({ status: 0 });
    await voters(cluster, [1, 2]);
    await view.sees('The members have changed since the check');
    await view.press('Check the change');
    await seesRow(view, 'Voters 1, 2 1, 2, 4');
  });
});
