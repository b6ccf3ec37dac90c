/** The client library in a real browser, on a page of a replica. */
import { rolldown } from 'rolldown';
import { expect, it, onTestFinished } from 'vitest';
import { TOUR_RESULT, tour } from '../support/client-tour.ts';
import { startCluster } from '../support/cluster.ts';
import { BrowserPage } from '../support/browser-page.ts';
import { findBrowser } from '../harness/processes/find-browser.ts';
import { Browser } from '../support/browser.ts';

const program = findBrowser();
if (program === undefined) console.error('SKIPPED: there is no browser for the client library');

/** In base64, as one module without Node's. */
async function bundle(): Promise<string> {
  const build = await rolldown({ input: 'src/client/client.ts', platform: 'browser' });
  const { output } = await build.generate({ format: 'esm', minify: true });
  expect(output).toHaveLength(1);
  const [{ code, imports }] = output;
  expect(imports).toEqual([]);
  return Buffer.from(code).toString('base64');
}

const WORK = `({ connect }) => (${String(tour)})(connect(location.origin))`;
const SEVENTH = `async ({ connect }) => {
  const store = connect(location.origin);
  const streams = [];
  while (streams.length < 6) streams.push(await store.open('/v1/watch', { query: { key: 'k' } }));
  return store.get('k', { timeoutMs: 500 }).catch(String).finally(() => store.close());
}`;

it.skipIf(program === undefined)('writes, locks, mirrors and registers from a page', async () => {
  const [cluster, browser, code] = await Promise.all([
    startCluster(),
    Browser.start(program ?? ''),
    bundle(),
  ]);
  onTestFinished(() => browser.close());
  const [replica] = cluster.replicas;
  if (replica === undefined) throw new Error('there is no replica');
  const page = await BrowserPage.open(browser, `${replica.clientUrl}/livez`);
  await page.until(
    `location.origin === '${replica.clientUrl}' && document.readyState === 'complete'`,
  );
  const module = `import('data:text/javascript;base64,${code}')`;
  expect(await page.evaluate(`${module}.then(${WORK})`)).toEqual(TOUR_RESULT);
  // Any other complaint would be a request that the browser did not allow.
  const expected = /\(Precondition Failed\)|\(Not Found\).*\/v1\/(kv\/tour%2Fme|leases\/)|favicon/;
  expect(page.complaints.filter((text) => !expected.test(text))).toEqual([]);
  expect(await page.evaluate(`${module}.then(${SEVENTH})`)).toContain('limit of six connections');
});
