/** Slow preparations of tests, kept between runs in the user's cache folder. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import path from 'node:path';
import { TEST_CACHE } from '../harness/processes/fetched-tools.ts';
import { installEnvironment } from './environment.ts';

/** Other checkouts share the cache, and may be using another key. */
const KEPT_KEYS = 3;
const UNFINISHED = /\.making-\d+$/;
const ABANDONED_MS = 86_400_000;

/** Returns the folder that `fill` has filled for this key, now or earlier. */
export function prepared(name: string, key: string, fill: (folder: string) => void): string {
  const parent = path.join(TEST_CACHE, 'prepared', name);
  const folder = path.join(parent, key);
  if (existsSync(folder)) {
    utimesSync(folder, new Date(), new Date());
    return folder;
  }
  const making = `${folder}.making-${process.pid}`;
  rmSync(making, { recursive: true, force: true });
  mkdirSync(making, { recursive: true });
  try {
    fill(making);
    // Another test file may have been faster.
    if (!existsSync(folder)) renameSync(making, folder);
  } finally {
    rmSync(making, { recursive: true, force: true });
  }
  deleteUnused(parent);
  return folder;
}

function deleteUnused(parent: string): void {
  const newestFirst = readdirSync(parent)
    .map((name) => path.join(parent, name))
    .map((folder) => ({
      folder,
      usedMs: statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    }))
    .toSorted((a, b) => b.usedMs - a.usedMs);
  const unused = [
    ...newestFirst.filter(({ folder }) => !UNFINISHED.test(folder)).slice(KEPT_KEYS),
    ...newestFirst.filter(
      ({ folder, usedMs }) => UNFINISHED.test(folder) && usedMs < Date.now() - ABANDONED_MS,
    ),
  ];
  for (const { folder } of unused) rmSync(folder, { recursive: true, force: true });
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
