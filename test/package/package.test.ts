/**
 * Synod in an empty folder, as a user installs it: from the file that `npm pack` makes, and from a
 * git repository, which builds itself.
 */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startChild } from '../../src/dev/processes/child.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { installEnvironment } from '../support/environment.ts';
import { folderOfNode } from '../support/node-versions.ts';

const READY_MS = 60_000;
/** What npm says when it cannot reach its registry. */
const UNREACHABLE = /EAI_AGAIN|ECONNREFUSED|ENOTCACHED|ENOTFOUND|ETIMEDOUT/;

/** Outside of this project, so that nothing is found in its `node_modules`. */
function emptyFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-installed-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

function sh(cwd: string, command: string, variables: NodeJS.ProcessEnv = {}): string {
  // What npm tells its own children would lead npm back to this project.
  const own = Object.entries(installEnvironment()).filter(
    ([name]) => !/^(npm_|NODE_(?!EXTRA_CA_CERTS)|SYNOD_)/i.test(name),
  );
  const env = { ...Object.fromEntries(own), ...variables };
  return execFileSync('sh', ['-euc', command], { cwd, env, encoding: 'utf8' });
}

function failureOf(work: () => unknown): string {
  try {
    work();
    return '';
  } catch (error) {
    return String(error);
  }
}

/** A repository with the files of this checkout as they are now. */
function repository(): string {
  const folder = emptyFolder();
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '-z'], {
    encoding: 'utf8',
  });
  for (const file of files.split('\0').filter((name) => name !== '')) {
    mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
    cpSync(file, path.join(folder, file), { recursive: true, verbatimSymlinks: true });
  }
  const author = '-c user.name=test -c user.email=test@localhost';
  sh(folder, `git init -q && git add . && git ${author} commit -qm all`);
  return folder;
}

async function isUsable(folder: string, variables: NodeJS.ProcessEnv = {}): Promise<void> {
  const port = await freeBasePort();
  const lines: string[] = [];
  // What `npx synod dev` runs. npx itself would not pass a signal on.
  const command = `cd ${folder} && exec node_modules/.bin/synod dev --port ${port}`;
  const cluster = startChild('sh', ['-c', command], {
    output: (line) => void lines.push(line),
    environment: { ...process.env, ...variables },
  });
  onTestFinished(async () => {
    cluster.signal('SIGTERM');
    await cluster.ended;
  });
  const isReady = () => lines.some((line) => line.includes('Ready.')) || undefined;
  await waitFor(isReady, { what: 'cluster of synod dev', limitMs: READY_MS }).catch(
    (error: unknown) => {
      throw new Error(lines.join('\n'), { cause: error });
    },
  );
  const endpoints = [0, 10, 20].map((more) => `http://127.0.0.1:${port + more}`).join(',');
  const synod = (words: string) =>
    sh(folder, `npx synod ${words}`, { ...variables, SYNOD_ENDPOINTS: endpoints });
  synod('put greeting hello');
  expect(synod('get greeting').trim()).toBe('hello');
  expect(synod('status')).toContain('leader');
  expect(synod('lock migration -- echo held')).toContain('held');

  const seen: string[] = [];
  const watch = `cd ${folder} && exec node_modules/.bin/synod watch greeting --endpoints ${endpoints}`;
  const watcher = startChild('sh', ['-c', watch], { output: (line) => void seen.push(line) });
  const isSeen = async () => {
    synod('put greeting changed');
    return seen.some((line) => line.includes('changed')) || undefined;
  };
  await waitFor(isSeen, { what: 'watch that shows a change', limitMs: READY_MS });
  watcher.signal('SIGTERM');
  await watcher.ended;

  synod('backup today.backup');
  const member = '{"id":1,"peerUrl":"http://127.0.0.1:7601","clientUrl":"http://127.0.0.1:7600"}';
  const settings = `--replica-id 1 --data-dir restored --members '[${member}]'`;
  expect(synod(`restore today.backup ${settings}`)).toContain('into restored');
  expect(sh(folder, 'ls').split('\n')).toContain('data');
  passesOwnTest(folder, variables);
  await servesSecured(folder, variables);
}

