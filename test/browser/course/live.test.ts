/** The living cluster at the top of the course, and in the sandbox. */
import type { Locator, Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { hasBrowser, type Look, sharedPage, type View, PHONE } from '../support/page.ts';
import { button } from './reader.ts';

const page = sharedPage();

/** With the browser's clock in the test's hands. */
async function openLive(route: string, look: Look = {}): Promise<View> {
  const view = await page().open(route, look);
  await view.tab.clock.install({ time: 0 });
  await view.tab.clock.pauseAt(3_600_000);
  return view;
}

function live(tab: Page): Locator {
  return tab.locator('figure.live');
}

function sentence(tab: Page): Promise<string> {
  return tab.locator('.live-sentence').innerText();
}

function leaders(tab: Page): Promise<string[]> {
  return live(tab).locator('.machines-leader .machines-name').allTextContents();
}

async function tickOf(tab: Page): Promise<number> {
  return Number(await live(tab).getByRole('slider').inputValue());
}

describe.skipIf(!hasBrowser)('the living cluster', () => {
  test('has another leader six seconds after one click, on a phone', async () => {
    const view = await page().open('learn', { ...PHONE, height: 640 });
    const { tab } = view;
    const crash = live(tab).locator('button.dangerous');
    const { height = 0, y = Infinity } = (await crash.boundingBox()) ?? {};
    expect(y + height, 'the button is on the first screen').toBeLessThan(640);
    await tab.clock.install({ time: 0 });
    await tab.clock.pauseAt(3_600_000);
    expect(await leaders(tab)).toEqual(['R1']);
    await crash.click();
    expect(await leaders(tab)).toEqual([]);
    await tab.clock.runFor(6000);
    expect(await leaders(tab)).toEqual([expect.stringMatching(/^R[2-5]$/)]);
    await live(tab).locator('.live-clock button').click();
    await tab.clock.resume();
    await view.shoot('live');
    await live(tab).locator('.course-choices button').last().click();
    await view.shoot('live-lanes');
    expect(await view.faults()).toEqual([]);
  });

  test('moves by itself, and stands still for a reader who asks for less motion', async () => {
    const { tab } = await page().open('learn');
    expect(await button(live(tab), 'Play').count()).toBe(1);
    await tab.emulateMedia({ reducedMotion: 'no-preference' });
    await tab.reload();
    await button(live(tab), 'Pause').waitFor();
    const start = await tickOf(tab);
    await expect.poll(() => tickOf(tab), { timeout: 15_000 }).toBeGreaterThan(start + 5);
  });

  test('crashes and restarts a machine, cuts a link, drops a message and writes', async () => {
    const { tab } = await openLive('learn/sandbox');
    await button(tab, 'R3 follower: crash it').click();
    expect(await sentence(tab)).toContain('R3 has crashed');
    await button(tab, 'R3 down: restart it').click();
    expect(await sentence(tab)).toContain('R3 starts again');
    const link = await button(tab, 'Cut the link R3–R4').boundingBox();
    await tab.mouse.click(
      (link?.x ?? 0) + (link?.width ?? 0) / 2,
      (link?.y ?? 0) + (link?.height ?? 0) / 2,
    );
    expect(await sentence(tab)).toBe('The link between R3 and R4 is cut. Its messages get lost.');
    await tab.clock.runFor(2500);
    await button(tab, 'Send a write').click();
    expect(await sentence(tab)).toBe('R1 asks the others to accept the write “c”.');
    const message = tab.getByRole('button', { name: /^Drop accept.*'c'.* to R2$/ });
    await message.click();
    expect(await message.count()).toBe(0);
    expect(await sentence(tab)).toContain('A message from R1 is lost');
    await tab.clock.runFor(3900);
    expect(await tab.locator('.machines-slot-applied', { hasText: 'c' }).count()).toBe(5);
  });

  test('changes its speed, pauses, and goes back in time to take another way', async () => {
    const { tab } = await openLive('learn/sandbox');
    const start = await tickOf(tab);
    await button(tab, 'Play').click();
    await tab.getByLabel('Speed').selectOption('4');
    await tab.clock.runFor(1000);
    expect((await tickOf(tab)) - start).toBeGreaterThan(70);
    await button(tab, 'Crash the leader').click();
    await tab.clock.runFor(1500);
    await button(tab, 'Pause').click();
    const end = await tickOf(tab);
    await tab.clock.runFor(1000);
    expect(await tickOf(tab)).toBe(end);
    await tab.getByRole('slider').fill(String(start + 10));
    expect(await leaders(tab)).toEqual(['R1']);
    await button(tab, 'R2 follower: crash it').click();
    await button(tab, 'Play').click();
    await tab.clock.runFor(3000);
    expect(await leaders(tab)).toEqual(['R1']);
    await button(tab, 'Lanes').click();
    expect(await tab.locator('.lanes-events').textContent()).toContain('from R1 to R2, lost');
  });

  test('works by keyboard, and shows what a broken rule does', async () => {
    const { tab } = await openLive('learn/sandbox-log');
    await button(tab, 'Cut the link R1–R2').focus();
    await tab.keyboard.press('Enter');
    await button(tab, 'Repair the link R1–R2').and(tab.locator(':focus')).waitFor();
    for (let link = 0; link < 10; link += 1) await tab.keyboard.press('Tab');
    await tab.keyboard.press('Space');
    await button(tab, 'R1 down: restart it').and(tab.locator(':focus')).waitFor();
    await button(tab, 'Start over').press('Enter');
    await tab.getByText('Break a rule', { exact: true }).press('Enter');
    await tab.getByLabel('One acceptor is a quorum').press('Space');
    await button(tab, 'Cut off the leader').press('Enter');
    await button(tab, 'Send a write').press('Enter');
    await tab.clock.runFor(2500);
    expect(await sentence(tab)).not.toMatch(/majority|cannot/);
    await tab.clock.runFor(7500);
    expect(await sentence(tab)).toMatch(
      /^Paxos is broken: both “\w+” and “\w+” are chosen in slot \d+/,
    );
  });
});
