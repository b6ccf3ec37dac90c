/** Fields take numbers as the web UI prints them. `access.test.ts` has those of tokens. */
import { describe, expect, test } from 'vitest';
import { hasBrowser, sharedPage, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage();
const COMMA = /A comma only groups thousands|逗号只能用作千位分隔符/;

describe.skipIf(!hasBrowser)('a field takes what is printed, and refuses “1,5”', () => {
  test('for a quota, on a phone', async () => {
    const { quotas } = storeOf(page());
    await quotas.set('a/', { maxKeys: 5, maxBytes: 1024 });
    const view = await page().open('quotas', PHONE);
    await view.tab.locator('.row-actions button').first().click();
    const fields = view.tab.locator('dialog input');
    for (const [at, printed] of ['10,000', '1.5 MiB'].entries()) {
      await fields.nth(at).fill('1,5');
      await view.sees(COMMA);
      await view.tab.keyboard.press('Enter');
      if (at === 1) await view.shoot('quota-ambiguous');
      await fields.nth(at).fill('');
      await view.tab.keyboard.type(printed);
    }
    expect(await view.tab.locator('#quota-unit option:checked').innerText()).toBe('MiB');
    await view.tab.keyboard.press('Enter');
    await view.tab.getByRole('row', { name: /10,000 .* 1\.5 MiB/ }).waitFor();
    expect((await quotas.list()).quotas).toMatchObject([{ maxKeys: 10_000, maxBytes: 1_572_864 }]);
  });

  test('for a slot', async () => {
    const view = await page().open('log');
    await view.tab.getByLabel('Go to slot').pressSequentially('1,5\n');
    expect(await view.tab.evaluate('document.activeElement.validationMessage')).toMatch(COMMA);
    await view.tab.getByLabel('Go to slot').fill('1,500');
    await view.press('Go');
    await view.tab.waitForURL(/#\/log\/1500$/);
  });

  test('for a read lease', async () => {
    const view = await page().open('members?do=leaseOn&replica=1');
    const label = 'Length of the lease, in milliseconds';
    await view.fill(label, '1,5');
    await view.sees(COMMA);
    for (const [printed, sent] of [
      ['2,000', /\b2000\b/],
      ['1.5 s', /\b1500\b/],
    ] as const) {
      await view.fill(label, printed);
      expect(await view.tab.locator('dialog .request').innerText()).toMatch(sent);
    }
  });

  test('for the time to live of a key and of a lease', async () => {
    const store = storeOf(page());
    await store.put('timed', '');
    const view = await page().open('keys?key=timed');
    await view.press('Edit');
    await view.fill('Time to live', '1,5h');
    await view.sees(COMMA);
    await view.fill('Time to live', '12 天');
    await view.press('Save');
    await view.sees('was saved in revision');
    expect(((await store.get('timed'))?.ttlMs ?? 0) / 86_400_000).toBeCloseTo(12);
    await view.go('locks');
    await view.press('New lease');
    await view.fill('Time to live', '4 min 30 s');
    await view.tab.keyboard.press('Enter');
    await view.sees('4 min 30 s');
    expect((await store.leases.list()).items).toMatchObject([{ ttl: '270s' }]);
  });
});
