/** Opens the HTML report of a run in a real browser. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { PALETTE } from '../harness/torture/report/page/palette.ts';
import { renderReport } from '../harness/torture/report/render.ts';
import type { RunRecord } from '../harness/torture/run-record.ts';
import {
  EVIL_KEY,
  evilRun,
  sampleRun,
  STALE_READ,
} from '../harness/torture/tests/report/sample-run.ts';
import { BrowserPage } from '../support/browser-page.ts';
import { findBrowser } from '../harness/processes/find-browser.ts';
import { Browser } from '../support/browser.ts';

const program = findBrowser();
if (program === undefined) console.error('SKIPPED: there is no Chromium to open a report in');

const run = sampleRun({ seconds: 60, callsPerSecond: 25, processesPerWorkload: 4 });
const finding = run.verdict.checks.find(({ result }) => result === 'failed')?.findings[0];

async function openReport(shown: RunRecord = run): Promise<BrowserPage> {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-report-'));
  const file = path.join(folder, 'report.html');
  writeFileSync(file, await renderReport(shown));
  const browser = await Browser.start(program ?? '');
  onTestFinished(async () => {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const page = await BrowserPage.open(browser, pathToFileURL(file).href);
  await page.until('document.body?.dataset.ready === "yes"');
  return page;
}

const selectedText = 'document.querySelector("#selected").innerText';
const shownSpan = 'document.querySelector("#span").textContent';

/** The text of the tooltip at this place. */
async function textAt(page: BrowserPage, x: number, y: number): Promise<string> {
  await page.move(x, y);
  return z
    .string()
    .parse(await page.evaluate('document.querySelector("#tooltip")?.innerText ?? ""'));
}

async function timelineBox(page: BrowserPage) {
  const box = await page.evaluate(
    '(({ left, top, width, height }) => ({ left, top, width, height }))(document.querySelector("#timeline .u-over").getBoundingClientRect())',
  );
  return z
    .object({ left: z.number(), top: z.number(), width: z.number(), height: z.number() })
    .parse(box);
}

/** The colours of the page and of a chart. */
async function inkOf(page: BrowserPage) {
  const found = await page.evaluate(`(() => {
    const canvas = document.querySelector('#timeline canvas');
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    const colours = new Map();
    for (let at = 0; at < data.length; at += 4) {
      if (data[at + 3] !== 255) continue;
      const colour = '#' + [0, 1, 2].map((part) => data[at + part].toString(16).padStart(2, '0')).join('');
      colours.set(colour, (colours.get(colour) ?? 0) + 1);
    }
    return { page: getComputedStyle(document.body).backgroundColor, colours: [...colours.keys()] };
  })()`);
  return z.object({ page: z.string(), colours: z.array(z.string()) }).parse(found);
}

