/** What a page of another origin can do with stored values in a real browser: nothing. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { findBrowser } from '../harness/processes/find-browser.ts';
import { BrowserPage } from '../support/browser-page.ts';
import { Browser } from '../support/browser.ts';
import { startCluster } from '../support/cluster.ts';

const program = findBrowser();
if (program === undefined) console.error('SKIPPED: there is no browser for pages of other origins');

const VALUES = {
  script: ['text/javascript', 'window.stolen = "secret"'],
  style: ['text/css', ':root { --stolen: secret }'],
  image: ['image/svg+xml', '<svg xmlns="http://www.w3.org/2000/svg" width="47" height="11"/>'],
  page: ['text/html', '<iframe></iframe><iframe></iframe>'],
} as const;

/** Embeds each value, and returns what the page has learned of it. */
const EMBED = `async (keys) => {
  const add = (tag, fields) => new Promise((resolve) => {
    const element = Object.assign(document.createElement(tag), fields);
    element.onload = element.onerror = () => resolve(element);
    document.body.append(element);
  });
  await add('script', { src: keys + 'script' });
  await add('link', { rel: 'stylesheet', href: keys + 'style' });
  const isAnswered = (url) => fetch(url, { mode: 'no-cors' }).then(() => true, () => false);
  return {
    script: window.stolen ?? '',
    style: getComputedStyle(document.documentElement).getPropertyValue('--stolen'),
    width: (await add('img', { src: keys + 'image' })).naturalWidth,
    frames: (await add('iframe', { src: keys + 'page' })).contentWindow.length,
    answers: await Promise.all([keys + 'page?meta', keys + 'absent'].map(isAnswered)),
  };
}`;

it.skipIf(program === undefined)('a page of another origin cannot embed a value', async () => {
  const [cluster, browser] = await Promise.all([
    startCluster({ replicas: 1 }),
    Browser.start(program ?? ''),
  ]);
  onTestFinished(() => browser.close());
  const keys = `${cluster.replica(1).clientUrl}/v1/kv/`;
  for (const [key, [type, body]] of Object.entries(VALUES)) {
    const put = await fetch(keys + key, { method: 'PUT', headers: { 'Content-Type': type }, body });
    expect(put.ok).toBe(true);
  }
  const [port] = await freePorts(1);
  const other = createServer((_request, response) =>
    response.setHeader('Content-Type', 'text/html').end('<!doctype html><body>'),
  );
  await once(other.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => other.close().closeAllConnections());
  const embedFrom = async (url: string): Promise<unknown> => {
    const page = await BrowserPage.open(browser, url);
    await page.until(`location.href === '${url}' && document.readyState === 'complete'`);
    return page.evaluate(`(${EMBED})('${keys}')`);
  };

  expect(await embedFrom(`${cluster.replica(1).clientUrl}/livez`)).toMatchObject({
    script: 'secret',
    style: 'secret',
    width: 47,
    answers: [true, true],
  });
  // Another port of the same site, and another site.
  for (const host of ['127.0.0.1', 'localhost']) {
    expect(await embedFrom(`http://${host}:${port}/`)).toEqual({
      script: '',
      style: '',
      width: 0,
      frames: 0,
      answers: [false, false],
    });
  }
});
