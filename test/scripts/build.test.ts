/** `npm start` after an installation, after an update, and on a machine without a compiler. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { makeFolder } from '../support/pipe.ts';

const COPIED = [
  'package.json',
  'tsconfig.json',
  'tsconfig.build.json',
  'tsconfig.client.json',
  'scripts/build.mjs',
  'scripts/bundle.mjs',
  'scripts/bundle-ui.mjs',
  'src/course/engine/source-lines.ts',
  'src/repair/rejoin-rules.ts',
  'src/runtime/assert.ts',
  'src/ui/runs/sample-run.jsonl',
  'src/ui/index.html',
  'src/ui/style/base.css',
  'src/ui/style/frame.css',
];
/** What the bundler looks for. */
const SOURCES = [
  'src/replica-process',
  ...['cluster', 'fault'].map((name) => `src/cli/aliases/${name}`),
  'src/cli/main',
  'src/cli/start',
  'src/client/client',
  ...['cluster-main', 'paxos', 'server'].map((name) => `src/embed/${name}`),
  'src/ui/first-paint',
  'src/ui/inner-modules',
  ...['frame', 'worker'].map((name) => `src/ui/labs/sandbox/${name}`),
  'src/course/labs/exercises/one',
  'src/dev/links',
  'scripts/simulate',
];
const ADVICE = 'npm ci --include=dev && npm run build';

/** A project whose files have one line each. */
class Checkout {
  readonly #folder = makeFolder();

  constructor() {
    for (const file of COPIED) cpSync(file, path.join(this.#folder, file));
    cpSync('src/paxos', path.join(this.#folder, 'src/paxos'), { recursive: true });
    for (const name of SOURCES) this.writeSource(`${name}.ts`, path.basename(name));
    for (const name of ['main', 'learn']) this.writeSource(`src/ui/${name}.tsx`, name);
    for (const name of ['stories', 'shim']) {
      mkdirSync(path.join(this.#folder, 'src', 'dev', name));
    }
    this.installPackages();
  }

  writeSource(file: string, word: string): void {
    const place = path.join(this.#folder, file);
    mkdirSync(path.dirname(place), { recursive: true });
    writeFileSync(place, `export const word: string = '${word}';\n`);
  }

  installPackages({ without = '' } = {}): void {
    this.removePackages();
    const packages = path.join(this.#folder, 'node_modules');
    mkdirSync(packages);
    for (const name of readdirSync('node_modules')) {
      if (name !== without) symlinkSync(path.resolve('node_modules', name), `${packages}/${name}`);
    }
  }

  removePackages(): void {
    rmSync(path.join(this.#folder, 'node_modules'), { recursive: true, force: true });
  }

  removeBuild(): void {
    rmSync(path.join(this.#folder, 'dist'), { recursive: true });
  }

  start(option = '--if-needed'): { readonly status: number | null; readonly said: string } {
    const args = ['scripts/build.mjs', option];
    const { status, stderr, stdout } = spawnSync(process.execPath, args, {
      cwd: this.#folder,
      encoding: 'utf8',
    });
    return { status, said: stdout + stderr };
  }

  /** As if a package of the bundler were not installed. */
  breakBundler(): void {
    writeFileSync(path.join(this.#folder, 'scripts', 'bundle.mjs'), `import 'missing-package';\n`);
  }

  get hasBundle(): boolean {
    return existsSync(path.join(this.#folder, 'dist', 'bundle', 'replica-process.js'));
  }

  get built(): string {
    return readFileSync(path.join(this.#folder, 'dist', 'src', 'main.js'), 'utf8');
  }
}

test('builds only new or changed source, and explains what to run without a compiler', () => {
  const checkout = new Checkout();
  checkout.writeSource('src/main.ts', 'first');
  expect(checkout.start().status).toBe(0);
  expect(checkout.built).toContain('first');

  checkout.removePackages();
  checkout.writeSource('src/client/dist/client.d.ts', 'output of packing the client');
  expect(checkout.start()).toEqual({ status: 0, said: '' });
  checkout.writeSource('src/main.ts', 'second');
  const refused = { status: 1, said: expect.stringContaining(ADVICE) };
  expect(checkout.start()).toEqual(refused);

  checkout.installPackages();
  expect(checkout.start().status).toBe(0);
  expect(checkout.built).toContain('second');

  checkout.removeBuild();
  checkout.installPackages({ without: 'fastify' });
  const said = 'Packages are missing: fastify. Install them:\n  npm ci\n';
  expect(checkout.start()).toEqual({ status: 1, said });
  checkout.removePackages();
  expect(checkout.start()).toEqual(refused);
});

test('after npm ci, builds where there is a compiler, and otherwise does nothing', () => {
  const { postprepare } = JSON.parse(readFileSync('package.json', 'utf8')).scripts;
  expect(postprepare).toMatch(/scripts\/build\.mjs.* --if-possible$/);
  const checkout = new Checkout();
  checkout.writeSource('src/main.ts', 'first');
  checkout.removePackages();
  expect(checkout.start('--if-possible')).toEqual({ status: 0, said: '' });
  checkout.installPackages();
  expect(checkout.start('--if-possible').status).toBe(0);
  expect(checkout.built).toContain('first');
});

test('a failed build does not leave the server of an earlier version behind', () => {
  const checkout = new Checkout();
  checkout.writeSource('src/main.ts', 'first');
  expect(checkout.start().status).toBe(0);
  expect(checkout.hasBundle).toBe(true);

  checkout.breakBundler();
  expect(checkout.start().status).toBe(1);
  expect(checkout.hasBundle).toBe(false);
});
