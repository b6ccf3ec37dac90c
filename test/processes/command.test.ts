/** The command `synod` against a real cluster: its output, its exit statuses and its promises. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { shellCommand } from '../../src/client/shell-words.ts';
import { sharedCluster } from '../support/cluster.ts';
import { type Ended, MAIN, type RunOptions, SynodCommand } from './synod-command.ts';

const clusterOf = sharedCluster();

function command(): SynodCommand {
  return new SynodCommand(clusterOf().replicas.map(({ clientUrl }) => clientUrl));
}

function synod(...args: readonly string[]): Promise<Ended> {
  return command().run(args);
}

function withInput(input: RunOptions['input'], ...args: readonly string[]): Promise<Ended> {
  return command().run(args, input === undefined ? {} : { input });
}

function makeFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-command-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** What an import keeps of an export. */
function contentOf(text: string): readonly object[] {
  const lines = text.trim().split('\n');
  return lines.map((line) => {
    const { key, key64, value, encoding, contentType } = JSON.parse(line);
    return { key, key64, value, encoding, contentType };
  });
}

const done = { status: 0, stderr: '' };
const OK = /^ok\trevision \d+\t[\d.]+ ms\n$/;

/** What a person sees, without the colours. `script` gives the command a terminal. */
async function terminal(typed: string, ...args: readonly string[]): Promise<string> {
  const line = shellCommand([process.execPath, MAIN, ...args]);
  const env = {
    ...process.env,
    SYNOD_ENDPOINTS: command().endpoints,
    NO_COLOR: '1',
    TERM: 'xterm',
  };
  const child = spawn('script', ['-qec', line, '/dev/null'], { env });
  child.stdin.end(typed);
  const chunks: Buffer[] = [];
  for await (const chunk of child.stdout) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks).toString().replaceAll('\r\n', '\n');
}

