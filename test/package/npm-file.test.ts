/** What `npm run package` puts into the npm file. `test/package/package.test.ts` installs it. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { isLeftOut } from '../../scripts/package/npm-file.ts';
import { startCollector } from '../support/otlp-collector.ts';
import { NPM_FILE, packedFolder } from '../support/packed-release.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { SingleReplica } from '../processes/single-replica.ts';

const IMPORTED_PACKAGE = /(?<=(?:^import .*|\bimport\()['"])(?:@[\w.-]+\/)?\w[\w.-]*(?=['"/])/gm;

const folder = mkdtempSync(path.join(tmpdir(), 'synod-package-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function run(program: string, ...args: readonly string[]) {
  const { status, stderr, stdout } = spawnSync(program, args, {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  return { status, output: stdout + stderr };
}

const tarball = path.join(packedFolder(), NPM_FILE);
const unpacked = path.join(folder, 'package');
const files: readonly string[] =
  run('tar', '-tzf', tarball).output.match(/(?<=^package\/).+/gm) ?? [];
execFileSync('tar', ['-xzf', tarball, '-C', folder]);
const manifest = JSON.parse(readFileSync(path.join(unpacked, 'package.json'), 'utf8'));

test('it has nothing for development', () => {
  const expected =
    /^(?:dist|config|docs|examples|node_modules)\/|^(?:LICENSE|package\.json|[^/]+\.md)$/;
  expect(files.filter((file) => !expected.test(file))).toEqual([]);
  expect(files.filter((file) => /^dist\/.*\b(?:torture|tests?)\//.test(file))).toEqual([]);
  const tools = Object.keys(manifest.devDependencies).filter(isPacked);
  // fastify depends on ajv.
  expect(tools).toEqual(['ajv']);
});

test('it has at most 4,500 files', () => {
  expect(files.length).toBeLessThanOrEqual(4500);
});

/** The modules to which `exports` can lead Node, with `import` or with `require`. */
function targetsOf(exports: unknown, how: string): readonly string[] {
  if (typeof exports === 'string') return /\.(?:md|d\.[cm]?ts)$/.test(exports) ? [] : [exports];
  const entries = Object.entries(exports ?? {});
  const chosen = entries.find(([key]) => ['node', 'module-sync', how, 'default'].includes(key));
  const open = chosen === undefined ? entries.filter(([key]) => /^[.\d]/.test(key)) : [chosen];
  return open.flatMap(([, target]) => targetsOf(target, how));
}

test('each dependency keeps its manifest, its licence and its entry points', () => {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const places = Object.keys(packages).filter((place) => packages[place].inBundle === true);
  expect(places.length).toBeGreaterThan(100);
  for (const place of places) {
    const inside = (name: string): string => path.join(place, name);
    const legal = readdirSync(place).filter((name) => /^(licen[cs]e|notice)\b/i.test(name));
    expect(legal.map(inside).filter((file) => !files.includes(file))).toEqual([]);
    const own = JSON.parse(readFileSync(path.join(unpacked, place, 'package.json'), 'utf8'));
    const entries = ['import', 'require'].flatMap((how) => targetsOf(own.exports ?? own.main, how));
    expect(entries.map(inside).filter(isLeftOut)).toEqual([]);
  }
});

function isPacked(name: string): boolean {
  return files.includes(`node_modules/${name}/package.json`);
}

