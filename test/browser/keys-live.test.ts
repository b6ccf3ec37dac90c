/** A folder's live list, its history, and undo. */
/* oxlint-disable no-thenable -- the name is the API's */
import { describe, expect, test } from 'vitest';
import { hasBrowser, sharedPage, type View, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage({ settings: { timing: { historyMs: 7_200_000 } } });

async function putAll(keys: readonly string[], value: string): Promise<number> {
  const then = keys.map((key) => ({ op: 'put', key, value }));
  return (await storeOf(page()).kv.txn(JSON.stringify({ then }))).revision;
}

async function valuesOf(prefix: string): Promise<string[]> {
  return (await storeOf(page()).kv.range({ prefix })).items.map(({ value }) => value);
}

function seesRow({ tab }: View, name: RegExp): Promise<void> {
  return tab.getByRole('row', { name }).first().waitFor();
}

async function changesOf(view: View, revision: number): Promise<string[]> {
  const row = view.tab.getByRole('row', { name: `Undo revision ${revision}` });
  await row.waitFor();
  const texts = await row.getByRole('listitem').allInnerTexts();
  return texts.map((text) => text.replaceAll(/\s+/g, ' ').trim());
}

async function openUndo(prefix: string, revision: number): Promise<View> {
  const view = await page().open(`keys?prefix=${prefix}&history=1`);
  await view.press(`Undo revision ${revision}`);
  return view;
}

describe.skipIf(!hasBrowser)('the list of a folder', () => {
  test('shows short names, previews, sizes, TTLs and times, and follows changes', async () => {
    const store = storeOf(page());
    await store.put('größe/colour', 'blue', { ttlMs: 7_000_000 });
    await putAll(['größe/', 'größe/sub/a'], '');
    const view = await page().open('keys?prefix=größe/');
    await seesRow(view, /^colour blue 4 B 1 h \d+ min .*\d\d:\d\d:\d\d$/);
    await seesRow(view, /^\(the folder’s own key\) empty 0 B/);
    await seesRow(view, /^sub\/ 1 key$/);
    await store.delete('größe/colour');
    await putAll(['größe/new', 'größe/sub/b'], 'x');
    await seesRow(view, /^new x 1 B/);
    await seesRow(view, /^sub\/ 2 keys$/);
    expect(await view.tab.getByText('colour').count()).toBe(0);
    await view.fill('Search names', 'sub/b');
    await seesRow(view, /^größe\/ ?sub\/b x 1 B/);
  });

  test('downloads no large value, and is not read again for changes elsewhere', async () => {
    const store = storeOf(page());
    await store.put('large/a', 'a'.repeat(2 ** 20));
    const view = await page().open('keys?prefix=large/');
    await seesRow(view, /^a a+ … 1 MiB/);
    const urls: string[] = [];
    view.tab.on('request', (request) => urls.push(request.url()));
    const { revision } = await store.put('elsewhere', '');
    await view.tab.waitForResponse(new RegExp(`since=${revision}&`));
    expect(urls.filter((url) => /preview|watch/.test(url))).toEqual([]);
    const reread = view.tab.waitForResponse(/preview/);
    await store.put('large/a', 'b'.repeat(2 ** 20));
    expect((await (await reread).body()).length).toBeLessThan(1_000);
    await seesRow(view, /^a b+ … 1 MiB/);
  });

  test('catches up after a pause, even if the history of the change is gone', async () => {
    await putAll(['paused/a'], 'old');
    const view = await page().open('keys?prefix=paused/');
    await seesRow(view, /^a old/);
    await view.press('Live');
    await putAll(['paused/a'], 'new');
    await storeOf(page()).compact(await putAll(['elsewhere'], ''));
    expect(await view.tab.locator('.keys-preview').innerText()).toBe('old');
    await view.press('Live');
    await seesRow(view, /^a new/);
  });
});

describe.skipIf(!hasBrowser)('the history', () => {
  test('of a key has times, and says what is really kept', async () => {
    const store = storeOf(page());
    const first = await putAll(['dated'], 'one');
    const revision = await putAll(['dated'], 'two');
    await store.compact(first);
    const view = await page().open('keys?key=dated');
    await view.sees(/The history goes back to .*\d\d:\d\d:\d\d/);
    await view.sees(`up to revision ${first} are no longer kept. This replica keeps up to 2 h`);
    const shown = await view.tab.locator('.keys-history time').first().getAttribute('datetime');
    expect(shown).toBe((await store.kv.moment({ revision })).time);
  });

  test('of a folder has pages, follows changes, and reads past an empty page', async () => {
    for (let at = 0; at < 21; at += 1) await putAll([`paged/k${at}`], '');
    const view = await page().open('keys?prefix=paged/');
    await view.tab.getByRole('link', { name: 'History' }).click();
    await seesRow(view, /\d\d:\d\d:\d\d created k20/);
    await storeOf(page()).kv.deleteRange({ prefix: 'paged/' });
    await seesRow(view, /deleted k0 .* k1 .* k10 /);
    await view.sees('Showing 3 of 21 deleted.');
    await view.press('Next page');
    await seesRow(view, /created k0 /);
    await view.tab.route(/changes(?!.*(cursor|since))/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: { ...(await response.json()), items: [] } });
    });
    await view.tab.reload();
    await seesRow(view, /created k0 /);
    expect(await view.tab.locator('.keys-changes a').allInnerTexts()).toEqual(['k1', 'k0']);
  });
});

