/** The list of keys: the search for a part, folders, and a cluster without a quorum. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { hasBrowser, sharedPage, type View, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage({ replicas: 3 });

const CLI = 'dist/src/cli/main.js';

/** `PREFIX00000` and so on. */
async function putMany(prefix: string, count: number): Promise<void> {
  const store = storeOf(page());
  for (let from = 0; from < count; from += 1000) {
    const puts = Array.from({ length: Math.min(1000, count - from) }, (_, at) => {
      return { op: 'put', key: `${prefix}${`${from + at}`.padStart(5, '0')}`, value: '' };
    });
    await store.kv.txn(`{"then":${JSON.stringify(puts)}}`);
  }
}

function namesIn({ tab }: View): Promise<string[]> {
  return tab.locator('.keys-list .mono').allInnerTexts();
}

describe.skipIf(!hasBrowser)('the search for a part of a name', () => {
  test('ignores case, and takes every character as it is', async () => {
    const store = storeOf(page());
    for (const key of ['a/deep/My(DB).url', 'b/my(db).url', 'b/mydb-url']) await store.put(key, '');
    const view = await page().open('keys');
    await view.fill('Search names', '(db).');
    await view.sees(/^2 matches among \d+ keys\. The search reached the end\./);
    expect(await namesIn(view)).toEqual(['a/deep/My(DB).url', 'b/my(db).url']);
    expect(await view.tab.locator('.keys-list mark').allInnerTexts()).toEqual(['(DB).', '(db).']);
    await view.searchPrefix('b/');
    await view.fill('Search names', '(db).');
    await view.sees('1 match among 2 keys.');
    expect(await view.tab.getByRole('button', { name: 'Delete the folder' }).count()).toBe(0);
  });

  test('has one field, whose text can continue the prefix, also a binary one', async () => {
    const store = storeOf(page());
    for (const key of ['one/*a', 'one/*b', 'one/x*a', '\xfe/ab', '\xfe/ba'])
      await store.put(Buffer.from(key, 'latin1'), '');
    const view = await page().open('keys?prefix=one/');
    expect(await view.tab.getByRole('textbox').count()).toBe(1);
    await view.searchPrefix('*');
    await expect.poll(() => namesIn(view), { timeout: 15_000 }).toEqual(['*a', '*b']);
    await view.sees('*…');
    await view.searchPrefix('one/*b');
    await expect.poll(() => namesIn(view), { timeout: 15_000 }).toEqual(['*b']);
    await view.go('keys?prefix64=_i8');
    await view.searchPrefix('b');
    await expect.poll(() => namesIn(view), { timeout: 15_000 }).toEqual(['ba']);
  });

  test('stops after 50 matches or 20,000 names, says where, and continues there', async () => {
    await putMany('many/', 20_060);
    const view = await page().open('keys?prefix=many/&part=/200');
    await view.sees('0 matches among 20,000 keys. Not searched yet: many/20000 and the keys after');
    const further = view.tab.getByRole('link', { name: 'Search further' });
    await further.click();
    await view.sees('50 matches among 50 keys. This page starts at many/20000. Not searched yet');
    await further.click();
    await view.sees('10 matches among 10 keys. This page starts at many/20050. The search reached');
    expect((await namesIn(view)).at(-1)).toBe('many/20059');
  });
});

