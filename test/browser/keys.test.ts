/** Keys, locks and leases in the web UI, checked by another client of the same cluster. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { hasBrowser, sharedPage } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage();

describe.skipIf(!hasBrowser)('keys', () => {
  test('are searched by prefix, and pages of keys and folders leave none out', async () => {
    const store = storeOf(page());
    const names = Array.from(
      { length: 120 },
      (_, at) => `many/${100 + at}${at % 4 === 0 ? '/' : ''}`,
    );
    for (const name of names) await store.put(name.replace(/\/$/, '/below'), '');
    const view = await page().open('keys');
    await view.searchPrefix('many/');
    for (const from of [0, 50, 100]) {
      if (from > 0) await view.tab.getByRole('link', { name: 'Next page' }).click();
      await view.tab.getByRole('link', { name: new RegExp(`^${100 + from}`) }).waitFor();
      expect(await view.tab.locator('.keys-list .mono').allInnerTexts()).toEqual(
        names.slice(from, from + 50).map((name) => name.slice('many/'.length)),
      );
    }
    await view.tab.getByRole('link', { name: 'Previous page' }).click();
    await view.sees(/^151$/);
    await view.tab.getByRole('checkbox').uncheck();
    await view.sees('100/below');
    await view.searchPrefix('none');
    await view.sees('There are no such keys.');
  });

  test('a conflict shows a diff, even if a watch has seen the other one', async () => {
    const store = storeOf(page());
    await store.put('colour', 'blue');
    const view = await page().open('keys?key=colour');
    await view.press('Watch');
    await view.press('Edit');
    await view.fill('Value', 'green');
    await store.put('colour', 'red');
    await view.tab.locator('.keys-item pre', { hasText: 'red' }).waitFor();
    await view.press('Save');
    await view.sees('Nothing was saved');
    expect(await view.tab.locator('.keys-conflict :is(del, ins)').allInnerTexts()).toEqual([
      'red',
      'green',
    ]);
    // The second half of a double click on “Save” lands on the button that overwrites.
    const overwrite = view.tab.getByRole('button', { name: 'Overwrite' });
    await overwrite.dispatchEvent('click', { detail: 2 });
    expect(await overwrite.getAttribute('aria-busy')).toBe('false');
    expect((await store.get('colour'))?.text).toBe('red');
    await view.press('Overwrite with your value');
    await view.sees(/Revision \d+ green/);
    expect(await view.tab.locator('.keys-history .mono').allInnerTexts()).toEqual([
      'green',
      'red',
      'blue',
    ]);
    await view.tab.getByRole('link', { name: 'See how the replicas agreed' }).click();
    await view.sees('Times of this write');
  });

  test('neither a new key nor a delete destroys a value unseen', async () => {
    const store = storeOf(page());
    await store.put('taken', 'first');
    const view = await page().open('keys?prefix=taken');
    await view.press('New key');
    await view.press('Save');
    await view.sees('Nothing was saved');
    await view.press('Close');
    await view.go('keys?key=taken');
    await view.press('Delete');
    await store.put('taken', 'second');
    await view.press('Delete the key');
    await view.sees('Somebody else changed it');
    expect(await store.get('taken')).toMatchObject({ text: 'second', version: 2 });
  });

  test('an edit keeps the line ends, the content type, and the time to live or the lease', async () => {
    const store = storeOf(page());
    const { lease } = await store.lock('edit', { ttlMs: 600_000 });
    await store.put('kept/1', '\ufeffa\r\n', { contentType: 'text/csv', ttlMs: 600_000 });
    await store.put('kept/2', 'a\n', { lease });
    const view = await page().open('keys');
    for (const key of ['kept/1', 'kept/2']) {
      await view.go(`keys?key=${key}`);
      await view.tab.getByRole('heading', { name: key }).waitFor();
      await view.press('Edit');
      await view.tab.locator('dialog .cm-content').press('Control+End');
      await view.tab.keyboard.type('b\n');
      await view.press('Save');
      await view.sees('was saved in revision');
    }
    const items = [];
    for await (const item of store.list('kept/')) items.push(item);
    expect(items).toMatchObject([
      { text: '\ufeffa\r\nb\r\n', contentType: 'text/csv', ttlMs: expect.any(Number) },
      { text: 'a\nb\n', lease },
    ]);
  });

  test('a key with a time to live disappears, and its history has pages', async () => {
    const store = storeOf(page());
    for (let at = 0; at < 11; at += 1) await store.put('short', `value ${at}`);
    const view = await page().open('keys?key=short');
    await view.press('Edit');
    await view.fill('Time to live', 'soon');
    await view.sees('Enter a time above 0 with its unit');
    await view.fill('Time to live', '1s');
    await view.press('Save');
    await view.sees('There is no such key.');
    await view.sees(/Revision \d+ deleted/);
    await view.press('Next page');
    await view.sees('value 0');
    expect(await store.get('short')).toBeUndefined();
  });

  test('binary keys and values are listed and edited', async () => {
    const store = storeOf(page());
    const key = Uint8Array.of(0xff, 0x2f, 0x00);
    await store.put(key, Uint8Array.of(0, 0xfe));
    const view = await page().open('keys');
    await view.tab.getByRole('link', { name: String.raw`\xff/` }).click();
    await view.tab.getByRole('link', { name: String.raw`\x00` }).click();
    await view.sees('00 fe');
    await view.press('Edit');
    await view.fill('Value', '00 f');
    await view.sees('Enter two hexadecimal digits');
    // Another format would lose these digits.
    await view.tab.getByRole('radio', { name: 'Text' }).click();
    expect(await view.tab.getByRole('radio', { name: 'Hexadecimal' }).isChecked()).toBe(true);
    await view.fill('Value', '00 ff 80');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect((await store.get(key))?.bytes).toEqual(Uint8Array.of(0, 0xff, 0x80));
  });

  test('the largest value goes in and out as a file, and a larger one is refused', async () => {
    const view = await page().open('keys?key=large');
    await view.press('Create');
    await view.tab.getByRole('radio', { name: 'File' }).check();
    async function save(name: string, buffer: Buffer): Promise<void> {
      await view.tab.locator('[type=file]').setInputFiles({ name, mimeType: 'image/png', buffer });
      await view.sees(`@${name}`);
      await view.press('Save');
    }
    await save('larger.png', randomBytes(3 * 2 ** 20));
    await view.sees('valueBytes');
    const largest = randomBytes(2 ** 20);
    await save('largest.png', largest);
    await view.sees('1 MiB of binary data, in hexadecimal. Only the start is shown.');
    const [file] = await Promise.all([view.tab.waitForEvent('download'), view.press('Download')]);
    expect(readFileSync(await file.path()).equals(largest)).toBe(true);
  });

  test.each([`@it's "$HOME"\n<b>键</b>`, 'a\tb', ''])(
    'the copied command writes %j',
    async (value) => {
      const key = `it's/../a key?${value.length}`;
      const view = await page().open('keys');
      await view.tab.context().grantPermissions(['clipboard-read', 'clipboard-write']);
      await view.press('New key');
      await view.fill('Key', key);
      await view.fill('Value', value);
      await view.press('Copy');
      await view.sees('Copied');
      const command = await view.tab.evaluate<string>('navigator.clipboard.readText()');
      execFileSync('sh', ['-c', command], { stdio: 'pipe' });
      expect((await storeOf(page()).get(key))?.text).toBe(value);
    },
  );
});

describe.skipIf(!hasBrowser)('locks and leases', () => {
  test('a lock is taken from the holder that the reader saw, and from no later one', async () => {
    const store = storeOf(page());
    const first = await store.lock('jobs/报告', { ttlMs: 600_000 });
    const view = await page().open('locks');
    await view.tab.getByRole('link', { name: 'jobs/报告' }).first().click();
    await view.press('Release');
    await first.release();
    const { fence, lease } = await store.lock('jobs/报告', { ttlMs: 600_000 });
    await view.press('Release jobs/报告');
    await view.tab.locator('dialog').getByRole('alert').waitFor();
    await store.put('report', 'still held', { fence });
    await view.press('Cancel');
    await view.sees(`Lease ${lease}Fence${fence.number}`);
    await view.press('Release');
    await view.press('Release jobs/报告');
    await view.sees('was released');
    await expect(store.put('report', 'late', { fence })).rejects.toMatchObject({
      code: 'stale_fence',
    });
  });

  test('a lease is created, renewed, and ended with its keys', async () => {
    const store = storeOf(page());
    const view = await page().open('locks');
    await view.press('New lease');
    await view.press('Create a lease');
    const lease = (await view.tab.getByText('was created').innerText()).replaceAll(/\D/g, '');
    await store.put('leased', 'x', { lease });
    await view.go('keys?key=leased');
    await view.tab.getByRole('link', { name: lease, exact: true }).click();
    await view.press('Renew');
    await view.press(`Renew lease ${lease}`);
    await view.sees('was renewed');
    await view.press('End');
    await view.press(`End lease ${lease}`);
    await view.sees('Keys deleted: 1.');
    await view.sees('does not exist, or has ended');
    expect(await store.get('leased')).toBeUndefined();
  });

  test('many leases come in pages', async () => {
    const store = storeOf(page());
    const lock = { headers: { 'content-type': 'application/json' }, body: '{"ttl":"10m"}' };
    for (let at = 1; at <= 22; at += 1) await store.request('POST', `/v1/locks/worker-${at}`, lock);
    const view = await page().open('locks');
    await view.press('Next page');
    const leases = view.tab.getByRole('region', { name: 'Leases' });
    await leases.getByText('worker-22').waitFor();
    expect(await leases.locator('tbody tr').count()).toBe(2);
  });
});