describe.skipIf(!hasBrowser)('the changes in the history of a folder', () => {
  test('say which key was which, with its value before and after, as text', async () => {
    const store = storeOf(page());
    await putAll(['which/a', 'which/b', 'which/bb'], 'old');
    const then = [
      { op: 'put', key: 'which/a', value: '<img src=x>' },
      { op: 'delete', key: 'which/b' },
      { op: 'put', key: 'which/c', value: '' },
    ];
    const { revision } = await store.kv.txn(JSON.stringify({ then }));
    const view = await page().open('keys?prefix=which/&history=1');
    expect(await changesOf(view, revision)).toEqual([
      'changed a Before old After <img src=x>',
      'deleted b Before old',
      'created c After empty',
    ]);
    const urls: string[] = [];
    view.tab.on('request', (request) => urls.push(request.url()));
    await store.put('which/short', 'brief', { ttlMs: 1 });
    await seesRow(view, /expired short .*brief/);
    expect(urls.filter((url) => /preview/.test(url) && !/short/.test(url))).toEqual([]);
  });

  test('show the start of huge and binary values, and download them only to compare', async () => {
    const store = storeOf(page());
    const start = 'line\n'.repeat(60_000);
    await store.put('long/text', `${start}first end`);
    const text = await store.put('long/text', `${start}second end`);
    const binary = await store.put(Buffer.from('long/\xff', 'latin1'), Uint8Array.of(0, 0xfe));
    const view = await page().open('keys?prefix=long/&history=1');
    expect(await changesOf(view, binary.revision)).toEqual([
      String.raw`created \xff After 00 fe binary, 2 B Compare in full`,
    ]);
    expect((await changesOf(view, text.revision))[0]).toMatch(
      /^changed text .*… 293 KiB After .*same start/,
    );
    const largest = await view.tab.evaluate(`Math.max(...performance.getEntriesByType('resource')
      .filter(({ name }) => name.includes('/v1/')).map(({ decodedBodySize }) => decodedBodySize))`);
    expect(largest).toBeLessThan(20_000);
    await view.tab.getByText('Compare in full').nth(1).click();
    expect(await view.tab.locator('.keys-diff ins').innerText()).toBe('second end');
    await view.tab.getByText('Compare in full').first().click();
    await view.sees(/0000 +00 fe/);
    await view.shoot('changes-compared');
    expect(await view.faults()).toEqual([]);
  });

  test('show the part of a long value that differs, and a trailing newline', async () => {
    const start = 'line\n'.repeat(2_000);
    await putAll(['part/a'], `${start}port: 80`);
    const changed = await putAll(['part/a'], `${start}port: 443`);
    const ended = await putAll(['part/a'], `${start}port: 443\n`);
    const same = await putAll(['part/a'], `${start}port: 443\n`);
    const view = await page().open('keys?prefix=part/&history=1');
    expect((await changesOf(view, changed))[0]).toMatch(/Before … .*↵port: 80 .*After … .*: 443 /);
    expect((await changesOf(view, ended))[0]).toMatch(/port: 443 .*After .*port: 443↵ /);
    expect((await changesOf(view, same))[0]).toContain('(same value)');
    const marks = view.tab.locator('.keys-excerpt mark');
    expect(await marks.allInnerTexts()).toEqual(['↵', '80', '443']);
    await view.go('keys?key=part/a');
    await view.sees(/Revision \d+ … .*port: 80$/);
    expect(await marks.allInnerTexts()).toEqual(['↵', '443']);
  });

  test.each(['', 'lots/'])('list a large revision part by part, in “%s”', async (prefix) => {
    const keys = Array.from({ length: 130 }, (_, at) => `lots/${100 + at}`);
    await putAll(keys, 'was');
    const { revision } = await storeOf(page()).kv.deleteRange({ prefix: 'lots/' });
    await putAll(['lots/later'], '');
    const view = await page().open(`keys?prefix=${prefix}&history=1`);
    const row = view.tab.getByRole('row', { name: `Undo revision ${revision}` });
    for (const shown of [100, 130]) {
      await row.getByRole('button', { name: 'Show more' }).click();
      await row.getByText(`Showing ${shown} of 130 deleted.`).waitFor();
    }
    expect(await changesOf(view, revision)).toEqual(
      keys.map((key) => `deleted ${key.slice(prefix.length)} Before was`),
    );
    await storeOf(page()).delete('lots/later');
  });

  test('say that a value has left the history while the page was read', async () => {
    await putAll(['gone/a'], 'old');
    const revision = await putAll(['gone/a'], 'new');
    const view = await page().open('backup');
    await view.tab.route(/changes(?!.*since)/, async (route) => {
      const response = await route.fetch();
      await storeOf(page()).compact(revision);
      await route.fulfill({ response });
    });
    await view.go('keys?prefix=gone/&history=1');
    expect(await changesOf(view, revision)).toEqual([
      'written a Before no longer in the history After new',
    ]);
  });

  test('can be undone even if their values cannot be read', async () => {
    const revision = await putAll(['unread/a'], 'new');
    const view = await page().open('backup');
    const json = { code: 'internal', detail: 'no luck', outcome: 'not_applied', retryable: false };
    await view.tab.route(/preview/, (route) => route.fulfill({ status: 500, json }));
    await view.go('keys?prefix=unread/&history=1');
    await view.sees('No luck.');
    expect((await changesOf(view, revision))[0]).toMatch(/^written a Before not read yet/);
    await view.press('Live');
    await view.tab.unrouteAll();
    await view.press('Read the remaining values');
    await seesRow(view, /created a .*new/);
  });
});

