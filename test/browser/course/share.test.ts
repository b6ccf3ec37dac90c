/** Links and files that hold a story. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import { hasBrowser, openView, sharedPage } from '../support/page.ts';
import { action, button, events, textOf } from './reader.ts';

const page = sharedPage();

/** Returns the URL of the saved file. */
async function download(tab: Page, format: 'HTML' | 'SVG'): Promise<string> {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-course-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await button(tab, 'Share').click();
  const [saved] = await Promise.all([
    tab.waitForEvent('download'),
    button(tab, `Download as ${format}`).click(),
  ]);
  await button(tab, 'Close').click();
  const file = path.join(folder, saved.suggestedFilename());
  await saved.saveAs(file);
  return pathToFileURL(file).href;
}

describe.skipIf(!hasBrowser)('a story', () => {
  test('is in its link and in the address, and a damaged link says so', async () => {
    const { tab } = await page().open('learn/many?step=9');
    await tab.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await action(tab, 'Drop', 'P2 → A3');
    await action(tab, 'Crash', 'P2');
    await button(tab, 'Back').click();
    await button(tab, 'Share').click();
    await button(tab, 'Copy the link').click();
    await tab.getByText('The link is copied.').waitFor();
    const link = await tab.evaluate<string>('navigator.clipboard.readText()');
    await tab.waitForURL(({ href }) => href === link);

    const other = await openView(page().browser, link);
    expect(await events(other.tab)).toEqual(await events(tab));
    expect(await textOf(other.tab, 'count')).toBe('10 / 11');
    await other.tab.goto(link.slice(0, -7));
    expect(await other.tab.getByRole('alert').innerText()).toContain('missing or changed');
    expect(await other.faults()).toEqual([]);
  });

  describe.each([
    { from: 'a replica', url: () => `${page().url}/ui/` },
    { from: 'learn.html', url: () => pathToFileURL('dist/ui/learn.html').href },
  ])('from $from', ({ url }) => {
    test('is saved as one HTML file, which can save another story', async () => {
      const first = await openView(page().browser, `${url()}#/learn/sandbox`);
      await first.tab.getByLabel('Value').fill('</script>$&"');
      await button(first.tab, 'Propose it').click();
      const second = await openView(page().browser, await download(first.tab, 'HTML'));
      expect(await events(second.tab)).toEqual([`1, P1: propose '</script>$&"'. `]);
      await action(second.tab, 'Crash', 'A1');
      const third = await openView(page().browser, await download(second.tab, 'HTML'));
      expect(await events(third.tab)).toEqual(await events(second.tab));
      await third.tab.getByRole('link', { name: 'The course' }).click();
      await third.tab.getByRole('heading', { name: 'Two phases' }).waitFor();
      expect(
        [first, second, third].flatMap(({ complaints, strangers }) => [
          ...complaints,
          ...strangers,
        ]),
      ).toEqual([]);
    });

    test('is saved as SVG, wide and light even on a dark phone', async () => {
      const view = await openView(page().browser, `${url()}#/learn/many?step=21`, {
        theme: 'dark',
        width: 320,
      });
      const { tab } = view;
      await tab.goto(await download(tab, 'SVG'));
      expect(await tab.locator('parsererror').count()).toBe(0);
      expect(await tab.locator('text').allTextContents()).toEqual(
        expect.arrayContaining([
          'Proposers',
          "'dog' is chosen",
          "promise(3, accepted (2,'dog'))",
          "P1 must propose 'dog', not 'cat'",
        ]),
      );
      expect(await tab.locator('.lanes-name').first().getAttribute('fill')).toBe('rgb(24, 32, 43)');
      expect(view.complaints).toEqual([]);
    });
  });

  test('says why it cannot be saved while the replica is out of reach', async () => {
    const { tab } = await page().open('learn/single');
    await tab.context().setOffline(true);
    await button(tab, 'Share').click();
    await button(tab, 'Download as HTML').click();
    expect(await tab.getByRole('alert').innerText()).toContain('did not send the file');
  });
});