describe('keys', () => {
  test('put, get, and a condition that does not hold', async () => {
    expect(await synod('put', 'greeting', 'hello 世界')).toEqual({
      ...done,
      stdout: expect.stringMatching(OK),
    });
    expect(await synod('get', 'greeting')).toEqual({ ...done, stdout: 'hello 世界' });
    const { revision } = JSON.parse(await command().output('get', 'greeting', '--json'));
    const wrong = String(revision + 1);
    expect(await synod('put', 'greeting', 'hi', '--if-revision', wrong)).toEqual({
      status: 4,
      stdout: '',
      stderr: `synod: not written: "greeting" is at revision ${revision}, not ${wrong}\n`,
    });
    expect(await synod('put', 'greeting', 'hi', '--if-absent')).toMatchObject({ status: 4 });
    expect(await synod('put', 'greeting', 'hi', '--if-revision', `${revision}`)).toMatchObject(
      done,
    );
    expect(await synod('get', 'missing')).toEqual({
      status: 3,
      stdout: '',
      stderr: 'synod: "missing" does not exist\n',
    });
    expect(await synod('get', 'greeting', '--meta')).toMatchObject({
      ...done,
      stdout: expect.stringMatching(/^key\tgreeting\nrevision\t\d+\n[^]*value\thi\n$/),
    });
  });

  test('after --, a value never names a file or standard input', async () => {
    const file = path.join(makeFolder(), 'admin-token');
    writeFileSync(file, 'secret');
    for (const value of [`@${file}`, '-', '@-']) {
      expect(await withInput(Buffer.from('secret'), 'put', '--', 'dashes', value)).toMatchObject({
        status: 2,
        stderr: expect.stringContaining('--literal'),
      });
    }
    expect(await synod('get', 'dashes')).toMatchObject({ status: 3 });
    expect(await synod('put', '--literal', '--', 'dashes', '-')).toMatchObject(done);
    expect(await withInput(Buffer.from('piped'), 'put', '--stdin', '--', 'dashes')).toMatchObject(
      done,
    );
    expect(await command().output('get', 'dashes')).toBe('piped');
  });

  test('values of any bytes, from standard input and from files', async () => {
    const bytes = Buffer.from([0, 255, 10, 13, 128, 10]);
    const file = path.join(makeFolder(), 'value');
    writeFileSync(file, bytes);
    expect(await withInput(bytes, 'put', 'bytes/1', '-')).toMatchObject(done);
    expect(await synod('put', 'bytes/2', `@${file}`)).toMatchObject(done);
    expect(await synod('put', 'bytes/3', `@${file}`, '--literal')).toMatchObject(done);
    const values = await Promise.all(
      ['1', '2', '3'].map(async (name) => {
        const { value } = JSON.parse(await command().output('get', `bytes/${name}`, '--json'));
        return value;
      }),
    );
    expect(values).toEqual([bytes.toString('base64'), bytes.toString('base64'), `@${file}`]);
  });

  test('ls, incr, history and txn', async () => {
    expect(await synod('incr', 'list/n', '5')).toEqual({ ...done, stdout: '5\n' });
    expect(await synod('incr', 'list/n', '-7')).toEqual({ ...done, stdout: '-2\n' });
    expect(
      await withInput(
        '\uFEFF{"then":[{"op":"put","key":"list/中/a","value":"1"}]}\r\n',
        'txn',
        '-',
      ),
    ).toMatchObject(done);
    expect(await synod('ls', 'list/')).toEqual({ ...done, stdout: 'list/n\nlist/中/a\n' });
    expect(await synod('ls', 'list/', '--delimiter', '/')).toMatchObject({
      stdout: 'list/n\nlist/中/\n',
    });
    expect(await synod('ls', 'list/', '--count')).toMatchObject({ stdout: '2\n' });
    expect(await synod('ls', 'list/', '--long')).toMatchObject({
      stdout: expect.stringMatching(/^KEY\tREVISION\tBYTES\tENDS IN\nlist\/n\t\d+\t2\t\n/),
    });
    expect(await synod('history', 'list/n')).toMatchObject({
      stdout: expect.stringMatching(
        /^REVISION\tVERSION\tVALUE\tTIME\tAUTHOR\tNOTE\n\d+\t2\t-2\t\S+Z\t-\t-\n\d+\t1\t5\t\S+Z\t-\t-\n$/,
      ),
    });
    const guarded = '{"if":[{"key":"list/n","value":"3"}],"then":[{"op":"delete","key":"list/n"}]}';
    expect(await withInput(guarded, 'txn', '-')).toEqual({
      status: 4,
      stdout: '',
      stderr: 'synod: nothing was changed: a guard does not hold\n  {"key":"list/n","value":"3"}\n',
    });
  });

  test('del asks before it deletes more than one key', async () => {
    for (const key of ['del/1', 'del/2', 'del/3', 'del/4']) await command().output('put', key, 'x');
    expect(await synod('del', 'del/1')).toMatchObject(done);
    expect(await synod('del', 'del/1')).toMatchObject({ status: 3 });
    const unconfirmed = await synod('del', '--prefix', 'del/');
    expect(unconfirmed).toMatchObject({ status: 2, stderr: expect.stringContaining('--yes') });
    expect(unconfirmed.stderr).toContain('Delete 3 keys');
    expect(await synod('del', 'del/2', 'del/3', '--yes')).toMatchObject({
      stdout: expect.stringMatching(/^ok\t2 deleted\t/),
    });
    expect(await synod('del', '--prefix', 'del/', '--yes')).toMatchObject({
      stdout: expect.stringMatching(/^ok\t1 deleted\t/),
    });
  });

  test('import reads what export wrote, whatever the bytes', async () => {
    const folder = makeFolder();
    const key = Buffer.from([255, 1]).toString('base64url');
    await command().output('put', '--key64', key, 'binary key');
    await withInput(Buffer.from([0, 200]), 'put', 'copy/binary', '-');
    await command().output('put', 'copy/\n"中"', 'odd key', '--type', 'text/html');
    const before = await command().output('export');
    const file = path.join(folder, 'all.ndjson');
    writeFileSync(file, `\uFEFF${before.replaceAll('\n', '\r\n')}`);
    await command().output('del', '--all', '--yes');
    expect(await synod('import', file, '--dry-run')).toMatchObject(done);
    expect(await synod('ls')).toEqual({ ...done, stdout: '' });
    expect(await synod('import', file)).toMatchObject({
      ...done,
      stdout: expect.stringContaining('imported'),
    });
    expect(contentOf(await command().output('export'))).toEqual(contentOf(before));
  });

  test('watch prints changes, and runs a command for each', async () => {
    await command().output('put', 'watched/before', 'there');
    const options = ['--json', '--count', '3', '--initial'];
    const printing = command().start(['watch', '--prefix', 'watched/', ...options]);
    // A watch does not see what is written and deleted before it begins.
    await printing.printed('watched/before');
    await command().output('put', 'watched/a', 'one');
    await command().output('del', 'watched/a');
    const events = (await printing.ended).stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(events).toMatchObject([
      { event: 'put', key: 'watched/before', value: 'there' },
      { event: 'put', key: 'watched/a', value: 'one' },
      { event: 'delete', key: 'watched/a' },
    ]);
    const { revision } = events[1];
    const since = String(revision - 1);
    const script = 'echo "$SYNOD_EVENT $SYNOD_KEY $SYNOD_REVISION $SYNOD_VALUE"; cat; exit 9';
    const run = ['watch', 'watched/a', '--since', since, '--', 'sh', '-c', script];
    expect(await synod(...run)).toMatchObject({
      status: 9,
      stdout: `put watched/a ${revision} one\none`,
      stderr: expect.stringMatching(
        `repeat .*--since ${since}\n.*all changes .*--since ${revision}`,
      ),
    });
  });

  test('the command of a watch gets no inherited SYNOD_VALUE with --stdin', async () => {
    await withInput(Uint8Array.of(0, 255), 'put', 'watched/binary', '-');
    const script = 'echo "${SYNOD_VALUE-unset}"; exit 9';
    const watch = ['watch', 'watched/binary', '--initial', '--stdin', '--', 'sh', '-c', script];
    const ran = await command().run(watch, { env: { SYNOD_VALUE: 'inherited' } });
    expect(ran).toMatchObject({ status: 9, stdout: 'unset\n' });
  });
});