test.skipIf(program === undefined)(
  'a report shows the verdict, and links errors and faults to their time',
  async () => {
    const page = await openReport();

    expect(await page.evaluate('document.querySelector("#verdict").innerText')).toMatch(/red/i);
    expect(await page.evaluate('document.querySelector(".first-error").innerText')).toContain(
      STALE_READ,
    );
    expect(await page.evaluate('document.title')).toMatch(/: red$/);
    expect(await page.evaluate('document.images.length')).toBe(0);
    const whole = await page.evaluate(shownSpan);

    // A click on the first error selects its operation, and the charts show its time.
    await page.clickOn('.findings a');
    await page.until('document.querySelector("#selected dl") !== null');
    const selected = await page.evaluate(selectedText);
    expect(selected).toMatch(/finding/);
    expect(selected).toMatch(new RegExp(`Process\\s+${finding?.process} \\(register\\)`));
    await page.until(`${shownSpan} !== ${JSON.stringify(whole)}`);

    // The operation is in the middle of the timeline, where its tooltip has the same text.
    await page.until(
      'document.querySelector("#timeline").getBoundingClientRect().top < innerHeight',
    );
    const { left, top, width, height } = await timelineBox(page);
    const x = left + width / 2;
    const texts: string[] = [];
    for (let y = top + 4; y < top + height; y += 6) texts.push(await textAt(page, x, y));
    const hovered = texts.find((text) => text.includes('reported by a check')) ?? '';
    for (const name of ['Process', 'Call', 'Key', 'Replica asked', 'Begin', 'End', 'Duration']) {
      expect(hovered).toMatch(new RegExp(`^${name}$`, 'm'));
    }

    // The keyboard selects the next operation of the process, the whole run, and nothing.
    await page.evaluate('document.querySelector("#timeline").focus()');
    await page.press('n');
    await page.until(`${selectedText} !== ${JSON.stringify(selected)}`);
    await page.press('e');
    await page.until(`/Outcome\\s+(failed|unknown)/.test(${selectedText})`);
    await page.press('0');
    await page.until(`${shownSpan} === ${JSON.stringify(whole)}`);
    await page.press('Escape');
    await page.until('document.querySelector("#selected dl") === null');

    // The wheel zooms in at the pointer, and dragging moves the visible range.
    const place = await timelineBox(page);
    const [middleX, middleY] = [place.left + place.width / 2, place.top + place.height / 2];
    await page.turnWheel(middleX, middleY, -600);
    await page.until(`${shownSpan} !== ${JSON.stringify(whole)}`);
    const zoomed = await page.evaluate(shownSpan);
    await page.drag([middleX, middleY], [middleX + 120, middleY]);
    await page.until(`${shownSpan} !== ${JSON.stringify(zoomed)}`);
    await page.clickOn('[aria-label="Whole run"]');
    await page.until(`${shownSpan} === ${JSON.stringify(whole)}`);

    // A click on a fault shows its time, too, and the other charts follow.
    const picture = 'document.querySelector("#memory canvas").toDataURL()';
    const before = await page.evaluate(picture);
    await page.clickOn('.faults a');
    await page.until(`${shownSpan} !== ${JSON.stringify(whole)}`);
    await page.evaluate('document.querySelector("#memory").scrollIntoView()');
    await page.until(`${picture} !== ${JSON.stringify(before)}`);

    expect(page.complaints).toEqual([]);
  },
);

test.skipIf(program === undefined)(
  'a report uses the theme of the system, or the chosen one',
  async () => {
    const page = await openReport();
    await page.evaluate('document.querySelector("#timeline").scrollIntoView()');
    await page.until('document.querySelector("#timeline canvas").width > 300');
    const light = await inkOf(page);
    expect(light.colours).toContain(PALETTE.ok[0]);

    await page.look({ width: 1280, height: 900, theme: 'dark' });
    await page.until(`getComputedStyle(document.body).backgroundColor !== "${light.page}"`);
    await page.evaluate(
      'new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))',
    );
    const dark = await inkOf(page);
    expect(dark.colours).toContain(PALETTE.ok[1]);
    expect(dark.colours).not.toContain(PALETTE.ok[0]);

    await page.evaluate(`(() => {
    const theme = document.querySelector('#theme');
    theme.value = 'light';
    theme.dispatchEvent(new Event('change'));
  })()`);
    await page.until(`getComputedStyle(document.body).backgroundColor === "${light.page}"`);

    // On a small screen nothing exceeds the width.
    await page.look({ width: 420, height: 900, theme: 'light' });
    await page.until('document.querySelector("#timeline canvas").clientWidth < 420');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(420);
    expect(page.complaints).toEqual([]);
  },
);

test.skipIf(program === undefined)('the strings of a run stay text in a report', async () => {
  const page = await openReport(evilRun());
  await page.clickOn('.first-error a');
  await page.until(`${selectedText}.includes(${JSON.stringify(EVIL_KEY)})`);
  expect(await page.evaluate('document.querySelector("h1").innerText')).toBe(EVIL_KEY);
  expect(await page.evaluate('document.title')).toBe(`${EVIL_KEY}: red`);
  expect(await page.evaluate('document.images.length')).toBe(0);
  expect(page.complaints).toEqual([]);
});

test.skipIf(program === undefined)('a green run without operations has a report', async () => {
  const green = sampleRun({
    seconds: 0,
    callsPerSecond: 1,
    processesPerWorkload: 1,
    isGreen: true,
  });
  const page = await openReport(green);
  expect(await page.evaluate('document.querySelector("#verdict").innerText')).toMatch(/green/i);
  expect(await page.evaluate('document.querySelector(".first-error")')).toBeNull();
  expect(page.complaints).toEqual([]);
});
