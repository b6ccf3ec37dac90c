/** Quotas in the web UI of a cluster that has not finished its upgrade. */
import { expect, test } from 'vitest';
import { startStore } from '../client/store.ts';
import { hasBrowser, openView, sharedBrowser } from './support/page.ts';

const browser = sharedBrowser();

test.skipIf(!hasBrowser)('below level 7, one limit is set with a warning', async () => {
  const { replica, store, url } = await startStore({}, { webUiFolder: 'dist/ui' });
  replica.level = 6;
  await store.quotas.set('a/', { maxKeys: 5, maxBytes: 1024 });
  const view = await openView(browser(), `${url}/ui/#/quotas`);
  await view.press('Edit');
  await view.fill('Limit on keys', '3');
  await store.quotas.set('a/', { maxKeys: 5, maxBytes: 4096 });
  await view.press('Save the limits');
  await view.sees('was changed.');
  expect((await store.quotas.list()).quotas).toMatchObject([{ maxKeys: 3, maxBytes: 4096 }]);
  await view.sees('Below cluster level 7');
});
