/** The frame of the web UI, and every view that it offers. */
import { describe, expect, test } from 'vitest';
import { hasBrowser, LOOKS, sharedPage, PHONE } from './support/page.ts';

const page = sharedPage();

/** The first entries of the menu. `screens.test.ts` looks at them. */
const CLUSTER_VIEWS = 9;

describe.skipIf(!hasBrowser)('the web UI', () => {
  test.each(LOOKS)('shows every view for study: $language, $theme, $width px', async (look) => {
    const view = await page().open('', look);
    const links = await view.tab.locator('.frame nav a').evaluateAll((all) => all.map(String));
    expect(links.length).toBeGreaterThan(CLUSTER_VIEWS);
    for (const link of links.slice(CLUSTER_VIEWS)) {
      const route = new URL(link).hash.slice('#/'.length);
      await view.go(route);
      await view.tab.locator('main h1').waitFor();
      await view.shoot(route);
      expect([route, ...(await view.faults())]).toEqual([route]);
    }
  });

  test.each([320, 800, 1152])('the whole menu is within reach at %i px', async (width) => {
    const view = await page().open('backup', { width });
    if (width < 1152) await view.press('Menu');
    for (const control of await view.tab.locator('.frame-panel :is(a, button, select)').all()) {
      await control.click({ trial: true });
    }
    await view.shoot('menu');
    expect(await view.faults()).toEqual([]);
  });

  test('groups its views, on a phone', async () => {
    const view = await page().open('backup', { ...PHONE, height: 568 });
    await view.tab.locator('.frame-open').click();
    for (const [name, routes] of [
      [/^(Data|数据)$/, 'keys locks'],
      [/^(Cluster|集群)$/, 'cluster members log backup'],
      [/^(Access|访问控制)$/, 'tokens quotas load'],
      [/^(Learning|学习)$/, 'learn labs runs'],
    ] as const) {
      const links = view.tab.locator('.frame').getByRole('list', { name }).getByRole('link');
      const addresses = await links.evaluateAll((all) => all.map(String));
      expect(addresses.map((one) => one.split('#/')[1]).join(' ')).toBe(routes);
    }
    const last = await view.tab.locator('.frame-preferences button').boundingBox();
    expect(last && last.y + last.height, 'the menu needs no scrolling').toBeLessThanOrEqual(568);
    await view.shoot('menu-groups');
    expect(await view.faults()).toEqual([]);
  });

  test('the first view takes at most 150 kB', async () => {
    const view = await page().open();
    await view.sees('Write latency');
    const bytes = await view.tab.evaluate(`performance.getEntries()
      .filter(({ name }) => name.includes('/ui/'))
      .reduce((sum, { transferSize }) => sum + transferSize, 0)`);
    expect(bytes).toBeGreaterThan(10_000);
    expect(bytes).toBeLessThanOrEqual(150_000);
  });

  test('remembers the language and the theme', async () => {
    const view = await page().open('backup');
    await view.tab.getByLabel('Theme').selectOption('dark');
    await view.press('中文');
    await view.tab.reload();
    await view.sees('下载备份');
    expect(await view.tab.locator('html').getAttribute('data-theme')).toBe('dark');
  });
});
