/** The labs in the browser: served by a replica, from a static host, and from a file. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LABS } from '../../src/course/labs.ts';
import { edited, HIGHEST, proposes, RIGHT } from '../scripts/lab/repairs.ts';
import { hasBrowser, openView, sharedPage, View, PHONE } from './support/page.ts';

const page = sharedPage();
const COURSE = 'dist/ui/learn.html';
const SOLVED = edited(3, [proposes(HIGHEST)]);

/** What was asked of the static host, apart from the course. */
const requests: string[] = [];
const host = createServer(({ url = '' }, response) => {
  if (url !== '/paxos.html') requests.push(url);
  response.writeHead(200, { 'Content-Type': 'text/html', 'Access-Control-Allow-Origin': '*' });
  response.end(readFileSync(COURSE));
});
beforeAll(() => once(host.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void host.close());

function hostUrl(): string {
  const address = host.address();
  return `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`;
}

const PLACES = [
  { from: 'a replica', url: () => `${page().url}/ui/` },
  { from: 'a static host', url: () => `${hostUrl()}/paxos.html` },
  { from: 'a file', url: () => pathToFileURL(COURSE).href },
];

const editor = ({ tab }: View) => tab.locator('.cm-content');
const verdict = ({ tab }: View) => tab.locator('.labs-result .notice').innerText();

async function write(view: View, source: string): Promise<void> {
  await editor(view).press('ControlOrMeta+a');
  await view.tab.keyboard.press('Delete');
  await view.tab.keyboard.insertText(source);
}

async function resultOf(view: View, source: string): Promise<string> {
  await write(view, source);
  await view.tab.locator('.labs-actions .primary').click();
  await view.tab.locator('.labs-result > .hint').waitFor({ state: 'detached' });
  return verdict(view);
}

describe.skipIf(!hasBrowser).each(PLACES)('the labs from $from', ({ url }) => {
  test('a second tab builds on the code of the first, and does not replace it', async () => {
    const first = await openView(page().browser, `${url()}#/labs/3`);
    const second = new View(await first.tab.context().newPage(), url(), 'second');
    await second.tab.goto(first.tab.url());
    await write(second, '// early');
    await first.sees('// early');
    await write(first, '// solved');
    await second.sees('// solved');
    await editor(second).press('ControlOrMeta+End');
    await second.tab.keyboard.insertText(' twice');
    await first.tab.reload();
    expect(await editor(first).innerText()).toBe('// solved twice');
  });

  const open = (lab: number) => openView(page().browser, `${url()}#/labs/${lab}`);

  test('each fails as given, and passes once it is repaired', async () => {
    const view = await open(1);
    const reasons = [
      /step 7.*A3 refused accept/s,
      /A2 reported no vote/,
      /step 12.*It must propose 'cat'/s,
      /only 1 of 3/,
      /L1 announced 'cat'/,
    ];
    for (const { number, title } of LABS) {
      await view.tab.getByRole('heading', { name: title.en }).waitFor();
      expect(await verdict(view)).toMatch(reasons[number - 1] ?? /^$/);
      const [, , edits = []] = RIGHT.find(([lab]) => lab === number) ?? [];
      expect(await resultOf(view, edited(number, edits))).toMatch(/^Passed.*1500 runs/s);
      if (number < LABS.length) await view.tab.getByRole('link', { name: 'Continue' }).click();
    }
    await view.tab.reload();
    await view.sees('from last time');
    expect(await view.tab.getByRole('link', { name: 'passed' }).count()).toBe(LABS.length);
    expect(await view.faults()).toEqual([]);
  });

  test('an endless loop is stopped, and the next test runs', async () => {
    const view = await open(3);
    expect(await resultOf(view, `for (;;);${SOLVED}`)).toContain('Look for an endless loop');
    await expect.poll(() => view.tab.workers()).toEqual([]);
    expect(await resultOf(view, SOLVED)).toContain('Passed');
  });

  test('the code has neither the network nor the storage of the page', async () => {
    const view = await open(3);
    await view.tab.evaluate(`sessionStorage.setItem('synod-token', 'secret')`);
    const source = `
      const tried = (what) => { try { what(); return 'allowed'; } catch { return 'refused'; } };
      const get = (url) => () => { const x = new XMLHttpRequest(); x.open('GET', url, false); x.send(); };
      fetch('${hostUrl()}/fetch', { mode: 'no-cors' }).catch(() => {});
      throw new Error([
        origin,
        typeof sessionStorage,
        tried(() => indexedDB.open('synod')),
        tried(get('${page().url}/v1/cluster')),
        tried(get('${hostUrl()}/request')),
        tried(() => importScripts('${hostUrl()}/script')),
      ].join(' '));`;
    expect(await resultOf(view, source)).toContain(`null undefined${' refused'.repeat(4)}`);
    expect(requests).toEqual([]);
  });
});

describe.skipIf(!hasBrowser)('a lab', () => {
  test('draws its counterexample, on a phone', async () => {
    const view = await page().open('labs/3', PHONE);
    expect(await verdict(view)).toContain('错在第 12 步');
    expect(await view.tab.locator('.lanes-events li').count()).toBe(14);
    expect(await view.tab.locator('.lanes-current').last().textContent()).toMatch(/12.*'dog'/);
    expect(await view.tab.locator('.lanes-banner-alarm').textContent()).toMatch(/'cat'.*'dog'/);
    expect(/阶段 1a/.test(await editor(view).innerText())).toBe(true);
    await view.shoot('lab-failed');
    expect(await view.faults()).toEqual([]);
    await resultOf(view, edited(3, [proposes('(console.log(votes), votes[7].value)')]));
    await view.shoot('lab-threw');
    expect(await view.faults()).toEqual([]);
    expect(await resultOf(view, SOLVED)).toMatch('测试通过');
    await view.shoot('lab-passed');
    expect(await view.faults()).toEqual([]);
  });

  test('names the line of an error, and leads there', async () => {
    const view = await page().open('labs/3');
    const head = 'interface A {\n  a: 1;\n}\n';
    for (const [line, problem] of [
      ['const a: A = (;', /does not compile.*SyntaxError/s],
      ['let a = 1; let a = 2;', /does not compile.*already been declared/s],
      ['export class Proposer { start(): void { this.a.b; } }', /threw an error.*TypeError/s],
      ['export class Proposer { start() { throw new Error("<b>no</b>"); } }', /Error: <b>no<\/b>/],
      ['export class Proposer { start() { this.start(); } }', /RangeError/],
    ] as const) {
      expect(await resultOf(view, `${head}${line}\n// the end`)).toMatch(problem);
      expect(await view.tab.locator('.cm-marked').innerText()).toBe(line);
    }
    await view.press('Go to line 4');
    await view.tab.keyboard.type('// ');
    expect(await editor(view).innerText()).toContain('}\n// export class');
    await view.sees('You have changed the code');
    expect(await view.faults()).toEqual([]);
  });

  test('explains other mistakes, and shows what the code prints', async () => {
    const view = await page().open('labs/3');
    for (const [source, problem] of [
      [' ', 'must have "export class Proposer"'],
      ["import fs from 'node:fs'; fs.open();", 'cannot import "node:fs"'],
      [edited(3, [proposes('7')]), 'returned 7, but must return string'],
      [edited(3, [proposes('console.log("got", this.promises)')]), 'proposed nothing'],
    ] as const) {
      expect(await resultOf(view, source)).toContain(problem);
    }
    await view.sees("Step 5: got Map { 'A1' => { from: 'A1', ballot: 1, accepted: undefined },");
  });

  test('keeps the draft over a reload, and asks before it resets it', async () => {
    const view = await page().open('labs/3');
    await write(view, SOLVED);
    await view.tab.reload();
    await editor(view).press('ControlOrMeta+Enter');
    expect(await verdict(view)).toContain('Passed');
    await write(view, '// mine');
    await view.press('Reset the code');
    await view.press('Go back');
    await view.sees('// mine');
    await view.press('Reset the code');
    await view.sees('This replaces your code');
    await view.shoot('lab-reset');
    await view.press('Reset the code');
    await view.sees('interface Vote');
    await view.tab.reload();
    expect(await verdict(view)).toContain('Failed at step 12');
  });

  test('says so if the draft cannot be kept, the test cannot start, or there is no such lab', async () => {
    const view = await page().open('labs/9');
    await view.sees('There is no lab "9"');
    await view.tab.route('**/sandbox-*', (route) => route.abort());
    await view.tab.evaluate(`Storage.prototype.setItem = () => { throw new Error('full'); }; 0`);
    await view.go('labs/1');
    await write(view, '// mine');
    await view.sees('This browser does not keep your code');
    const asked = view.tab.waitForEvent('dialog');
    await view.tab.evaluate('setTimeout(() => location.reload())');
    await (await asked).dismiss();
    expect(await verdict(view)).toContain('The test did not start');
  });
});
