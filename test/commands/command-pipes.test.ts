/** The CLI with paths that are not regular files, with readers that leave, and with full disks. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { sharedCluster } from '../support/cluster.ts';
import { type Ended, MAIN, SynodCommand } from '../processes/synod-command.ts';
import { WITHOUT_DEV_FULL } from '../support/platform.ts';

const clusterOf = sharedCluster({ replicas: 1 });
const endpoint = (): string => clusterOf().replica(1).clientUrl;
let folder = '';
let backup = Buffer.alloc(0);

beforeEach(async () => {
  if (backup.length > 0) return;
  // More than a pipe holds.
  for (const key of ['a', 'b']) {
    await fetch(`${endpoint()}/v1/kv/${key}`, { method: 'PUT', body: randomBytes(300_000) });
  }
  backup = Buffer.from(await (await fetch(`${endpoint()}/v1/snapshot`)).arrayBuffer());
});

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-pipes-'));
  const members = [{ id: 1, peerUrl: 'http://127.0.0.1:1', clientUrl: 'http://127.0.0.1:2' }];
  const config = { replicaId: 1, dataDir: path.join(folder, 'data'), members };
  writeFileSync(path.join(folder, 'new.json'), JSON.stringify(config));
  writeFileSync(path.join(folder, 'good'), backup);
  return () => rmSync(folder, { recursive: true, force: true });
});

function shell(script: string): Promise<Ended> {
  const env = { PATH: process.env['PATH'], SYNOD_ENDPOINTS: endpoint() };
  const whole = `set -o pipefail; synod() { "${process.execPath}" "${MAIN}" "$@"; }; ${script}`;
  return new Promise((resolve) => {
    const child = execFile(
      'bash',
      ['--norc', '-c', whole],
      { cwd: folder, env },
      (_, stdout, stderr) => {
        resolve({ status: child.exitCode, stdout, stderr });
      },
    );
    child.stdin?.end();
  });
}

const newFiles = () => readdirSync(folder).filter((name) => !['good', 'new.json'].includes(name));
const failure = (status: number, message: RegExp) => ({
  status,
  stderr: expect.stringMatching(message),
});

/** A replica that sends half of a backup, and then hangs or hangs up. */
async function halfway(then: 'hangs' | 'hangsUp'): Promise<string> {
  const server = createServer((_, response) => {
    response.write(backup.subarray(0, backup.length / 2), () => {
      if (then === 'hangsUp') response.destroy();
    });
  });
  const [port] = await freePorts(1);
  await new Promise<void>((resolve) => void server.listen(port, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${port}`;
}

test.each(['export > copy', 'backup - > copy', 'backup /dev/fd/3 3> copy'])(
  'the file of `%s` is readable only by its owner',
  async (line) => {
    expect(await shell(`umask 022; synod ${line}`)).toMatchObject({ status: 0 });
    expect(statSync(path.join(folder, 'copy')).mode & 0o777).toBe(0o600);
  },
);

describe('backup', () => {
  test.each([
    'synod backup - | gzip > copy',
    'synod backup /dev/stdout > copy',
    'synod backup /dev/fd/3 3> copy',
    'mkfifo pipe; cat pipe > copy & synod backup pipe --force && wait && test -p pipe',
    'ln -s copy link; synod backup link && synod backup link --force && test -L link',
    'synod backup a.gz && gunzip < a.gz > copy',
  ])('%s', async (script) => {
    const { status, stdout } = await shell(`${script} && synod backup verify copy`);
    expect([status, stdout]).toEqual([0, expect.stringMatching(/^copy\t2 keys\t.*verified\n$/m)]);
  });

  test('verify reads a pipe, writes nothing, and says what is wrong', async () => {
    const { stdout } = await shell('cat good | synod backup verify - --json');
    expect(JSON.parse(stdout)).toMatchObject({ file: '-', keys: 2, bytes: backup.length });
    const cut = await shell('synod backup verify <(head -c 99999 good)');
    expect(cut).toMatchObject(failure(1, /^synod: damaged backup: it is truncated\n$/));
    expect(await shell('synod backup verify')).toMatchObject({ status: 2 });
    expect(newFiles()).toEqual([]);
  });

  test.each([
    ['synod backup - | head -c 1 > /dev/null', 1, /closed the pipe.*\n.*backup is incomplete/],
    ['synod backup >(head -c 1 > /dev/null)', 1, /closed the pipe.*\n.*backup is incomplete/],
    ['ulimit -f 100; synod backup copy', 1, /^synod: cannot write copy: EFBIG/],
    ['synod backup a.age', 2, /would not be encrypted/],
  ])('%s fails, and leaves nothing', async (script, status, message) => {
    expect(await shell(script)).toMatchObject(failure(status, message));
    expect(newFiles()).toEqual([]);
  });

  test.each(['copy', '- > /dev/null'])('to %s fails if the replica hangs up', async (place) => {
    const ended = await shell(`synod --endpoints ${await halfway('hangsUp')} backup ${place}`);
    expect(ended).toMatchObject(failure(5, /the backup from \S+ failed/));
    expect(newFiles()).toEqual([]);
  });

  test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('%s leaves no file', async (signal) => {
    const running = new SynodCommand([await halfway('hangs')]).start(['backup', 'copy'], {
      cwd: folder,
    });
    await waitFor(() => newFiles()[0], { what: 'partial file', limitMs: 20_000 });
    running.signal(signal);
    expect([(await running.ended).status, newFiles()]).toEqual([null, []]);
  });
});

describe('restore', () => {
  test.each([
    'synod restore <(cat good) --config <(cat new.json)',
    'gzip < good | synod restore --config new.json -',
  ])('%s', async (script) => {
    const stdout = expect.stringMatching(/^restored 2 keys/);
    expect(await shell(script)).toEqual({ status: 0, stdout, stderr: '' });
  });

  test.each([
    ['head -c -1 good | synod restore - --config new.json', 1, /truncated/],
    ['synod restore good again --config new.json', 2, /"again" would be ignored/],
    ['synod recover --dir . --write=no', 2, /--write takes no value/],
    ['synod recover --dir . again', 2, /"again" would be ignored.*--dir PATH --dir PATH/s],
  ])('%s fails, and leaves nothing', async (script, status, message) => {
    expect(await shell(script)).toMatchObject(failure(status, message));
    expect(newFiles()).toEqual([]);
  });

  test('refuses to restore on every member', async () => {
    const members = [1, 2].map((id) => {
      const [peerUrl, clientUrl] = [1, 2].map((port) => `http://127.0.0.1:${id}${port}`);
      return { id, peerUrl, clientUrl };
    });
    const restore = `synod restore good --config new.json --replica-id 2 --members '${JSON.stringify(members)}'`;
    expect(await shell(restore)).toMatchObject(failure(2, /only replica 1,/));
  });
});

