/**
 * Builds an earlier release from git with its own lockfile, and keeps it in `runs/released/`, which
 * git ignores.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { installEnvironment } from './environment.ts';

const KEPT = resolve('runs', 'released');
const INSTALL_LIMIT_MS = 300_000;

/** The reason why the release cannot be built here, or `undefined`. */
export function whyNoRelease(commit: string): string | undefined {
  if (existsSync(join(KEPT, commit))) return undefined;
  const { status } = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`]);
  return status === 0
    ? undefined
    : `git has no commit ${commit} here: a whole clone has it, a shallow one does not`;
}

/**
 * Returns the folder that contains `dist`, or the reason why the packages could not be installed.
 */
export function buildRelease(commit: string): { readonly folder: string } | string {
  const folder = join(KEPT, commit);
  if (existsSync(folder)) return { folder };
  mkdirSync(KEPT, { recursive: true });
  const making = mkdtempSync(join(KEPT, 'making-'));
  try {
    const index = { ...process.env, GIT_INDEX_FILE: join(making, '.index') };
    execFileSync('git', ['read-tree', commit], { env: index });
    execFileSync('git', ['checkout-index', '--all', `--prefix=${making}/`], { env: index });
    const options = { cwd: making, encoding: 'utf8', timeout: INSTALL_LIMIT_MS } as const;
    const install = ['ci', '--ignore-scripts', '--no-audit', '--no-fund'];
    const { status, stderr } = spawnSync('npm', install, { env: installEnvironment(), ...options });
    if (status !== 0) return `npm ci failed for ${commit}: ${stderr.trim().slice(0, 500)}`;
    execFileSync('npm', ['run', '--silent', 'build'], { ...options, stdio: 'inherit' });
    renameSync(making, folder);
    return { folder };
  } finally {
    rmSync(making, { recursive: true, force: true });
  }
}
