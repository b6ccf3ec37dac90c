/** The editor of values: JSON, drafts, and the history with its diffs. */
import { describe, expect, test } from 'vitest';
import type { PutOptions } from '../../src/client/client.ts';
import { BOOLEAN_TYPE } from '../../src/kv/literal-types.ts';
import { submitUnconfirmed } from './support/lost-response.ts';
import { hasBrowser, sharedPage, type View, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage();

const JSON_TYPE = { contentType: 'application/json' };

async function edit(key: string): Promise<View> {
  const view = await page().open(`keys?key=${key}`);
  await view.press('Edit');
  await view.tab.locator('dialog .cm-focused').waitFor();
  return view;
}

function changedLines({ tab }: View, within: string): Promise<string[]> {
  return tab.locator(`${within} :is(del, ins)`).allTextContents();
}

describe.skipIf(!hasBrowser)('the editor', () => {
  test('is loaded only when it is needed, and the value can be edited without it', async () => {
    const store = storeOf(page());
    await store.put('plain', 'one');
    const view = await page().open('keys?key=plain');
    await view.sees('3 B of text');
    await view.tab.route('**/ui/*.js', (route) => route.abort());
    await Promise.all([view.tab.waitForEvent('requestfailed'), view.press('Edit')]);
    await view.tab.locator('textarea').fill('two');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get('plain'))?.text).toBe('two');
  });

  test.each(['Escape', 'Control+Enter'])(
    'finds an unconfirmed save applied after %s',
    async (press) => {
      const [store, key] = [storeOf(page()), `unconfirmed-${press.length}`];
      await store.put(key, 'one');
      const view = await edit(key);
      await view.fill('Value', 'two');
      await view.fill('Time to live', '1h');
      await submitUnconfirmed(view);
      await view.tab.keyboard.press(press);
      await view.sees('was saved in revision');
      expect(await view.tab.getByText('Your draft').count()).toBe(0);
      expect(await store.get(key)).toMatchObject({ text: 'two', version: 2 });
    },
  );

  test.each([
    ['type', { contentType: 'text/html' }],
    ['lifetime', { ttlMs: 3_600_000 }],
  ] as const)('reports a conflict if only the %s differs', async (key, options) => {
    const store = storeOf(page());
    await store.put(key, 'one');
    const view = await edit(key);
    view.expectFailures(412);
    await view.fill('Value', 'two');
    await store.put(key, 'two', options);
    await view.press('Save');
    await view.sees('Nothing was saved');
    expect((await store.get(key))?.version).toBe(2);
  });

  test('saves a value under the longest key', async () => {
    const [store, key] = [storeOf(page()), '键'.repeat(512)];
    await store.put(key, 'one');
    const view = await edit(key);
    await view.fill('Value', 'two');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get(key))?.text).toBe('two');
  });

  test('says where JSON is broken, and saves it only as text and on purpose', async () => {
    const store = storeOf(page());
    await store.put('broken', '{}', JSON_TYPE);
    const view = await edit('broken');
    const text = '{\n"a": 1\n"b": 2}';
    await view.fill('Value', text);
    await view.sees('Broken JSON in line 3, column 1: expected a comma or }.');
    await view.press('Save');
    await view.sees('Nothing was saved: the value is not valid JSON.');
    // The cursor is at the error.
    await view.tab.keyboard.type(',');
    await view.sees('valid JSON');
    await view.tab.keyboard.press('Backspace');
    await view.tab.keyboard.press('Control+Enter');
    await view.tab.getByRole('checkbox', { name: 'Save it as text' }).check();
    expect((await store.get('broken'))?.version).toBe(1);
    await view.press('Save');
    await view.sees('was saved in revision');
    expect(await store.get('broken')).toMatchObject({
      text,
      contentType: 'text/plain; charset=utf-8',
    });
  });

  test('keeps a boolean one, and makes it a string only on purpose', async () => {
    const store = storeOf(page());
    await store.put('flag', 'true', { contentType: BOOLEAN_TYPE });
    const first = await edit('flag');
    await first.fill('Value', 'False');
    await first.press('Save');
    await first.sees('was saved in revision');
    expect(await store.get('flag')).toMatchObject({ text: 'False', contentType: BOOLEAN_TYPE });
    const view = await edit('flag');
    await view.fill('Value', '"false"');
    await view.press('Save');
    await view.sees('Nothing was saved');
    await view.tab.getByRole('checkbox', { name: 'Save it as text' }).check();
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get('flag'))?.contentType).toBe('text/plain; charset=utf-8');
  });

  test('saves with Ctrl+Enter from outside the value too', async () => {
    const store = storeOf(page());
    await store.put('shortcut', '{}', JSON_TYPE);
    const view = await edit('shortcut');
    await view.fill('Value', '{"a":1}');
    await view.tab.getByRole('button', { name: 'Cancel' }).focus();
    await view.tab.keyboard.press('Control+Enter');
    await view.sees('was saved in revision');
    expect(await store.get('shortcut')).toMatchObject({ text: '{"a":1}', version: 2 });
  });

  test('checks a file of JSON, and gives a new key of JSON its content type', async () => {
    const view = await page().open('keys');
    await view.press('New key');
    await view.fill('Key', 'typed');
    await view.fill('Value', '{"a":1}');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await storeOf(page()).get('typed'))?.contentType).toBe('application/json');
    await view.press('New key');
    await view.fill('Key', 'from-file');
    await view.tab.getByRole('radio', { name: 'File' }).check();
    const file = { name: 'a.json', mimeType: 'application/json', buffer: Buffer.from('[1,]') };
    await view.tab.locator('[type=file]').setInputFiles(file);
    await view.sees('Broken JSON in line 1, column 4');
    await view.press('Save');
    await view.sees('Nothing was saved');
  });

  test('colours and formats JSON, and changes nothing but its spaces', async () => {
    const store = storeOf(page());
    await store.put('exact', '\ufeff{"2":12345678901234567890,"1":"\\u00e9","1":1.0}\r\n');
    const view = await edit('exact');
    await view.tab
      .locator('dialog .cm-line span')
      .getByText('12345678901234567890', { exact: true })
      .waitFor();
    await view.sees('valid JSON · CRLF · BOM');
    await view.press('Format JSON');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get('exact'))?.text).toBe(
      '\ufeff{\r\n  "2": 12345678901234567890,\r\n  "1": "\\u00e9",\r\n  "1": 1.0\r\n}\r\n',
    );
  });

  test('keeps a draft through Escape, a click outside, other views and a reload', async () => {
    const store = storeOf(page());
    await store.put('draft', 'old');
    const view = await edit('draft');
    const { tab } = view;
    await tab.keyboard.type('not ');
    await tab.mouse.click(2, 2);
    expect(await tab.locator('dialog[open]').count()).toBe(1);
    await tab.keyboard.press('Escape');
    await tab.keyboard.press('Escape');
    await view.sees('Your draft of draft is not saved.');
    await view.press('Edit');
    await view.sees('not old');
    await view.go('locks');
    const asked = tab.waitForEvent('dialog');
    await tab.evaluate('setTimeout(() => location.reload())');
    expect((await asked).type()).toBe('beforeunload');
    await (await asked).dismiss();
    await store.put('draft', 'theirs');
    await view.go('keys');
    await view.press('Continue editing');
    await view.press('Save');
    await view.sees('a value that you have not seen');
    await view.press('Overwrite with your value');
    await view.sees('was saved in revision');
    expect((await store.get('draft'))?.text).toBe('not old');
    expect(await tab.getByText('Your draft').count()).toBe(0);
  });

  test('has no draft without a change, or after it was discarded', async () => {
    await storeOf(page()).put('kept', 'old');
    const view = await edit('kept');
    for (const [typed, ...buttons] of [
      ['', 'Close'],
      ['x', 'Cancel', 'Discard your changes'],
      ['x', 'Close', 'Discard the draft'],
    ]) {
      await view.fill('Value', `old${typed}`);
      for (const button of buttons) await view.press(button);
      await view.tab.locator('dialog').waitFor({ state: 'detached' });
      expect(await view.tab.getByText('Your draft').count()).toBe(0);
      await view.press('Edit');
      await view.tab.locator('dialog .cm-content').getByText('old', { exact: true }).waitFor();
    }
  });
});

