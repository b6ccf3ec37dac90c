/** Two people with tokens of their own, who work on the same keys or take turns in one tab. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { MAX_NOTE_BYTES } from '../../src/kv/authorship.ts';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { start } from '../released/replicas.ts';
import { hasBrowser, type Look, PHONE, sharedBrowser, UiPage, type View } from './support/page.ts';
import { storeOf } from './support/store.ts';

const ADMIN = randomBytes(32).toString('hex');
const HOUR_MS = 3_600_000;
const NOTE = 'Note (optional)';

const browser = sharedBrowser();
let cluster: ReplicaCluster;
const page = () => new UiPage(browser(), cluster);
const admin = () => storeOf(page(), ADMIN);

beforeAll(async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'synod-page-'));
  const adminTokenFile = path.join(directory, 'admin.token');
  writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
  const settings = { adminTokenFile, limits: { valueBytes: 4_194_304 } };
  cluster = await ReplicaCluster.create({ replicas: 1, settings, directory });
  await start(cluster.replica(1));
  return async () => {
    await cluster.close();
    rmSync(directory, { recursive: true });
  };
});

async function tokenFor(name: string, keys: string): Promise<string> {
  return (await admin().auth.tokenAdd({ name, rules: [{ allow: 'write', keys }] })).token;
}

async function enter({ tab }: View, token: string): Promise<void> {
  await tab.locator('#token').fill(token);
  await tab.keyboard.press('Enter');
  await tab.locator('#token').waitFor({ state: 'detached' });
}

async function openWith(token: string, route: string, look?: Look): Promise<View> {
  const view = await page().open(route, look);
  view.expectFailures(401, 403, 404, 412);
  await enter(view, token);
  return view;
}

async function pressAll(view: View, ...buttons: readonly string[]): Promise<void> {
  for (const button of buttons) await view.press(button);
}

async function edit(view: View, value: string): Promise<void> {
  await view.press('Edit');
  await view.tab.locator('dialog .cm-focused').waitFor();
  await view.fill('Value', value);
}

async function draftAs(token: string, key: string): Promise<View> {
  await admin().put(key, 'classified');
  const view = await openWith(token, `keys?key=${key}`);
  await edit(view, 'classified draft');
  return view;
}

/** Saves a value over a key that had an hour to live, in a page that seems half an hour old. */
async function saveLate(key: string, buffer: Buffer): Promise<number | undefined> {
  await admin().put(key, 'old', { ttlMs: HOUR_MS });
  const view = await openWith(ADMIN, `keys?key=${key}`);
  await view.sees('3 B of text');
  await view.tab.clock.setFixedTime(Date.now() + HOUR_MS / 2);
  await view.press('Edit');
  await view.tab.getByRole('radio', { name: 'File' }).check();
  const file = { name: 'a', mimeType: 'text/plain', buffer };
  await view.tab.locator('[type=file]').setInputFiles(file);
  await view.sees('The time at which the key expires stays the same.');
  const leftMs = (await admin().get(key))?.ttlMs;
  await view.press('Save');
  await view.sees('was saved in revision');
  expect((await admin().get(key))?.bytes.length).toBe(buffer.length);
  return leftMs;
}