describe('locks and leases', () => {
  test('lock runs a command with the fence, and passes its exit status on', async () => {
    const write = `"${process.execPath}" "${MAIN}" put fenced yes --fence "$SYNOD_FENCE"`;
    const ran = await synod('lock', 'job', '--', 'sh', '-c', `echo $SYNOD_FENCE; ${write}; exit 7`);
    expect(ran).toMatchObject({ status: 7, stdout: expect.stringMatching(/^job=\d+\nok\t/) });
    const [fence = ''] = ran.stdout.split('\n');
    expect(await synod('put', 'fenced', 'late', '--fence', fence)).toMatchObject({ status: 4 });
  });

  test('one holder at a time; a signal ends the command and frees the lock', async () => {
    const holder = command().start(['lock', 'one', '--', 'sh', '-c', 'echo held; sleep 60']);
    await holder.printed('held');
    expect(await synod('lock', 'one', '--wait', '0s', '--', 'true')).toMatchObject({ status: 4 });
    holder.signal('SIGTERM');
    expect((await holder.ended).status).toBe(128 + 15);
    expect(await synod('lock', 'one', '--wait', '0s', '--', 'true')).toMatchObject(done);
  });

  test('the command is stopped when the lock is lost', async () => {
    const holder = command().start(['lock', 'lost', '--', 'sh', '-c', 'echo held; sleep 60']);
    await holder.printed('held');
    const leases = (await command().output('lease', 'show', '--json')).trim().split('\n');
    const { id } = leases.map((line) => JSON.parse(line)).find(({ lock }) => lock === 'lost');
    expect(await synod('lease', 'revoke', id)).toMatchObject(done);
    expect(await holder.ended).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('the lock "lost" was lost'),
    });
  });

  test('elect says who is elected while the command runs', async () => {
    const elected = command().start([
      'elect',
      'boss',
      '--value',
      'me',
      '--',
      'sh',
      '-c',
      'echo up; sleep 60',
    ]);
    await elected.printed('up');
    expect(await synod('get', 'boss')).toEqual({ ...done, stdout: 'me' });
    elected.signal('SIGTERM');
    await elected.ended;
    expect(await synod('get', 'boss')).toMatchObject({ status: 3 });
  });

  test('a lease keeps a key until it is revoked', async () => {
    const id = (await command().output('lease', 'grant', '30s')).trim();
    await command().output('put', 'leased', 'x', '--lease', id);
    expect(await command().output('lease', 'renew', id)).toMatch(/^\d+m?s\n$/);
    expect(await command().output('lease', 'show', id)).toContain('\tleased\n');
    expect(await synod('lease', 'revoke', id)).toEqual({ ...done, stdout: '1 key deleted\n' });
    expect(await synod('lease', 'show', id)).toMatchObject({ status: 3 });
  });
});

