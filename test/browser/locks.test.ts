/** The list of locks in the web UI. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { hasBrowser, sharedPage, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage({ replicas: 3, etcd: true });
const LONG = { ttlMs: 600_000 };

describe.skipIf(!hasBrowser)('the list of locks', () => {
  test('shows holders and waiters of all replicas, on a phone', async () => {
    const store = storeOf(page());
    const first = await store.elect('scheduler', 'worker-1.example:8080', LONG);
    await store.lock('jobs/nightly-report', LONG);
    const view = await page().open('locks', PHONE);
    const row = view.tab.locator('.locks-list tr', { hasText: 'scheduler' });
    await row.getByText('worker-1.example').waitFor();
    for (const id of [2, 3]) {
      const other = connect(page().cluster.replica(id).clientUrl);
      const ended = Promise.allSettled([other.elect('scheduler', `worker-${id}`, LONG)]);
      onTestFinished(async () => void (await Promise.all([other.close(), ended])));
      await row.locator('.badge', { hasText: `${id - 1}` }).waitFor();
    }
    await view.shoot('locks');
    expect(await view.faults()).toEqual([]);
    await first.release();
    await row.getByText('worker-2').waitFor();
    await row.locator('.badge', { hasText: '1' }).waitFor();
  });

  test('shows the queue of an etcd lock, on a phone', async () => {
    const store = storeOf(page());
    const campaigns: Promise<unknown>[] = [];
    // The holder has the older key, not the lower one.
    for (const [id, value] of [
      [0xbb, 'first'],
      [0xaa, 'second'],
    ] as const) {
      const { id: lease } = await store.leases.grant('10m', { id: `${id}` });
      onTestFinished(async () => void (await store.leases.revoke(lease)));
      const body = JSON.stringify({ name: btoa('deploy'), value: btoa(value), lease });
      const url = `${page().cluster.replica(2).etcdUrl}/v3/election/campaign`;
      campaigns.push(fetch(url, { method: 'POST', body }).catch(() => undefined));
      await campaigns[0];
    }
    const view = await page().open('locks', PHONE);
    await view.tab.getByRole('link', { name: 'deploy (etcd)' }).first().click();
    await view.sees('second');
    expect(await view.tab.locator('.locks-queue li').allTextContents()).toEqual([
      expect.stringMatching(/(holds|持有).*187first/),
      expect.stringMatching(/(waits|等待).*170second/),
    ]);
    await view.shoot('locks-etcd');
    expect(await view.faults()).toEqual([]);
  });

  test('comes in pages, and starts again at the first when the user types a prefix', async () => {
    const store = storeOf(page());
    for (let at = 10; at < 40; at += 1) await store.lock(`job-${at}`, LONG);
    const view = await page().open('locks');
    const locks = view.tab.getByRole('region', { name: 'Locks' });
    await locks.getByRole('button', { name: 'Next page' }).click();
    await locks.getByText('job-39').waitFor();
    await view.fill('Name of a lock', 'job-1');
    await locks.getByText('job-10').waitFor();
    expect(await locks.locator('tbody tr').count()).toBe(10);
  });
});
