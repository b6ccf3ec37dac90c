/** The command line of the tests. This is plain JavaScript because it runs before any build. */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { suitesSince } from './check/affected.mjs';
import { runSuites } from './check/run.mjs';
import { KNOWN_TYPES, SUITES, USUAL } from './check/suites.mjs';

const NAMES = Object.keys(SUITES);
const FLAGS = ['--help', '--strict', '--install-packages'];

const list = (names) =>
  names.map((name) => `  ${name.padEnd(15)}${SUITES[name].proves}`).join('\n');

const HELP = `usage: npm run test:all -- [OPTION...] [SUITE...]

Without a name, these suites run:
${list(USUAL)}

These run only when named:
${list(NAMES.filter((name) => !USUAL.includes(name)))}

Options:
  --since REF         instead of names: the suites that the differences from this commit can affect
  --strict            a skipped test is a failure
  --install-packages  as root, install missing Debian packages; other tools are fetched anyway

Tools and earlier releases are kept in ~/.cache/synod-tests; XDG_CACHE_HOME or TEST_CACHE moves them.
The last line is "N passed, N failed". The exit status is 0 if nothing failed, 1 if something did, and 2
for wrong usage.`;

function refuse(problem) {
  console.error(`check: ${problem}`);
  process.exit(2);
}

const { tokens } = parseArgs({
  options: { since: { type: 'string' } },
  strict: false,
  tokens: true,
});
const refs = tokens.filter(({ name }) => name === 'since').map(({ value }) => value);
const words = tokens
  .filter(({ kind, name }) => kind !== 'option-terminator' && name !== 'since')
  .map(({ index }) => process.argv[2 + index]);
if (words.includes('--help') || words.includes('-h')) {
  console.log(HELP);
  process.exit(0);
}
const taken = ['since', 'strict', 'install-packages'].find(
  (name) => process.env[`npm_config_${name.replace('-', '_')}`] !== undefined,
);
if (taken !== undefined)
  refuse(`npm took --${taken} for itself. Put -- before it: npm run test:all -- --${taken}`);
const unknown = words.find((word) => ![...NAMES, ...FLAGS].includes(word));
if (unknown !== undefined) {
  const [kind, known] = unknown.startsWith('-')
    ? ['option', ['--since', ...FLAGS]]
    : ['suite', NAMES];
  refuse(`unknown ${kind} "${unknown}"; the ${kind}s are ${known.join(', ')}`);
}
if (process.platform === 'win32') {
  console.error('The tests of Synod do not run on Windows itself: use WSL (wsl --install).');
  process.exit(1);
}

process.chdir(path.join(import.meta.dirname, '..'));
process.env.PATH = [path.resolve('node_modules/.bin'), process.env.PATH].join(path.delimiter);
// vitest colours its output even in a pipe.
if (!process.stdout.isTTY && !process.env.FORCE_COLOR) process.env.NO_COLOR = '1';

const named = words.filter((word) => NAMES.includes(word));
const { names, leftOut } =
  refs.length > 0 ? affected() : { names: named.length > 0 ? named : USUAL };
const suites = NAMES.filter((name) => names.includes(name)).map((name) => [name, SUITES[name]]);
// tsc's incremental check can miss an error, such as one from a changed `declare module`.
if (names === USUAL || words.includes('--strict'))
  rmSync(KNOWN_TYPES, { recursive: true, force: true });
const isOk = await runSuites(Object.fromEntries(suites), {
  isStrict: words.includes('--strict'),
  installsPackages: words.includes('--install-packages'),
  leftOut,
});
process.exitCode = isOk ? 0 : 1;

function affected() {
  if (refs.length > 1 || !refs[0])
    refuse('--since needs one branch, tag or commit, such as --since main');
  if (named.length > 0)
    refuse('--since chooses the suites itself: use it with npm run test:all, and name none');
  try {
    const found = suitesSince(refs[0]);
    console.log(found.why);
    return found;
  } catch (error) {
    return refuse(`--since: ${error.message}`);
  }
}
