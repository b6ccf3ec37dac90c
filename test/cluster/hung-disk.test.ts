/**
 * When its disk hangs, a process must still end, so that its launcher can restart it: it closes its
 * ports, logs the cause, and kills itself.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { canContain, NEW_CONTAINER } from '../support/container.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { Shim } from '../../src/dev/shim/shim.ts';
import { makeFolder as makePlace, openPipe } from '../support/pipe.ts';
import { freeBasePort, runProgram } from '../processes/launcher.ts';
import { LIMIT_MS, SingleReplica } from '../processes/single-replica.ts';

/** So that no graceful shutdown ends within the time limit of a test. */
const PATIENT = ['--timing-close-ms', '600000'];

const missing = await shimMissing();
if (missing !== undefined) console.error(`SKIPPED: ${missing}`);

test.skipIf(missing !== undefined)(
  'a replica whose disk hangs ends with SIGKILL after a second signal',
  async () => {
    const place = makePlace();
    const data = join(place, 'data');
    const shim = new Shim(join(place, 'shim'), data);
    onTestFinished(() => shim.close());
    const options = { env: shim.environment(), flags: PATIENT };
    const replica = new SingleReplica(data, await freeBasePort(), options);
    await replica.ready();
    const rule = shim.add({ on: ['sync'], action: { type: 'hang' } });
    void fetch(`${replica.clientUrl}/v1/kv/a`, { method: 'PUT', body: 'b' }).catch(() => undefined);
    const isHanging = (): true | undefined => rule.applied() > 0 || undefined;
    await waitFor(isHanging, { what: 'write that hangs', limitMs: LIMIT_MS });
    replica.signal('SIGTERM');
    await replica.says('shutting down gracefully');
    replica.signal('SIGINT');
    await replica.says('exiting at once: SIGINT while shutting down');
    const signal = AbortSignal.timeout(LIMIT_MS);
    await expect(fetch(`${replica.clientUrl}/livez`, { signal })).rejects.toThrow('fetch failed');
    expect(replica.isRunning()).toBe(true);
    await waitFor(() => !replica.isRunning() || undefined, { what: 'end', limitMs: LIMIT_MS });
    expect(await replica.child.ended).toBe('SIGKILL');
  },
);

/** `readSync` never returns, because nobody writes to the pipe. */
function hangingScript(): string {
  return `
    import { openSync, readSync } from 'node:fs';
    import { killLater } from './dist/src/process/forced-exit.js';
    killLater(200, 'last words');
    readSync(openSync('${openPipe().path}', 'r+'), Buffer.alloc(1));`;
}

test('a process is killed even if its main thread is blocked', async () => {
  const args = ['--input-type=module', '--eval', hangingScript()];
  const { output, status } = await runProgram(process.execPath, args);
  expect({ output, status }).toEqual({ output: 'last words', status: null });
});

test.skipIf(!canContain)(
  'a blocked process is also killed if it is the first one of a container',
  async () => {
    const args = [...NEW_CONTAINER, process.execPath, '--input-type=module', '--eval'];
    const { output, status } = await runProgram('unshare', [...args, hangingScript()]);
    expect({ output, status }).toEqual({ output: 'last words', status: null });
  },
);

const WITHOUT_PROC = ['-r', '-m', 'sh', '-c', 'mount -t tmpfs none /proc && exec "$0" "$@"'];
// A Node that is linked to shared libraries may need /proc to find them.
const canHideProc = spawnSync('unshare', [...WITHOUT_PROC, process.execPath, '-v']).status === 0;
if (!canHideProc) console.error('SKIPPED: `unshare` cannot run Node without /proc on this machine');

test.skipIf(!canHideProc)(
  'a blocked process is also killed without /proc, as on macOS',
  async () => {
    const script = `
    import { open, read } from 'node:fs';
    import { exitInTime } from './dist/src/process/forced-exit.js';
    open('${openPipe().path}', 'r+', (_, file) => {
      read(file, Buffer.alloc(1), 0, 1, null, () => undefined);
      setTimeout(() => exitInTime(1), 200);
    });`;
    const args = [...WITHOUT_PROC, process.execPath, '--input-type=module', '--eval', script];
    expect(await runProgram('unshare', args)).toEqual({ output: '', status: null });
  },
);

test('a process is killed if a thread begins to hang while the process exits', async () => {
  // The only thread of the pool computes while the threads are inspected, and reads after that.
  const script = `
    import { pbkdf2 } from 'node:crypto';
    import { openSync, read } from 'node:fs';
    import { closePorts, exitInTime } from './dist/src/process/forced-exit.js';
    pbkdf2('', '', 1_000_000, 32, 'sha256', () => undefined);
    read(openSync('${openPipe().path}', 'r+'), Buffer.alloc(1), 0, 1, null, () => undefined);
    closePorts();
    exitInTime(1, 0);`;
  const args = ['--input-type=module', '--eval', script];
  const env = { ...process.env, UV_THREADPOOL_SIZE: '1' };
  expect(await runProgram(process.execPath, args, env)).toEqual({ output: '', status: null });
});

test('a process continues if its planned end is cancelled', async () => {
  const script = `
    import { killLater } from './dist/src/process/forced-exit.js';
    killLater(200, 'last words')();
    setTimeout(() => process.stdout.write('alive'), 1000);`;
  const args = ['--input-type=module', '--eval', script];
  expect(await runProgram(process.execPath, args)).toEqual({ output: 'alive', status: 0 });
});

test('a process that was paused while it ended still ends by itself', async () => {
  const script = `
    import { spawn } from 'node:child_process';
    import { exitInTime, killLater } from './dist/src/process/forced-exit.js';
    killLater(60_000);
    const pause = 'sleep 0.3; kill -STOP ' + process.pid + '; sleep 0.1; kill -CONT ' + process.pid;
    spawn('sh', ['-c', pause]).on('close', () => exitInTime(0, 300));`;
  const args = ['--input-type=module', '--eval', script];
  expect(await runProgram(process.execPath, args)).toEqual({ output: '', status: 0 });
});
