/** More tabs with a watch than a browser has connections to one server. */
import { expect, test } from 'vitest';
import { hasBrowser, sharedPage } from './support/page.ts';
import { openRealTab, type RealTab } from './support/real-tab.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage();
const TABS = 8;

async function sees(tab: RealTab, text: string): Promise<void> {
  await expect
    .poll(() => tab.evaluate('document.body.innerText'), { timeout: 15_000 })
    .toContain(text);
}

test.skipIf(!hasBrowser).each(['key=news/today&watch=on', 'prefix=news/'])(
  'eight tabs at keys?%s leave connections free, and catch up when they are shown',
  async (query) => {
    const store = storeOf(page());
    const open = (route: string) => openRealTab(page().browser, `${page().url}/ui/#/${route}`);
    const publish = async (tab: RealTab, text: string): Promise<void> => {
      await store.put('news/today', text);
      await sees(tab, text);
    };
    const tabs: RealTab[] = [];
    for (let at = 0; at < TABS; at += 1) {
      const tab = await open(`keys?${query}`);
      tabs.push(tab);
      await publish(tab, `loaded ${at}`);
      await publish(tab, `watched ${at}`);
    }
    await sees(await open('cluster'), '1 of 1 replica answers');
    for (const [at, tab] of tabs.entries()) {
      expect(await tab.evaluate('document.hidden')).toBe(true);
      await store.compact((await store.put('news/today', `missed ${at}`)).revision);
      await tab.show();
      await sees(tab, `missed ${at}`);
      await publish(tab, `resumed ${at}`);
    }
  },
);
