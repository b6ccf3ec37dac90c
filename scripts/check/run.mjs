/** Prepares what the chosen suites need, runs them one after the other, and prints the summary. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { runSteps, sum } from './steps.mjs';

const BUILD = { name: 'build', command: [process.execPath, 'scripts/build.mjs', '--if-needed'] };

/**
 * Resolves with whether nothing failed.
 *
 * @param {Readonly<Record<string, import('./suites.mjs').Suite>>} suites
 * @param {{ isStrict: boolean, installsPackages: boolean, leftOut?: readonly string[] }} options
 * @returns {Promise<boolean>}
 */
export async function runSuites(suites, { isStrict, installsPackages, leftOut = [] }) {
  const omitted = `LEFT OUT, because no changed path affects them: ${leftOut.join(', ')}`;
  if (leftOut.length > 0) console.log(omitted);
  const needed = (field) => [...new Set(Object.values(suites).flatMap((one) => one[field] ?? []))];
  // A background step would build at its low priority, while the other steps wait for that build.
  const prepared = needed('background').length === 0 ? [] : [await timed('build', [BUILD])];
  const started = Object.values(suites).map(({ background = [] }) =>
    runSteps(background.map(inBackground)),
  );
  const setup = setupSteps(needed('tools'), needed('setup'), installsPackages);
  if (setup.length > 0) prepared.push(await timed('set-up', setup));
  // The suites run after a failed set-up too, because most of their tests do not depend on it.
  const ran = [];
  for (const [at, [name, { steps }]] of Object.entries(suites).entries()) {
    ran.push(await timed(name, steps, started[at]));
  }
  const { passed, failed } = sum(ran);
  if (passed + failed.length === 0) ran[0].failed = ['every test was skipped'];
  const results = [...prepared, ...ran].map((one) => (isStrict ? withSkipsFailed(one) : one));
  console.log('=== summary');
  console.log(`The time of each file is in ${saveTimes(results)}`);
  if (leftOut.length > 0) console.log(omitted);
  return summarize(results);
}

function setupSteps(tools, names, installsPackages) {
  const files = names.map((name) => `test/setup/${name}.test.ts`);
  const fetch = ['scripts/fetch-tools', ...(installsPackages ? ['--install-packages'] : [])];
  return [
    ...(tools.length === 0 ? [] : [{ name: 'tools', command: [...fetch, ...tools] }]),
    ...(files.length === 0 ? [] : [{ name: 'test/setup', workers: 2, files }]),
  ];
}

function inBackground({ name, ...step }) {
  return { name: `${name}, in the background`, isQuiet: true, isNice: true, ...step };
}

async function timed(name, steps, background = Promise.resolve(sum([]))) {
  console.log(`=== ${name}`);
  const startMs = performance.now();
  const count = sum([await runSteps(steps), await background]);
  return { name, ms: performance.now() - startMs, ...count };
}

function withSkipsFailed({ failed, skipped, ...rest }) {
  const refused = skipped.map((name) => `${name} (skipped, which --strict does not allow)`);
  return { failed: [...failed, ...refused], skipped: [], ...rest };
}

/** Slowest first. Returns the name of the file. */
function saveTimes(results) {
  const file = `runs/times/${new Date().toISOString().replaceAll(':', '-')}.tsv`;
  const lines = results
    .flatMap(({ name: suite, times }) => times.map((time) => ({ suite, ...time })))
    .toSorted((a, b) => b.ms - a.ms)
    .map(({ ms, name, suite }) => `${(ms / 1000).toFixed(1)}\t${suite}\t${name}\n`);
  mkdirSync('runs/times', { recursive: true });
  writeFileSync(file, `seconds\tsuite\tfile\n${lines.join('')}`);
  return file;
}

function summarize(results) {
  const total = {
    name: 'total',
    ms: results.reduce((all, { ms }) => all + ms, 0),
    ...sum(results),
  };
  for (const name of total.skipped) console.log(`SKIPPED: ${name}`);
  for (const reason of new Set(total.reasons)) console.log(`SKIPPED because ${reason}`);
  for (const name of total.failed) console.log(`FAILED: ${name}`);
  printRow('suite', 'passed', 'failed', 'skipped', 'minutes');
  for (const { name, ms, passed, failed, skipped } of results.length > 1
    ? [...results, total]
    : results) {
    printRow(name, passed, failed.length, skipped.length, (ms / 60_000).toFixed(1));
  }
  console.log(`${total.passed} passed, ${total.failed.length} failed`);
  return total.failed.length === 0;
}

function printRow(name, ...cells) {
  console.log(name.padEnd(14) + cells.map((cell) => String(cell).padStart(9)).join(''));
}
