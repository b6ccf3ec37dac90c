/** Builds an earlier release from git with its own lockfile, and keeps it in the user's cache. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TEST_CACHE } from '../harness/processes/fetched-tools.ts';
import { installEnvironment } from './environment.ts';
import { folderOfNode } from './node-versions.ts';

const KEPT = join(TEST_CACHE, 'released');
const INSTALL_LIMIT_MS = 300_000;
/** Releases before 0.5.0 support Node only up to 24. Version 0.4.0 aborts on 26. */
const UP_TO_NODE_24 = new Set(['1af4307', '73bd81f6', 'fe121f92']);

export interface ReleasedBuild {
  /** The folder that contains `dist`. */
  readonly folder: string;
  /** A `node` program that the release supports. */
  readonly node: string;
}

/** The folder of a Node that the release supports. */
function nodeFolderFor(commit: string): string | undefined {
  const isTooNew = UP_TO_NODE_24.has(commit) && Number.parseInt(process.versions.node, 10) > 24;
  return isTooNew ? folderOfNode(24) : dirname(process.execPath);
}

/** What this machine lacks to build the release, as the reason for a skip, or `undefined`. */
export function whyNoRelease(commit: string): string | undefined {
  // With micromamba, a missing Node is a failed installation, which `buildRelease` reports.
  if (nodeFolderFor(commit) === undefined && spawnSync('micromamba', ['--version']).error) {
    return `${commit} needs Node 24: install micromamba, or name its folder in TEST_NODES`;
  }
  if (existsSync(join(KEPT, commit))) return undefined;
  const { status } = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`]);
  return status === 0
    ? undefined
    : `git has no commit ${commit} here: a whole clone has it, a shallow one does not`;
}

/** Returns the kept build, or makes it. Throws if that fails. */
export function buildRelease(commit: string): ReleasedBuild {
  const bin = nodeFolderFor(commit);
  if (bin === undefined) throw new Error(`could not install Node 24, which ${commit} needs`);
  const node = join(bin, 'node');
  const folder = join(KEPT, commit);
  if (existsSync(folder)) return { folder, node };
  mkdirSync(KEPT, { recursive: true });
  const making = mkdtempSync(join(KEPT, 'making-'));
  try {
    const index = { ...process.env, GIT_INDEX_FILE: join(making, '.index') };
    execFileSync('git', ['read-tree', commit], { env: index });
    execFileSync('git', ['checkout-index', '--all', `--prefix=${making}/`], { env: index });
    const options = { cwd: making, encoding: 'utf8', timeout: INSTALL_LIMIT_MS } as const;
    const install = ['ci', '--ignore-scripts', '--no-audit', '--no-fund'];
    execFileSync('npm', install, { env: installEnvironment(), ...options });
    const env = { ...process.env, PATH: `${bin}:${process.env['PATH']}` };
    execFileSync('npm', ['run', '--silent', 'build'], { ...options, env, stdio: 'inherit' });
    // Another test file may have built it meanwhile.
    if (!existsSync(folder)) renameSync(making, folder);
    return { folder, node };
  } finally {
    rmSync(making, { recursive: true, force: true });
  }
}
