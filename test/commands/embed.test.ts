/** `synod/server` as the package has it, in programs of their own, and the examples that use it. */
import { execFileSync, spawn } from 'node:child_process';
import {
  cpSync,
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
import { afterAll, beforeAll, describe, expect, expectTypeOf, onTestFinished, test } from 'vitest';
import type { z } from 'zod';
import type { configSchema } from '../../src/config/settings-schema.ts';
import { isFree } from '../../src/dev/processes/ports.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { FileSettings } from '../../src/embed/replica.ts';
import type * as Server from '../../src/embed/server.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const { connect, startCluster, startReplica, Unavailable }: typeof Server = await import(
  path.resolve('dist/embed/server.js')
);
const project = mkdtempSync(path.join(tmpdir(), 'synod-project-'));
const until = <T>(what: string, ask: () => Promise<T | false> | T | false) =>
  waitFor(async () => (await ask()) || undefined, { what, limitMs: 60_000, everyMs: 50 });
const blocks = ['docs/guide/embedding.md', 'README.md'].flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/^```ts\n([^]*?)^```$/gm)].map(([, text = '']) => text),
);

/** A project that has the package, with the examples compiled against its types. */
beforeAll(async () => {
  const port = await freeBasePort();
  mkdirSync(path.join(project, 'node_modules'));
  symlinkSync(path.resolve('.'), path.join(project, 'node_modules', 'synod'));
  writeFileSync(path.join(project, 'package.json'), '{ "type": "module" }');
  cpSync('examples/typescript', project, { recursive: true });
  for (const [at, text] of blocks.entries()) {
    const here = text.replaceAll(/:760([01])/g, (_, more) => `:${port + Number(more)}`);
    writeFileSync(path.join(project, `block-${at}.ts`), here);
  }
  const flags =
    '--ignoreConfig --strict --target es2022 --module nodenext --lib es2023 --types node ' +
    '--rewriteRelativeImportExtensions';
  const files = readdirSync(project).filter((name) => name.endsWith('.ts'));
  const words = [...flags.split(' '), '--typeRoots', path.resolve('node_modules/@types'), ...files];
  execFileSync(path.resolve('node_modules/.bin/tsc'), words, { cwd: project, stdio: 'inherit' });
});
afterAll(() => rmSync(project, { recursive: true, force: true, maxRetries: 5 }));

function start(words: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const child = spawn(process.execPath, words, {
    cwd: project,
    env: { ...process.env, ...variables },
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  const program = { child, ended, output: '' };
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text) => (program.output += text));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  return program;
}

const portOf = (url = '') => Number(new URL(url).port);

describe('startCluster', () => {
  test('stops, kills, starts and isolates replicas, and its client goes on', async () => {
    await using cluster = await startCluster({ replicas: 3, etcd: true });
    const { client, endpoints, etcdEndpoints } = cluster;
    for (const end of ['stop', 'kill'] as const) {
      const leader = await cluster.leader();
      await cluster[end](leader);
      expect(await isFree(portOf(endpoints[leader - 1]))).toBe(true);
      await client.increment('n');
      await cluster.start(leader);
    }
    const leader = await cluster.leader();
    await cluster.isolate(leader);
    expect(await cluster.leader()).not.toBe(leader);
    expect(await client.increment('n')).toBe(3);
    await using alone = connect(endpoints[leader - 1] ?? '');
    await expect(alone.get('n', { timeoutMs: 300 })).rejects.toThrow(Unavailable);
    await cluster.heal();
    expect((await alone.get('n'))?.text).toBe('3');
    expect((await fetch(`${etcdEndpoints[0]}/health`)).status).toBe(200);
    await expect(cluster.stop(4)).rejects.toThrow('from 1 to 3');
    await Promise.all([cluster.kill(1), cluster.kill(2)]);
    await expect(cluster.leader()).rejects.toThrow('no majority');
    await cluster.close();
    await expect(cluster.start(1)).rejects.toThrow('closed');
  });

  test('refuses wrong options, with their names', async () => {
    await expect(startCluster(JSON.parse('{"nodes":3}'))).rejects.toThrow('unknown option "nodes"');
    await expect(startCluster({ timing: { tickMS: 5 } })).rejects.toThrow(/timing.tickMS: unknown/);
  });

  test('is silent, is not held up by its program, and leaves nothing after SIGKILL', async () => {
    const temporary = mkdtempSync(path.join(project, 'tmp-'));
    const source = `
      import { startCluster } from 'synod';
      const { endpoints } = await startCluster({ replicas: 3 });
      const handlers = process.eventNames().filter((name) => /^SIG(INT|TERM|HUP)/.test(String(name)));
      fs.writeSync(1, JSON.stringify({ endpoints, handlers }));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`;
    const program = start(['--input-type=module', '-e', `import fs from 'node:fs';${source}`], {
      TMPDIR: temporary,
    });
    const { endpoints, handlers } = await until('output', () => JSON.parse(program.output));
    expect(handlers).toEqual([]);
    await using client = connect(endpoints);
    expect(await client.increment('n')).toBe(1);
    program.child.kill('SIGKILL');
    await until('empty folder', () => readdirSync(temporary).length === 0);
    for (const url of endpoints) expect(await isFree(portOf(url))).toBe(true);
  });
});

