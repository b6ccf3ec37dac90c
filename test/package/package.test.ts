/**
 * Synod in an empty folder, as a user installs it: from the npm file, and from a git repository,
 * which builds itself.
 */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isLeftOut } from '../../scripts/package/npm-file.ts';
import { startChild } from '../../src/dev/processes/child.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { folderOfNode, NODES, NPMS, pathWithNpm, withoutNode } from '../support/node-versions.ts';
import {
  copyOf,
  installedByNpm,
  installedProject,
  NPM_FILE,
  repository,
  toolsProject,
} from '../support/packed-release.ts';
import { sh } from '../support/prepared.ts';

const READY_MS = 60_000;

async function isUsable(folder: string, variables: NodeJS.ProcessEnv): Promise<void> {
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

test('the npm file installs alone, and scanners see its dependencies', () => {
  const folder = copyOf(installedProject());
  expect(sh(folder, 'ls node_modules').trim()).toBe('synod');
  sh(folder, 'npm pkg set name=app version=1.0.0');
  expect(sh(folder, 'npm ls --all')).toContain('fastify@');
  expect(sh(folder, 'npm sbom --sbom-format cyclonedx')).toContain('pkg:npm/fastify@');
});

describe('installed in an empty folder, a cluster starts, takes a write and returns it', () => {
  const majors = new Set([...NODES, Number.parseInt(process.versions.node, 10)]);
  test.for([...majors])('on Node %i', async (major, { skip }) => {
    skip(...withoutNode(major));
    const variables = { PATH: `${folderOfNode(major)}:${process.env['PATH']}` };
    const folder = copyOf(installedProject());
    expect(sh(folder, 'node -v', variables)).toContain(`v${major}.`);
    await isUsable(folder, variables);
    // The install scripts of the dependencies were not needed, and pass if they are run.
    sh(folder, 'npm rebuild --offline', variables);
  });
});

const PROGRAM = `import { startCluster } from 'synod';
const cluster = await startCluster();
await cluster.client.put('greeting', 'hello');
console.log((await cluster.client.get('greeting')).text);
await cluster.close();`;

test.for(NPMS)(
  'npm $npm installs the same working package from a file and from git',
  ({ node, npm }, { skip }) => {
    skip(...withoutNode(node));
    const folder = copyOf(installedByNpm(npm, node));
    const variables = { PATH: `${folder}/global/bin:${pathWithNpm(npm, node)}` };
    const run = (place: string, command: string) =>
      sh(path.join(folder, place), command, variables);
    expect(run('.', 'npm --version').split('.')[0]).toBe(`${npm}`);

    // Some dependencies publish a changelog that their `files` lacks, so `npm pack` leaves it out.
    const filesOf = (place: string, list = 'find . -type f') =>
      run(place, `${list} | grep -v 'node_modules/.*/CHANGELOG.md$' | cut -d/ -f2- | sort`).split(
        '\n',
      );
    const fromGit = filesOf('project/node_modules/synod');
    expect(filesOf('.', `tar -tzf ${NPM_FILE}`)).toEqual(fromGit);
    expect(filesOf('global/lib/node_modules/synod')).toEqual(
      fromGit.filter((file) => !isLeftOut(file)),
    );
    // A run adds Node's compile cache to the files.
    expect(run('.', 'synod --version')).toMatch(/\d+\.\d+\.\d+/);
    for (const place of ['project', 'global/lib']) {
      expect(run(place, 'ls node_modules')).toBe('synod\n');
      writeFileSync(path.join(folder, place, 'app.mjs'), PROGRAM);
      expect(run(place, 'node app.mjs')).toBe('hello\n');
    }
  },
);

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

test('Jest loads the package with its defaults, and esbuild is told to leave it out', () => {
  const folder = copyOf(installedProject(), copyOf(toolsProject()));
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