describe.skipIf(!hasBrowser)('undo', () => {
  test('sets back the whole transaction, also outside the folder', async () => {
    await putAll(['whole/in/user', 'whole/password'], 'old');
    const revision = await putAll(['whole/in/user', 'whole/in/new', 'whole/password'], 'new');
    const view = await openUndo('whole/in/', revision);
    await view.sees('This includes 1 key outside this folder');
    await view.press('Set back 3 keys');
    await view.sees('is undone. Restored 2 keys. Deleted 1 key.');
    expect(await valuesOf('whole/')).toEqual(['old', 'old']);
  });

  test('works at a full quota, and leaves a released etcd lock free', async () => {
    const store = storeOf(page());
    const { id: lease } = await store.leases.grant('1h');
    await store.kv.put(`full/a/${Number(lease).toString(16)}`, new Uint8Array(), { lease });
    await putAll(
      Array.from({ length: 300 }, (_, at) => `full/a/key${at}`),
      'old',
    );
    await store.quotas.set('full/', { maxKeys: 600, maxBytes: null });
    const puts = Array.from({ length: 600 }, (_, at) => ({
      op: 'put',
      key: `full/z/${at}`,
      value: '',
    }));
    const actions = [{ op: 'deletePrefix', prefix: 'full/a/' }, ...puts];
    const { revision } = await store.kv.txn(`{"then":${JSON.stringify(actions)}}`);
    const view = await openUndo('full/', revision);
    await view.sees('etcd lock or election, which its owner must take again');
    await view.press('Set back 900 keys');
    await view.sees('Restored 300 keys. Deleted 600 keys. Left 1 key alone.');
    expect((await store.kv.count({ prefix: 'full/' })).count).toBe(300);
    await store.quotas.delete('full/');
  });

  test('asks again if a key changes after the preview, and leaves that key alone', async () => {
    await putAll(['late/a', 'late/b'], 'old');
    const view = await openUndo('late/', await putAll(['late/a', 'late/b'], 'new'));
    await view.sees('Set back 2 keys');
    await putAll(['late/b'], 'later');
    await view.press('Set back 2 keys');
    await view.sees('Only a part of the revision can be undone');
    expect(await valuesOf('late/')).toEqual(['new', 'later']);
    await view.press('Set back 1 key');
    await view.sees('is incomplete. Restored 1 key. Left 1 key alone.');
    expect(await valuesOf('late/')).toEqual(['old', 'later']);
  });

  test('neither takes a key from a live lease, nor revives that of an ended one', async () => {
    const store = storeOf(page());
    const { id: lease } = await store.leases.grant('10m');
    const view = await openUndo('held/', (await store.put('held/lock', '', { lease })).revision);
    await view.sees('a live lease holds it');
    await view.sees('Nothing can be set back.');
    expect(await view.tab.getByRole('button', { name: 'Set back' }).count()).toBe(0);
    await view.press('Cancel');
    await view.press(`Undo revision ${(await store.leases.revoke(lease)).revision}`);
    await view.sees('its lease or TTL has ended');
    await view.sees('Nothing can be set back.');
  });

  test('warns if it is not atomic, says how far it got, and can be continued', async () => {
    const revision = await putAll(
      Array.from({ length: 5002 }, (_, at) => `steps/${at}`),
      '',
    );
    const view = await openUndo('steps/', revision);
    await view.sees('clients see 2 separate transactions');
    let sent = 0;
    const json = { code: 'disk_full', detail: 'no room', outcome: 'not_applied', retryable: false };
    await view.tab.route(/v1\/txn/, (route) =>
      (sent += 1) === 2 ? route.fulfill({ status: 507, json }) : route.continue(),
    );
    await view.press('Set back 5,002 keys');
    await view.sees('is incomplete. Deleted 5,000 keys.');
    await view.sees('No room.');
    await view.press(`Undo revision ${revision}`);
    await view.press('Set back 2 keys');
    await view.sees('is undone');
    expect(await valuesOf('steps/')).toEqual([]);
  });

  test('can be reached and used on a phone', async () => {
    const store = storeOf(page());
    const folder = 'shop/phone/';
    const at = (name: string): string => folder + name;
    const { id: lease } = await store.leases.grant('10m');
    await store.putJson(at('config'), {
      currency: 'EUR',
      retries: 3,
      hosts: ['10.0.0.7', '10.0.0.8'],
      debug: false,
    });
    await store.put(at('banner'), '春季促销 Spring sale', { ttlMs: 7_000_000 });
    await store.put(at('leader'), 'worker-2', { lease });
    await store.put(at('logo.png'), new Uint8Array(48_000).fill(0x89));
    await putAll([at('a-rather-long-name-'.repeat(3))], '');
    await putAll(['db/host', 'db/standby', 'old/a', 'old/b'].map(at), '10.0.0.7');
    await store.kv.deleteRange({ prefix: at('old/') });
    await putAll([at('db/host'), at('db/standby'), `dns/${folder}db`], '10.0.0.9');
    await putAll([at('db/standby')], '10.0.0.4');
    const view = await page().open(`keys?prefix=${folder}`, PHONE);
    const { tab } = view;
    async function inspect(name: string, shown: string): Promise<void> {
      await tab.locator(shown).first().waitFor();
      await view.shoot(name);
      expect([name, ...(await view.faults())]).toEqual([name]);
    }

    await inspect('keys-list', '.keys-folder > .badge');
    await tab.locator('.keys-tabs a').last().click();
    await inspect('keys-folder-history', '.keys-changes');
    await tab.locator('.keys-changes .number button').nth(1).click();
    await inspect('keys-undo', '.keys-plan');
    await tab.locator('dialog .dangerous').click();
    await inspect('keys-undone', '.notice .keys-plan');
    await view.go(`keys?key=${at('db/host')}`);
    await inspect('keys-key-history', '.keys-history time');
  });
});