describe.skipIf(!hasBrowser)('the history', () => {
  test('shows what a revision changed, also at the end of a page and of what is kept', async () => {
    const store = storeOf(page());
    const revisions = [];
    for (let at = 0; at < 12; at += 1)
      revisions.push((await store.putJson('steps', { name: 'x', at })).revision);
    await store.compact(revisions[1] ?? 0);
    const view = await page().open('keys?key=steps');
    await view.tab.locator('summary', { hasText: '"at":2}' }).click();
    await view.sees('Both are shown formatted.');
    expect(await changedLines(view, '.keys-history')).toEqual(['  "at": 1', '  "at": 2']);
    await view.press('Next page');
    await view.tab.locator('summary', { hasText: '"at":1}' }).click();
    await view.sees('The revision before this one is no longer kept.');
  });

  test('restores a version with its content type, but not over a change unseen', async () => {
    const store = storeOf(page());
    await store.put('back', 'first\r\nmixed\n', { contentType: 'text/csv' });
    await store.put('back', 'second', { ttlMs: 600_000 });
    const view = await page().open('keys?key=back');
    await view.tab.locator('summary', { hasText: 'first' }).click();
    await view.press('Restore this version');
    await view.sees('After restoring');
    expect(await changedLines(view, 'dialog')).toEqual(['second', 'first‹CR›', 'mixed', '']);
    await store.put('back', 'third', { ttlMs: 600_000 });
    await view.press('Restore');
    await view.sees('Nothing was saved');
    expect((await store.get('back'))?.text).toBe('third');
    await view.press('Overwrite with your value');
    await view.sees('was saved in revision');
    expect(await store.get('back')).toMatchObject({
      text: 'first\r\nmixed\n',
      contentType: 'text/csv',
      ttlMs: expect.any(Number),
    });
  });

  test('undoes a delete', async () => {
    const store = storeOf(page());
    await store.put('mistake', 'a,b', { contentType: 'text/csv' });
    const view = await page().open('keys?key=mistake');
    for (const button of ['Delete', 'Delete the key', 'Undo', 'Set back 1 key'])
      await view.press(button);
    await view.sees('Restored 1 key.');
    expect(await store.get('mistake')).toMatchObject({ text: 'a,b', contentType: 'text/csv' });
  });

  test('restores a key that was deleted', async () => {
    const store = storeOf(page());
    await store.put('gone', 'missed');
    await store.delete('gone');
    const view = await page().open('keys?key=gone');
    await view.tab.locator('summary').click();
    await view.press('Restore this version');
    await view.press('Restore');
    await view.sees('was saved in revision');
    expect((await store.get('gone'))?.text).toBe('missed');
  });

  test('restores a deleted key with its lease or TTL, and never as a permanent one', async () => {
    const store = storeOf(page());
    await using lease = await store.lease({ ttlMs: 600_000 });
    const history = async (key: string, options: PutOptions) => {
      await store.put(key, 'here', options);
      await store.delete(key);
      const view = await page().open(`keys?key=${key}`);
      await view.tab.locator('summary').click();
      return view;
    };
    const restored = async (key: string, options: PutOptions) => {
      const view = await history(key, options);
      await view.press('Restore this version');
      await view.press('Restore');
      await view.sees('was saved in revision');
      return store.get(key);
    };
    expect((await restored('leased', { lease: lease.id }))?.lease).toBe(lease.id);
    expect((await restored('timed', { ttlMs: 600_000 }))?.ttlMs).toBeGreaterThan(500_000);
    await (await history('expired', { ttlMs: 1 })).sees('its TTL has ended');
    const etcd = { lease: lease.id, contentType: 'application/octet-stream' };
    await (await history(`job/${Number(lease.id).toString(16)}`, etcd)).sees('an etcd lock');
  });
});

