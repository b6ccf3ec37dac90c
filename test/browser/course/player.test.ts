/** The player of a scenario: its controls, its tables, and the reader's own actions. */
import type { Locator, Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { hasBrowser, PHONE, sharedPage } from '../support/page.ts';
import { action, button, events, panel, stepToEnd, textOf } from './reader.ts';

const page = sharedPage();

const MAX_TABS = 80;

async function tabTo(tab: Page, target: Locator): Promise<void> {
  for (let presses = 0; presses < MAX_TABS; presses += 1) {
    if ((await target.and(tab.locator(':focus')).count()) > 0) return;
    await tab.keyboard.press('Tab');
  }
  throw new Error(`Tab does not reach ${target.toString()}`);
}

function cellsOf(tab: Page, who: string): Promise<string[]> {
  return tab
    .getByRole('row', { name: new RegExp(`^${who}`) })
    .getByRole('cell')
    .allInnerTexts();
}

describe.skipIf(!hasBrowser)('the player', () => {
  test('shows the choice before anybody learns it, what changed, and why', async () => {
    const { tab } = await page().open('learn/single?step=6');
    expect(await textOf(tab, 'verdict')).toBe('Nothing is chosen yet.');
    await button(tab, 'Next').click();
    expect(await textOf(tab, 'verdict')).toBe("'cat' is chosen. Nobody knows it yet.");
    expect(await tab.locator('td mark').allInnerTexts()).toEqual(["(1,'cat')"]);
    expect(await tab.getByRole('columnheader', { name: 'on disk' }).allTextContents()).toEqual([
      'ballot ',
      'promised ',
      'accepted ',
    ]);
    expect(await textOf(tab, 'why')).toMatch(
      /Rule 2b A2.*Paxos Made Simple §2\.2.*acceptor\.ts:\d+.*change\(acceptor/s,
    );
    await button(tab, "P1 learns 'cat'").click();
    expect(await textOf(tab, 'verdict')).toBe("'cat' is chosen. Learned by P1.");
    await button(tab, 'Back').click();
    expect(await textOf(tab, 'count')).toBe('9 / 11');
    await tab.getByRole('slider').fill('3');
    expect(await events(tab)).toHaveLength(3);
  });

  test('plays at the chosen speed, pauses, and stops at the end', async () => {
    const { tab } = await page().open('learn/single');
    await tab.clock.install({ time: 0 });
    await tab.clock.pauseAt(3_600_000);
    const countAfter = async (name: string, ms: number): Promise<string> => {
      await button(tab, name).click();
      await tab.clock.runFor(ms);
      return textOf(tab, 'count');
    };
    expect(await countAfter('Play', 2800)).toBe('2 / 11');
    expect(await countAfter('Pause', 2800)).toBe('2 / 11');
    await tab.getByLabel('Speed').selectOption('4');
    expect(await countAfter('Play', 2800)).toBe('7 / 11');
    await tab.clock.runFor(5000);
    expect(await countAfter('Replay', 0)).toBe('1 / 11');
  });

  test('delays, duplicates and drops messages in a branch, and undoes that', async () => {
    const { tab } = await page().open('learn/single');
    await action(tab, 'Delay', 'P1 → A1');
    await button(tab, 'Next').click();
    await action(tab, 'Duplicate', 'P1 → A1');
    await action(tab, 'Drop', 'P1 → A1');
    const own = await events(tab);
    expect(own.slice(2)).toEqual([
      '3, prepare(1) from P1 to A2. A2 promised 1',
      '4, prepare(1) from P1 to A1. A1 promised 1',
      '5, prepare(1) from P1 to A1, lost. ',
    ]);
    await tab.getByLabel('Branch').selectOption('The scenario');
    expect(await textOf(tab, 'count')).toBe('11 / 11');
    await tab.getByLabel('Branch').selectOption('Branch 1, after step 1');
    expect(await events(tab)).toEqual(own);
    for (const count of ['4 / 4', '3 / 3', '1 / 11']) {
      await button(tab, 'Undo').click();
      expect(await textOf(tab, 'count')).toBe(count);
    }
  });

  test('crashes, wipes and pauses processes, and cuts links', async () => {
    const { tab } = await page().open('learn/single?step=7');
    await action(tab, 'Crash', 'A1');
    expect(await tab.locator('.lanes-name.lanes-down').textContent()).toBe('A1');
    await action(tab, 'Restart', 'A1');
    expect(await cellsOf(tab, 'A1')).toEqual(['1', "(1,'cat')"]);
    await action(tab, 'Wipe disk', 'A1');
    expect(await cellsOf(tab, 'A1')).toEqual(['–', '–']);
    await action(tab, 'Pause', 'L1');
    await (await panel(tab, 'Links')).getByLabel('A2 → P1').check();
    await stepToEnd(tab);
    expect(await textOf(tab, 'verdict')).toContain('Nobody knows');
    await action(tab, 'Resume', 'L1');
    await stepToEnd(tab);
    expect(await textOf(tab, 'verdict')).toContain('Learned by L1.');
  });

  test('gives the reason of a refusal, and ends a livelock by back-off', async () => {
    const { tab } = await page().open('learn/livelock?step=11');
    expect(
      await tab.locator('.lanes-refused:has(.lanes-cross) .lanes-text-reason').textContent(),
    ).toBe('has promised 6');
    await (await panel(tab, 'Clock')).getByRole('combobox').selectOption('random');
    await button(tab, 'Wait 10 ticks').click({ clickCount: 3 });
    expect(await textOf(tab, 'verdict')).toBe("'dog' is chosen. Learned by P2, L1, P1.");
  });

  test('names a livelock that the reader causes', async () => {
    const { tab } = await page().open('learn/livelock?step=11');
    expect(await textOf(tab, 'verdict')).toBe('Nothing is chosen yet.');
    for (const who of ['P1', 'P1', 'P2', 'P2']) {
      await action(tab, 'New ballot', who);
      const messages = await panel(tab, 'Messages');
      const prepares = button(messages.getByRole('group', { name: 'prepare(' }), 'Deliver');
      while ((await prepares.count()) > 0) await prepares.first().click();
    }
    expect(await textOf(tab, 'verdict')).toMatch(/^Livelock: P1 and P2 /);
    await stepToEnd(tab);
    expect(await textOf(tab, 'verdict')).toContain('is chosen. Learned by');
  });

  test.each([
    { look: PHONE, deliver: '送达' },
    { look: { width: 375 }, deliver: 'Deliver' },
  ])('shows the result of $deliver on the screen of a phone', async ({ deliver, look }) => {
    const view = await page().open('learn/many?step=9', { ...look, height: 600 });
    const { tab } = view;
    const result = tab.locator('.course-result');
    for (let count = 0; count < 4; count += 1) {
      await tab.evaluate(`document.querySelector('.course-offer button').scrollIntoView(false)`);
      await button(tab, deliver).first().click();
      const { height = 0, y = -1 } = (await result.boundingBox()) ?? {};
      expect(y).toBeGreaterThan(60);
      expect(y + height).toBeLessThanOrEqual(601);
      expect(await result.innerText()).toContain(
        await tab.locator('.machines-caption').innerText(),
      );
      expect(await result.innerText()).toContain(await textOf(tab, 'verdict'));
    }
    expect(await view.faults()).toEqual([]);
  });

  test.each([
    { rule: 'Proposers keep their own value', restarted: [], cut: [] },
    {
      rule: 'Acceptors forget new votes and promises in a crash',
      restarted: ['A1', 'A2'],
      cut: [],
    },
    { rule: 'One acceptor is a quorum', restarted: [], cut: ['P1 → A1'] },
  ])('finds the first moment with two values: $rule', async ({ cut, restarted, rule }) => {
    const { tab } = await page().open('learn/sandbox?step=0');
    const propose = async (value: string): Promise<void> => {
      await (await panel(tab, 'Propose')).getByLabel('Value').fill(value);
      await button(tab, 'Propose it').click();
      await stepToEnd(tab);
    };
    await (await panel(tab, 'Rules')).getByLabel(rule).check();
    for (const link of cut) await (await panel(tab, 'Links')).getByLabel(link).check();
    await propose('tea');
    for (const who of restarted) {
      await action(tab, 'Crash', who);
      await action(tab, 'Restart', who);
    }
    await propose('咖啡');
    await button(tab, "'咖啡' is chosen as well as 'tea'").click();
    expect(await textOf(tab, 'verdict')).toBe("Two values are chosen: 'tea' and '咖啡'.");
    await button(tab, 'Back').click();
    expect(await textOf(tab, 'verdict')).toContain("'tea' is chosen.");
  });

  test('refuses a bad command, and carries a good one into every state machine', async () => {
    const { tab } = await page().open('learn/sandbox-log?step=0');
    await action(tab, 'New ballot', 'R2');
    await stepToEnd(tab);
    const value = (await panel(tab, 'Propose')).getByLabel('Value');
    for (const [bad, problem] of [
      [' ', '1 to 12'],
      ['NOOP', 'empty command'],
      ['x'.repeat(13), '1 to 12'],
    ] as const) {
      await value.fill(bad);
      await value.press('Enter');
      expect(await tab.getByRole('alert').innerText()).toContain(problem);
    }
    await value.fill('tea');
    await value.press('Enter');
    await button(await panel(tab, 'Clock'), 'Wait 10 ticks').click();
    expect(await tab.locator('.course-grid tfoot .course-chosen').allInnerTexts()).toEqual([
      'NOOP',
      'tea',
    ]);
    expect(await tab.locator('.course-machines .mono').allInnerTexts()).toEqual([
      "['tea']",
      "['tea']",
      "['tea']",
    ]);
  });

  test('works by keyboard alone, from the text to a download', async () => {
    const { tab } = await page().open('learn');
    const use = async (target: Locator, ...keys: readonly string[]): Promise<void> => {
      await tabTo(tab, target);
      for (const key of keys) await tab.keyboard.press(key);
    };
    await use(tab.locator('a', { hasText: 'All scenarios' }), 'Enter');
    await tab.locator('h2:focus').waitFor();
    await use(tab.locator('a', { hasText: 'Two proposers' }), 'Enter');
    await tab.locator('h1:focus').waitFor();
    await use(tab.getByRole('slider'), 'End', ...Array.from({ length: 4 }, () => 'ArrowLeft'));
    await use(tab.locator('[aria-current="step"]'), 'ArrowUp', 'Enter');
    expect(await textOf(tab, 'count')).toBe('20 / 25');
    await use(button(tab, 'Rules'), 'Enter');
    await use(tab.getByLabel('Proposers keep their own value'), 'Space');
    await use(button(tab, 'Messages'), 'Enter');
    await use(button(tab, 'Deliver'), 'Enter');
    await tab.locator('.course-panel:focus').waitFor();
    await use(tab.locator('.course-panel'), 'ArrowRight', 'ArrowRight');
    expect(await textOf(tab, 'verdict')).toContain('Two values');
    await use(button(tab, 'Share'), 'Enter');
    await Promise.all([tab.waitForEvent('download'), use(button(tab, 'Download as SVG'), 'Enter')]);
    await tab.keyboard.press('Escape');
    await button(tab, 'Share').and(tab.locator(':focus')).waitFor();
  });
});
