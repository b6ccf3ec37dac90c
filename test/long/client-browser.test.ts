/** The client library in a real browser, on a page of a replica. */
import { rolldown } from 'rolldown';
import { expect, it, onTestFinished } from 'vitest';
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

const WORK = `async ({ connect, ConditionFailed }) => {
  const store = connect(location.origin);
  const { revision } = await store.put('page/greeting', 'hello 世界');
  const late = await store.put('page/greeting', 'hi', { ifRevision: undefined }).catch((error) => error);
  const seen = [];
  const watching = (async () => {
    for await (const { item } of store.watch({ prefix: 'page/', since: revision - 1 })) {
      seen.push(item.text);
      if (seen.length === 3) break;
    }
  })();
  await store.withLock('page', async (fence) => {
    await store.put('page/bytes', Uint8Array.of(104, 105), { fence });
    await store.increment('page/visits', 3, { fence });
  });
  await watching;
  const items = await store.list('page/').toArray();
  await store.close();
  return { seen, keys: items.map(({ key }) => key), isLate: late instanceof ConditionFailed };
}`;

it.skipIf(program === undefined)('reads, writes, watches and locks from a page', async () => {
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
  expect(await page.evaluate(`${module}.then(${WORK})`)).toEqual({
    seen: ['hello 世界', 'hi', '3'],
    keys: ['page/bytes', 'page/greeting', 'page/visits'],
    isLate: true,
  });
  // Any other complaint would be a request that the browser did not allow.
  const expected = /\(Precondition Failed\)|favicon/;
  expect(page.complaints.filter((text) => !expected.test(text))).toEqual([]);
});
