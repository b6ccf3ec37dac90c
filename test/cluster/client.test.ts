/** The client library as its users have it: packed alone, and against real replicas that fail. */
import {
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
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Client, connect } from '../../src/client/client.ts';
import { sharedCluster } from '../support/cluster.ts';
import { clientProject, copyOf } from '../support/packed-release.ts';
import { runProgram } from '../processes/launcher.ts';

const clusterOf = sharedCluster();
const COMPILER = path.resolve('node_modules', '.bin', 'tsc');

function startClient(): Client {
  const store = connect(clusterOf().replicas.map(({ clientUrl }) => clientUrl));
  onTestFinished(() => store.close());
  return store;
}

/** The documents and examples use the ports of a local cluster. */
function onCluster(text: string): string {
  const urls = clusterOf().replicas.map(({ clientUrl }) => clientUrl);
  return text.replaceAll(/http:\/\/127\.0\.0\.1:76([012])0/g, (_, at) => urls[Number(at)] ?? '');
}

test('a killed leader costs no write, no event and no lock', async () => {
  const store = startClient();
  const leader = await clusterOf().leader();
  const { revision } = await store.put('failover/begin', '0');
  const watch = store.watch({ key: 'failover/sum', since: revision });
  const seen = (async () => {
    const sums: string[] = [];
    for await (const { item } of watch) {
      sums.push(item?.text ?? 'deleted');
      if (item?.text === '60') break;
    }
    return sums;
  })();
  const sums: number[] = [];
  await store.withLock(
    'failover',
    async (fence, signal) => {
      for (let round = 0; round < 60; round += 1) {
        if (round === 20) await leader.kill();
        sums.push(await store.increment('failover/sum', 1, { fence }));
      }
      expect(signal.aborted).toBe(false);
    },
    { ttlMs: 5_000 },
  );
  const expected = Array.from({ length: 60 }, (_, at) => at + 1);
  expect(sums).toEqual(expected);
  expect(await seen).toEqual(expected.map(String));
});

test('the bundled client has the size that docs/guide/client.md states', () => {
  const [, stated] = /(\d+) KB with gzip/.exec(readFileSync('docs/guide/client.md', 'utf8')) ?? [];
  const { length } = gzipSync(readFileSync('dist/client/client.js'));
  expect(Math.abs(length / 1000 - Number(stated)), `it has ${length} bytes`).toBeLessThan(1);
});

describe('packed alone, in an empty folder', () => {
  let folder = '';
  beforeAll(() => {
    folder = mkdtempSync(path.join(tmpdir(), 'synod-client-'));
    copyOf(clientProject(), folder);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test('the package has types, no sources and no dependencies', () => {
    const installed = path.join(folder, 'node_modules');
    expect(readdirSync(installed).filter((name) => !name.startsWith('.'))).toEqual([
      'synod-client',
    ]);
    const files = readdirSync(path.join(installed, 'synod-client'), { recursive: true });
    expect(files).toContain(path.join('dist', 'client.js'));
    expect(files.filter((name) => /(?<!\.d)\.ts$/.test(String(name)))).toEqual([]);
    // It would count as source of this project.
    expect(readdirSync(path.join('src', 'client'))).not.toContain('dist');
  });

  test('the package has a README and the licence of the project', () => {
    const installed = path.join(folder, 'node_modules', 'synod-client');
    expect(readFileSync(`${installed}/README.md`, 'utf8')).toContain("from 'synod-client'");
    expect(readFileSync(`${installed}/LICENSE`, 'utf8')).toBe(readFileSync('LICENSE', 'utf8'));
  });

  test('the examples of docs/guide/client.md compile and run', async () => {
    const page = readFileSync('docs/guide/client.md', 'utf8');
    const blocks = [...page.matchAll(/^```ts\n([^]*?)^```$/gm)].map(([, text = '']) => text);
    // The later examples use the store of the first.
    const opening = blocks[0]?.replace(/const (store = .*\n)[^]*/, 'await using $1') ?? '';
    const source = path.join(folder, 'source');
    mkdirSync(path.join(source, 'node_modules'), { recursive: true });
    symlinkSync(path.resolve('node_modules', 'zod'), path.join(source, 'node_modules', 'zod'));
    for (const [at, text] of blocks.entries()) {
      const whole = text.includes('connect(') ? text : opening + text;
      const here = onCluster(whole).replaceAll("'synod/client'", "'synod-client'");
      writeFileSync(path.join(source, `example-${at}.ts`), here);
    }
    const types = ['--typeRoots', path.resolve('node_modules', '@types'), '--types', 'node'];
    const target = [
      '--target',
      'es2022',
      '--module',
      'nodenext',
      '--lib',
      'es2023,esnext.disposable',
    ];
    const files = blocks.map((_, at) => path.join(source, `example-${at}.ts`));
    const flags = ['--ignoreConfig', '--strict', '--skipLibCheck', ...types, ...target];
    const compiled = await runProgram(COMPILER, [...flags, ...files]);
    expect(compiled).toMatchObject({ status: 0, output: '' });
    const outputs: string[] = [];
    // The last one needs certificates.
    for (const at of blocks.slice(0, -1).keys()) {
      const ended = await runProgram(process.execPath, [path.join(source, `example-${at}.js`)]);
      expect(ended).toMatchObject({ status: 0 });
      outputs.push(ended.output);
    }
    expect(outputs[0]).toMatch(/^hello \d+\nsession\/7 anna\n$/);
    expect(outputs.slice(1)).toEqual([
      'tea,milk\n',
      'first\n2\n',
      '10.0.0.7:80 true\n',
      'true\n',
      'put config/theme dark\n',
      'anna\n',
      'hosts/a\nhosts/b\n',
    ]);
  });
});
