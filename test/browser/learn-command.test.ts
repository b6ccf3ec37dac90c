/** `synod learn` without a cluster. Chromium opens what the CLI hands to the browser. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SynodCommand } from '../processes/synod-command.ts';
import { findBrowser } from '../harness/processes/find-browser.ts';
import { directory } from '../support/simulate-command.ts';
import { hasBrowser, openView, PHONE } from './support/page.ts';

const synod = new SynodCommand([]);
const COURSE = pathToFileURL('dist/ui/learn.html').href;

/** The address that the system's opener is started with. */
async function openedBy(...args: readonly string[]): Promise<string> {
  const cwd = directory();
  for (const name of ['xdg-open', 'open']) {
    writeFileSync(join(cwd, name), '#!/bin/sh\nprintf %s "$1" > address\n', { mode: 0o755 });
  }
  await synod.run(['learn', ...args], { cwd, env: { PATH: cwd, TMPDIR: cwd, DISPLAY: 'test' } });
  return readFileSync(join(cwd, 'address'), 'utf8');
}

test('it opens the course', async () => expect(await openedBy()).toBe(COURSE));

test.each(['none', 'false', './missing'])(
  'it prints the address with BROWSER=%s',
  async (BROWSER) => {
    const { status, stdout } = await synod.run(['learn', 'many'], { env: { BROWSER } });
    expect(stdout).toContain(`Open this address yourself:\n  ${COURSE}#/learn/many\n`);
    expect(status).toBe(0);
  },
);

test('it prints the transcript of a scenario', async () => {
  expect(await synod.output('learn', 'many', '--print')).toBe(
    readFileSync('test/scenarios/transcripts/many.txt', 'utf8'),
  );
  expect(await synod.output('learn', 'many', '--print', '--lang', 'zh')).toContain('选定');
});

test('it replaces a file only with --force', async () => {
  const file = join(directory(), 'paxos.html');
  writeFileSync(file, 'mine');
  await expect(synod.output('learn', '--save', file)).rejects.toThrow('--force replaces it');
  expect(readFileSync(file, 'utf8')).toBe('mine');
  await synod.output('learn', '--save', file, '--force');
  expect(readFileSync(file, 'utf8')).toContain('Learn Paxos');
});

describe.skipIf(!hasBrowser)('in the browser', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch({
      executablePath: findBrowser() ?? '',
      args: ['--no-sandbox'],
    });
  });
  afterAll(() => browser.close());

  test('a scenario opens, although the system drops fragments', async () => {
    const [address = ''] = (await openedBy('own-value')).split('#');
    const { tab } = await openView(browser, address);
    expect(tab.url()).toContain(`${COURSE}#/learn/own-value`);
    expect(await tab.locator('h1').innerText()).toContain('A proposer keeps its value');
  });

  test('a saved file opens at the labs', async () => {
    const file = join(directory(), 'my labs.html');
    await synod.output('learn', 'labs', '--save', file);
    const view = await openView(browser, pathToFileURL(file).href, PHONE);
    const labs = view.tab.locator('.labs-list a');
    expect(await labs.count()).toBe(5);
    await labs.nth(2).click();
    await labs.nth(2).and(view.tab.locator('[aria-current]')).waitFor();
    const hint = view.tab.locator('.labs-columns details').first();
    await hint.locator('summary').press('Enter');
    expect(await hint.getByRole('link').getAttribute('href')).toBe('#/learn/own-value');
    await view.shoot('labs');
    expect(await view.faults()).toEqual([]);
  });
});