/** Exactly this sentence. Only warnings may follow, such as those of a busy machine. */
function statusNotes(sentence: string): RegExp {
  return new RegExp(`^${sentence}\\.\n((Warning: .*\n)+For all checks, run:  synod health.*\n)?$`);
}

describe('the cluster', () => {
  test('status, health, members, leader and log', async () => {
    const table = await command().output('status');
    expect(table).toMatch(
      /^REPLICA\tROLE\tAPPLIED\tLAG\tDISK\tCLIENTS\n1\t(leader|follower)\t\d+\t\d+\tok\thttp/,
    );
    expect((await synod('status')).stderr).toMatch(
      statusNotes('3 of 3 voters answer: the cluster serves, and can lose one more'),
    );
    expect(await synod('health')).toMatchObject({ status: 0 });
    expect(await command().output('members')).toMatch(/^REPLICA\tROLE\tVERSION\tPEERS\tCLIENTS\n/);
    const [leader] = (await command().output('leader')).split('\t');
    const next = leader === '1' ? '2' : '1';
    expect(await synod('leader', 'transfer', next)).toMatchObject({
      stdout: `replica ${next} leads\n`,
    });
    expect(await command().output('leader')).toMatch(new RegExp(`^${next}\thttp`));
    expect(await command().output('members', 'remove', '3', '--dry-run')).toContain(
      'Nothing was changed.',
    );
    expect(await command().output('log')).toMatch(
      /^SLOT\tBALLOT\tSTATE\tACCEPTED BY\tCOMMANDS\n\d+\t/,
    );
  });

  test('a backup is verified, and replaces no other file', async () => {
    const folder = makeFolder();
    await command().output('put', 'kept', 'in the backup');
    const file = path.join(folder, 'a.backup');
    expect(await command().output('backup', file)).toMatch(/\tverified\n$/);
    expect(await synod('backup', file)).toMatchObject({ status: 2 });
    const scheduled = command().start(['backup', '--every', '100ms', '--keep', '2', folder]);
    const names = () => readdirSync(folder).filter((name) => name.startsWith('synod-'));
    const threeTaken = () => (names().length === 2 && !names().includes(first)) || undefined;
    const [first = ''] = await waitFor(() => (names().length > 0 ? names() : undefined), {
      what: 'first backup',
      limitMs: 20_000,
    });
    await waitFor(threeTaken, { what: 'removal of the oldest backup', limitMs: 20_000 });
    scheduled.signal('SIGTERM');
    await scheduled.ended;
    expect(existsSync(file)).toBe(true);
  });

  test('restore counts the keys that backup counted', async () => {
    const folder = makeFolder();
    const file = path.join(folder, 'a.backup');
    const config = path.join(folder, 'replica-1.json');
    const members = [{ id: 1, peerUrl: 'http://127.0.0.1:1', clientUrl: 'http://127.0.0.1:2' }];
    const dataDir = path.join(folder, 'data');
    writeFileSync(config, JSON.stringify({ replicaId: 1, dataDir, members }));
    // The server remembers each write by its key, in records of its own.
    for (const value of ['1', '2', '3']) await command().output('put', 'counted', value);
    const [, taken = ''] = (await command().output('backup', file)).split('\t');
    const [count = ''] = taken.split(' ');
    const restored = await command().output('restore', '--config', config, file);
    expect(restored).toContain(`restored ${count} keys as of`);
    expect(restored).toContain('synod members add');
  });

  test('events', async () => {
    const events = command().start(['events', '--json']);
    await events.printed('"event":"standing"');
    events.signal('SIGTERM');
    expect((await events.ended).stdout).toMatch(/^\{"event":"standing".*\}\n/);
  });
});

/** `$bad` is not UTF-8. */
function inShell(line: string) {
  const env = { PATH: process.env['PATH'], SYNOD_ENDPOINTS: command().endpoints };
  const script = `synod() { "$0" "${MAIN}" "$@"; }; bad=$(printf 'a\\377'); ${line}`;
  return spawnSync('sh', ['-c', script, process.execPath], { env, encoding: 'utf8' });
}

