/** `synod` as the first process of a container, and below the init of the image. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { constants } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { missing } from '../../src/runtime/assert.ts';
import { layOutCluster, sharedCluster } from '../support/cluster.ts';
import { canContain, NEW_CONTAINER } from '../support/container.ts';
import { makeFolder } from '../support/pipe.ts';
import { eventually } from '../support/until.ts';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';

const SYNOD = [process.execPath, MAIN];
const PROGRAM = ['--', 'sh', '-c', 'touch started; echo running; exec sleep 100'];

function childrenOf(pid: number | undefined): number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return text.split(' ').filter(Boolean).map(Number);
}

function contain(words: readonly string[], url = '') {
  const cwd = makeFolder();
  const env = { ...process.env, SYNOD_ENDPOINTS: url || undefined };
  const child = spawn('unshare', [...NEW_CONTAINER, ...words], { cwd, env });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const closed = once(child, 'close');
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(output);
    child.kill('SIGKILL');
    await closed;
  });
  const first = (): number => childrenOf(child.pid)[0] ?? missing('the first process');
  return {
    first,
    has: (file: string) => existsSync(join(cwd, file)),
    printed: (text: string) => eventually(() => output.includes(text), text),
    /** Signals the first process from outside, as an engine does. Returns the exit status. */
    async stop(signal: NodeJS.Signals): Promise<number | null> {
      process.kill(first(), signal);
      await eventually(() => child.exitCode !== null || child.signalCode !== null, 'its end');
      return child.exitCode;
    },
  };
}

/** Takes connections, and never answers. */
async function silentReplica() {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const address = server.address();
  const url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`;
  return { url, asked: once(server, 'connection') };
}

describe.skipIf(!canContain)('in a process namespace', () => {
  const cluster = sharedCluster({ replicas: 1 });
  const url = (): string => cluster().replica(1).clientUrl;
  beforeEach(async () => void (await new SynodCommand([url()]).output('put', 'app/a', 'blue')));

  describe.each(['SIGTERM', 'SIGINT'] as const)('%s ends the first process', (signal) => {
    const signalled = 128 + constants.signals[signal];

    test.each([
      ['render --prefix app/ --to out.json --follow', []],
      ['exec --prefix app/', PROGRAM],
      ['exec --prefix app/ --restart', PROGRAM],
      ['watch app/a --initial', PROGRAM],
      ['lock job', PROGRAM],
      ['elect job', PROGRAM],
      ['backup today.backup', []],
      ['export', []],
      ['events', []],
      ['import --from-consul URL', []],
    ])('while "%s" waits for a response', async (line, program) => {
      const { asked, url: silent } = await silentReplica();
      const words = ['--timeout', '5m', ...line.replace('URL', silent).split(' '), ...program];
      const container = contain([...SYNOD, ...words], line.includes('URL') ? url() : silent);
      await asked;
      expect(await container.stop(signal)).toBe(signalled);
      expect(container.has('started')).toBe(false);
    });

    test.each([
      ['render --prefix app/ --to out.json --follow', [], 'out.json', signalled],
      ['watch app/a --initial', [], 'blue', signalled],
      ['watch app/a --initial', PROGRAM, 'running', signalled],
      ['exec --prefix app/ --restart', PROGRAM, 'running', signalled],
      ['lock job', PROGRAM, 'running', signalled],
      ['lock job', [], 'Locked', 0],
      ['elect job', PROGRAM, 'running', signalled],
      ['register web/1 here --drain 0s', PROGRAM, 'running', signalled],
      ['register web/2 here', [], 'web/2', 0],
      ['backup --every 1h backups', [], 'backups', signalled],
      ['backup --follow archive', [], 'revision', 0],
    ])('while "%s" %j runs', async (line, program, text, status) => {
      const container = contain([...SYNOD, ...line.split(' '), ...program], url());
      await container.printed(text);
      expect(await container.stop(signal)).toBe(status);
    });

    test('between the programs of a watch', async () => {
      const words = ['watch', 'app/a', '--initial', '--', 'echo', 'ran'];
      const container = contain([...SYNOD, ...words], url());
      await container.printed('ran');
      await eventually(() => childrenOf(container.first()).length === 0);
      expect(await container.stop(signal)).toBe(signalled);
    });

    test('gracefully, if that is a replica', async () => {
      const { configFile } = (await layOutCluster({ replicas: 1 })).replica(1).plan;
      const container = contain([...SYNOD, 'serve', '--config', configFile]);
      await container.printed('serving clients');
      expect(await container.stop(signal)).toBe(0);
    });

    test('gracefully, if that is "dev"', async () => {
      const { clientPort } = (await layOutCluster({ replicas: 1 })).replica(1).plan;
      const container = contain([...SYNOD, 'dev', '--replicas', '1', '--port', `${clientPort}`]);
      await container.printed('serving clients');
      expect(await container.stop(signal)).toBe(0);
    });
  });

  test.skipIf(spawnSync('tini', ['--version']).status !== 0)(
    "the image's init reaps orphans, and passes on signals and the exit status",
    async () => {
      const [, entrypoint = ''] =
        /^ENTRYPOINT (.*)$/m.exec(readFileSync('Dockerfile', 'utf8')) ?? [];
      // The script of the base image replaces itself with the command.
      const init = JSON.parse(entrypoint.replace('docker-entrypoint.sh', 'env'));
      const job = join(makeFolder(), 'job');
      writeFileSync(
        job,
        `trap 'exit 7' TERM
        orphan=$(sleep 0.1 >/dev/null & echo $!)
        while [ -e /proc/$orphan ]; do sleep 0.05; done
        echo reaped
        while :; do sleep 0.05; done`,
      );
      const words = [...init, ...SYNOD, 'exec', '--prefix', 'app/', '--', 'sh', job];
      const container = contain(words, url());
      await container.printed('reaped');
      expect(await container.stop('SIGTERM')).toBe(7);
    },
  );
});