/** The Vitest test of docs/guide/embedding.md, run by the Vitest of this checkout. */
function passesOwnTest(folder: string, variables: NodeJS.ProcessEnv): void {
  const [, program = ''] =
    /^```ts vitest\n([^]*?)^```$/m.exec(readFileSync('docs/guide/embedding.md', 'utf8')) ?? [];
  expect(program.trim().split('\n')).toHaveLength(10);
  writeFileSync(path.join(folder, 'own.test.ts'), program);
  writeFileSync(
    path.join(folder, 'vitest.config.mjs'),
    `export default { oxc: { target: 'node20' }, esbuild: { target: 'node20' } };`,
  );
  symlinkSync(path.resolve('node_modules/vitest'), path.join(folder, 'node_modules/vitest'));
  const output = sh(folder, 'node node_modules/vitest/vitest.mjs run', {
    ...variables,
    NO_COLOR: '1',
  });
  expect(output).toMatch(/Tests +1 passed/);
}

async function servesSecured(folder: string, given: NodeJS.ProcessEnv): Promise<void> {
  const variables = { ...given, XDG_CONFIG_HOME: path.join(folder, 'config') };
  const port = await freeBasePort();
  const hosts = [0, 10, 20].map((offset) => `127.0.0.1:${port + offset}`);
  const said = sh(folder, `npx synod init ${hosts.join(' ')}`, variables);
  const commands = said.match(/synod serve .*/g) ?? [];
  expect(commands).toHaveLength(3);
  for (const command of commands) {
    const replica = startChild('sh', ['-c', `cd ${folder} && exec node_modules/.bin/${command}`], {
      output: path.join(folder, 'secured.log'),
      environment: { ...process.env, ...variables },
    });
    onTestFinished(async () => {
      replica.signal('SIGKILL');
      await replica.ended;
    });
  }
  const isHealthy = () => sh(folder, 'npx synod health 2>&1', variables);
  await waitFor(isHealthy, { what: 'healthy cluster', limitMs: READY_MS });
  expect(sh(folder, 'npx synod put secured yes && npx synod get secured', variables)).toMatch(
    /yes$/,
  );
}

let packed: { readonly name: string; readonly content: Buffer } | undefined;

/** Packing is slow, so it is done once. */
function packInto(folder: string): void {
  if (packed !== undefined) return writeFileSync(path.join(folder, packed.name), packed.content);
  const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder];
  const name = execFileSync('npm', pack, { encoding: 'utf8' }).trim();
  packed = { name, content: readFileSync(path.join(folder, name)) };
}

describe('installed in an empty folder, a cluster starts, takes a write and returns it', () => {
  test('from the file of npm pack, offline and without scripts', async () => {
    const folder = emptyFolder();
    packInto(folder);
    const install = 'npm install --offline --ignore-scripts --no-audit --no-fund ./synod-*.tgz';
    sh(folder, install, { NODE_ENV: 'production', npm_config_cache: path.join(folder, 'cache') });
    expect(sh(folder, 'ls node_modules').trim()).toBe('synod');
    sh(folder, 'npm pkg set name=app version=1.0.0');
    expect(sh(folder, 'npm ls --all')).toContain('fastify@');
    expect(sh(folder, 'npm sbom --sbom-format cyclonedx')).toContain('pkg:npm/fastify@');
    await isUsable(folder);
  });

  test.for([20, 22, 24, 26])('on Node %i', async (major, { skip }) => {
    const bin = folderOfNode(major);
    skip(
      bin === undefined,
      `install micromamba, or name the folder of Node ${major} in TEST_NODES`,
    );
    const variables = { PATH: `${bin}:${process.env['PATH']}` };
    const folder = emptyFolder();
    packInto(folder);
    sh(folder, 'npm install --offline --no-audit --no-fund ./synod-*.tgz', variables);
    expect(sh(folder, 'node -v', variables)).toContain(`v${major}.`);
    await isUsable(folder, variables);
  });
});

const PROGRAM = `import { startCluster } from 'synod';
const cluster = await startCluster();
await cluster.client.put('greeting', 'hello');
console.log((await cluster.client.get('greeting')).text);
await cluster.close();`;

