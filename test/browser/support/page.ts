/**
 * The web UI at `/ui/` in a real Chromium, with a real cluster behind it. A file of tests does this:
 *
 *     const page = sharedPage();
 *     test.skipIf(!hasBrowser)('lists keys', async () => {
 *       const view = await page().open('keys', { language: 'zh-CN', theme: 'dark', width: 320 });
 *       await view.tab.getByRole('heading', { level: 1 }).waitFor();
 *       await view.shoot('keys');
 *       expect(await view.faults()).toEqual([]);
 *     });
 *
 * `view.tab` is the page of Playwright, whose locators wait by themselves. Pictures are taken only
 * if PAGE_PICTURES names a folder for them.
 */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import type { ReplicaCluster } from '../../harness/processes/replica-cluster.ts';
import { findBrowser } from '../../harness/processes/find-browser.ts';
import { sharedCluster, type TestClusterOptions } from '../../support/cluster.ts';
import { axeFaults } from './axe.ts';

const program = findBrowser();
/** Tests of the web UI are skipped without one. */
export const hasBrowser = program !== undefined;
if (!hasBrowser) console.error('SKIPPED: there is no Chromium on the PATH to open the web UI in');

export interface Look {
  readonly language?: 'en' | 'zh-CN';
  readonly theme?: 'light' | 'dark';
  readonly width?: number;
  readonly height?: number;
}

/** For the tours of all screens: both languages in both themes, each of them wide and narrow. */
export const LOOKS = [
  { language: 'en', theme: 'light', width: 1280 },
  { language: 'zh-CN', theme: 'dark', width: 1280 },
  { language: 'zh-CN', theme: 'light', width: 320 },
  { language: 'en', theme: 'dark', width: 320 },
] as const satisfies readonly Look[];

/** Differs in everything from the default look, which most tests use. */
export const PHONE = { language: 'zh-CN', theme: 'dark', width: 320 } as const satisfies Look;

const WIDE = 1280;
const HIGH = 900;
const WAIT_MS = 15_000;

/** A browser and a cluster for all tests of a file. It has one replica, unless more are asked for. */
export function sharedPage(options: Omit<TestClusterOptions, 'directory'> = {}): () => UiPage {
  const browser = sharedBrowser();
  const cluster = hasBrowser ? sharedCluster({ replicas: 1, ...options }) : undefined;
  return () => {
    if (cluster === undefined) throw new Error('skip the test without `hasBrowser`');
    return new UiPage(browser(), cluster());
  };
}

/** A browser for all tests of a file. */
export function sharedBrowser(): () => Browser {
  let browser: Browser | undefined;
  beforeAll(async () => {
    if (program === undefined) return;
    browser = await chromium.launch({ executablePath: program, args: ['--no-sandbox'] });
  });
  afterAll(() => browser?.close());
  return () => {
    if (browser === undefined) throw new Error('the browser only exists during a test');
    return browser;
  };
}

export class UiPage {
  readonly browser: Browser;
  readonly cluster: ReplicaCluster;

  constructor(browser: Browser, cluster: ReplicaCluster) {
    this.browser = browser;
    this.cluster = cluster;
  }

  /** The replica whose page is opened. */
  get url(): string {
    const [replica] = this.cluster.replicas;
    if (replica === undefined) throw new Error('the cluster has no replica');
    return replica.clientUrl;
  }

  /**
   * Opens a route, such as `keys?prefix=a`, in a browser that remembers nothing, and waits until its
   * view is there. The tab closes with the test.
   */
  open(route = '', look: Look = {}): Promise<View> {
    return openView(this.browser, `${this.url}/ui/#/${route}`, look);
  }
}

