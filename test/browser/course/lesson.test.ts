/** The text of the course with its drawings, and how the course looks to every reader. */
import type { Locator } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { LOOKS, hasBrowser, sharedPage } from '../support/page.ts';
import { action, button, events, panel, textOf } from './reader.ts';

const page = sharedPage();

const MAX_FIRST_VIEW_BYTES = 150_000;

async function toEnd(figure: Locator): Promise<void> {
  await figure.getByRole('slider').press('End');
}

describe.skipIf(!hasBrowser)('the course', () => {
  test('shows that only giving up the own value is safe in both pasts', async () => {
    const { tab } = await page().open('learn?at=why');
    const figure = tab.getByRole('figure', { name: 'You are P2' });
    const verdicts = () => figure.locator('.course-verdict').allInnerTexts();
    await toEnd(figure);
    const heard = ["A2 promise(2, accepted (1,'cat'))", 'A3 promise(2)'];
    expect(await figure.getByRole('listitem').allInnerTexts()).toEqual([...heard, ...heard]);
    expect(await verdicts()).toEqual([
      'Nothing is chosen yet.',
      "'cat' is chosen. Nobody knows it yet.",
    ]);
    expect(await figure.innerText(), 'the answer is not given away').not.toContain('give up');
    await button(figure, "The reported 'cat'").click();
    expect(await verdicts()).toEqual([
      "'cat' is chosen. Learned by P2.",
      "'cat' is chosen. Learned by P2.",
    ]);
    await button(figure, "My own 'dog'").click();
    expect(await verdicts()).toEqual([
      "'dog' is chosen. Learned by P2.",
      "Two values are chosen: 'cat' and 'dog'.",
    ]);
    await figure.getByRole('link').last().click();
    await button(tab, 'Share').waitFor();
    expect(await textOf(tab, 'verdict')).toContain('Two values');
    await tab.goBack();
    expect(await tab.locator('h2:focus').innerText()).toBe('Why a proposer gives up its value');
  });

  test('has drawings that show what the text says', async () => {
    const { tab } = await page().open('learn');
    const figure = (name: string) => tab.locator(`section:has(#course-${name}) figure`).last();
    await figure('phases').getByRole('slider').fill('7');
    expect(await figure('phases').innerText()).toContain('Nobody knows it yet');
    await figure('why').getByRole('slider').fill('21');
    expect(await figure('why').innerText()).toContain("must give up 'cat'");
    await toEnd(figure('roles'));
    expect(await figure('roles').innerText()).toContain('P2 finds out that “cat” is chosen');
    await button(figure('roles'), 'A3').last().click();
    expect(await figure('roles').innerText()).toContain('too small');
    await button(figure('roles'), 'A1').last().click();
    expect(await figure('roles').innerText()).toContain('In both quorums: A1.');
    for (const rule of [0, 1, 2, 3, 4]) {
      await figure('broken').getByRole('button').nth(rule).click();
      await toEnd(figure('broken'));
      expect(await figure('broken').innerText()).toContain('Two values are chosen');
    }
    await toEnd(figure('log'));
    expect(await figure('log').locator('.machines-leader .machines-name').textContent()).toBe('R1');
    expect(await figure('log').innerText()).toMatch(/with a leader: 6.*for every slot: 10/s);
    await figure('machine').getByRole('slider').fill('23');
    expect(await figure('machine').innerText()).toContain("['cat']\nwaits for slot 3");
    await toEnd(figure('machine'));
    expect(await figure('machine').locator('.course-machines .mono').allInnerTexts()).toEqual(
      Array.from({ length: 3 }, () => "['cat', 'pig']"),
    );
    expect(await tab.getByRole('row', { name: 'ballot term epoch' }).count()).toBe(1);
    const last = tab.locator('article > section').last();
    expect(await last.locator('a[href="#/labs"], a[href="#/runs"]').count()).toBe(2);
  });

  test.each([
    ['disks', 0, "'cat' and 'NOOP'", 'cat ≠ NOOP'],
    ['disks', 1, 'Chosen slots: 1, 2.', 'cat'],
    ['disks', 2, "'cat' and 'NOOP'", 'cat ≠ NOOP'],
    ['members', 0, "'cat' and 'NOOP'", 'cat ≠ NOOP'],
    ['members', 1, 'Chosen slots: 1, 2, 3, 4.', 'NOOP'],
  ])('shows what the rule for %s does, in run %i', async (chapter, run, verdict, chosen) => {
    const { complaints, tab } = await page().open(`learn?at=${chapter}`);
    const figure = tab.locator(`section:has(#course-${chapter}) figure`);
    await figure.getByRole('button').nth(run).click();
    await toEnd(figure);
    expect(await figure.locator('.course-verdict').innerText()).toContain(verdict);
    const slot = chapter === 'disks' ? 2 : 3;
    expect(
      await figure
        .locator('tfoot td')
        .nth(slot - 1)
        .innerText(),
    ).toBe(chosen);
    expect(complaints).toEqual([]);
  });

  test('lets the reader mend the rule for suspects, and cites the line that decides', async () => {
    const { tab } = await page().open('learn/old-disk');
    await tab.getByRole('slider').fill('6');
    await (await panel(tab, 'Rules')).getByRole('checkbox').uncheck();
    await action(tab, 'Restore the copy', 'R2');
    const proposal = await panel(tab, 'Propose');
    await proposal.getByRole('textbox').fill('dog');
    await proposal.getByRole('textbox').press('Enter');
    await button(tab, 'Next').click();
    const why = await textOf(tab, 'why');
    expect(why).toContain('R1 knows of 3 writes to the disk of R2, but that disk has 2');
    expect(why).toMatch(/Paxos Made Live §5\.1\s+src\/repair\/rejoin-rules\.ts:\d+/);
    expect(await tab.getByRole('row', { name: /^R2 suspect 2/ }).count()).toBe(1);
  });

  test.each([
    ['en', 375],
    ['zh-CN', 375],
    ['en', 1280],
    ['zh-CN', 1280],
  ] as const)('fits old disks and new members: %s, %i px', async (language, width) => {
    const view = await page().open('learn', { language, width });
    for (const chapter of ['disks', 'members']) {
      const figure = view.tab.locator(`section:has(#course-${chapter}) figure`);
      for (const run of [0, 1]) {
        await figure.getByRole('button').nth(run).click();
        await toEnd(figure);
        const log = figure.locator('.course-grid .scroll');
        expect(await log.evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0);
        const overhang = await figure.locator('svg:has(.machines-machine)').evaluate((svg) => {
          const { left, right } = svg.getBoundingClientRect();
          const machines = [...svg.querySelectorAll('.machines-machine')];
          const boxes = machines.map((one) => one.getBoundingClientRect());
          return Math.max(...boxes.flatMap((box) => [left - box.left, box.right - right]));
        });
        expect(overhang, 'the logs of the machines').toBeLessThanOrEqual(0);
      }
    }
    for (const name of ['suspect', 'two-majorities']) {
      const scenario = await page().open(`learn/${name}`, { language, width });
      await scenario.tab.getByRole('slider').press('End');
      await scenario.shoot(name);
      expect([name, ...(await scenario.faults())]).toEqual([name]);
    }
  });

  test('lets different values win the first figure, which has no ballots and no links', async () => {
    const { tab } = await page().open('learn');
    const figure = tab.getByRole('figure', { name: 'Three values in' });
    const verdicts = new Set<string>();
    for (let run = 0; run < 5; run += 1) {
      await toEnd(figure);
      verdicts.add((await figure.locator('.course-verdict').innerText()).slice(0, 5));
      expect(await figure.textContent()).not.toMatch(/ballot|promise|\(\d/);
      await figure.getByRole('button', { name: 'Run it again' }).click();
    }
    expect(verdicts.size).toBeGreaterThan(1);
    expect(await figure.getByRole('link').count()).toBe(0);
  });

  test('has machines and a message in every figure, each at its first step', async () => {
    const { tab } = await page().open('learn');
    const figures = await tab.locator('article figure').all();
    expect(figures).toHaveLength(13);
    for (const figure of figures) {
      expect(await figure.locator('.course-count').innerText()).toMatch(/^1 \//);
      expect(await figure.locator('.machines-machine').count()).toBeGreaterThan(2);
      expect(await figure.locator('.machines-packet').count()).toBeGreaterThan(0);
    }
  });

  test('plays a figure while it is in view, unless the reader asks for less motion', async () => {
    const { tab } = await page().open('learn');
    const figure = tab.getByRole('figure', { name: 'One proposer' });
    const show = () => figure.evaluate((one) => one.scrollIntoView({ block: 'center' }));
    await show();
    await tab.evaluate(
      'new Promise((painted) => requestAnimationFrame(() => setTimeout(painted)))',
    );
    expect(await button(figure, 'Play').count()).toBe(1);
    await tab.emulateMedia({ reducedMotion: 'no-preference' });
    await tab.evaluate('scrollTo(0, 0)');
    await tab.getByRole('heading', { level: 1 }).click();
    await show();
    await figure.getByText('2 / 11').waitFor();
    await tab.evaluate('scrollTo(0, 0)');
    await button(figure, 'Play').waitFor();
  });

  test('changes its language in the middle of a story', async () => {
    const { tab } = await page().open('learn/many?step=20');
    await button(tab, 'Next').click();
    await button(tab, '中文').click();
    expect(await textOf(tab, 'why')).toContain("必须放弃 'cat'");
    expect(await events(tab)).toContain("1, P1: 提议 'cat'. ");
  });

  test('loads at most 150 kB for its first view', async () => {
    const { tab } = await page().open('learn');
    const bytes = await tab.evaluate<number>(
      'performance.getEntries().reduce((sum, { transferSize = 0 }) => sum + transferSize, 0)',
    );
    console.log(`the first view of the course loads ${bytes} bytes`);
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThanOrEqual(MAX_FIRST_VIEW_BYTES);
  });

  test.each(['en', 'zh-CN'] as const)(
    'fits the saved round trip on a phone: %s',
    async (language) => {
      const view = await page().open('learn', { language, width: 375 });
      const figure = view.tab.locator('figure:has(.course-delays)').last();
      await figure.locator('.course-choices button').nth(1).click();
      await toEnd(figure);
      await view.shoot('saved-trip');
      const edges = async (part: string) => {
        const box = await figure.locator(part).last().boundingBox();
        return { right: (box?.x ?? NaN) + (box?.width ?? NaN), height: box?.height };
      };
      const { right } = await edges('.course-box');
      expect((await edges('.course-state table')).right, 'all columns').toBeLessThan(right - 4);
      expect((await edges('.course-state tbody tr')).height, 'a role in one line').toBeLessThan(30);
      const client = await figure.locator('.machines rect[height="54"]').boundingBox();
      expect(client && client.x + client.width, 'the client').toBeLessThan(right - 8);
    },
  );

  test.each(LOOKS)('has no faults: $language, $theme, $width px', async (look) => {
    for (const route of [
      'learn',
      'learn/sandbox',
      'learn/own-value?step=17',
      'learn/gap?step=23',
    ]) {
      const view = await page().open(route, look);
      await view.shoot(route);
      expect([route, ...(await view.faults())]).toEqual([route]);
    }
    const view = await page().open('learn/many?step=3', look);
    await view.tab.locator('.course-offer button').nth(1).click();
    const panels = await view.tab.locator('.course-actions .course-choices button').all();
    const share = view.tab.locator('.course-heading button');
    for (const [index, opener] of [...panels.slice(1), share].entries()) {
      await opener.click();
      await view.tab.evaluate('scrollTo(0, 0)');
      await view.shoot(`learn-panel-${index}`);
      expect(await view.faults()).toEqual([]);
    }
  });
});