describe.skipIf(!hasBrowser)('a key', () => {
  test('can be used on a phone', async () => {
    const store = storeOf(page());
    const key = 'app/phone.json';
    const config = { colour: 'blue', retries: 3, hosts: ['10.0.0.7', '10.0.0.8'], debug: false };
    await store.putJson(key, config);
    await store.putJson(key, { ...config, retries: 5, owner: '<b>运维</b>' });
    await store.put('logo', Buffer.from('\x89PNG\r\n\x1a\n\0\0\0\rIHDR and more of it', 'latin1'));
    const view = await page().open(`keys?key=${key}`, PHONE);
    const { tab } = view;
    view.expectFailures(412);
    async function inspect(name: string, shown: string): Promise<void> {
      await tab.locator(shown).first().waitFor();
      await view.shoot(name);
      expect([name, ...(await view.faults())]).toEqual([name]);
    }
    const submit = () => tab.locator('dialog [type=submit]').click();

    for (const at of [0, 1]) await tab.locator('summary').nth(at).click();
    await tab.locator('.keys-history .cm-line span').first().waitFor();
    // axe takes a button that has scrolled partly under the sticky header for too small.
    await tab.evaluate('scrollTo(0, 0)');
    await inspect('key', '.keys-diff ins');
    await tab.locator('.keys-actions button').last().click();
    await inspect('restore', 'dialog .cm-line span');
    await tab.locator('dialog .cm-content').press('Control+A');
    await tab.keyboard.insertText('{\n  "colour": "green"\n  "retries": 3\n}');
    await submit();
    await inspect('broken-json', 'dialog [role=alert]');
    await tab.keyboard.type(',');
    await store.putJson(key, { colour: 'red', retries: 3 });
    await submit();
    await inspect('diff-of-conflict', '.keys-conflict ins');
    await view.go('keys?key=logo');
    await inspect('hex-and-draft', '.keys-hex');
    expect(await tab.locator('.keys-hex').innerText()).toMatch(
      /^0000 {2}89 50 4e 47 0d 0a 1a 0a {2}\.PNG\.{4}\n0008 /,
    );
  });
});