/** Opens any URL, such as that of a saved file. */
export async function openView(browser: Browser, url: string, look: Look = {}): Promise<View> {
  const { height = HIGH, language = 'en', theme = 'light', width = WIDE } = look;
  const context = await browser.newContext({
    viewport: { width, height },
    locale: language,
    colorScheme: theme,
    reducedMotion: 'reduce',
    // The browser does not know the CA of a test's cluster.
    ignoreHTTPSErrors: url.startsWith('https:'),
  });
  onTestFinished(() => context.close());
  context.setDefaultTimeout(WAIT_MS);
  const tab = await context.newPage();
  const view = new View(tab, url, `${language}-${theme}-${width}`);
  await tab.goto(url);
  await view.settle();
  return view;
}

export class View {
  readonly tab: Page;
  /** Errors and warnings on the console, and errors that nobody caught. */
  readonly complaints: string[] = [];
  /** Requests to other hosts than that of the page. */
  readonly strangers: string[] = [];
  readonly #look: string;
  readonly #expected: string[] = [];

  constructor(tab: Page, url: string, look: string) {
    this.tab = tab;
    this.#look = look;
    const { origin } = new URL(url);
    tab.on('pageerror', (error) => this.complaints.push(String(error)));
    tab.on('console', (message) => {
      if (['error', 'warning'].includes(message.type())) this.complaints.push(message.text());
    });
    tab.on('request', (request) => {
      const to = new URL(request.url());
      const isOwn = to.origin === origin || ['data:', 'blob:'].includes(to.protocol);
      if (!isOwn) this.strangers.push(to.href);
    });
  }

  /** Waits until the frame says that the view of this route is shown. */
  async settle(): Promise<void> {
    await this.tab.locator('main[aria-busy="false"]').waitFor();
  }

  /** Goes to another route, as a link does. */
  async go(route: string): Promise<void> {
    const { href } = new URL(`#/${route}`, this.tab.url());
    await this.tab.goto(href);
    await this.settle();
  }

  /** Chromium logs each request that fails. These are expected: a status, or no answer at all. */
  expectFailures(...kinds: readonly (number | 'network')[]): void {
    this.#expected.push(
      ...kinds.map((kind) => (kind === 'network' ? 'net::ERR_' : `status of ${kind}`)),
    );
  }

  /** Waits until the page shows this text. */
  async sees(text: string | RegExp): Promise<void> {
    await this.tab.getByText(text).filter({ visible: true }).first().waitFor();
  }

  /** Clicks the button with this name: in the dialog, if one is open. */
  async press(name: string): Promise<void> {
    const scope = this.tab.locator('body, dialog[open]').last();
    await scope.getByRole('button', { name, exact: true }).click();
  }

  async fill(label: string, value: string): Promise<void> {
    await this.tab.getByRole('textbox', { name: label, exact: true }).fill(value);
  }

  /** Lists the keys whose names continue the open folder with this text. */
  async searchPrefix(text: string): Promise<void> {
    await this.fill('Search names', text);
    await this.tab.getByRole('link', { name: `${text}”` }).click();
  }

  /** Everything that a page must not have. Empty if all is well. */
  async faults(): Promise<readonly string[]> {
    const isTooWide: unknown = await this.tab.evaluate(
      `[...document.querySelectorAll('html, dialog')].some((one) => one.scrollWidth > one.clientWidth)`,
    );
    return [
      ...this.complaints
        .filter((text) => !this.#expected.some((part) => text.includes(part)))
        .map((text) => `on the console: ${text}`),
      ...this.strangers.map((url) => `a request to ${url}`),
      ...(isTooWide === true ? ['it is wider than the window'] : []),
      ...(await axeFaults(this.tab)),
    ];
  }

  /** Takes a picture of the whole page: `NAME-LANGUAGE-THEME-WIDTH.png`. */
  async shoot(name: string): Promise<void> {
    const folder = process.env['PAGE_PICTURES'];
    if (folder === undefined) return;
    mkdirSync(folder, { recursive: true });
    const file = path.join(folder, `${name.replaceAll(/[^\w-]+/g, '-')}-${this.#look}.png`);
    await this.tab.screenshot({ path: file, fullPage: true });
  }
}
