/** One tour of a cluster from `synod init`, over TLS and with a token, in Chromium and in Firefox. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type Browser, firefox } from 'playwright-core';
import { afterAll, beforeAll, onTestFinished, test, expect } from 'vitest';
import { initCluster } from '../commands/initialized-cluster.ts';
import { findBrowser } from '../harness/processes/find-browser.ts';
import { edited, RIGHT } from '../scripts/lab/repairs.ts';
import { hasBrowser, openView, sharedBrowser, type View } from './support/page.ts';

const FIREFOX = findBrowser(['firefox', 'firefox-esr']);
const folder = mkdtempSync(path.join(tmpdir(), 'synod-tour-'));
const chromium = sharedBrowser();
let cluster: Awaited<ReturnType<typeof initCluster>>;

beforeAll(async () => {
  cluster = await initCluster(folder);
});
afterAll(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true });
});

test.skipIf(!hasBrowser)('the web UI works over TLS in Chromium', async () => {
  expect(await tour(chromium(), 'one')).toEqual([]);
});

test.skipIf(FIREFOX === undefined)('the web UI works over TLS in Firefox', async () => {
  const browser = await firefox.launch({
    // This channel drives an ordinary Firefox, by WebDriver BiDi. Playwright stays at 1.64, because
    // later versions send `emulation.setMediaFeaturesOverride`, which Firefox ESR 153 lacks.
    channel: 'moz-firefox',
    executablePath: FIREFOX ?? '',
    // The cluster has IP addresses, and Firefox is to contact nobody else.
    firefoxUserPrefs: { 'network.dns.disabled': true },
  });
  onTestFinished(() => browser.close());
  expect(await tour(browser, 'two')).toEqual([]);
});

/** Resolves to the faults of the last screen. */
async function tour(browser: Browser, name: string): Promise<readonly string[]> {
  cluster.heal();
  await using store = cluster.admin();
  const key = `${name}/colour`;
  await store.put(key, 'blue');
  const view = await openView(browser, `https://${cluster.hostOf(1)}/ui/#/cluster`);
  const { tab } = view;
  view.expectFailures(401, 404, 503, 504);
  await tab.locator('#token').fill(cluster.token);
  await tab.keyboard.press('Enter');
  await view.sees('one may fail');
  await tab.locator('canvas').first().waitFor();

  await view.go(`keys?key=${key}`);
  await view.press('Watch');
  await store.put(key, '红');
  await tab.locator('.keys-item pre', { hasText: '红' }).waitFor();
  await view.press('Edit');
  await view.fill('Value', 'green');
  await view.press('Save');
  await view.sees(/Revision \d+ green/);
  expect((await store.get(key))?.text).toBe('green');

  await using _ = await store.lock(`${name}/job`, { ttlMs: 600_000 });
  await store.quotas.set(`${name}/`, { maxKeys: 7 });
  await store.auth.tokenAdd({ name: `reader-${name}`, rules: [{ allow: 'read', keys: key }] });
  for (const [route, shown] of [
    ['locks', `${name}/job`],
    ['quotas', `${name}/`],
    ['tokens', `reader-${name}`],
    ['log', key],
    ['load', 'admin'],
    ['members', cluster.hostOf(3)],
  ] as const) {
    await view.go(route);
    await view.sees(shown);
    expect([route, ...(await view.faults())]).toEqual([route]);
  }
  await view.go('backup');
  await view.press('Download a backup');
  await view.sees('The backup is complete');

  await view.go('cluster');
  await cluster.kill(3);
  await view.sees('Replica 3 does not answer.');
  await study(view);
  return view.faults();
}

/** The course runs Paxos in the page, and a lab runs the student's code in a worker. */
async function study(view: View): Promise<void> {
  const { tab } = view;
  await view.go('learn');
  await tab.locator('main svg').first().waitFor();
  await view.go('labs/1');
  await view.sees(/A3 refused accept/);
  const [, , edits = []] = RIGHT.find(([lab]) => lab === 1) ?? [];
  await tab.locator('.cm-content').press('ControlOrMeta+a');
  await tab.keyboard.press('Delete');
  await tab.keyboard.insertText(edited(1, edits));
  await tab.locator('.labs-actions .primary').click();
  await view.sees(/^Passed/);
}
