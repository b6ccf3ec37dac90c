/** The programs that `lock`, `elect` and `watch` run. The slow cases are in test/commands. */
import { randomUUID } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { processesOfPs } from '../../src/cli/coordination/process-family.ts';
import { connect } from '../../src/client/client.ts';
import { sharedCluster } from '../support/cluster.ts';
import { revokeLock, startJob, stateOf } from './jobs.ts';
import { eventually } from '../support/until.ts';
import { SynodCommand } from './synod-command.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const cluster = sharedCluster({ replicas: 1 });
const url = (): string => cluster().replica(1).clientUrl;
const synod = (...words: readonly string[]) => new SynodCommand([url()]).run(words);
/** The worker has another session, and no parent. */
const ESCAPES = '(setsid sh worker &); sleep 100';
/** Prints a line for each SIGTERM, and goes on. */
const COUNTS = [
  'sh',
  '-c',
  'trap "echo TERM" TERM; echo "pid $$"; while :; do sleep 100 & wait; done',
];
/** Prints the pid of the program. */
const signalledAfterSpawn = (signal: NodeJS.Signals): string => `
  require('node:diagnostics_channel').subscribe('child_process', ({ process: child }) => {
    const { spawn } = child;
    child.spawn = (options) => {
      spawn.call(child, options);
      if (options.file !== 'sh') return;
      require('node:fs').writeSync(1, String(child.pid));
      process.kill(process.pid, '${signal}');
    };
  });`;

test.each(['lock', 'elect'])('%s runs a program without --, with its options', async (name) => {
  const ran = await synod(name, 'job', '--ttl', '5s', 'sh', '-c', 'echo "$0"; exit 3', '-V');
  expect(ran).toMatchObject({ status: 3, stdout: '-V\n' });
  expect(ran.stderr).not.toContain('Warning');
});

test('elect leaves a permanent key of its name alone, and runs nothing', async () => {
  await synod('put', 'chief', 'precious');
  expect(await synod('elect', 'chief', 'echo', 'ran')).toEqual({
    status: 4,
    stdout: '',
    stderr: expect.stringContaining('the key "chief" exists'),
  });
  expect(await synod('get', 'chief')).toMatchObject({ stdout: 'precious' });
});

test('elect restores its key after a delete and after a put, and says so', async () => {
  await using store = connect(url());
  const elect = new SynodCommand([url()]).start(['elect', 'kept', '--value', 'a']);
  await elect.printed('elected');
  const held = { text: 'a', lease: (await store.get('kept'))?.lease };
  await store.delete('kept');
  await elect.printed('the key "kept" was deleted; restored it');
  expect(await store.get('kept')).toMatchObject(held);
  const { revision } = await store.put('kept', 'wrong');
  await elect.printed(`the key "kept" was overwritten at revision ${revision}; restored it`);
  expect(await store.get('kept')).toMatchObject(held);

  await store.put('kept', 'changed under the lease', { lease: held.lease });
  await store.delete('kept');
  await eventually(async () => (await store.get('kept'))?.text === 'changed under the lease');
  elect.signal('SIGTERM');
  expect([(await elect.ended).status, await store.get('kept')]).toEqual([0, undefined]);
});

test('elect leaves alone a new key that has taken the place of its own', async () => {
  await using store = connect(url());
  const elect = new SynodCommand([url()]).start(['elect', 'ousted', '--value', 'a', '--ttl', '1m']);
  await elect.printed('elected');
  elect.signal('SIGSTOP');
  await store.delete('ousted');
  await store.put('ousted', 'precious');
  elect.signal('SIGCONT');
  await elect.printed('another key has taken the name "ousted"');
  expect((await store.delete('ousted', { prev: true })).prev?.text).toBe('precious');
  await eventually(async () => (await store.get('ousted'))?.text === 'a');
});

test.each(['lock', 'elect'])('%s refuses a TTL that is too short to be renewed', async (name) => {
  expect(await synod(name, 'brief', '--ttl', '1ms', 'echo', 'ran')).toEqual({
    status: 2,
    stdout: '',
    stderr: expect.stringContaining('give at least 1s'),
  });
});

test('without /proc, ps finds the parent of a process', ({ skip }) => {
  skip(!existsSync('/bin/ps'), 'ps is missing');
  expect(processesOfPs().find(({ pid }) => pid === process.pid)?.parent).toBe(process.ppid);
});

const canWatchJobs = existsSync('/proc/self') && existsSync('/usr/bin/script');
if (!canWatchJobs) console.error('SKIPPED: /proc or /usr/bin/script is missing');

const start = async (line: string, env = {}) => {
  const running = new SynodCommand([url()]).start([...line.split(' '), '--', ...COUNTS], { env });
  await running.printed('pid');
  return running;
};

