/** The overview and the log: what an operator sees when replicas fail, and the lanes of a write. */
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Trace } from '../../src/client/client.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { timeText } from '../../src/ui/log/write-drawing.ts';
import { done, order } from '../support/members.ts';
import { hasBrowser, sharedPage, type View, PHONE } from './support/page.ts';
import { storeOf } from './support/store.ts';

const page = sharedPage({ replicas: 3 });
const HEALTHY = /3 of 3 replicas answer, replica \d leads, one may fail\./;

function cardOf({ tab }: View, id: number) {
  return tab.locator('.cluster-card', { has: tab.getByRole('heading', { name: `Replica ${id}` }) });
}

describe.skipIf(!hasBrowser)('the overview', () => {
  test('shows the figures and the traffic of every replica, from before it was opened', async () => {
    const { clientUrl } = page().cluster.replica(2);
    for (const key of 'abc') await fetch(`${clientUrl}/v1/kv/${key}`, { method: 'PUT', body: 'x' });
    await fetch(`${page().cluster.replica(3).clientUrl}/v1/kv/a`);
    const view = await page().open();
    await view.sees('Writes 3 in all');
    await view.sees('Reads 1 in all');
    expect(await view.tab.getByText(/^\s*p(50|99) [\d.,]+ ms$/).count()).toBe(4);
    await view.tab.locator('.cluster-totals', { hasText: /Keys3Data[1-9]/ }).waitFor();
    for (const id of [1, 2, 3]) {
      const figures = `Keys3Data[1-9].*Log[1-9].*Free disk[1-9].*p50.* msSync p99.* msWrites, 15 min${id === 2 ? 3 : 0}`;
      await cardOf(view, id).getByText(new RegExp(figures)).waitFor();
    }
  });

  test('shows the age of the last backup, and warns when backups stop', async () => {
    const { maintenance } = storeOf(page());
    await maintenance.recordBackup({ ageMs: 600_000, everyMs: 30_000 });
    const view = await page().open();
    await view.sees('Backups have stopped.');
    expect(await view.tab.locator('.cluster-totals').textContent()).toContain(
      'Last backup10 min. ago',
    );
    await view.shoot('overview-backup');
    await maintenance.recordBackup();
  });

  test('shows the events from before it was opened, and no figures of a replica that is down', async () => {
    const { cluster } = page();
    await done(() => order(cluster, 1, 'POST', 'leader', { to: 2 }));
    await cluster.replica(3).kill();
    const isNoticed = async () =>
      (await (await fetch(`${page().url}/v1/cluster/reports`)).text()).includes('"unreachable"') ||
      undefined;
    await waitFor(isNoticed, { what: 'the event', limitMs: 20_000, everyMs: 200 });
    const view = await page().open();
    await view.sees(/Replica 3 stopped answering\s+seen by replicas 1, 2/);
    await view.sees('Replica 2 started');
    await view.sees('Replica 2 leads, in ballot');
    await view.sees(/Writes at least \d/);
    await cardOf(view, 3).getByText('Silent since').waitFor();
    expect(await cardOf(view, 3).getByText('unknown').count()).toBe(7);
  });

  test('follows the loss of the leader, the loss of the quorum, and the recovery', async () => {
    const { cluster } = page();
    await done(() => order(cluster, 1, 'POST', 'leader', { to: 3 }));
    const view = await page().open();
    await view.sees(HEALTHY);
    await cluster.replica(3).kill();
    await view.sees(
      /Replica 3 does not answer\. 2 of 3 .* replica [12] leads, no other may fail\./,
    );
    await view.sees(/Replica [12] leads, in ballot/);
    await cluster.replica(2).kill();
    await view.sees(
      /Replicas 2 and 3 do not answer.*nothing can be written until one more is back/,
    );
    await view.shoot('no-quorum');
    await cluster.start();
    await view.sees(HEALTHY);
    await view.sees('Replica 3 answers again');
    expect(await view.faults()).toEqual([]);
  });

  test('says in the language of the page why its replica is not ready', async () => {
    for (const id of [2, 3]) await page().cluster.replica(id).kill();
    const view = await page().open('', PHONE);
    await view.sees('无法处理请求：尚未发现领导者');
    await view.tab.locator('time').first().waitFor();
    await view.shoot('reasons');
    expect(await view.faults()).toEqual([]);
    await view.tab.close();
  });

  test.each(['pause', 'kill'] as const)('names its own replica after a %s', async (fault) => {
    const own = page().cluster.replica(1);
    onTestFinished(() => void own.resume());
    const view = await page().open();
    view.expectFailures('network', 503);
    await view.sees(HEALTHY);
    await own[fault]();
    await view.sees(
      'Replica 1, which serves this web UI, does not answer. If it is down, no other may fail.',
    );
    expect(await view.tab.getByText(HEALTHY).count()).toBe(0);
    await view.sees(page().cluster.replica(2).clientUrl);
    await view.shoot('lost');
    expect(await view.faults()).toEqual([]);
    if (fault === 'pause') own.resume();
    else own.start();
    await view.sees(HEALTHY);
  });
});

describe.skipIf(!hasBrowser)('the log', () => {
  test('draws the lanes of a write from the trace that the server sent', async () => {
    const view = await page().open('log');
    await view.press('Follow a write');
    const answered = view.tab.waitForResponse(
      (one) => one.request().method() === 'PUT' && one.ok(),
    );
    await view.press('Write it');
    const { trace }: { trace: Trace } = await (await answered).json();
    const { accepted, ballot, slot } = trace;
    await view.tab
      .locator('svg')
      .getByText(`accept(${ballot.round}.${ballot.leader}, slot ${slot})`)
      .first()
      .waitFor({ state: 'attached' });
    expect(accepted.length).toBeGreaterThanOrEqual(2);
    for (const { atMs, id } of accepted) {
      const row = view.tab.getByRole('row', { name: `Vote of replica ${id} counted` });
      expect(await row.innerText()).toContain(timeText(atMs));
    }
  });

  test.each(['log', 'log?to=nonsense'])('shows new slots by itself at %s', async (route) => {
    const view = await page().open(route);
    await view.tab.locator('.log-slots').waitFor();
    await storeOf(page()).put(`${route}/new`, 'x');
    await view.tab
      .getByRole('row', { name: `put ${route}/new` })
      .getByRole('link')
      .click();
    await view.sees('These are the votes that this replica knows of');
    expect(await view.faults()).toEqual([]);
  });

  test.each([
    ['en', 'Discards the history before this revision.'],
    ['zh-CN', '清理该修订号之前的历史版本'],
  ] as const)('names a range and explains a compaction in %s', async (language, meaning) => {
    const store = storeOf(page());
    await store.put(`${language}/1`, 'x');
    const { revision } = await store.deleteRange({ start: `${language}/1`, end: `${language}/5` });
    await store.compact(revision);
    const view = await page().open('log', { language });
    await view.sees(`txn (deleteRange ${language}/1..${language}/5)`);
    await view.tab
      .getByRole('row', { name: `compact ${revision}` })
      .getByRole('link')
      .click();
    await view.tab.locator('.log-commands summary', { hasText: 'compact' }).click();
    await view.sees(meaning);
    expect(await view.faults()).toEqual([]);
  });
});
