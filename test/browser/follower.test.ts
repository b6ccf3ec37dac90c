/** A write at a follower: in the course, and at a real replica. */
import { describe, expect, test } from 'vitest';
import { button, textOf } from './course/reader.ts';
import { hasBrowser, openView, sharedPage } from './support/page.ts';

const page = sharedPage({ replicas: 3 });

describe.skipIf(!hasBrowser)('a follower', () => {
  test('a student switches off the read bound, and gets a stale read', async () => {
    const view = await page().open('learn?at=clients', { width: 320 });
    const { tab } = view;
    const figure = tab.getByRole('figure', { name: 'The long way' });
    expect(await figure.locator('.course-delays td').allTextContents()).toEqual(['4', '2']);
    await view.shoot('long-way');
    await tab.getByRole('link', { name: 'take over' }).click();
    expect(await textOf(tab, 'count')).toBe('4 / 8');
    await view.press('Rules');
    expect(await textOf(tab, 'verdict')).toContain("'cat' is written");
    await tab.getByRole('checkbox', { name: 'No read bound' }).check();
    await view.press('Clients');
    await view.press('Read at R3');
    await view.press('Messages');
    for (const name of ['readIndex', 'readIndexed']) {
      await button(tab.getByRole('group', { name }), 'Deliver').click();
    }
    expect(await textOf(tab, 'verdict')).toContain('Stale read at R3');
    await view.press('Clients');
    await view.press('Read at R1');
    await view.press('Messages');
    for (const name of ['confirmLeader', 'leaderConfirmed']) {
      await button(tab.getByRole('group', { name }).last(), 'Deliver').click();
    }
    expect(await textOf(tab, 'verdict')).toContain('Stale read at R1');
    expect(await textOf(tab, 'exercise')).toContain('Go to step 4');
    await view.press('Clients');
    await view.shoot('stale-read');
    await view.press('Write it');
    expect(await tab.locator('.machines-caption').textContent()).toBe("C → R1: write('fish')");
    await tab.evaluate('scrollTo(0, 0)');
    expect(await view.faults()).toEqual([]);
  });

  test('"Follow a write" draws the response from the replica that was asked', async () => {
    const { browser, cluster } = page();
    const id = (await cluster.leader()).id === 2 ? 3 : 2;
    const view = await openView(browser, `${cluster.replica(id).clientUrl}/ui/#/log`, {
      width: 320,
    });
    await view.press('Follow a write');
    await view.press('Write it');
    await view.tab.locator('.log-commands li').first().waitFor();
    expect(await view.tab.locator('.lanes-events').textContent()).toContain(
      `response from R${id} to Client`,
    );
    await view.shoot('followed-write');
    expect(await view.faults()).toEqual([]);
  });
});
