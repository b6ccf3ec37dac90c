/**
 * The commands of the pages in docs/, with the addresses and folders of a test in place of theirs.
 *
 *   sh, sh cluster   run from the top of the page to its end, in one shell, on a local cluster
 *   other labels     say what the block needs, and are run by a test that has it
 */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { layOutCluster } from '../support/cluster.ts';
import { type Ended, makeFolder, runProgram, sharedLauncher } from './launcher.ts';
import { MAIN } from './synod-command.ts';

/** Pages whose plain `sh` blocks need a cluster, and what their commands print. */
const PAGES: Readonly<Record<string, readonly string[]>> = {
  'docs/internals/write-path.md': [
    'Server-Timing: queue;dur=',
    'forward;dur=',
    '"forwarded":{"by":',
    '"op":"delete","key":"story/colour"',
  ],
  'docs/guide/http-api.md': [
    '"prev":{"key":"api/colour","value":"blue"',
    'HTTP/1.1 304',
    '"succeeded":true',
    '"prev":[{"key":"api/queue/1"',
    'event: delete\n',
    '"trace":{"slot":',
    'event: standing\n',
  ],
  'docs/guide/consistency.md': [
    'Synod-Consistency: linearizable',
    'Synod-Staleness: ',
    'Idempotency-Replayed: true',
    '-1422\n',
  ],
  'docs/guide/leases-and-locks.md': [
    'Synod-Ttl: ',
    '"event":"expire"',
    '"remaining":"',
    '409\n',
    '412\n',
    'anna',
  ],
};

let hasCurl = true;
beforeAll(async () => {
  hasCurl = (await sh('curl --version')).status === 0;
  if (!hasCurl) console.error('SKIPPED: curl is missing, so no line of the docs was run');
});

function sh(script: string, env: NodeJS.ProcessEnv = process.env): Promise<Ended> {
  return runProgram('sh', ['-euc', script], env);
}

/** What it printed. A failure shows that, and which command it was. */
async function succeeds(script: string, env?: NodeJS.ProcessEnv): Promise<string> {
  const { output, status } = await sh(`set -x\n${script}`, env);
  if (status !== 0) throw new Error(`status ${status}: ${output}`);
  return output;
}

function run(command: string): Promise<string> {
  return succeeds(command.replace(/^synod/, MAIN));
}

function blocksOf(page: string, ...labels: readonly string[]): readonly string[] {
  const blocks = [...readFileSync(page, 'utf8').matchAll(/^( *)```sh ?(.*)\n([^]*?)^ *```$/gm)];
  return blocks.flatMap(([, indent = '', label = '', text = '']) =>
    labels.includes(label) ? [text.replaceAll(new RegExp(`^${indent}`, 'gm'), '')] : [],
  );
}

describe('on a local cluster', () => {
  const clusterOf = sharedLauncher();
  const pages = readdirSync('docs', { recursive: true, encoding: 'utf8' }).map(
    (name) => `docs/${name}`,
  );
  const scripts = pages
    .filter((page) => page.endsWith('.md'))
    .map((page) => [page, blocksOf(page, 'cluster', ...(page in PAGES ? [''] : []))] as const)
    .filter(([, blocks]) => blocks.length > 0);

  test.for(scripts)('the commands of %s succeed', async ([page, blocks], { skip }) => {
    skip(!hasCurl, 'curl is missing');
    const { folder, port } = clusterOf();
    // A page may kill the leader and continue with replica 2.
    const leadership = `http://127.0.0.1:${port}/v1/cluster/leader`;
    const headers = { 'Content-Type': 'application/json' };
    await fetch(leadership, { method: 'POST', headers, body: '{"to":1}' });
    const script = blocks
      .join('\n')
      .replaceAll(/127\.0\.0\.1:76([012])0/g, (_, id) => `127.0.0.1:${port + 10 * Number(id)}`)
      .replaceAll(/^(scripts\/fault .*)$/gm, `$1 --data ${folder}`)
      .replaceAll(/^npm run cluster$/gm, '');
    const output = await succeeds(script);
    for (const expected of PAGES[page] ?? []) expect(output).toContain(expected);
  });

  test('docs/guide/http-api.md names every path', async () => {
    const page = readFileSync('docs/guide/http-api.md', 'utf8');
    const response = await fetch(`http://127.0.0.1:${clusterOf().port}/openapi.json`);
    const { paths }: { readonly paths: object } = JSON.parse(await response.text());
    const families = Object.keys(paths).map((name) => name.replace(/^(\/v1\/\w+)\/.*$/, '$1'));
    expect(families.filter((name) => !page.includes(name))).toEqual([]);
  });
});

/** test/package/package-servers.test.ts runs the other commands of this page, on a secured cluster. */
describe('docs/guide/operations.md', () => {
  test('the commands restore a backup, and recover a cluster from two data directories', async () => {
    const cluster = await layOutCluster({ replicas: 3 });
    await cluster.startOnly([1, 2, 3]);
    const { clientUrl } = cluster.replica(1);
    await fetch(`${clientUrl}/v1/kv/kept`, { method: 'PUT', body: 'value' });
    const folder = path.dirname(makeFolder());
    await run(`synod backup ${folder}/today.backup --endpoints ${clientUrl}`);

    const [clientPort = 0, peerPort = 0] = await freePorts(2);
    const own = {
      clientUrl: `http://127.0.0.1:${clientPort}`,
      peerUrl: `http://127.0.0.1:${peerPort}`,
    };
    const inFolder = (text: string, dataDir: string): string => {
      const config = {
        replicaId: 1,
        dataDir: path.join(folder, dataDir),
        listen: { client: { port: clientPort }, peer: { port: peerPort } },
        members: [{ id: 1, ...own }],
      };
      writeFileSync(path.join(folder, 'replica.json'), JSON.stringify(config));
      return text
        .replace('today.backup', path.join(folder, 'today.backup'))
        .replace('replica.json', path.join(folder, 'replica.json'));
    };
    const [restore = ''] = blocksOf('docs/guide/backup.md', 'alone')[0]?.split('\n') ?? [];
    expect(await run(inFolder(restore, 'restored'))).toContain('restored 1 keys');

    await cluster.kill();
    for (const id of [1, 2]) {
      cpSync(cluster.replica(id).plan.directory, path.join(folder, `left-${id}`), {
        recursive: true,
      });
    }
    const [look = '', write = ''] = blocksOf('docs/guide/backup.md', 'recover').map((block) =>
      inFolder(block, 'recovered')
        .replace('/var/lib/synod/replica-1', path.join(folder, 'left-1'))
        .replace('/mnt/replica-2', path.join(folder, 'left-2')),
    );
    expect(await run(look)).toContain('certain');
    expect(await run(write)).toContain('fenced');
  });

  test('the call for a container that lost its volume has the addresses of docker-compose.yml', () => {
    const [call = ''] = blocksOf('docs/guide/containers.md', 'compose-volume');
    const compose = readFileSync('docker-compose.yml', 'utf8');
    const [peerUrl, clientUrl] = call.trim().split(' ').slice(-2);
    expect(compose).toContain(`{"id": 3, "peerUrl": "${peerUrl}", "clientUrl": "${clientUrl}"}`);
  });
});

test('the command of docs/guide/configuration.md checks a configuration', async () => {
  const [check = ''] = blocksOf('docs/guide/configuration.md', '');
  expect(await succeeds(check)).toContain('replica 1');
});
