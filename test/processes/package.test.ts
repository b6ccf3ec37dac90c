/** What `npm pack` puts into the package. `test/long/package.test.ts` installs it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';

interface Packed {
  readonly filename: string;
  readonly size: number;
  readonly files: readonly { readonly path: string; readonly size: number }[];
}

/** Without the pictures of the READMEs, which have a limit of their own. */
const MAX_BYTES = 4_000_000;
const MAX_FILES = 150;
/** Counted apart, because each view of the web UI is a script of its own. */
const MAX_PAGE_FILES = 50;

const folder = mkdtempSync(path.join(tmpdir(), 'synod-package-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function run(program: string, ...args: readonly string[]) {
  const { status, stderr, stdout } = spawnSync(program, args, { cwd: folder, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

// The build is current: build.ts made it for all tests of this folder.
const pack = ['pack', '--json', '--ignore-scripts', '--pack-destination', folder];
const [packed]: readonly [Packed] = JSON.parse(execFileSync('npm', pack, { encoding: 'utf8' }));
const tarball = path.join(folder, packed.filename);
const unpacked = path.join(folder, 'package');
const files = packed.files.map((file) => file.path);
execFileSync('tar', ['-xzf', tarball, '-C', folder]);
const manifest = JSON.parse(readFileSync(path.join(unpacked, 'package.json'), 'utf8'));

test('it is small, and has nothing for development', () => {
  const pictures = packed.files.filter((file) => file.path.startsWith('docs/pictures/'));
  expect(pictures.reduce((left, { size }) => left - size, packed.size)).toBeLessThan(MAX_BYTES);
  const pageFiles = files.filter((file) => file.startsWith('dist/ui/')).length;
  expect(pageFiles).toBeLessThan(MAX_PAGE_FILES);
  const code = files.filter((file) => /^(?:dist|config)\/(?!ui\/)/.test(file));
  expect(code.length).toBeLessThan(MAX_FILES);
  expect(
    files.filter(
      (file) =>
        !/^(?:dist|config|docs|examples)\/|^(?:LICENSE|package\.json|[^/]+\.md)$/.test(file),
    ),
  ).toEqual([]);
  // The bundler names the files whose code it puts together.
  const sources = files
    .filter((file) => file.endsWith('.js'))
    .map((file) => readFileSync(path.join(unpacked, file), 'utf8'))
    .flatMap((text) => text.match(/^\/\/ (?:src|scripts|test)\/\S+\.ts$/gm) ?? []);
  expect(sources).toContain('// src/server.ts');
  expect(code.filter((file) => /torture|test/.test(file))).toEqual([]);
  expect(sources.filter((name) => !name.startsWith('// src/'))).toEqual([]);
});

function undiciModulesIn(file: string): readonly string[] {
  return (
    readFileSync(path.join(unpacked, file), 'utf8').match(/(?<=^\/\/.*\/undici\/)\S+\.js$/gm) ?? []
  );
}

test('it has the dispatcher of undici, which the server loads at its start, and not its fetch', () => {
  const server = 'dist/bundle/replica-process.js';
  expect(files.filter((file) => file.endsWith('.js') && undiciModulesIn(file).length > 0)).toEqual([
    server,
  ]);
  expect(undiciModulesIn(server)).toContain('lib/dispatcher/client-h1.js');
  const dispatcher =
    /^lib\/(?:dispatcher\/(?:client|client-h1|dispatcher.*)\.js|core|llhttp|util|handler)/;
  expect(undiciModulesIn(server).filter((name) => !dispatcher.test(name))).toEqual([]);
});

test('nothing else is installed with it, and nothing runs when it is installed', () => {
  expect(manifest).not.toHaveProperty('dependencies');
  const atInstallation = ['preinstall', 'install', 'postinstall', 'prepare'];
  expect(Object.keys(manifest.scripts).filter((name) => atInstallation.includes(name))).toEqual([]);
  const licenses = readFileSync(path.join(unpacked, 'dist', 'LICENSES'), 'utf8');
  for (const name of [
    'fastify',
    'classic-level',
    'leveldb',
    'snappy',
    'commander',
    'undici',
    'zod',
  ]) {
    expect(licenses).toMatch(new RegExp(`^--- ${name}\\b`, 'm'));
  }
  // Each has its terms, and not only their name.
  const texts = licenses.split(/^--- /m).slice(1);
  expect(texts.filter((text) => !/copyright|license/i.test(text) || text.length < 400)).toEqual([]);
});

test('each program of the command starts from it alone', () => {
  const command = path.join(unpacked, manifest.bin.synod);
  expect(run(command, 'version')).toEqual({ status: 0, output: `${manifest.version}\n` });
  for (const name of ['serve', 'dev', 'restore', 'recover', 'fault', 'learn']) {
    const { output, status } = run(command, name, '--help');
    expect({ name, status, output }).toEqual({
      name,
      status: 0,
      output: expect.stringContaining('--'),
    });
  }
});

test('it has the course, to save and to print', () => {
  const command = path.join(unpacked, manifest.bin.synod);
  expect(run(command, 'learn', '--save', 'paxos.html').status).toBe(0);
  expect(readFileSync(path.join(folder, 'paxos.html'), 'utf8')).toContain('Learn Paxos');
  expect(run(command, 'learn', 'single', '--print').output).toContain("accept(1,'cat')");
});

test('the client has types, and works without any package', () => {
  const program = path.join(folder, 'client.mjs');
  const client = path.join(unpacked, manifest.exports['./client'].import.default);
  writeFileSync(program, `import { connect } from '${client}'; console.log(typeof connect);\n`);
  expect(run(process.execPath, program)).toEqual({ status: 0, output: 'function\n' });
});

test.for(['README.md', 'README.zh-CN.md'])(
  'the links of %s lead to files of the package',
  (name) => {
    const links = readFileSync(path.join(unpacked, name), 'utf8').matchAll(
      /\]\(([^)#:]+)[)#]|^\[\w+\]: ([^:\s]+)$/gm,
    );
    const targets = [...links].map(([, inline, named]) => inline ?? named ?? '');
    expect(targets.length).toBeGreaterThan(20);
    expect(targets.filter((target) => !existsSync(path.join(unpacked, target)))).toEqual([]);
  },
);

test('only `start` and `cluster` need a Unix shell', () => {
  const { cluster: _cluster, start: _start, ...others } = manifest.scripts;
  const steps = Object.values<string>(others).flatMap((script) =>
    script.replaceAll(/"[^"]*"/g, 'TEXT').split(' && '),
  );
  expect(steps.filter((step) => !/^(?:node|oxfmt)(?: [\w./=-]+)*$/.test(step))).toEqual([]);
});

test('npm would publish it', { tags: 'long' }, () => {
  expect(manifest).not.toHaveProperty('private');
  const { output, status } = run(
    'npm',
    'publish',
    '--dry-run',
    // `npm run --silent` passes its level on.
    '--loglevel=notice',
    '--ignore-scripts',
    '--offline',
    '--force',
    unpacked,
  );
  expect({ status, output }).toMatchObject({ status: 0 });
  expect(output).toContain(`+ synod@${manifest.version}`);
  expect(output).not.toMatch(/auto-corrected|errors corrected/);
});

test('publint and attw find no mistakes', { tags: 'long' }, () => {
  const tools = path.resolve('node_modules', '.bin');
  const lint = run(path.join(tools, 'publint'), 'run', tarball, '--strict');
  expect(lint).toEqual({ status: 0, output: expect.stringContaining('All good!') });
  const types = run(path.join(tools, 'attw'), tarball, '--no-definitely-typed');
  expect(types).toEqual({ status: 0, output: expect.stringContaining('No problems found') });
});
