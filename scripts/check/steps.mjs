/** Runs one step of a suite, and counts what passed, failed and was skipped. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * @typedef {object} Step Either a command or projects of vitest.
 * @property {string} name
 * @property {readonly Step[]} [beside] These run one after the other, while this step runs.
 * @property {readonly string[]} [command]
 * @property {boolean} [isQuiet] The output appears only after a failure, in one piece.
 * @property {boolean} [isNice] Runs at the lowest priority.
 * @property {readonly string[]} [projects]
 * @property {readonly string[]} [files]
 * @property {string} [tag]
 * @property {readonly string[]} [withoutTags]
 * @property {readonly string[]} [flags]
 *
 * @typedef {object} Count
 * @property {number} passed
 * @property {readonly string[]} failed
 * @property {readonly string[]} skipped
 * @property {readonly string[]} [reasons] Why tests, or parts of them, were skipped.
 */

const SLOW_MS = 30_000;
const REPORTER = path.join(import.meta.dirname, '../../test/support/progress-reporter.ts');

/** @type {(counts: readonly Count[]) => Count} */
export const sum = (counts) => ({
  passed: counts.reduce((all, { passed }) => all + passed, 0),
  failed: counts.flatMap(({ failed }) => failed),
  skipped: counts.flatMap(({ skipped }) => skipped),
  reasons: counts.flatMap(({ reasons = [] }) => reasons),
});

/** @type {(steps: readonly Step[]) => Promise<Count>} */
export async function runSteps(steps) {
  const counts = [];
  for (const step of steps) {
    counts.push(...(await Promise.all([runStep(step), runSteps(step.beside ?? [])])));
  }
  return sum(counts);
}

async function runStep(step) {
  const startMs = performance.now();
  const count = await (step.command === undefined ? countTests(step) : countCommand(step));
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`--- ${step.name}: ${count.failed.length === 0 ? 'ok' : 'FAILED'} in ${seconds} s`);
  return count;
}

/**
 * A command counts as one test, unless it prints `N passed, N failed` itself. It reports what it
 * could not run in lines that begin with `SKIPPED`.
 */
async function countCommand(step) {
  const { name, command } = step;
  const { isOk, output } = await run(step, command);
  return {
    passed: Number(/^(\d+) passed, \d+ failed/m.exec(output)?.[1] ?? isOk),
    failed: isOk ? [] : [name],
    skipped: Array.from(output.matchAll(/^SKIPPED +(.+)/gm), ([, what]) => `${name} > ${what}`),
  };
}

async function countTests(step) {
  const { name, projects, tag, withoutTags = [], flags = [] } = step;
  const filter = tag ?? withoutTags.map((one) => `!${one}`).join(' && ');
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-check-'));
  const file = path.join(folder, 'report.json');
  const { isOk, output } = await run(step, [
    'vitest',
    'run',
    ...(tag === undefined ? (step.files ?? []) : filesWithTag(tag)),
    ...projects.map((project) => `--project=${project}`),
    ...(filter === '' ? [] : [`--tags-filter=${filter}`]),
    ...flags,
    ...['minimal', REPORTER, 'json'].map((reporter) => `--reporter=${reporter}`),
    `--outputFile.json=${file}`,
  ]);
  // vitest also calls those tests skipped that the filter has left to another suite.
  const tests = readTests(file).filter(({ tags }) =>
    tag === undefined ? !tags.some((one) => withoutTags.includes(one)) : tags.includes(tag),
  );
  rmSync(folder, { recursive: true });
  const failed = tests.filter(({ status }) => status === 'failed').map(({ title }) => title);
  const skipped = tests.filter(({ status }) => status !== 'passed' && status !== 'failed');
  const passed = tests.length - failed.length - skipped.length;
  if (tests.length === 0) failed.push(`${name}: no test ran`);
  else if (!isOk && failed.length === 0) failed.push(`${name}: an error outside of a test`);
  printSlowest(tests);
  const reasons = Array.from(output.matchAll(/^SKIPPED because (.+)/gm), ([, reason]) => reason);
  const titles = skipped.map(({ title }) => title);
  if (titles.length === 0 && reasons.length > 0) titles.push(`${name}: a part of a test`);
  return { passed, failed, skipped: titles, reasons };
}

function printSlowest(tests) {
  const slow = tests.filter(({ ms }) => ms > SLOW_MS).toSorted((a, b) => b.ms - a.ms);
  for (const { ms, title } of slow) console.log(`slow: ${Math.round(ms / 1000)} s, ${title}`);
}

/** vitest would load every file to see its tags. A file too many does no harm. */
function filesWithTag(tag) {
  const mark = new RegExp(`@module-tag ${tag}|\\btags\\b[^}]*${tag}`);
  return readdirSync('test', { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => path.join('test', name))
    .filter((file) => mark.test(readFileSync(file, 'utf8')));
}

function readTests(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8')).testResults.flatMap((result) =>
      result.assertionResults.map(({ duration, fullName, status, tags }) => ({
        ms: duration ?? 0,
        title: `${path.relative('.', result.name)} > ${fullName}`,
        status,
        tags,
      })),
    );
  } catch (error) {
    console.log(`there is no test report: ${error.message}`);
    return [];
  }
}

async function run({ isNice, isQuiet }, command) {
  const [program, ...args] = isNice ? ['nice', '-n', '19', ...command] : command;
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const output = [];
  for (const stream of ['stdout', 'stderr']) {
    child[stream]?.on('data', (data) => {
      output.push(data);
      if (!isQuiet) process[stream].write(data);
    });
  }
  child.on('error', (error) => console.error(`check: ${error.message}; run npm ci`));
  const status = await new Promise((resolve) => child.on('close', resolve));
  const text = Buffer.concat(output).toString();
  if (isQuiet && status !== 0) console.log(`$ ${command.join(' ')}\n${text}`);
  return { isOk: status === 0, output: text };
}
