/**
 * `npm run build` compiles into `dist`, bundles the package there (bundle.mjs), and stores a hash of
 * the source. `npm start` and the other commands call it with `--if-needed`, which builds only if the
 * source has changed. So they need no compiler after a build, and never run an old build after an
 * update.
 *
 * npm calls it with `--if-possible` after `npm ci`, and so to install Synod from a git repository.
 * That does the same, but nothing where there is no compiler. The script in package.json is called
 * `postprepare`, because npm warns of a `prepare` whenever it installs the package from a file.
 *
 * This is plain JavaScript because it runs before anything is built.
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

const ROOT = path.join(import.meta.dirname, '..');
const DIST = path.join(ROOT, 'dist');
const MAIN = path.join(DIST, 'src', 'main.js');
const NOTE = path.join(DIST, 'built-from');
/** Every build changes this file, even one by version 0.1.0, which does not update the note. */
const COMPILED = path.join(DIST, '.tsbuildinfo');
/** A symbolic link to the id of the building process. It appears with its content in one step. */
const LOCK = path.join(DIST, 'builder');
const COMPILER = path.join(ROOT, 'node_modules', '.bin', 'tsc');
const PROJECTS = ['tsconfig.build.json', 'tsconfig.client.json'];
const BUNDLER = path.join(ROOT, 'scripts', 'bundle.mjs');
/** What the bundler makes, and `../lib`, where version 0.3 had it. */
const BUNDLED = [
  'bundle',
  'cli',
  'compile-cache',
  'shared',
  'client',
  'embed',
  'native',
  'paxos',
  'ui',
  'src/cli/main.js',
  '../lib',
];
const BUNDLE = path.join(DIST, 'bundle', 'replica-process.js');
/** Beside the source. The lock file has the versions of the packages that go into the bundle. */
const SETTINGS = [
  'package-lock.json',
  'scripts/bundle.mjs',
  'scripts/bundle-ui.mjs',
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
const source = hashOfSource();
if (!isOnlyIfNeeded || !isCurrent()) {
  if (existsSync(COMPILER)) process.exitCode = hasPackages() ? buildAlone() : 1;
  else if (!isOnlyIfPossible) process.exitCode = refuseWithoutCompiler();
}

/** An update may need packages that are not installed yet. */
function hasPackages() {
  const { devDependencies } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
  const missing = Object.keys(devDependencies).filter(
    (name) => !existsSync(path.join(ROOT, 'node_modules', name, 'package.json')),
  );
  if (missing.length > 0) {
    console.error(`Packages are missing: ${missing.join(', ')}. Install them:\n  npm ci`);
  }
  return missing.length === 0;
}

/**
 * An old build must not run as the new version, because peers would expect the features of that
 * version.
 */
function isCurrent() {
  const isWhole = [MAIN, BUNDLE, NOTE, COMPILED].every((file) => existsSync(file));
  return isWhole && readFileSync(NOTE, 'utf8') === noteOfBuild();
}

function noteOfBuild() {
  const compiled = createHash('sha256').update(readFileSync(COMPILED)).digest('hex');
  return `${source} ${compiled}`;
}

/** Covers everything that the compiler and the bundler read. */
function hashOfSource() {
  const files = ['src', 'scripts', 'test/harness'].flatMap((folder) =>
    readdirSync(path.join(ROOT, folder), { recursive: true })
      .filter((name) => /\.(?:tsx?|css|html|sh|c|h)$/.test(name) && !/(?:^|\/)tests\//.test(name))
      .map((name) => `${folder}/${name}`),
  );
  const hash = createHash('sha256');
  const settings = SETTINGS.filter((name) => existsSync(path.join(ROOT, name)));
  for (const name of [...settings, ...files.toSorted(byName)]) {
    const text = readFileSync(path.join(ROOT, name));
    hash.update(`${name} ${text.length}\n`).update(text);
  }
  return hash.digest('hex');
}

function byName(a, b) {
  return a < b ? -1 : 1;
}

/** When several replicas start at once, one builds and the others wait. */
function buildAlone() {
  mkdirSync(DIST, { recursive: true });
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
  rmSync(NOTE, { force: true });
  // If a later step fails, nothing may run the earlier version.
  for (const name of BUNDLED) rmSync(path.join(DIST, name), { recursive: true, force: true });
  for (const project of PROJECTS) {
    const { status } = spawnSync(COMPILER, ['-p', project], { cwd: ROOT, stdio: 'inherit' });
    if (status !== 0) return status ?? 1;
  }
  const { status } = spawnSync(process.execPath, [BUNDLER], { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) return status ?? 1;
  writeFileSync(NOTE, noteOfBuild());
  return 0;
}

function refuseWithoutCompiler() {
  const problem = existsSync(MAIN)
    ? 'The build in dist is older than the source'
    : 'Synod is not built yet';
  console.error(`${problem}, and its compiler is not installed. ${ADVICE}`);
  return 1;
}
