/** Every screen of the cluster in every look, while the cluster loses a replica. */
import { describe, expect, test } from 'vitest';
import { hasBrowser, LOOKS, sharedPage } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage({ replicas: 3 });

describe.skipIf(!hasBrowser)('the screens of the cluster', () => {
  test.each(LOOKS)('work without replica 3: $language, $theme, $width px', async (look) => {
    const store = storeOf(page());
    await store.putJson('app/config', { colour: 'blue', retries: 3 }, { ttlMs: 3_600_000 });
    await store.put(`app/${'long'.repeat(30)}`, '');
    const { lease } = await store.lock('jobs/report', { ttlMs: 600_000 });
    await store.put('app/workers/1', '10.0.0.7', { lease });
    const view = await page().open('', look);
    const { tab } = view;
    view.expectFailures(412, 503, 504);
    async function inspect(name: string, shown: string): Promise<void> {
      await tab.locator(shown).first().waitFor();
      await view.shoot(name);
      expect([name, ...(await view.faults())]).toEqual([name]);
    }
    async function visit(route: string, shown: string): Promise<void> {
      await view.go(route);
      await view.sees(/Replica 3 does not answer\.|副本 3 无响应。/);
      await inspect(route, shown);
    }
    const submit = () => tab.locator('dialog [type=submit]').click();

    await view.sees(/one may fail|可容忍 1 个副本故障/);
    await inspect('healthy', 'canvas');
    await page().cluster.replica(3).kill();
    await visit('cluster', '.cluster-problems li');
    await visit('keys?prefix=app/', '.keys-list a');
    await visit('keys?key=app/config', '.keys-history li');
    await tab.locator('main button.primary').click();
    await tab.getByRole('textbox', { name: /^(Value|值)$/ }).press('Space');
    await store.putJson('app/config', { colour: 'red', retries: 3 });
    await submit();
    await inspect('conflict', '.keys-conflict');
    await visit('locks?lock=jobs/report', '.locks-keys a');
    await tab.locator('.locks-lock button').click();
    await inspect('release', 'dialog');
    await visit('log', '.log-slots');
    await tab.locator('main button.primary').click();
    await submit();
    await inspect('lanes', '.log-commands li');
    await visit('members', '#member-3');
    await visit('members?do=remove&replica=3', '.members-report');
    await visit('members?do=add', 'dialog input');
    await visit('backup', '.request');
    await store.quotas.set('app/', { maxKeys: 3, maxBytes: 4096 });
    await store.quotas.set('', { maxKeys: null, maxBytes: 2 ** 30 });
    await visit('quotas', '.quotas-usage .badge');
    await visit('load', '.load-list');
    await view.sees(/its load is not included|其负载未计入/);
    await visit('tokens', '.notice .command');
    await view.sees(/Access control is off|访问控制未启用/);
    expect(await tab.locator('main button.primary').count()).toBe(0);
  });
});