async function settings() {
  const port = await freeBasePort();
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`];
  const dataDir = path.join(mkdtempSync(path.join(project, 'data-')), 'replica');
  return { replicaId: 1, dataDir, members: [{ id: 1, clientUrl, peerUrl }] };
}

describe('startReplica', () => {
  test('starts a replica again that has failed, with its data', async () => {
    const [failures, lines]: [string[], string[]] = [[], []];
    const given = await settings();
    await using replica = await startReplica({
      ...given,
      adminToken: 'a-token-of-the-admin',
      onFailure: ({ message }) => failures.push(message),
      onLog: ({ msg }) => lines.push(msg),
    });
    await replica.client.put('a', 'kept');
    process.kill(replica.pid ?? Number.NaN, 'SIGKILL');
    await until('failure', () => failures.length > 0);
    expect((await replica.client.get('a', { timeoutMs: 60_000 }))?.text).toBe('kept');
    expect((await fetch(`${given.members[0]?.clientUrl}/v1/kv/a`)).status).toBe(401);
    await expect(startReplica(given)).rejects.toThrow(/in use/);
    await Promise.all([replica.close(), replica.close()]);
    expect([failures, lines.at(-1)]).toEqual([['it ended with SIGKILL'], 'shut down']);
  });

  test('works under `node --watch`, and keeps its data after `chdir` and a crash', async () => {
    const given = { ...(await settings()), dataDir: 'relative' };
    writeFileSync(
      path.join(project, 'watched.js'),
      `import { startCluster, startReplica } from 'synod';
      await (await startCluster()).close();
      const settings = ${JSON.stringify(given)};
      const replica = await startReplica(settings);
      await startReplica({ ...settings, dataDir: 'other' }).catch(({ message }) => console.log(message));
      await replica.client.put('a', 'kept');
      process.chdir('node_modules');
      process.kill(replica.pid, 'SIGKILL');
      console.log((await replica.client.get('a', { timeoutMs: 60_000 }))?.text);
      await replica.close();`,
    );
    const program = start(['--watch', 'watched.js']);
    await until('end', () => /(Completed|Failed) running/.test(program.output));
    expect(program.output).toMatch(/in use[^]*\nkept\n/);
  });

  test('refuses wrong settings, and its type has the settings of the server', async () => {
    const wrong = { ...(await settings()), datadir: 'x' };
    await expect(startReplica(wrong)).rejects.toThrow(/datadir: unknown setting.*dataDir/);
    type Known = Exclude<keyof z.input<typeof configSchema>, 'relativePaths'>;
    expectTypeOf<keyof FileSettings>().toEqualTypeOf<Known>();
  });
});

test('`synod health` fails over the endpoints of two clusters', async () => {
  await using one = await startCluster();
  await using other = await startCluster();
  const synod = new SynodCommand([...one.endpoints, ...other.endpoints]);
  expect(await synod.run(['health'])).toMatchObject({
    status: 8,
    stdout: expect.stringContaining('different clusters'),
  });
});

describe('the examples', () => {
  test('the Paxos driver survives its leader, installs a snapshot and restarts', async () => {
    const port = await freeBasePort();
    const run = (id: number) => start(['paxos-driver.js', `${id}`], { BASE_PORT: `${port}` });
    const ask = (id: number, key: number, init?: RequestInit) =>
      until('response', async () => {
        const response = await fetch(`http://127.0.0.1:${port + id}/${key}`, init);
        const text = await response.text();
        return response.status < 500 && { text, by: portOf(response.url) - port };
      });
    const put = (id: number, key: number) => ask(id, key, { method: 'PUT', body: `v${key}` });
    const drivers = [1, 2, 3].map(run);
    const { by: leader } = await put(1, 0);
    drivers[leader - 1]?.child.kill('SIGKILL');
    for (let key = 1; key <= 110; key += 1) await put((leader % 3) + 1, key);
    const returned = run(leader);
    expect((await ask(leader, 110)).text).toBe('v110');
    await until('snapshot', () => returned.output.includes('installed a snapshot'));
    await put(leader, 111);
    for (const { child } of [returned, ...drivers]) child.kill('SIGKILL');
    await Promise.all([returned, ...drivers].map(({ ended }) => ended));
    for (const id of [1, 2, 3]) run(id);
    for (let key = 0; key <= 111; key += 1)
      expect((await ask((key % 3) + 1, key)).text).toBe(`v${key}`);
  });

  test.for([...blocks.keys()])('block %i of the docs prints what its comments say', async (at) => {
    const program = start([`block-${at}.js`]);
    const printed = [...(blocks[at] ?? '').matchAll(/^console\.log.* \/\/ (.*)$/gm)];
    expect([await program.ended, program.output]).toEqual([
      0,
      printed.map(([, text]) => `${text}\n`).join(''),
    ]);
  });

  test('live configuration, and a job that one of three workers does', async () => {
    await using cluster = await startCluster();
    const variables = { SYNOD_ENDPOINTS: cluster.endpoints.join() };
    await cluster.client.put('config/size', '1');
    const service = start(['live-configuration.js'], variables);
    const workers = ['a', 'b', 'c'].map((name) => start(['single-worker.js', name], variables));
    await until('configuration', () => service.output.endsWith('{"size":"1"}\n'));
    await cluster.client.put('config/colour', 'blue');
    await cluster.client.delete('config/size');
    await until('change', () => service.output.endsWith('{"colour":"blue"}\n'));
    const working = () => workers.filter(({ output }) => output.includes('wrote'));
    const first = await until('worker', () => working()[0] ?? false);
    first.child.kill('SIGKILL');
    await until('successor', () => working().length > 1);
    const reports = workers.flatMap(({ output }) => output.match(/report \d+/g) ?? []);
    expect(new Set(reports).size).toBe(reports.length);
  });

  test('each tick of a cron becomes one job, though a worker and the leader are killed', async () => {
    await using cluster = await startCluster({ replicas: 3 });
    const variables = { SYNOD_ENDPOINTS: cluster.endpoints.join() };
    const workers = [1, 2].map(() => start(['scheduled-jobs.js'], variables));
    const first = await until(
      'job',
      () => workers.find(({ output }) => /^done/m.test(output)) ?? false,
    );
    first.child.kill('SIGKILL');
    await cluster.kill(await cluster.leader());
    const killedAtMs = Date.now();
    const sent = await until('ticks without a gap', async () => {
      const items = await cluster.client.namespace('sent/').list('').toArray();
      const [from, to] = [Number(items[0]?.key), Number(items.at(-1)?.key)];
      return to > killedAtMs && to - from === 1_000 * (items.length - 1) && items;
    });
    expect(sent.filter(({ text }) => text !== '1')).toEqual([]);
  });

  test('three copies of a service form a cluster, and their replicas end with them', async () => {
    const port = await freeBasePort();
    const copies = ['1', '2', '3'].map((id) =>
      start(['embedded-service.js', id], { PORT: `${port}` }),
    );
    await until('copies', () => copies.every(({ output }) => output.includes('listening')));
    const visit = async (id: number) =>
      (await fetch(`http://127.0.0.1:${port + 10 * id - 5}`)).text();
    expect([await visit(1), await visit(2)]).toEqual(['visit 1\n', 'visit 2\n']);
    copies[0]?.child.kill('SIGKILL');
    await until('end of replica 1', () => isFree(port + 1));
    expect(await visit(3)).toBe('visit 3\n');
    for (const { child } of copies) child.kill('SIGINT');
    await until('end of all', async () => (await isFree(port + 11)) && isFree(port + 21));
  });
});
