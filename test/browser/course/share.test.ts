/** Links and files that hold a story. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { hasBrowser, openView, PHONE, sharedPage } from '../support/page.ts';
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

const stateOf = (one: Page) => one.locator('figure.live').textContent();

const firstWay = async (tab: Page): Promise<string> => {
  await button(tab, 'Share').click();
  return tab.locator('dialog .stack :is(button, label)').first().innerText();
};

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

  test('of the sandbox is the same for a second person, and goes on in the same way', async () => {
    const { tab } = await page().open('learn/sandbox');
    await tab.clock.install({ time: 0 });
    await tab.clock.pauseAt(3_600_000);
    await tab.getByText('Break a rule', { exact: true }).click();
    await tab.getByLabel('One acceptor is a quorum').check();
    await button(tab, 'Cut off the leader').click();
    await tab.clock.runFor(1000);
    await button(tab, 'Send a write').click();
    await tab.clock.runFor(1000);
    await button(tab, 'Share').click();
    const link = await tab.getByLabel('Link to this step').inputValue();
    await tab.clock.runFor(1000);
    await tab.waitForURL(({ href }) => href === link);
    await button(tab, 'Close').click();

    const other = await openView(page().browser, link);
    const saved = await openView(page().browser, await download(tab, 'HTML'));
    expect(await stateOf(other.tab)).toBe(await stateOf(tab));
    expect(await stateOf(saved.tab)).toBe(await stateOf(tab));
    await other.tab.clock.install({ time: 0 });
    await other.tab.clock.pauseAt(3_600_000);
    for (const one of [tab, other.tab]) {
      await button(one, 'Play').click();
      await one.clock.runFor(10_000);
      await button(one, 'Pause').click();
      await one.getByRole('slider').fill('330');
      await button(one, 'Lanes').click();
    }
    expect(await stateOf(other.tab)).toContain('Paxos is broken');
    expect(await stateOf(other.tab)).toBe(await stateOf(tab));

    const phone = await openView(page().browser, other.tab.url(), PHONE);
    await phone.shoot('sandbox-shared');
    await phone.press('分享');
    await phone.shoot('sandbox-share');
    expect(await phone.faults()).toEqual([]);
    await saved.tab.goto(link.slice(0, -7));
    expect(await saved.tab.getByRole('alert').innerText()).toContain('missing or changed');
  });

  test('is offered as a file first if its link works only on this computer', async () => {
    const file = pathToFileURL('dist/ui/learn.html').href;
    const view = await openView(page().browser, `${file}#/learn/single`);
    expect(await firstWay(view.tab)).toBe('Download as HTML');
    await view.sees('This link points to your own computer');
    // The browser gets this page from the test, and sends no request.
    await view.tab.route('http://course.test/**', (route) =>
      route.fulfill({ path: 'dist/ui/learn.html' }),
    );
    await view.tab.goto('http://course.test/#/learn/single');
    expect(await firstWay(view.tab)).toBe('Link to this step');
  });

  describe.each([
    { from: 'a replica', url: () => `${page().url}/ui/` },
    { from: 'learn.html', url: () => pathToFileURL('dist/ui/learn.html').href },
  ])('from $from', ({ url }) => {
    test('is saved as one HTML file, which can save another story', async () => {
      const first = await openView(page().browser, `${url()}#/learn/sandbox?step=0`);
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

  test('works on a static host, under any name, and so do its links', async () => {
    const address = '/notes/paxos.htm';
    const host = createServer((request, response) => {
      response.writeHead(request.url === address ? 200 : 404, { 'content-type': 'text/html' });
      response.end(request.url === address ? readFileSync('dist/ui/learn.html') : '');
    });
    onTestFinished(() => void host.close());
    await once(host.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${z.object({ port: z.number() }).parse(host.address()).port}${address}`;
    const view = await openView(page().browser, url);
    const { tab } = view;
    await button(tab, 'Crash the leader').waitFor();
    const links = await tab.evaluate<string[]>('[...document.links].map(({ href }) => href)');
    const own = links.filter((link) => !link.startsWith('https://'));
    expect(own.filter((link) => !link.startsWith(`${url}#`))).toEqual([]);
    await view.go('learn/many?step=9');
    await action(tab, 'Crash', 'P2');
    await button(tab, 'Share').click();
    const link = await tab.getByLabel('Link to this step').inputValue();
    expect(link.startsWith(`${url}#/learn/many?`)).toBe(true);
    expect(await events((await openView(page().browser, link)).tab)).toEqual(await events(tab));
    await button(tab, 'Close').click();
    const saved = await openView(page().browser, await download(tab, 'HTML'));
    expect(await events(saved.tab)).toEqual(await events(tab));
    expect(await view.faults()).toEqual([]);
  });

  test('says why it cannot be saved while the replica is out of reach', async () => {
    const { tab } = await page().open('learn/single');
    await tab.context().setOffline(true);
    await button(tab, 'Share').click();
    await button(tab, 'Download as HTML').click();
    expect(await tab.getByRole('alert').innerText()).toContain('did not send the file');
  });
});