describe('input is never changed unnoticed', () => {
  test.each([
    ['synod put undecoded "$bad"', 'argument 3 has'],
    ['export SYNOD_TOKEN_FILE="$bad"; synod put undecoded 1', 'SYNOD_TOKEN_FILE has bytes'],
    [`export npm_lifecycle_script="'synod'"; synod put undecoded \uFFFD`, 'may stand for bytes'],
  ])('what may not be UTF-8 is refused: %s', (line, why) => {
    expect(inShell(line)).toMatchObject({ status: 2, stderr: expect.stringContaining(why) });
  });

  test('a U+FFFD that was meant is stored', async ({ skip }) => {
    skip(!existsSync('/proc/self/cmdline'), '/proc is missing');
    await command().output('put', 'meant\uFFFD', '\uFFFD');
    expect(await command().output('get', 'meant\uFFFD')).toBe('\uFFFD');
  });
});

describe('on a terminal', () => {
  test('output is for people, and deleting more than one key asks first', async ({ skip }) => {
    skip(spawnSync('script', ['--version']).status !== 0, 'script is missing');
    expect(await terminal('', 'put', 'seen/greeting', 'hello 世界')).toMatch(
      /^ok {2}revision \d+ {2}[\d.]+ ms\n$/,
    );
    expect(await terminal('', 'get', 'seen/greeting')).toBe('hello 世界\n');
    const table = await terminal('', 'status');
    expect(table).toMatch(
      /^REPLICA {2}ROLE {6}APPLIED {2}LAG {2}DISK {2}CLIENTS\n1 {8}(leader {2}|follower) {2}\d+ +0 {4}ok {4}http/,
    );
    const lease = (await command().output('lease', 'grant', '30s')).trim();
    expect(await terminal('', 'lease', 'show', lease)).toMatch(/ {2}30 s {2}2\d(\.\d)? s\n$/);
    await command().output('put', 'seen/other', 'x');
    const question = 'Delete 2 keys, everything that begins with "seen/"? [y/N]';
    expect(await terminal('n\n', 'del', '--prefix', 'seen/')).toContain(question);
    expect(await synod('ls', 'seen/', '--count')).toMatchObject({ stdout: '2\n' });
    expect(await terminal('y\n', 'del', '--prefix', 'seen/')).toContain('2 deleted');
  });

  test('names and values stay text, and a pipe gets their bytes', async ({ skip }) => {
    skip(spawnSync('script', ['--version']).status !== 0, 'script is missing');
    const name = 'odd\u001B]0;x\u0007\u009B\u202E';
    const lease = (await command().output('lease', 'grant', '30d')).trim();
    await command().output('put', name, name, '--lease', lease);
    const file = path.join(makeFolder(), 'txn.json');
    writeFileSync(file, `{"then":[{"op":"list","prefix":"odd"}]}`);
    const lines = [
      ['get', name],
      ['get', name, '--json'],
      ['get', `${name}!`],
      ['get', 'a', name],
      ['ls', 'odd', '-0'],
      ['export', 'odd'],
      ['lease', 'show', lease],
      ['txn', file],
    ];
    for (const shown of await Promise.all(lines.map((line) => terminal('', ...line)))) {
      expect(shown).toContain(String.raw`odd\u001b]0;x\u0007\u009b\u202e`);
      expect(shown).toMatch(/^[ -~\n]+$/);
    }
    expect(await command().output('get', name)).toBe(name);
    expect(await command().output('ls', 'odd')).toBe(`${name}\n`);
  });
});