test('its dependencies are in its node_modules, and not in its bundles', () => {
  expect(Object.keys(manifest.dependencies).filter((name) => !isPacked(name))).toEqual([]);
  // The bundler marks each source file with a comment.
  const sources = files
    .filter((file) => /^dist\/(?:bundle|client|embed)\/.*\.c?js$/.test(file))
    .map((file) => readFileSync(path.join(unpacked, file), 'utf8'))
    .flatMap((text) => text.match(/(?<=^\/\/ ?(?:#region )?)[\w.]\S*\/\S+\.[cm]?[jt]s$/gm) ?? []);
  expect(sources).toContain('src/server/server.ts');
  // Both formats of `synod/server` have one function of an ES module, which Jest cannot require.
  const copied = 'node_modules/@exodus/bytes/fallback/encoding.api.js';
  expect(sources.filter((name) => !name.startsWith('src/'))).toEqual([copied, copied]);
});

// `npm pack` leaves out a peer dependency unless package.json names it.
test('no dependency of a dependency is missing', () => {
  const { output, status } = run('npm', 'ls', '--all', '--omit=dev', '--prefix', unpacked);
  expect(status, `npm ls: ${output}`).toBe(0);
});

test('its modules import only declared dependencies', () => {
  const imported = files
    .filter((file) => /^dist\/src\/.*\.js$/.test(file))
    .map((file) => readFileSync(path.join(unpacked, file), 'utf8'))
    .flatMap((text) => text.match(IMPORTED_PACKAGE) ?? []);
  expect(imported).toContain('fastify');
  expect(imported.filter((name) => !(name in manifest.dependencies))).toEqual([]);
});

test("short commands run without the server's packages", async () => {
  const bare = path.join(folder, 'bare');
  for (const name of ['package.json', 'dist/src', 'dist/cli']) {
    cpSync(path.join(unpacked, name), path.join(bare, name), { recursive: true });
  }
  mkdirSync(path.join(bare, 'node_modules'));
  for (const name of ['commander', 'jsonc-parser', 'string-width']) {
    symlinkSync(path.join(unpacked, 'node_modules', name), path.join(bare, 'node_modules', name));
  }
  const { clientUrl } = await new SingleReplica(makeFolder(), await freeBasePort()).ready();
  for (const words of ['put a 1', 'get a', 'list', 'del a', 'status', 'members', 'health']) {
    const args = [...words.split(' '), '--endpoints', clientUrl];
    const { output, status } = run(path.join(bare, manifest.bin.synod), ...args);
    expect(status, `${words}: ${output}`).toBe(0);
  }
});

test('its server exports spans, and loads the SDK only then', async () => {
  const { spans, url } = await startCollector();
  const main = path.join(unpacked, 'dist/src/main.js');
  for (const endpoint of ['', url]) {
    const env = {
      NODE_DEBUG: 'module',
      OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
      OTEL_BSP_SCHEDULE_DELAY: '10',
    };
    const replica = new SingleReplica(makeFolder(), await freeBasePort(), { env, main });
    await fetch(`${(await replica.ready()).clientUrl}/v1/limits`);
    expect(replica.wholeLog().includes('sdk-trace')).toBe(endpoint !== '');
  }
  await eventually(() => spans.some(({ name }) => name === 'GET /v1/limits'));
});

test('it has no install script of its own', () => {
  const atInstallation = ['preinstall', 'install', 'postinstall', 'prepare'];
  expect(Object.keys(manifest.scripts).filter((name) => atInstallation.includes(name))).toEqual([]);
});

test("it lists the versions and licences of the web UI's packages", () => {
  const licenses = readFileSync(path.join(unpacked, 'dist', 'LICENSES'), 'utf8');
  for (const name of ['preact', 'uplot', 'sucrase', '@codemirror/view']) {
    expect(licenses).toMatch(new RegExp(`^--- ${name} \\d+\\.`, 'm'));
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

test('npm would publish it', () => {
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

test('publint and attw find no mistakes', () => {
  const tools = path.resolve('node_modules', '.bin');
  const lint = run(path.join(tools, 'publint'), 'run', tarball, '--strict');
  expect(lint).toEqual({ status: 0, output: expect.stringContaining('All good!') });
  const types = run(path.join(tools, 'attw'), tarball, '--no-definitely-typed');
  expect(types).toEqual({ status: 0, output: expect.stringContaining('No problems found') });
});