test.for([
  { npm: 10, node: 20 },
  { npm: 11, node: 26 },
  { npm: 12, node: 26 },
])(
  'npm $npm installs the same working package from a file and from git',
  ({ node, npm }, { skip }) => {
    const bin = folderOfNode(node);
    skip(bin === undefined, `install micromamba, or name the folder of Node ${node} in TEST_NODES`);
    const [tools, prefix, project] = [emptyFolder(), emptyFolder(), emptyFolder()];
    const variables = {
      PATH: `${prefix}/bin:${tools}/node_modules/.bin:${bin}:${process.env['PATH']}`,
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
    };
    const run = (cwd: string, command: string) => sh(cwd, command, variables);
    const failure = failureOf(() => run(tools, `npm install --prefix . npm@${npm}`));
    skip(UNREACHABLE.test(failure), 'the npm registry cannot be reached');
    expect(failure).toBe('');
    expect(run(tools, 'npm --version').split('.')[0]).toBe(`${npm}`);

    // The installation from git fetches the packages and builds, so the file reuses this build.
    const source = repository();
    run(source, 'npm ci --dry-run --ignore-scripts');
    run('.', `npm pack --loglevel=error --pack-destination ${prefix}`);
    run(prefix, `${readmeCommand(/npm install --global \S+/)} --offline --prefix ${prefix}`);

    run(project, 'npm init -y');
    run(project, readmeCommand(/npm install [^`]*git\+URL/).replace('URL', `file://${source}`));
    // Some dependencies publish a changelog that their `files` lacks, so `npm pack` leaves it out.
    const files = `find node_modules/synod -type f ! -path '*/node_modules/*/CHANGELOG.md' | sort`;
    expect(run(project, files)).toBe(run(`${prefix}/lib`, files));
    expect(run(prefix, 'synod --version')).toMatch(/\d+\.\d+\.\d+/);
    for (const folder of [project, `${prefix}/lib`]) {
      expect(run(folder, 'ls node_modules')).toBe('synod\n');
      writeFileSync(path.join(folder, 'app.mjs'), PROGRAM);
      expect(run(folder, 'node app.mjs')).toBe('hello\n');
    }
  },
);

function readmeCommand(pattern: RegExp): string {
  const [english, chinese] = ['README.md', 'README.zh-CN.md'].map(
    (page) => pattern.exec(readFileSync(page, 'utf8'))?.[0],
  );
  if (english === undefined || english !== chinese)
    throw new Error(`the READMEs must have the same ${pattern}`);
  return english;
}

test('a checkout accepts an installation without its development packages', () => {
  const folder = repository();
  sh(folder, 'npm ci --omit=dev --no-audit --no-fund');
  expect(sh(folder, 'ls')).not.toContain('dist');
});

const JEST_TEST = `
const { startCluster, SynodError } = require('synod');
const { connect, LockHeld, Unavailable } = require('synod/client');
const { Paxos } = require('synod/paxos');
test('all three imports work', async () => {
  expect(new Paxos({ self: 1, members: [1, 2] }).step({ type: 'tick' })).toBeInstanceOf(Array);
  const cluster = await startCluster();
  const store = connect(cluster.endpoints);
  try {
    const watch = store.watch({ key: 'a' });
    await watch.ready;
    await store.put('a', Buffer.from('1'));
    for await (const { item } of watch) if (item.text === '1') break;
    await cluster.client.lock('job');
    await expect(store.lock('job', { waitMs: 0 })).rejects.toBeInstanceOf(LockHeld);
    expect(LockHeld.prototype).toBeInstanceOf(SynodError);
  } finally {
    await store.close();
    await cluster.close();
  }
  const late = connect(cluster.endpoints).put('a', '2', { timeoutMs: 500 });
  await expect(late).rejects.toBeInstanceOf(Unavailable);
}, 60000);`;

test('Jest loads the package with its defaults, and esbuild is told to leave it out', ({
  skip,
}) => {
  const folder = emptyFolder();
  sh('.', `npm pack --silent --ignore-scripts --pack-destination ${folder}`);
  const install =
    'npm init -y && npm install --ignore-scripts --no-audit ./synod-*.tgz jest@30 esbuild';
  const failure = failureOf(() => sh(folder, install));
  skip(UNREACHABLE.test(failure), 'the npm registry cannot be reached');
  expect(failure).toBe('');
  writeFileSync(path.join(folder, 'synod.test.js'), JEST_TEST);
  expect(JSON.parse(sh(folder, 'npx jest --json'))).toMatchObject({ numPassedTests: 1 });
  const program = `import { startCluster } from 'synod';
    startCluster().then((cluster) => cluster.close(), ({ message }) => console.log(message));`;
  writeFileSync(path.join(folder, 'app.js'), program);
  for (const [format, file] of [
    ['cjs', 'out.cjs'],
    ['esm', 'out.mjs'],
  ]) {
    const bundle = `npx esbuild app.js --bundle --platform=node --format=${format} --log-level=error`;
    const run = `--outfile=${file} && node ${file}`;
    expect(sh(folder, `${bundle} ${run}`)).toContain('--external:synod');
    expect(sh(folder, `${bundle} --external:synod ${run}`)).toBe('');
  }
});