describe('what every command does', () => {
  test('--curl prints a request that does the same', async () => {
    const { stdout } = await synod('put', "it's", 'a "value"', '--curl');
    expect(stdout).toMatch(/^curl .*-X PUT .*--data-raw 'a "value"' 'http/);
    expect(await synod('get', "it's")).toMatchObject({ status: 3 });
  });

  test('a replica that does not answer is skipped; without any, nothing was done', async () => {
    const [first, second] = clusterOf().replicas.map(({ clientUrl }) => clientUrl);
    const [port] = await freePorts(1);
    const nobody = `http://127.0.0.1:${port}`;
    await command().output('put', 'over', 'here');
    const env = { SYNOD_ENDPOINTS: [nobody, second, first].join(',') };
    expect(await command().run(['get', 'over'], { env })).toMatchObject({ stdout: 'here' });
    const alone = await synod('put', 'over', 'there', '--endpoints', nobody);
    expect(alone).toMatchObject({ status: 5, stderr: expect.stringContaining('synod dev') });
  });

  test.each([
    [['gte', 'a'], 'did you mean get?'],
    [['get', 'a', '--mta'], 'did you mean --meta?'],
    [['get'], "missing required argument 'key'"],
    [['get', ''], 'the key is missing'],
    [['put', 'a', 'b', '--ttl', '5'], 'write it like 500ms'],
    [['get', 'a', '--endpoints', '7600'], 'write it like http://127.0.0.1:7600'],
    [['get', 'a', '--token-file', '/nowhere/token'], '/nowhere/token'],
    [['get', 'a', '--token-file', 'package.json'], 'package.json is not a token file'],
  ])('wrong usage has status 2 and says what is right: %j', async (args, advice) => {
    const { status, stderr, stdout } = await synod(...args);
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr).toContain(advice);
  });

  test('completion offers commands, options and keys', async () => {
    await command().output('put', 'complete/me', 'x');
    expect(await command().output('completion', 'bash')).toContain('synod complete --');
    expect(await command().output('complete', '--', 'hea')).toContain('health');
    expect(await command().output('complete', '--', 'get', 'comp')).toContain('complete/me');
    expect(await command().output('complete', '--', 'get', '--me')).toContain('--meta');
  });

  test.each([
    ['get', true],
    ['serve', false],
    ['init', false],
  ])('completion offers the common options only where they work: %s', async (name, isOffered) => {
    const offered = await command().output('complete', '--', name, '--');
    expect(offered).toContain('--help\t');
    expect(offered.includes('--timeout\t')).toBe(isOffered);
  });
});

test('a write without a response is reported as unknown, with the way to find out', async () => {
  const cluster = clusterOf();
  for (const replica of cluster.replicas) replica.pause();
  try {
    expect(await synod('put', 'greeting', 'hi', '--timeout', '300ms')).toEqual({
      status: 6,
      stdout: '',
      stderr: expect.stringMatching(
        /^synod: unknown: sent to \S+, no response within 300 ms; the write may have happened\n {2}check it: {2}synod get greeting --meta --endpoints=\S+\n$/,
      ),
    });
    const incremented = await synod('incr', 'count', '--timeout', '300ms');
    expect(incremented.stderr).toMatch(
      /repeat it safely: {2}synod incr count .*--idempotency-key \w+/,
    );
  } finally {
    for (const replica of cluster.replicas) replica.resume();
  }
});

test('status and health tell what is missing', async () => {
  const [gone] = await clusterOf().followers();
  await gone?.kill();
  // The last test paused all replicas, and one that resumes may miss the others for a moment.
  const missesOnlyThatOne = async (): Promise<Ended | undefined> => {
    const now = await synod('status');
    const missing = now.stdout.split('\n').filter((row) => row.endsWith('does not answer'));
    return missing.length === 1 && missing[0]?.startsWith(`${gone?.id}\t`) ? now : undefined;
  };
  const what = 'status that misses the replica that was killed';
  expect(await waitFor(missesOnlyThatOne, { what, limitMs: 20_000 })).toMatchObject({
    stderr: expect.stringMatching(
      statusNotes('2 of 3 voters answer: the cluster serves, and can lose no more'),
    ),
  });
  expect(await synod('health')).toMatchObject({ status: 8 });
});

test('a watch continues when the whole cluster was down', async () => {
  const cluster = clusterOf();
  const watching = command().start(['watch', '--prefix', 'down/']);
  // The watch may begin after the first of these.
  const isWatching = async (): Promise<true | undefined> => {
    await command().output('put', 'down/before', 'x');
    return watching.hasPrinted('down/before') || undefined;
  };
  await waitFor(isWatching, { what: 'first change', limitMs: 20_000 });
  await cluster.kill();
  // This gives up when all replicas have refused connections for two seconds.
  expect(await synod('get', 'down/before')).toMatchObject({ status: 5 });
  await cluster.start();
  await command().output('put', 'down/after', 'x');
  await watching.printed('down/after');
});
