/**
 * Runs the checks and tests of `npm run check`, `npm test` and `npm run test:long`. This is plain
 * JavaScript because it runs before anything is built.
 *
 * The last line is `N passed, N failed`. The tests are counted from the reports of vitest, and each
 * other step counts as one. A missing report counts as a failure.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const HELP = `usage: npm run check
       npm test
       npm run test:long

npm run check       checks types, lint and format, and runs the tests that need no real processes
npm test            does the same, and then tests simulated clusters and real replicas
npm run test:long   runs only the tests that take too long for npm test

  --all    run all tests, as npm test does
  --long   run the long tests, as npm run test:long does
  --help   print this help

The last line is "N passed, N failed". The exit status is 0 if nothing failed, 1 if something did, and 2
if an option is wrong.`;

const CHECKS = {
  types: ['tsc', '--noEmit'],
  'types of the report': ['tsc', '--noEmit', '-p', 'test/harness/torture/report/page'],
  'types of the web UI': ['tsc', '--noEmit', '-p', 'src/ui'],
  lint: ['oxlint', '--type-aware', '--quiet'],
  format: ['oxfmt', '--check'],
};
/** See vitest.config.ts. */
const QUICK_PROJECTS = ['unit', 'http'];
const ALL_PROJECTS = [...QUICK_PROJECTS, 'simulation', 'processes'];

const options = process.argv.slice(2);
const unknown = options.find((option) => !['--all', '--long', '--help', '-h'].includes(option));
if (options.includes('--help') || options.includes('-h')) {
  console.log(HELP);
  process.exit(0);
}
if (unknown !== undefined) {
  console.error(`check: unknown option ${unknown}; the options are --all, --long and --help`);
  process.exit(2);
}
if (options.includes('--all') && options.includes('--long')) {
  console.error(
    'check: --long runs only the long tests; run npm test and npm run test:long in turn',
  );
  process.exit(2);
}

if (process.platform === 'win32') {
  console.error('The tests of Synod do not run on Windows itself: use WSL (wsl --install).');
  process.exit(1);
}

const reports = mkdtempSync(path.join(tmpdir(), 'synod-check-'));
/** @type {{ passed: number, failed: number, skipped: string[] }} */
const total = { passed: 0, failed: 0, skipped: [] };
/** @type {string[]} */
const failedSteps = [];

if (options.includes('--long')) {
  await countTests('tests with the tag long', ALL_PROJECTS, { isLong: true });
  await countTests('tests of test/long and test/browser', ['long', 'upgrade']);
} else {
  // Many tests wait for timers and sockets. The checks use the processors in the meantime.
  const projects = options.includes('--all') ? ALL_PROJECTS : QUICK_PROJECTS;
  await Promise.all([countChecks(), countTests('tests', projects, { isLong: false })]);
}

rmSync(reports, { recursive: true, force: true });
for (const name of total.skipped) console.log(`SKIPPED: ${name}`);
if (total.skipped.length > 0) console.log(`${total.skipped.length} skipped, see above`);
if (failedSteps.length > 0) console.log(`FAILED: ${failedSteps.join(', ')}; see above`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;

/**
 * Resolves with whether the command succeeded. With `isBuffered`, its output appears in one piece at
 * its end, so that it does not mix with that of the tests.
 */
async function run(name, [command, ...args], { isBuffered }) {
  const started = Date.now();
  const heading = `--- ${name}: ${command} ${args.join(' ')}`;
  if (!isBuffered) console.log(heading);
  const child = spawn(path.join('node_modules', '.bin', command), args, {
    stdio: isBuffered ? ['ignore', 'pipe', 'pipe'] : 'inherit',
  });
  const output = [];
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (data) => output.push(data));
  child.on('error', (error) => console.error(`check: ${error.message}; run npm ci`));
  const isOk = (await new Promise((resolve) => child.on('close', resolve))) === 0;
  if (isBuffered) process.stdout.write(`${heading}\n${Buffer.concat(output).toString()}`);
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  console.log(`--- ${name}: ${isOk ? 'ok' : 'FAILED'} in ${seconds} s`);
  if (!isOk) failedSteps.push(name);
  return isOk;
}

async function countChecks() {
  for (const [name, command] of Object.entries(CHECKS)) {
    if (await run(name, command, { isBuffered: true })) total.passed += 1;
    else total.failed += 1;
  }
}

/** `isLong` selects the tests with the tag `long`, or those without it. By default, all run. */
async function countTests(name, projects, { isLong } = {}) {
  const file = path.join(reports, `${projects.join('-')}.json`);
  const command = [
    'vitest',
    'run',
    ...projects.map((project) => `--project=${project}`),
    ...(isLong === undefined ? [] : [`--tags-filter=${isLong ? 'long' : '!long'}`]),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${file}`,
  ];
  const isOk = await run(name, command, { isBuffered: false });
  const counted = readReport(file, isLong);
  total.passed += counted.passed;
  total.failed += counted.failed;
  total.skipped.push(...counted.skipped);
  // If a file cannot be loaded, or an error occurs outside of a test, the run fails but no test
  // does.
  if (!isOk && counted.failed === 0) total.failed += 1;
}

function readReport(file, isLong) {
  try {
    const report = JSON.parse(readFileSync(file, 'utf8'));
    // vitest also calls those tests skipped that the filter of tags has left to the other command.
    const skipped = report.testResults
      .flatMap((result) => result.assertionResults)
      .filter(({ tags }) => isLong === undefined || tags.includes('long') === isLong)
      .filter(({ status }) => status === 'pending' || status === 'skipped');
    return {
      passed: report.numPassedTests,
      failed: report.numFailedTests,
      skipped: skipped.map(({ fullName }) => fullName),
    };
  } catch (error) {
    console.log(`there is no test report: ${error.message}`);
    return { passed: 0, failed: 1, skipped: [] };
  }
}
