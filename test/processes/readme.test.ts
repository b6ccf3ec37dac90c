/**
 * Runs every command of the README and of the page on installing, with other ports and another
 * folder. Blocks marked only with `sh` run unchanged. Other words name what the block needs.
 */
import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { isReady } from '../../src/dev/processes/replica-status.ts';
import { freeBasePort, makeFolder, runProgram, sharedLauncher, type Ended } from './launcher.ts';

const LIMIT_MS = 60_000;
const IDS = [1, 2, 3];
const pages = ['README.md', 'docs/guide/installing.md']
  .map((page) => readFileSync(page, 'utf8'))
  .join('');

const blocks = [...pages.matchAll(/^```sh ?(.*)\n([^]*?)^```$/gm)].map(
  ([, needs = '', text = '']) => ({ needs, text }),
);
const blocksOf = (needs: string) => blocks.filter((block) => block.needs === needs);
const linesOf = (text: string) => text.split('\n').filter((line) => !/^(#.*|)$/.test(line));
const blockWith = (text: string) => {
  const found = blocks.filter((block) => block.text.includes(text));
  if (found.length !== 1) throw new Error(`${found.length} blocks of the README have ${text}`);
  return found[0]?.text ?? '';
};

let hasCurl = true;
beforeAll(async () => {
  hasCurl = (await sh('curl --version')).status === 0;
});

function sh(script: string, env: NodeJS.ProcessEnv = process.env): Promise<Ended> {
  return runProgram('sh', ['-euc', script], env);
}

/** Replaces the ports of the README. */
function onPorts(text: string, port: number): string {
  return text.replaceAll(
    /127\.0\.0\.1:76([012])0/g,
    (_, id) => `127.0.0.1:${port + 10 * Number(id)}`,
  );
}

function onReplica(text: string, url: string): string {
  return text.replaceAll(/http:\/\/127\.0\.0\.1:76[012]0/g, url);
}

describe('the README', () => {
  const runningCluster = sharedLauncher();
  const clusterOf = () => {
    const { folder, port } = runningCluster();
    const urlOf = (id: number) => `http://127.0.0.1:${port + 10 * (id - 1)}`;
    return { folder, port, urlOf };
  };

  test('has no commands that this test does not run', () => {
    const needs = blocks.map((block) => block.needs).toSorted();
    expect(needs).toEqual(['', '', 'docker', 'install', 'replicas']);
    // test/package/package.test.ts installs the package, and embed.test.ts runs the program.
    // test/docker runs the block for Docker, and compares the verdict.
    expect([...pages.matchAll(/^```/gm)]).toHaveLength(2 * (blocks.length + 2));
  });

  test('the two commands start a cluster, and the curl lines work against every replica', async ({
    skip,
  }) => {
    skip(!hasCurl, 'curl is missing');
    const [install, start, ...more] = linesOf(blockWith('npm ci\n'));
    // The first command has been run already, for this test. The second one runs with its own
    // folder and ports.
    expect([install, start, more]).toEqual(['npm ci', 'npm run cluster', []]);
    const folder = makeFolder();
    const port = await freeBasePort();
    const env = { ...process.env, NO_COLOR: '1' };
    const cluster = spawn('sh', ['-c', `${start} -- --data ${folder} --port ${port}`], {
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
      env,
    });
    let output = '';
    cluster.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    const ended = new Promise((resolve) => cluster.once('close', resolve));
    onTestFinished(async () => {
      // Like Ctrl-C, this reaches npm, its shell and the launcher.
      if (cluster.pid !== undefined && cluster.exitCode === null)
        process.kill(-cluster.pid, 'SIGINT');
      await ended;
    });
    await waitFor(() => /^ *Ready\./m.test(output) || undefined, {
      what: 'cluster',
      limitMs: LIMIT_MS,
    });

    const lines = linesOf(blockWith('kv/greeting\ncurl --fail http://127.0.0.1:7620/v1/cluster'));
    expect(lines).toHaveLength(3);
    for (const line of lines) {
      // The launcher prints the same commands, which work unchanged.
      expect(output).toContain(onPorts(line, port));
      expect(await sh(onPorts(line, port))).toMatchObject({ status: 0 });
      for (const id of IDS) {
        const ran = await sh(onReplica(line, `http://127.0.0.1:${port + 10 * (id - 1)}`));
        expect(ran).toMatchObject({ status: 0 });
      }
    }
    expect((await sh(onPorts(lines[1] ?? '', port))).output).toMatch(/^hello/);
  });

  test('each file in config/ starts a replica', async () => {
    const port = await freeBasePort();
    const folder = makeFolder();
    const members = IDS.map((id) => ({
      id,
      peerUrl: `http://127.0.0.1:${port + 10 * id + 1}`,
      clientUrl: `http://127.0.0.1:${port + 10 * id}`,
    }));
    const lines = linesOf(blocksOf('replicas')[0]?.text ?? '');
    expect(lines).toHaveLength(3);
    for (const [index, line] of lines.entries()) {
      const id = index + 1;
      await startReplica(line, {
        SYNOD_DATA_DIR: path.join(folder, String(id)),
        SYNOD_LISTEN_CLIENT_PORT: String(port + 10 * id),
        SYNOD_LISTEN_PEER_PORT: String(port + 10 * id + 1),
        SYNOD_MEMBERS: JSON.stringify(members),
      });
    }
    await waitFor(async () => (await isReady(members[2]?.clientUrl ?? '')) || undefined, {
      what: 'ready cluster',
      limitMs: LIMIT_MS,
    });
  });

  test('the commands for Docker in docs/guide/containers.md work with a fake docker', async () => {
    const { folder, port, urlOf } = clusterOf();
    const { env, calls } = fakeDocker(folder, port);
    await fetch(`${urlOf(1)}/v1/kv/greeting`, { method: 'PUT', body: 'hello' });
    const [, more = ''] =
      /^```sh docker\n([^]*?)^```$/m.exec(readFileSync('docs/guide/containers.md', 'utf8')) ?? [];
    for (const line of linesOf(more)) {
      expect({ line, ...(await sh(line, env)) }).toMatchObject({ status: 0 });
    }
    expect(calls()[0]).toBe('compose up --wait');
    expect(calls()).toContainEqual(expect.stringMatching(/^compose kill replica-[123]$/));
    expect(calls().at(-1)).toBe('compose down');
  });
});

/** Runs the command in a process group that ends with the test. */
async function startReplica(line: string, settings: Record<string, string>): Promise<void> {
  const child = spawn('sh', ['-c', line], {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, ...settings },
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  onTestFinished(async () => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGTERM');
    await ended;
  });
  await waitFor(() => /serving clients on/.test(output) || undefined, {
    what: `replica by ${line}`,
    limitMs: LIMIT_MS,
  });
}

/** A fake docker that lists the replicas of the local cluster, and acts on them like Compose. */
function fakeDocker(folder: string, port: number) {
  const bin = path.join(folder, '..', 'bin');
  const log = path.join(bin, 'calls');
  mkdirSync(bin);
  const containers = IDS.map((id) =>
    JSON.stringify({
      ID: `container-${id}`,
      Service: `replica-${id}`,
      State: 'running',
      Publishers: [{ TargetPort: 7600, PublishedPort: port + 10 * (id - 1) }],
    }),
  );
  writeFileSync(
    path.join(bin, 'docker'),
    `#!/bin/sh
echo "$*" >> '${log}'
case "$2" in
  ps) cat <<'END'
{"ID":"container-0","Service":"secret","State":"exited","Publishers":null}
${containers.join('\n')}
END
  ;;
  kill|pause) '${process.execPath}' dist/scripts/fault.js "$2" "\${3#replica-}" --data '${folder}' ;;
  restart) '${process.execPath}' dist/scripts/fault.js restart "\${3#replica-}" --data '${folder}' ;;
  unpause) '${process.execPath}' dist/scripts/fault.js resume "\${3#replica-}" --data '${folder}' ;;
esac
`,
  );
  chmodSync(path.join(bin, 'docker'), 0o755);
  const env = { ...process.env, PATH: `${bin}${path.delimiter}${process.env['PATH']}` };
  return { env, calls: () => readFileSync(log, 'utf8').trim().split('\n') };
}