describe.skipIf(!hasBrowser)('an edit', () => {
  test('leaves the expiry as it is, however long the page was open', async () => {
    const leftMs = await saveLate('timed/small', Buffer.from('new'));
    const { ttlMs = 0 } = (await admin().get('timed/small')) ?? {};
    expect(ttlMs).toBeLessThanOrEqual(leftMs ?? 0);
    expect(ttlMs).toBeGreaterThan(0.9 * HOUR_MS);
  });

  test('sends what is left of the TTL with a value too large for a transaction', async () => {
    await saveLate('timed/large', Buffer.alloc(3_500_000));
    const { ttlMs = 0 } = (await admin().get('timed/large')) ?? {};
    expect(ttlMs / HOUR_MS).toBeCloseTo(0.5, 1);
  });

  test('keeps the TTL, the content type and the lease of the other writer', async () => {
    const store = admin();
    await store.put('both/a', 'old');
    const view = await openWith(await tokenFor('ada', 'both/'), 'keys?key=both/a');
    await edit(view, 'mine');
    await store.put('both/a', 'theirs', { ttlMs: HOUR_MS, contentType: 'text/csv' });
    await view.press('Save');
    await view.sees(/Time to live: .* left \(stays as it is\)/);
    await view.shoot('conflict-with-ttl');
    await view.press('Overwrite with your value');
    await view.sees('was saved in revision');
    expect(await store.get('both/a')).toMatchObject({
      text: 'mine',
      contentType: 'text/csv',
      ttlMs: expect.any(Number),
    });

    const own = await openWith(ADMIN, 'keys?key=both/a');
    await using lease = await store.lease({ ttlMs: HOUR_MS });
    await edit(own, 'again');
    await store.put('both/a', 'leased', { lease: lease.id });
    await own.press('Save');
    await own.sees(`until lease ${lease.id} ends (stays as it is)`);
    await own.press('Overwrite with your value');
    await own.sees('was saved in revision');
    expect(await store.get('both/a')).toMatchObject({ text: 'again', lease: lease.id });
  });

  test('of only the TTL keeps the value of the other writer, and shows what it changes', async () => {
    const store = admin();
    await store.put('both/b', 'old', { ttlMs: HOUR_MS });
    const view = await openWith(ADMIN, 'keys?key=both/b');
    await view.press('Edit');
    await view.fill('Time to live', '');
    await store.put('both/b', 'theirs', { ttlMs: HOUR_MS });
    await view.press('Save');
    await view.sees(/left → does not expire/);
    await view.press('Overwrite with your value');
    await view.sees('was saved in revision');
    const item = await store.get('both/b');
    expect([item?.text, item?.ttlMs]).toEqual(['theirs', undefined]);
  });

  test('does not make a key permanent that has expired meanwhile', async () => {
    const store = admin();
    await store.put('both/c', 'old', { ttlMs: HOUR_MS });
    const view = await openWith(ADMIN, 'keys?key=both/c');
    await edit(view, 'mine');
    await store.delete('both/c');
    await view.tab.clock.setFixedTime(Date.now() + 2 * HOUR_MS);
    await view.press('Save');
    await view.sees('the key was deleted meanwhile');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get('both/c'))?.ttlMs).toBeGreaterThan(HOUR_MS / 2);
  });

  test('asks before Cancel discards the text of a conflict, on a phone', async () => {
    await admin().put('both/d', 'old');
    const view = await openWith(ADMIN, 'keys?key=both/d', PHONE);
    await view.press('编辑');
    await view.tab.locator('dialog .cm-focused').waitFor();
    await view.tab.keyboard.type('mine, not ');
    await admin().put('both/d', 'theirs', { ttlMs: HOUR_MS });
    await view.press('保存');
    await view.sees('保存后不变');
    await view.press('取消');
    await view.sees('放弃后无法找回');
    await view.shoot('discard');
    expect(await view.faults()).toEqual([]);
    await pressAll(view, '返回', '仍然覆盖');
    await view.sees('已保存');
    expect((await admin().get('both/d'))?.text).toBe('mine, not old');
  });
});

describe.skipIf(!hasBrowser)('the delete of a folder', () => {
  test('spares a value that changed meanwhile, unless the user says otherwise', async () => {
    const store = admin();
    await store.put('busy/a', '1');
    const view = await openWith(await tokenFor('cleaner', 'busy/'), 'keys?prefix=busy/');
    await view.press('Delete the folder');
    await view.sees('This deletes 1 key');
    await store.put('busy/a', '2');
    await view.press('Delete 1 key');
    await view.sees('Nothing was deleted');
    expect((await store.get('busy/a'))?.text).toBe('2');
    await view.tab.getByRole('checkbox', { name: 'Delete even keys' }).check();
    await view.shoot('folder-changed');
    await store.put('busy/a', '3');
    await view.press('Delete 1 key');
    await view.sees('Deleted 1 key');
  });
});