describe.skipIf(!hasBrowser)('a folder', () => {
  test('is exported as the CLI does it, and the CLI imports the file', async () => {
    const store = storeOf(page());
    await putMany('out/sub/', 1_001);
    await store.put(Buffer.from('out/\xff', 'latin1'), Uint8Array.of(0, 0xfe));
    await store.putJson('out/配置', { a: 'b\n' });
    await store.put('outside', '');
    const view = await page().open('keys?prefix=out/');
    await view.tab.getByRole('row', { name: 'sub/ 1,001 keys' }).waitFor();
    await view.sees('1,003 keys');
    const [file] = await Promise.all([
      view.tab.waitForEvent('download'),
      view.press('Export the folder'),
    ]);
    await view.sees(/Exported 1,003 keys.* synod import out\.ndjson --endpoints=http/);
    const synod = (...args: string[]): string =>
      execFileSync(process.execPath, [CLI, ...args, '--endpoints', page().url], {
        encoding: 'utf8',
        stdio: 'pipe',
        env: {},
      });
    expect(readFileSync(await file.path(), 'utf8')).toBe(synod('export', 'out/'));
    await store.kv.deleteRange({ prefix: 'out/' });
    synod('import', await file.path());
    expect((await store.kv.count({ prefix: 'out/' })).count).toBe(1_003);
  });

  test.each([
    ['prefix=old/', Buffer.from('old/')],
    ['prefix64=_y8', Buffer.of(0xff, 0x2f)],
  ])('at %s is deleted, but never with more keys than were confirmed', async (query, prefix) => {
    const store = storeOf(page());
    const below = (name: string): Buffer => Buffer.concat([prefix, Buffer.from(name)]);
    const neighbour = prefix.subarray(0, -1);
    for (const key of [below('a'), below('sub/b'), neighbour]) await store.put(key, '');
    const view = await page().open(`keys?${query}`);
    await view.press('Delete the folder');
    await view.sees('This deletes 2 keys');
    await store.put(below('late'), '');
    await view.press('Delete 2 keys');
    await view.sees('Nothing was deleted: keys were added or changed meanwhile.');
    expect((await store.kv.count({ prefix })).count).toBe(3);
    await view.press('Delete 3 keys');
    await view.sees('Deleted 3 keys');
    await view.sees('There are no such keys.');
    expect((await store.kv.count({ prefix: neighbour })).count).toBe(1);
    await store.put(below('late'), 'newer');
    await view.press('Undo');
    await view.press('Set back 2 keys');
    await view.sees('Restored 2 keys.');
    await view.sees('has changed again');
    await view.shoot('folder-undone');
    expect((await store.kv.count({ prefix })).count).toBe(3);
    expect((await store.get(below('late')))?.text).toBe('newer');
  });

  test.each([
    { language: 'en', width: 1280, height: 720 },
    { language: 'zh-CN', width: 1280, height: 720 },
    { language: 'en', width: 375, height: 667 },
    { language: 'zh-CN', width: 375, height: 667 },
  ] as const)('begins well above the middle: $language, $width px', async (look) => {
    await putMany('top/', 12);
    const view = await page().open('keys?prefix=top/', look);
    await view.tab.locator('.keys-folder > .badge').waitFor();
    await view.shoot('first-key');
    const first = await view.tab.locator('.keys-list tbody tr').first().boundingBox();
    expect(first?.y).toBeLessThan(0.4 * look.height);
  });

  test('has a button to delete it that does not look like the one to export it', async () => {
    const { tab } = await page().open('keys?prefix=top/');
    await tab.getByRole('button', { name: 'Delete the folder' }).waitFor();
    const [exports, deletes] = await Promise.all(
      ['Export', 'Delete'].map((verb) =>
        tab.evaluate<string[]>(`[...document.querySelectorAll('button')]
          .filter((one) => one.textContent === '${verb} the folder')
          .flatMap((one) => [getComputedStyle(one).color, getComputedStyle(one, '::before').maskImage])`),
      ),
    );
    expect(deletes?.[0], 'the colour').not.toBe(exports?.[0]);
    expect(deletes?.[1], 'the icon').not.toBe(exports?.[1]);
  });

  test('can be used on a phone', async () => {
    const store = storeOf(page());
    await putMany('app/workers/', 12);
    for (const key of ['app/config', 'app/db/config', `app/${'long'.repeat(30)}/config`])
      await store.put(key, '');
    const view = await page().open('keys?prefix=app/', PHONE);
    const { tab } = view;
    async function inspect(name: string, shown: string): Promise<void> {
      await tab.locator(shown).first().waitFor();
      await view.shoot(name);
      expect([name, ...(await view.faults())]).toEqual([name]);
    }

    await tab.locator('.keys-more').click();
    await tab.locator('.keys-options button').first().click();
    await tab.locator('.notice.good code').waitFor();
    await inspect('folder', '.keys-folder > .badge');
    await tab.locator('.keys-options button').last().click();
    await inspect('delete-folder', 'dialog .dangerous');
    await tab.keyboard.press('Escape');
    await view.go('keys?prefix=app/&part=conf');
    await inspect('search', '.keys-list mark');
  });
});

describe.skipIf(!hasBrowser)('without a quorum', () => {
  test('a key and the list say so, and show the copy of the replica until it is back', async () => {
    const { cluster } = page();
    const store = storeOf(page());
    await store.put('alone/key', 'last known');
    const view = await page().open('keys?key=alone/key');
    await view.sees('last known');
    await Promise.all([2, 3].map((id) => cluster.replica(id).kill()));
    await view.sees('This replica has no quorum');
    // No read may be left to its deadline: those that need a quorum never get a response here.
    await view.tab.route(/\/v1\/(kv|history)(?!.*consistency=local)/, () => undefined);
    await view.tab.reload();
    await view.sees(/Revision \d+ last known/);
    await view.sees('This replica has no quorum');
    await view.go('keys?prefix=alone/');
    await view.sees('1 key');
    await view.sees('This replica has no quorum');
    await view.sees('(not heard from here: it may be down)');
    expect(await namesIn(view)).toEqual(['key']);
    const other = await page().open('keys?key=alone/key', PHONE);
    other.expectFailures(503, 504);
    await other.sees('last known');
    await other.shoot('no-quorum');
    expect(await other.faults()).toEqual([]);
    await other.tab.close();
    await view.tab.unrouteAll();
    await cluster.start();
    await view.tab.locator('.keys-no-quorum').waitFor({ state: 'detached' });
  });
});
