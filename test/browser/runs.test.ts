/** The view of recorded runs, with traces that the simulator and torture record for these tests. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { damagedHistory } from '../harness/torture/damaged-history.ts';
import { traceOf } from '../harness/torture/trace.ts';
import { findWorkload } from '../harness/torture/workloads/catalogue.ts';
import { parseTrace } from '../harness/simulator/trace/trace-file.ts';
import { copyBuild } from '../support/mutant-build.ts';
import { DIST, simulate } from '../support/simulate-command.ts';
import { hasBrowser, type Look, openView, sharedPage, type View, PHONE } from './support/page.ts';
import { ACCEPTS_ALL } from '../support/mutations.ts';

const page = sharedPage();
const folder = mkdtempSync(join(tmpdir(), 'synod-runs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The file that a command tells its user to open. */
function fileIn(
  { stderr, stdout }: { readonly stdout: string; readonly stderr: string },
  cwd = folder,
): string {
  const [, file] = /run "npx synod learn runs" and open (\S+)/.exec(stdout) ?? [];
  if (file === undefined) throw new Error(`no trace is named in:\n${stdout}${stderr}`);
  return resolve(cwd, file);
}

async function opened(file: string, look: Look = {}): Promise<View> {
  const view = await page().open('runs', look);
  await view.tab.locator('input[type=file]').setInputFiles(file);
  await view.tab.locator('.lanes').waitFor();
  return view;
}

const press = ({ tab }: View, name: string | RegExp) =>
  tab.locator('.runs-controls').getByRole('button', { name, exact: true }).press('Enter');
const stepText = ({ tab }: View) => tab.locator('.runs-step').innerText();
const stateText = ({ tab }: View) => tab.locator('.runs-state tbody').innerText();
const rows = ({ tab }: View) => tab.locator('.lanes-events li').allTextContents();

const sentence = ({ tab }: View) => tab.locator('.runs-sentence').innerText();

describe.skipIf(!hasBrowser)('the sample', () => {
  test('opens with one click, on a phone', async () => {
    const view = await page().open('runs', PHONE);
    await view.shoot('runs-start');
    await view.press('观看示例');
    // These tests ask for reduced motion, so it waits.
    expect(await view.tab.locator('.runs-play').innerText()).toBe('播放');
    await press(view, '下一个故障');
    expect(await sentence(view)).toMatch(/^R\d 崩溃。$/);
    await view.shoot('runs-sample');
    expect(await view.faults()).toEqual([]);
  });

  test('jumps to its elections, and is searched in the language on the screen', async () => {
    const view = await page().open('runs', PHONE);
    const { tab } = view;
    await view.press('观看示例');
    await press(view, '下一次选举');
    expect(await sentence(view)).toBe('R1 赢得选举，以编号 3.1 担任领导者。');
    expect(await tab.locator('.lanes [aria-current]').textContent()).toContain('★');
    expect((await tab.locator('.runs-elections').getAttribute('d'))?.match(/M/g)).toHaveLength(2);
    expect(await stepText(view)).toMatch(/R1 领导者 3\.1\s+已获得多数派的承诺/);
    expect((await rows(view)).filter((row) => /[.。][.,]/.test(row))).toEqual([]);
    await press(view, '上一次选举');
    await tab.getByRole('searchbox').fill('选举 ');
    await view.sees('显示 2 步');
    await view.shoot('runs-elections');
    await tab.setViewportSize({ width: 1280, height: 900 });
    await view.press('English');
    await view.sees(/^0 of/);
    await tab.getByRole('searchbox').fill('wins the election ');
    await view.sees(/^2 of/);
    expect(await view.faults()).toEqual([]);
  });

  test('plays from a file, pauses, and ends with another leader', async () => {
    const course = pathToFileURL('dist/ui/learn.html').href;
    const view = await openView(page().browser, `${course}#/runs`);
    await view.tab.emulateMedia({ reducedMotion: 'no-preference' });
    await view.press('Watch a sample');
    await view.sees(/^R\d wins the election/);
    await expect.poll(() => sentence(view), { timeout: 15_000 }).not.toContain('wins');
    await press(view, 'Pause');
    await view.tab.getByRole('button', { name: 'Play' }).waitFor();
    await press(view, 'Next fault');
    const [crashed = ''] = (await sentence(view)).split(' ');
    await press(view, 'Back');
    expect(await stateText(view)).toContain(`${crashed}\tleader`);
    await view.tab.getByLabel('Speed').selectOption('16×');
    await press(view, 'Play');
    await view.tab.getByRole('button', { name: 'Play' }).waitFor();
    expect(await stateText(view)).toContain(`${crashed}\tfollower`);
    expect(await stateText(view)).toContain('leader');
  });
});

