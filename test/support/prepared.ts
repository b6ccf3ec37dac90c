/** Slow preparations of tests, kept between runs in the user's cache folder. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { TEST_CACHE } from '../harness/processes/fetched-tools.ts';
import { installEnvironment } from './environment.ts';

/** Returns the folder that `fill` has filled for this key, now or earlier. Other keys are deleted. */
export function prepared(name: string, key: string, fill: (folder: string) => void): string {
  const parent = path.join(TEST_CACHE, 'prepared', name);
  const folder = path.join(parent, key);
  if (existsSync(folder)) return folder;
  const making = `${folder}.${process.pid}`;
  mkdirSync(making, { recursive: true });
  try {
    fill(making);
    // Another test file may have been faster.
    if (!existsSync(folder)) renameSync(making, folder);
  } finally {
    rmSync(making, { recursive: true, force: true });
  }
  for (const old of readdirSync(parent).filter((other) => !other.startsWith(key)))
    rmSync(path.join(parent, old), { recursive: true, force: true });
  return folder;
}

/** Runs a user's shell command, which can reach the registries. Throws if it fails. */
export function sh(cwd: string, command: string, variables: NodeJS.ProcessEnv = {}): string {
  // What npm tells its own children would lead npm back to this project.
  const own = Object.entries(installEnvironment()).filter(
    ([name]) => !/^(npm_|NODE_(?!EXTRA_CA_CERTS)|SYNOD_)/i.test(name),
  );
  const npm = { npm_config_audit: 'false', npm_config_prefer_offline: 'true' };
  const env = { ...Object.fromEntries(own), ...npm, ...variables };
  return execFileSync('sh', ['-euc', command], { cwd, env, encoding: 'utf8', maxBuffer: Infinity });
}
