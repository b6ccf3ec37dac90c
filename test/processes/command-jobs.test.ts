/** The programs that `lock`, `elect` and `watch` run. The slow cases are in test/commands. */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { processesOfPs } from '../../src/cli/coordination/process-family.ts';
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
/** Prints the pid of the program. */
const KILLED_AFTER_SPAWN = `
  require('node:diagnostics_channel').subscribe('child_process', ({ process: child }) => {
    const { spawn } = child;
    child.spawn = (options) => {
      spawn.call(child, options);
      if (options.file !== 'sh') return;
      require('node:fs').writeSync(1, String(child.pid));
      process.kill(process.pid, 'SIGKILL');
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

test('without /proc, ps finds the parent of a process', ({ skip }) => {
  skip(!existsSync('/bin/ps'), 'ps is missing');
  expect(processesOfPs().find(({ pid }) => pid === process.pid)?.parent).toBe(process.ppid);
});

const canWatchJobs = existsSync('/proc/self') && existsSync('/usr/bin/script');
if (!canWatchJobs) console.error('SKIPPED: /proc or /usr/bin/script is missing');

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
    writeFileSync(preload, KILLED_AFTER_SPAWN);
    const env = { NODE_OPTIONS: `--require ${preload}` };
    const words = ['lock', 'killed-early', '--', 'sh', '-c', 'exec sleep 100 >&- 2>&-'];
    const worker = Number((await new SynodCommand([url()]).run(words, { env })).stdout);
    expect(worker).toBeGreaterThan(0);
    onTestFinished(() => void (stateOf(worker) === '' || process.kill(worker, 'SIGKILL')));
    await eventually(() => stateOf(worker) === '', 'the end of the worker');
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