test('certificates that do not fit on the disk leave no draft', async () => {
  const ended = await shell('ulimit -f 0; synod certs . --host a');
  expect([ended.stderr, newFiles()]).toEqual([expect.stringContaining('EFBIG'), []]);
});

describe('standard output', () => {
  test.each(['get a', 'watch --prefix "" --initial'])(
    '%s ends quietly with its reader',
    async (words) => {
      expect(await shell(`synod ${words} | true`)).toEqual({ status: 0, stdout: '', stderr: '' });
    },
  );

  test('a command finishes its work and keeps its status without a reader', async () => {
    const transaction = '{"if":[{"key":"a","exists":false}],"then":[{"op":"delete","key":"a"}]}';
    expect(await shell(`echo '${transaction}' | synod txn - 2>&1 | true`)).toMatchObject({
      status: 4,
    });
  });

  test('in a checkout, a replica is started with a pipe as its output', async () => {
    const serve = `"${process.execPath}" "${path.resolve('dist/src/cli/main.js')}" serve`;
    expect(await shell(`${serve} --config new.json --check | cat`)).toMatchObject({ status: 0 });
  });

  test('an export that is cut fails', async () => {
    expect(await shell('synod export | true')).toMatchObject(failure(1, /export is incomplete/));
  });

  test.for(['get a', 'members', 'export', 'backup -', 'serve --help'])(
    '%s says that the disk is full',
    async (words, { skip }) => {
      skip(...WITHOUT_DEV_FULL);
      const message =
        /^synod: cannot write to standard output: the disk is full.*\n( {2}the .*\n)?$/;
      expect(await shell(`synod ${words} > /dev/full`)).toMatchObject(failure(1, message));
    },
  );

  test.each(['get a', 'export'])(
    '%s fails if only a part of its last write fits',
    async (words) => {
      expect(await shell(`ulimit -f 100; synod ${words} > copy`)).toMatchObject(
        failure(1, /EFBIG/),
      );
    },
  );
});