describe.skipIf(!hasBrowser)('the next person in a tab', () => {
  test.each(['forgotten', 'changed'])('finds nothing of a token that was %s', async (how) => {
    const [first, second] = [await tokenFor(`hr-${how}`, 'hr/'), await tokenFor(how, 'shop/')];
    const view = await draftAs(first, 'hr/classified');
    await view.press('Close');
    await view.go('keys');
    await view.press('New key');
    await view.fill('Key', `hr/classified-${how}`);
    await view.press('Save');
    await view.sees('was saved in revision');
    await view.fill('Search names', 'classified');
    await view.press(`Token: hr-${how}`);
    await view.sees('This tab has unsaved work.');
    await view.shoot('token-with-draft');
    if (how === 'forgotten') await pressAll(view, 'Forget the token', 'Enter a token');
    await enter(view, second);
    await view.sees('There are no such keys.');
    const traces = await view.tab.evaluate(
      `JSON.stringify([location.href, document.body.innerHTML, sessionStorage, localStorage,
        [...document.querySelectorAll('input')].map(({ value }) => value)])`,
    );
    expect(traces).not.toContain('classified');
  });

  test('does not send the write that was waiting for a token', async () => {
    const view = await draftAs(await tokenFor('leaver', 'hr/'), 'hr/waiting');
    await admin().auth.tokenDelete('leaver');
    await view.press('Save');
    await view.sees('has been removed or renewed');
    await enter(view, ADMIN);
    await edit(view, 'next');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect(await admin().get('hr/waiting')).toMatchObject({ text: 'next', version: 2 });
  });

  test('is the same person if the token was only renewed, and keeps the draft', async () => {
    const view = await draftAs(await tokenFor('stayer', 'hr/'), 'hr/renewed');
    const { token } = await admin().auth.tokenRenew('stayer');
    await view.press('Save');
    await enter(view, token);
    await view.sees('was saved in revision');
    expect((await admin().get('hr/renewed'))?.text).toBe('classified draft');
  });
});

