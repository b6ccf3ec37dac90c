/** `--since REF`: which suites the changed paths can affect. */
import { spawnSync } from 'node:child_process';
import { suiteOf, USUAL } from './suites.mjs';

const allBut = (...names) => USUAL.filter((name) => !names.includes(name));

/**
 * The first pattern that matches a path decides, and a path that none matches affects every suite.
 * test/house/affected.test.ts compares this table with what the tests import and read.
 */
const AFFECTED = [
  [/^(CHANGELOG|CONTRIBUTING|SECURITY)\.md$/, ['processes', 'release']],
  [/^(\.ci|\.github)\//, ['thorough']],
  [/^(config\/|examples\/|docs\/guide\/deployment\.md)/, allBut('search')],
  [/^docs\/internals\//, ['core', 'unit', 'processes', 'thorough', 'commands']],
  [/^docs\/learn\//, ['unit', 'processes', 'thorough', 'commands', 'release']],
  [/^(docs\/|README)/, allBut('search', 'browser', 'torture')],
  [/^scripts\/(bench|pictures)[/.]/, ['thorough', 'commands']],
  [/^src\/kubernetes\//, ['unit', 'thorough', 'release', 'compatibility']],
  [/^src\/ui\//, allBut('compatibility')],
  [/^test\/browser\/(course|support)\/.*(?<!\.test)\.ts$/, ['browser', 'cluster']],
  [/^test\/harness\/compatibility\/(?!programs\.ts)/, ['thorough', 'compatibility']],
  [/^test\/upgrade\//, ['release']],
];

/** `check` reads every file, so it always runs. */
export function suitesAffectedBy(path) {
  const own = /^test\/.*\.test\.ts$/s.test(path) ? suiteOf(path) : undefined;
  if (USUAL.includes(own)) return ['check', own];
  return ['check', ...(AFFECTED.find(([pattern]) => pattern.test(path))?.[1] ?? USUAL)];
}

/** Returns the suites to run, and a text that says why. Throws if git cannot compare with `ref`. */
export function suitesSince(ref) {
  const paths = changedSince(ref);
  const lines = [
    `${paths.length} ${paths.length === 1 ? 'path differs' : 'paths differ'} from ${ref}.`,
  ];
  const names = USUAL.filter((name) => {
    const cause = paths.find((path) => suitesAffectedBy(path).includes(name));
    if (cause !== undefined) lines.push(`  ${name} runs because of ${cause}`);
    return cause !== undefined || name === 'check';
  });
  return { names, why: lines.join('\n'), leftOut: allBut(...names) };
}

/** Includes uncommitted and new files, and both names of a file that has moved. */
function changedSince(ref) {
  const commit = git('rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`);
  if (commit === undefined) {
    throw new Error(
      `git knows no commit "${ref}" here. Name a branch, tag or commit; in a shallow clone, run git fetch --unshallow`,
    );
  }
  const listed = [
    git('diff', '--name-only', '--no-renames', '--relative', '-z', commit.trim(), '--'),
    git('ls-files', '--others', '--exclude-standard', '-z'),
  ];
  if (listed.includes(undefined)) throw new Error('git could not list the changed files');
  return listed.flatMap((text) => text.split('\0').filter((path) => path !== ''));
}

/** Returns `undefined` if git fails without a message. */
function git(...args) {
  const ran = spawnSync('git', args, { encoding: 'utf8', maxBuffer: Infinity });
  if (ran.status === 0) return ran.stdout;
  const problem = ran.error?.message ?? ran.stderr.trim();
  if (problem !== '') throw new Error(`it needs git and a clone: ${problem}`);
  return undefined;
}
