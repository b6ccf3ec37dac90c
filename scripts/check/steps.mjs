/** Runs one step of a suite, and counts what passed, failed and was skipped. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * @typedef {object} Step Either a command or test files.
 * @property {string} name
 * @property {readonly Step[]} [beside] These run one after the other, while this step runs.
 * @property {readonly string[]} [command]
 * @property {boolean} [isQuiet] The output appears only after a failure, in one piece.
 * @property {boolean} [isNice] Runs at the lowest priority.
 * @property {readonly string[]} [files]
 * @property {number} [workers] How many files run at a time.
 * @property {readonly string[]} [flags]
 *
 * @typedef {object} Count
 * @property {number} passed
 * @property {readonly string[]} failed
 * @property {readonly string[]} skipped
 * @property {readonly string[]} [reasons] Why tests, or parts of them, were skipped.
 * @property {readonly { name: string, ms: number }[]} times Of each test file or command.
 */

const SLOW_MS = 30_000;
const REPORTER = path.join(import.meta.dirname, '../../test/support/progress-reporter.ts');

const running = new Set();
// Ctrl-C reaches all processes of the terminal, but SIGTERM only this one.
process.once('SIGTERM', () => {
  for (const child of running) child.kill('SIGTERM');
  process.kill(process.pid, 'SIGTERM');
});

/** @type {(counts: readonly Count[]) => Count} */
export const sum = (counts) => ({
  passed: counts.reduce((all, { passed }) => all + passed, 0),
  failed: counts.flatMap(({ failed }) => failed),
  skipped: counts.flatMap(({ skipped }) => skipped),
  reasons: counts.flatMap(({ reasons = [] }) => reasons),
  times: counts.flatMap(({ times }) => times),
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
  const startMs = performance.now();
  const { isOk, output } = await run(step, command);
  return {
    times: [{ name, ms: performance.now() - startMs }],
    passed: Number(/^(\d+) passed, \d+ failed/m.exec(output)?.[1] ?? isOk),
    failed: isOk ? [] : [name],
    skipped: Array.from(output.matchAll(/^SKIPPED +(.+)/gm), ([, what]) => `${name} > ${what}`),
  };
}

async function countTests(step) {
  const { name, files, workers, flags = [] } = step;
  // Without a file, vitest would run them all.
  if (files.length === 0) return { ...sum([]), failed: [`${name}: no test ran`] };
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-check-'));
  const report = path.join(folder, 'report.json');
  const { isOk } = await run(step, [
    'vitest',
    'run',
    ...files,
    `--maxWorkers=${workers}`,
    ...flags,
    ...['minimal', REPORTER].map((reporter) => `--reporter=${reporter}`),
    `--outputFile=${report}`,
  ]);
  const { reasons, tests, times } = readReport(report);
  rmSync(folder, { recursive: true });
  const failed = tests.filter(({ status }) => status === 'failed').map(({ title }) => title);
  const skipped = tests.filter(({ status }) => status !== 'passed' && status !== 'failed');
  const passed = tests.length - failed.length - skipped.length;
  if (tests.length === 0) failed.push(`${name}: no test ran`);
  else if (!isOk && failed.length === 0) failed.push(`${name}: an error outside of a test`);
  const missed = files.filter((file) => !times.some((time) => time.name === file));
  if (failed.length === 0) failed.push(...missed.map((file) => `${file}: it did not run`));
  printSlowest(tests);
  const titles = skipped.map(({ title }) => title);
  if (titles.length === 0 && reasons.length > 0) titles.push(`${name}: a part of a test`);
  return { passed, failed, skipped: titles, reasons, times };
}

function printSlowest(tests) {
  const slow = tests.filter(({ ms }) => ms > SLOW_MS).toSorted((a, b) => b.ms - a.ms);
  for (const { ms, title } of slow) console.log(`slow: ${Math.round(ms / 1000)} s, ${title}`);
}

function readReport(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    console.log(`there is no test report: ${error.message}`);
    return { reasons: [], tests: [], times: [] };
  }
}

async function run({ files, isNice, isQuiet, name }, command) {
  const [program, ...args] = isNice ? ['nice', '-n', '19', ...command] : command;
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  running.add(child);
  const output = [];
  for (const stream of ['stdout', 'stderr']) {
    child[stream]?.on('data', (data) => {
      output.push(data);
      if (!isQuiet) process[stream].write(data);
    });
  }
  child.on('error', (error) => console.error(`check: ${error.message}; run npm ci`));
  const status = await new Promise((resolve) => child.on('close', resolve));
  running.delete(child);
  const text = Buffer.concat(output).toString();
  // The command of a step with test files names them all, which is too long to print.
  if (isQuiet && status !== 0) console.log(`$ ${files ? name : command.join(' ')}\n${text}`);
  return { isOk: status === 0, output: text };
}
