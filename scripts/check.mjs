/**
 * Runs the checks and tests of `npm run check`, `npm test` and `npm run test:long`. This is plain
 * JavaScript because it runs before anything is built.
 *
 * The last line is `N passed, N failed`. The tests are counted from the reports of vitest, and each
 * other step counts as one. A missing report counts as a failure.
 */
import { spawnSync } from 'node:child_process';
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

const reports = mkdtempSync(path.join(tmpdir(), 'synod-check-'));
/** @type {{ passed: number, failed: number, skipped: string[] }} */
const total = { passed: 0, failed: 0, skipped: [] };

if (options.includes('--long')) {
  countTests('long');
} else {
  countStep('types', 'tsc', ['--noEmit']);
  countStep('types of the report', 'tsc', ['--noEmit', '-p', 'test/harness/torture/report/page']);
  countStep('types of the page', 'tsc', ['--noEmit', '-p', 'src/ui']);
  countStep('lint', 'oxlint', ['--type-aware', '--quiet']);
  countStep('format', 'oxfmt', ['--check']);
  countTests('unit', 'http');
}
if (options.includes('--all')) {
  countTests('simulation');
  countTests('processes');
}

rmSync(reports, { recursive: true, force: true });
for (const name of total.skipped) console.log(`SKIPPED: ${name}`);
if (total.skipped.length > 0) console.log(`${total.skipped.length} skipped, see above`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;

function run(name, command, args) {
  const started = Date.now();
  console.log(`--- ${name}: ${command} ${args.join(' ')}`);
  const { status } = spawnSync(path.join('node_modules', '.bin', command), args, {
    stdio: 'inherit',
    shell: process.platform === 'win32',
  });
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  console.log(`--- ${name}: ${status === 0 ? 'ok' : 'FAILED'} in ${seconds} s`);
  return status === 0;
}

function countStep(name, command, args) {
  if (run(name, command, args)) total.passed += 1;
  else total.failed += 1;
}

function countTests(...projects) {
  const name = projects.join(' and ');
  const file = path.join(reports, `${projects.join('-')}.json`);
  const ok = run(`tests of ${name}`, 'vitest', [
    'run',
    ...projects.flatMap((project) => ['--project', project]),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${file}`,
  ]);
  const counted = readReport(file);
  total.passed += counted.passed;
  total.failed += counted.failed;
  total.skipped.push(...counted.skipped);
  // If a file cannot be loaded, or an error occurs outside of a test, the run fails but no test
  // does.
  if (!ok && counted.failed === 0) total.failed += 1;
}

function readReport(file) {
  try {
    const report = JSON.parse(readFileSync(file, 'utf8'));
    const tests = report.testResults.flatMap((result) => result.assertionResults);
    const skipped = tests.filter(({ status }) => status === 'pending' || status === 'skipped');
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