describe.skipIf(!hasBrowser)('a trace of the simulator', () => {
  let file = '';
  beforeAll(() => {
    file = fileIn(simulate(DIST, folder, '--seed', '7', '--save', '7.jsonl'));
  });

  test('can be opened, stepped through and scrubbed by keyboard', async () => {
    const view = await page().open('runs');
    const { tab } = view;
    const picker = tab.waitForEvent('filechooser');
    await tab.getByRole('button', { name: 'Open a trace' }).press('Enter');
    await (await picker).setFiles(file);
    await tab.getByText('Simulator, seed 7').waitFor();
    await tab.keyboard.press('ArrowRight');
    expect(await stepText(view)).toContain('Step 2,');
    await press(view, 'Back');
    expect(await stepText(view)).toContain('Step 1,');
    const atStart = await stateText(view);

    await tab.getByRole('slider').press('End');
    const events = parseTrace(readFileSync(file, 'utf8')).trace.map(({ event }) => event);
    const last = events
      .filter((event) => event.type === 'replica')
      .findLast(({ what }) => what === 'applied');
    expect(await stateText(view)).toMatch(
      new RegExp(`^R${last?.replica}\t.*\t${last?.slot}$`, 'm'),
    );
    await press(view, 'Previous fault');
    expect(await tab.locator('.lanes [aria-current]').textContent()).toContain('▲');
    await tab.getByRole('textbox', { name: 'Step' }).fill('1');
    await tab.keyboard.press('Enter');
    expect(await stateText(view)).toBe(atStart);
    expect(await view.faults()).toEqual([]);
  });

  test('can be filtered, and stays open during a visit to another view', async () => {
    const view = await opened(file);
    const { tab } = view;
    await tab.getByRole('searchbox').fill('heartbeat(');
    await tab.getByText(/^0 of \d+ steps shown/).waitFor();
    await tab.getByLabel('Heartbeats').press('Space');
    await tab.getByRole('combobox', { name: 'Replica' }).selectOption('R2');
    await press(view, 'Next');
    const found = await rows(view);
    expect(found.length).toBeGreaterThan(10);
    expect(found.filter((row) => !/heartbeat\(.*R2|^\(R\d: /.test(row))).toEqual([]);
    await view.go('labs');
    await view.go('runs');
    await tab.locator('.lanes').waitFor();
    expect(await rows(view)).toEqual(found);
  });

  test('can be dropped on the course file, which needs no cluster', async () => {
    const view = await openView(
      page().browser,
      `${pathToFileURL('dist/ui/learn.html').href}#/runs`,
    );
    await view.shoot('runs-empty');
    const session = await view.tab.context().newCDPSession(view.tab);
    const data = { items: [], files: [file], dragOperationsMask: 1 };
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const) {
      await session.send('Input.dispatchDragEvent', { type, x: 400, y: 300, data });
    }
    await view.tab.getByText('No violation').waitFor();
    expect(await view.faults()).toEqual([]);
  });

  test('draws only a few rows of a long run', async () => {
    const view = await opened(
      fileIn(simulate(DIST, folder, '--seed', '7', '--events', '150000', '--save', 'long.jsonl')),
    );
    const step = view.tab.locator('.runs-number input');
    await step.fill('');
    await step.pressSequentially('1,5\n');
    expect(await stepText(view)).not.toContain('Step 15,');
    expect(await view.tab.evaluate('document.activeElement.validationMessage')).toContain('comma');
    await step.fill('20,000');
    await view.tab.keyboard.press('Enter');
    expect(await stepText(view)).toContain('Step 20000,');
    expect((await rows(view)).length).toBeLessThan(110);
    await view.shoot('runs-long');
    await view.tab.getByRole('searchbox').pressSequentially('wins the election');
    await view.sees(/^[1-9]\d? of \d+ steps shown/);
  });

  test('leads to the violation of a planted bug', async () => {
    const dist = copyBuild([ACCEPTS_ALL], ['src', 'scripts', 'test']);
    const options = ['--replicas', '3', '--no-shrink'];
    const found = simulate(dist, folder, '--seeds', '10', ...options);
    const [, seed = '', invariant] = /^seed (\d+) VIOLATES (I\d+)/m.exec(found.stdout) ?? [];
    const failed = fileIn(
      simulate(dist, folder, '--seed', seed, '--save', 'bug.jsonl', ...options),
    );
    const view = await opened(failed, PHONE);
    await press(view, /violation|出错处|下一处错误/);
    expect(await stepText(view)).toContain(invariant);
    expect(await view.tab.locator('.lanes-current .lanes-banner-alarm').textContent()).toContain(
      invariant,
    );
    await view.shoot('runs-bug');
    expect(await view.faults()).toEqual([]);
  });
});

describe.skipIf(!hasBrowser)('a run of torture', () => {
  let file = '';
  const name = `page-test-${process.pid}`;
  afterAll(() => rmSync(join('runs', name), { recursive: true, force: true }));
  const beside = (name: string): string => join(file, '..', name);
  const linesOf = (name: string) =>
    readFileSync(beside(name), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  beforeAll(() => {
    const options = '--workload W1 --fault N5 --minutes 0.15 --seed 1 --network loopback';
    const command = [join(DIST, 'scripts/torture.js'), '--name', name, ...options.split(' ')];
    const ran = spawnSync(process.execPath, command, { encoding: 'utf8' });
    if (!ran.stdout.includes('+ partition'))
      throw new Error(`no fault began:\n${ran.stdout}${ran.stderr}`);
    file = fileIn(ran, '.');
  });

  test('shows its calls, its faults and who leads', async () => {
    const view = await opened(file);
    const [{ text }] = linesOf('faults.jsonl');
    await press(view, 'Next fault');
    expect(await stepText(view)).toContain(text);
    expect(await view.tab.locator('.runs-faults').innerText()).toContain(text);
    await view.shoot('runs-torture');
    await view.tab.getByRole('slider').press('End');
    expect(await stateText(view)).toContain('leader');
    expect((await rows(view)).join('\n')).toMatch(/C\d+: read .*ok.* from R\d to C/);
    expect(await view.tab.locator('.runs-faults').count()).toBe(0);
    expect(await view.faults()).toEqual([]);
  });

  test('has a violation right after the answer that the checker names', async () => {
    const history = damagedHistory('W1', linesOf('history/register.jsonl')) ?? [];
    const checks = findWorkload('W1')?.check(history, true) ?? [];
    const verdict = { ...JSON.parse(readFileSync(beside('verdict.json'), 'utf8')), checks };
    const lines = traceOf({
      verdict,
      histories: new Map([['register', history]]),
      faults: [],
      samples: linesOf('samples.jsonl'),
    });
    writeFileSync(beside('red.jsonl'), [...lines].map((line) => JSON.stringify(line)).join('\n'));
    const view = await opened(beside('red.jsonl'));
    await press(view, /violation/);
    expect(await stepText(view)).toContain('Violation: register: linearizable');
    await press(view, 'Back');
    expect(await stepText(view)).toContain(` C${checks[0]?.findings[0]?.process}: `);
  });

  test('stays open if another file of its folder is picked, which gets an explanation', async () => {
    const view = await opened(file);
    for (const name of ['report.html', 'verdict.json', 'faults.jsonl']) {
      await view.tab.locator('input[type=file]').setInputFiles(beside(name));
      const alert = view.tab.getByRole('alert').filter({ hasText: `Cannot open ${name}` });
      expect(await alert.innerText()).toContain('trace.jsonl from the folder of a torture run');
    }
    expect(await stepText(view)).toContain('Step 1,');
  });
});
