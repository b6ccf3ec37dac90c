/** The page `/docs`: its search and its copy buttons. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { hasBrowser, type Look, sharedPage, View } from './support/page.ts';

const page = sharedPage();
/** Not a secure context, unlike loopback. No request for it leaves the browser. */
const OTHER_HOST = 'http://synod.test';

async function openDocs(origin: string, { theme = 'light', width = 1280 }: Look = {}) {
  const viewport = { width, height: 900 };
  const context = await page().browser.newContext({ viewport, colorScheme: theme });
  onTestFinished(() => context.close());
  await context.route(`${OTHER_HOST}/**`, async (route) => {
    const response = await fetch(route.request().url().replace(OTHER_HOST, page().url));
    const { headers, status } = response;
    await route.fulfill({
      status,
      headers: Object.fromEntries(headers),
      body: await response.text(),
    });
  });
  const view = new View(await context.newPage(), origin, `en-${theme}-${width}`);
  await view.tab.goto(`${origin}/docs`);
  return { view, tab: view.tab, search: view.tab.getByRole('searchbox') };
}

describe.skipIf(!hasBrowser)('the page /docs', () => {
  test.each([
    { theme: 'light', width: 1280 },
    { theme: 'dark', width: 320 },
  ] as const)('finds a route by its words: $theme, $width px', async (look) => {
    const { tab, view } = await openDocs(page().url, look);
    await tab.keyboard.type('/REVOKE tokens');
    await view.sees(/^1 route, \d+ shapes?$/);
    expect(await tab.locator('.route:visible h3').innerText()).toContain('Revoke a token');
    expect(await tab.locator('nav a:visible').count()).toBe(1);
    await view.shoot('docs');
    expect(await view.faults()).toEqual([]);
  });

  test('finds an error code, says when it finds nothing, and follows links out of a search', async () => {
    const { search, tab, view } = await openDocs(page().url);
    const routes = await tab.locator('.route:visible').count();
    await search.fill('[(<nothing');
    await view.sees('Nothing found. Try fewer words.');
    expect(await tab.locator('h2:visible').count()).toBe(0);
    await search.fill('token_exists');
    await tab.locator('#createToken').getByText('token_exists').waitFor();
    expect(await tab.locator('.route:visible').count()).toBe(1);
    await tab.locator('#createToken').getByRole('link', { name: 'CreateToken' }).click();
    await tab.locator('#shape-CreateToken pre').waitFor();
    expect(await tab.locator('.route:visible').count()).toBe(routes);
  });

  test.each([true, false])('copies an example; with navigator.clipboard: %s', async (isSecure) => {
    const { search, tab, view } = await openDocs(isSecure ? page().url : OTHER_HOST);
    expect(await tab.evaluate('navigator.clipboard !== undefined')).toBe(isSecure);
    await tab
      .locator(isSecure ? '#limits' : '#traffic')
      .getByRole('button')
      .click();
    await view.sees('Copied');
    await search.press('Control+V');
    expect(await search.inputValue()).toMatch(
      isSecure ? /^curl .*v1\/limits/ : /^curl .*v1\/traffic/,
    );
  });
});
