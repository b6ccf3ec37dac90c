/**
 * Builds `dist` from scratch: runs tsc, then bundle.mjs, and stores a hash of the source. Type
 * checking is left to `npm run check`.
 *
 *   --if-needed     Builds only if the source has changed. `npm start` and the other commands use
 *                   this, so they never run a stale build, and need no compiler for a current one.
 *   --if-possible   The same, but does nothing without a compiler. npm runs this after `npm ci` and
 *                   to install from a git URL. The script is `postprepare`, because npm warns about
 *                   a `prepare` script whenever it installs the packed file.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';

const MAIN = 'dist/src/main.js';
const STAMP = 'dist/built-from';
/** A symbolic link to the builder's process id. Unlike a file, it gets its content atomically. */
const LOCK = 'dist/builder';
const COMPILER = 'node_modules/.bin/tsc';
const STEPS = [
  [COMPILER, '-p', 'tsconfig.build.json'],
  [COMPILER, '-p', 'tsconfig.client.json'],
  [process.execPath, 'scripts/bundle.mjs'],
];
/** The harness is compiled for tools such as `npm run simulate`. The package builds without it. */
const SOURCE_FOLDERS = ['src', 'scripts', 'test/harness'];
/** `src/client/dist` exists while the client is being packed. */
const NOT_SOURCE = new Set(['tests', 'dist']);
const SETTINGS = [
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
  'tsconfig.client.json',
];
const POLL_MS = 100;
const ADVICE = 'Run this, and then repeat your command:\n  npm ci --include=dev && npm run build';

const unknown = process.argv.slice(2).find((word) => !/^--if-(possible|needed)$/.test(word));
if (unknown !== undefined) {
  console.error(`build: unknown option ${unknown}; the options are --if-needed and --if-possible`);
  process.exit(2);
}
const isOnlyIfPossible = process.argv.includes('--if-possible');
const isOnlyIfNeeded = isOnlyIfPossible || process.argv.includes('--if-needed');
if (process.platform === 'win32') {
  console.error('Synod cannot be built or run on Windows itself: use WSL (wsl --install).');
  process.exit(1);
}
process.chdir(path.join(import.meta.dirname, '..'));
const source = hashOfSource();
if (!isOnlyIfNeeded || !isCurrent()) {
  if (existsSync(COMPILER)) process.exitCode = hasPackages() ? buildWithLock() : 1;
  else if (!isOnlyIfPossible) process.exitCode = refuseWithoutCompiler();
}

/** An update may need packages that are not installed yet. */
function hasPackages() {
  const { dependencies, devDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  const missing = Object.keys({ ...dependencies, ...devDependencies }).filter(
    (name) => !existsSync(`node_modules/${name}/package.json`),
  );
  if (missing.length > 0) {
    console.error(`Packages are missing: ${missing.join(', ')}. Install them:\n  npm ci`);
  }
  return missing.length === 0;
}

function isCurrent() {
  const isComplete = [MAIN, 'dist/bundle/replica-process.js', STAMP].every(existsSync);
  return isComplete && readFileSync(STAMP, 'utf8') === source;
}

function sourceFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return NOT_SOURCE.has(entry.name) ? [] : sourceFiles(name);
    return /\.(?:tsx?|mjs|jsonl|css|html|sh|c|h)$/.test(name) ? [name] : [];
  });
}

function hashOfSource() {
  const files = SOURCE_FOLDERS.filter(existsSync).flatMap(sourceFiles);
  const hash = createHash('sha256');
  for (const name of [
    ...SETTINGS.filter(existsSync),
    ...files.toSorted((a, b) => (a < b ? -1 : 1)),
  ]) {
    const text = readFileSync(name);
    hash.update(`${name} ${text.length}\n`).update(text);
  }
  return hash.digest('hex');
}

/** When several replicas start at once, one builds and the others wait. */
function buildWithLock() {
  mkdirSync('dist', { recursive: true });
  while (!lock()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  try {
    return isOnlyIfNeeded && isCurrent() ? 0 : build();
  } finally {
    rmSync(LOCK, { force: true });
  }
}

function lock() {
  try {
    symlinkSync(String(process.pid), LOCK);
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
    if (!isBuilderAlive()) rmSync(LOCK, { force: true });
    return false;
  }
}

function isBuilderAlive() {
  try {
    return process.kill(Number(readlinkSync(LOCK)), 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
}

function build() {
  if (isOnlyIfNeeded) console.error('Building Synod, because its source has changed.');
  // Delete the old build first, so that a failed step cannot leave it runnable.
  for (const old of [STAMP, ...readdirSync('dist').map((name) => `dist/${name}`)]) {
    if (old !== LOCK) rmSync(old, { recursive: true, force: true });
  }
  for (const [program, ...args] of STEPS) {
    const { status } = spawnSync(program, args, { stdio: 'inherit' });
    if (status !== 0) return status ?? 1;
  }
  writeFileSync(STAMP, source);
  return 0;
}

function refuseWithoutCompiler() {
  const problem = existsSync(MAIN)
    ? 'The build in dist is older than the source'
    : 'Synod is not built yet';
  console.error(`${problem}, and its compiler is not installed. ${ADVICE}`);
  return 1;
}