describe.skipIf(!hasBrowser)('unsaved work', () => {
  test('is guarded against Back, a reload and a link, until the user agrees', async () => {
    const view = await openWith(ADMIN, 'locks');
    const { tab } = view;
    await view.go('tokens');
    await view.press('New token');
    await view.fill('Name', 'guarded');
    await tab.getByPlaceholder('Prefix').fill('shop/');
    await tab.locator('dialog [type=submit]').click();
    const secret = await tab.locator('.notice:focus code').innerText();
    for (const answer of ['Stay', 'Close']) {
      await tab.goBack();
      await view.sees('Leave this screen?');
      await view.press(answer);
      await tab.waitForURL(/#\/tokens$/);
      await view.sees(secret);
    }
    const asked = tab.waitForEvent('dialog');
    await tab.evaluate('setTimeout(() => location.reload())');
    await (await asked).dismiss();
    await tab.getByRole('link', { name: 'Keys', exact: true }).click();
    await view.sees('Leave this screen?');
    await view.shoot('leave');
    expect(await view.faults()).toEqual([]);
    await view.press('Stay');
    await tab.goBack();
    await view.sees('Leave this screen?');
    await view.press('Leave this screen');
    await tab.getByRole('heading', { name: 'Locks and leases' }).waitFor();
  });
});

describe.skipIf(!hasBrowser)('a colleague reads in the history why', () => {
  test('a key was created, saved, restored and deleted, and a folder deleted and put back', async () => {
    const view = await openWith(await tokenFor('writer', 'why/'), 'keys?prefix=why/');
    const reasons: string[] = [];
    async function explain(reason: string, button: string, outcome: string): Promise<void> {
      reasons.unshift(reason);
      await view.fill(NOTE, reason);
      await view.shoot(`note-${reasons.length}`);
      await view.press(button);
      await view.tab.locator('dialog').waitFor({ state: 'detached' });
      await view.sees(outcome);
    }
    await view.press('New key');
    await view.fill('Key', 'why/a');
    await view.fill('Time to live', '1h');
    await explain('for the launch', 'Save', 'was saved in revision');
    await view.press('Delete the folder');
    await explain('活动结束', 'Delete 1 key', 'Deleted 1 key');
    await view.press('Undo');
    await explain('too early', 'Set back 1 key', 'is undone');
    expect(await view.tab.getByText('Deleted 1 key').count()).toBe(0);
    await view.go('keys?key=why/a');
    await edit(view, 'second');
    await explain('new price', 'Save', 'was saved in revision');
    await view.tab.locator('summary', { hasText: 'second' }).waitFor();
    await view.tab.locator('summary').last().click();
    await view.press('Restore this version');
    await explain('wrong price', 'Restore', 'was saved in revision');
    await view.tab.locator('.keys-history li', { hasText: 'wrong price' }).waitFor();
    await view.press('Delete');
    await view.fill(NOTE, 'x'.repeat(MAX_NOTE_BYTES + 1));
    await view.sees(`Shorten it to at most ${MAX_NOTE_BYTES}.`);
    await explain('x'.repeat(MAX_NOTE_BYTES), 'Delete the key', 'was deleted');
    await view.press('Undo');
    await explain('still needed', 'Set back 1 key', 'is undone');
    expect(await view.tab.getByText('was deleted').count()).toBe(0);

    const colleague = await openWith(await tokenFor('reader', 'why/'), 'keys?prefix=why/&history');
    await colleague.sees('still needed');
    expect(await colleague.tab.locator('.keys-origin').allInnerTexts()).toEqual(
      reasons.map((reason) => expect.stringMatching(new RegExp(`writer.*${reason}`, 's'))),
    );
    await colleague.shoot('notes');
    expect(await colleague.faults()).toEqual([]);
  });

  test('a lease was created', async () => {
    const view = await openWith(ADMIN, 'locks');
    await view.press('New lease');
    await view.fill(NOTE, 'for the night shift');
    await view.press('Create a lease');
    await view.sees('was created');
    const colleague = await openWith(ADMIN, 'log');
    await colleague.sees('for the night shift');
    expect([await view.faults(), await colleague.faults()]).toEqual([[], []]);
  });

  test('a lock was taken', async () => {
    const view = await openWith(ADMIN, 'locks?lock=maintenance');
    await view.press('Acquire');
    await view.fill(NOTE, 'disks are swapped');
    await view.press('Acquire maintenance');
    await expect.poll(() => cluster.replica(1).wholeLog()).toContain('disks are swapped');
  });

  test('a lease was ended, and a lock released', async () => {
    const store = admin();
    const lock = await store.lock('stuck', { ttlMs: HOUR_MS });
    const { id } = await store.leases.grant('1h');
    await store.put('held/lock', '', { lease: lock.lease });
    await store.put('held/lease', '', { lease: id });
    const view = await openWith(ADMIN, 'locks?lock=stuck');
    await view.press('Release');
    await view.fill(NOTE, 'the worker hangs');
    await view.press('Release stuck');
    await view.sees('was released');
    await view.go(`locks?lease=${id}`);
    // The list of all leases stays until this one has been read.
    await view.sees('All leases');
    await view.tab.locator('tbody tr').nth(1).waitFor({ state: 'detached' });
    await view.press('End');
    await view.fill(NOTE, 'the host is gone');
    await view.press(`End lease ${id}`);
    await view.sees('has ended');
    const colleague = await openWith(await tokenFor('owner', 'held/'), 'keys?prefix=held/&history');
    await colleague.sees('the host is gone');
    expect(await colleague.tab.locator('main').innerText()).toContain('the worker hangs');
  });
});

describe.skipIf(!hasBrowser)('a likely slip is pointed out', () => {
  test('in the name of a new key', async () => {
    const view = await openWith(ADMIN, 'keys?prefix=slip/');
    await pressAll(view, 'New key', 'Save');
    await view.sees('the name ends in “/”');
    await view.shoot('odd-name');
    await view.fill('Key', 'slip/a ');
    await view.press('Save');
    await view.sees('the name begins or ends with a space');
    expect((await admin().kv.count({ prefix: 'slip/' })).count).toBe(0);
    await view.press('Save under this name anyway');
    await view.sees('was saved in revision');
    expect(await admin().get('slip/a ')).toBeDefined();
  });

  test('in a search for keys, locks or quotas', async () => {
    await admin().put('spaced/tea', '');
    await admin().locks.acquire('tea', '1h');
    const view = await openWith(ADMIN, 'keys?prefix=spaced/', { width: 320 });
    await view.fill('Search names', 'tea ');
    await view.sees('begins or ends with a space');
    await view.shoot('stray-space');
    await view.press('Remove the space');
    await view.tab.locator('.keys-list mark', { hasText: 'tea' }).waitFor();
    await view.go('locks?lock=tea+');
    await view.press('Remove the space');
    await view.tab.getByRole('heading', { name: 'tea held' }).waitFor();
    expect(await view.tab.getByText('ends with a space').count()).toBe(0);
    await view.go('quotas');
    await view.tab.locator('[inputmode=search]').fill('shop/ ');
    await view.sees('ends with a space');
  });
});
