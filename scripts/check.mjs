/** The command line of the tests. This is plain JavaScript because it runs before any build. */
import path from 'node:path';
import { runSuites } from './check/run.mjs';
import { CHECK, COVERAGE, SUITES } from './check/suites.mjs';

const NAMES = Object.keys(SUITES);
const USUAL = NAMES.filter((name) => !SUITES[name].onlyIfNamed);
const REST = ['unit', 'processes'];
const ALIASES = {
  '--quick': ['core'],
  '--rest': REST,
  '--all': ['core', ...REST],
  '--long': USUAL.filter((name) => name !== 'core' && !REST.includes(name)),
  '--check': ['check'],
  '--coverage': ['coverage'],
};
const OPTIONS = ['--strict', '--install-packages', ...Object.keys(ALIASES)];

const list = (names) =>
  names.map((name) => `  ${name.padEnd(15)}${SUITES[name].proves}`).join('\n');

const HELP = `usage: npm run test:all -- [OPTION...] [SUITE...]

Without a name, these suites run:
${list(USUAL)}

These run only when named:
${list(NAMES.filter((name) => !USUAL.includes(name)))}

Options:
  --strict            a skipped test is a failure
  --install-packages  as root, install missing Debian packages; other tools go into runs/tools anyway
  --quick             npm test: core
  --rest              npm run test:rest: ${REST.join(' and ')}
  --all               --quick and --rest together
  --long              npm run test:long: the other suites of the first list
  --check             npm run check: ${CHECK.proves}
  --coverage          npm run coverage: ${COVERAGE.proves}

The last line is "N passed, N failed". The exit status is 0 if nothing failed, 1 if something did, and 2
for an unknown suite or option.`;

const words = process.argv.slice(2);
if (words.includes('--help') || words.includes('-h')) {
  console.log(HELP);
  process.exit(0);
}
const unknown = words.find((word) => !NAMES.includes(word) && !OPTIONS.includes(word));
if (unknown !== undefined) {
  const [kind, known] = unknown.startsWith('-') ? ['option', OPTIONS] : ['suite', NAMES];
  console.error(`check: unknown ${kind} "${unknown}"; the ${kind}s are ${known.join(', ')}`);
  process.exit(2);
}
if (process.platform === 'win32') {
  console.error('The tests of Synod do not run on Windows itself: use WSL (wsl --install).');
  process.exit(1);
}

process.chdir(path.join(import.meta.dirname, '..'));
process.env.PATH = [path.resolve('node_modules/.bin'), process.env.PATH].join(path.delimiter);
// vitest colours its output even in a pipe.
if (!process.stdout.isTTY && !process.env.FORCE_COLOR) process.env.NO_COLOR = '1';

const named = words.flatMap((word) => ALIASES[word] ?? (NAMES.includes(word) ? word : []));
const known = { check: CHECK, coverage: COVERAGE, ...SUITES };
const suites = (named.length === 0 ? USUAL : named).map((name) => [name, known[name]]);
const isOk = await runSuites(Object.fromEntries(suites), {
  isStrict: words.includes('--strict'),
  installsPackages: words.includes('--install-packages'),
});
process.exitCode = isOk ? 0 : 1;