describe.skipIf(!canWatchJobs)('the command gets one SIGTERM, and then SIGKILL', () => {
  const ONCE = expect.stringMatching(/^pid \d+\nTERM\n$/);

  test.each([
    ['lock NAME --grace 500ms', {}],
    ['register NAME v --grace 500ms', {}],
    ['lock NAME --grace 500ms', { TMPDIR: '/nonexistent' }],
  ])('when synod is killed: %s', async (line, env) => {
    // Two signals that follow each other closely often arrive as one.
    for (let round = 0; round < 5; round += 1) {
      const running = await start(line.replace('NAME', `once-${randomUUID()}`), env);
      running.signal('SIGKILL');
      expect((await running.ended).stdout).toEqual(ONCE);
    }
  });

  test('when synod is killed during a stop', async () => {
    const running = await start('lock stopping --grace 500ms');
    running.signal('SIGTERM');
    await running.printed('TERM');
    running.signal('SIGKILL');
    expect((await running.ended).stdout).toEqual(ONCE);
  });

  test.each([
    ['SIGSTOP', 'SIGCONT'],
    ['SIGTSTP', 'SIGCONT'],
    ['SIGSTOP', 'SIGKILL'],
  ] as const)('when synod gets %s, and %s in the grace period', async (first, second) => {
    const running = await start(`lock ${first}-${second} --ttl 1s --grace 2s`);
    running.signal(first);
    await running.printed('TERM').finally(() => running.signal(second));
    const { stderr, stdout } = await running.ended;
    expect(stdout).toEqual(ONCE);
    expect(stderr.includes('in time: this process was paused')).toBe(second === 'SIGCONT');
  });

  test('when the cluster does not respond, and not while renewals succeed', async () => {
    const running = await start('lock cut-off --ttl 2s --grace 3s');
    expect(await synod('lock', 'cut-off', '--wait', '3s', 'true')).not.toMatchObject({ status: 0 });
    expect(running.hasPrinted('TERM')).toBe(false);
    cluster().replica(1).child.signal('SIGSTOP');
    const ended = await running.ended.finally(() => cluster().replica(1).child.signal('SIGCONT'));
    expect(ended).toMatchObject({ status: 1, stdout: ONCE });
  });
});

describe.skipIf(!canWatchJobs)('no worker is left', () => {
  test.each([
    ['on a terminal', 'env -i sh worker; echo', true],
    ['outside of its group', ESCAPES, false],
  ])('when the lock is lost: %s', async (name, line, isTerminal) => {
    const job = await startJob(url(), ['lock', name, '--ttl', '2s'], line, isTerminal);
    await revokeLock(url(), name);
    await job.printed('status 1');
    expect(stateOf(job.worker)).toBe('');
  });

  test('when watch gets SIGTERM, though its program ends with 0', async () => {
    await synod('put', 'watched', '1');
    const line = 'trap "exit 0" TERM; sh worker & wait';
    const job = await startJob(url(), ['watch', 'watched', '--initial'], line, true);
    process.kill(job.pid, 'SIGTERM');
    await job.printed('status 143');
    expect(stateOf(job.worker)).toBe('');
  });

  test('when synod is killed', async () => {
    const job = await startJob(url(), ['lock', 'killed'], ESCAPES);
    expect(stateOf(job.worker)).not.toBe('');
    process.kill(job.pid, 'SIGKILL');
    await eventually(() => stateOf(job.worker) === '', 'the end of the worker');
    // A killed process closes its pipes before it is gone, so the worker can end first.
    await eventually(() => stateOf(job.pid) === '', 'the end of synod');
  });

  test.each(['SIGKILL', 'SIGSTOP'])('before the next holder runs, after %s', async (signal) => {
    const job = await startJob(url(), ['lock', signal, '--ttl', '1s'], 'sh worker stubborn; echo');
    process.kill(job.pid, signal);
    const look = `cat /proc/${job.worker}/cmdline; true`;
    expect(await synod('lock', signal, 'sh', '-c', look)).toMatchObject({ status: 0, stdout: '' });
  });

  test('when synod is killed just as the program starts', async () => {
    // The kill comes when synod has started the program, and before it does anything else.
    const preload = path.join(temporaryFolder(), 'kill.cjs');
    writeFileSync(preload, signalledAfterSpawn('SIGKILL'));
    const env = { NODE_OPTIONS: `--require ${preload}` };
    const words = ['lock', 'killed-early', '--', 'sh', '-c', 'exec sleep 100 >&- 2>&-'];
    const worker = Number((await new SynodCommand([url()]).run(words, { env })).stdout);
    expect(worker).toBeGreaterThan(0);
    onTestFinished(() => void (stateOf(worker) === '' || process.kill(worker, 'SIGKILL')));
    await eventually(() => stateOf(worker) === '', 'the end of the worker');
  });

  test('when synod is paused just as the program starts', async () => {
    const preload = path.join(temporaryFolder(), 'pause.cjs');
    writeFileSync(preload, signalledAfterSpawn('SIGSTOP'));
    const env = { NODE_OPTIONS: `--require ${preload}` };
    const running = await start('lock paused-early --ttl 1s --grace 2s', env);
    await running.printed('TERM').finally(() => running.signal('SIGCONT'));
    expect((await running.ended).stderr).toContain('this process was paused');
  });

  test('after Ctrl-C; until then the program has the terminal', async () => {
    const line =
      'echo $$ > new; mv new worker.pid; read word < /dev/tty; echo "got $word"; exec sleep 100';
    const job = await startJob(url(), ['lock', 'typed'], line, true);
    job.type('this\n');
    await job.printed('got this');
    job.type('\u0003');
    await job.printed('status 130');
    expect(await synod('lock', 'typed', '--wait', '0s', 'true')).toMatchObject({ status: 0 });
  });

  test('running if synod is suspended just as the program starts', async () => {
    const line = 'echo $$ > worker.pid; kill -TSTP $PPID; exec sleep 100';
    const job = await startJob(url(), ['lock', 'suspended-early'], line);
    await eventually(() => stateOf(job.pid) === 'T', 'synod suspended');
    await eventually(() => stateOf(job.worker) === 'T', 'the worker suspended');
    expect(stateOf(job.pid)).toBe('T');
  });

  test('running while synod is suspended', async () => {
    const job = await startJob(url(), ['lock', 'suspended'], 'sh worker; echo');
    process.kill(job.pid, 'SIGTSTP');
    await eventually(() => stateOf(job.worker) + stateOf(job.pid) === 'TT', 'both suspended');
    process.kill(job.pid, 'SIGCONT');
    await eventually(() => stateOf(job.worker) === 'S', 'the worker awake');
    expect(stateOf(job.pid)).not.toBe('T');
  });
});
