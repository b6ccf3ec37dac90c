import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  type ProcessEnd,
  ReplicaProcess,
  type ReplicaProcessOptions,
} from '../../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { startFakeServer } from '../../support/fake-server.ts';

const LIMIT_MS = 10_000;
/** A process that runs until it gets a signal. */
const RUN = "console.log('runs'); setInterval(() => {}, 1000);";
const CRASH = "console.log('crashes'); process.exit(3);";

class FakeReplica extends ReplicaProcess {
  readonly ends: ProcessEnd[] = [];

  constructor(script: string, options?: ReplicaProcessOptions, url = 'http://127.0.0.1:1') {
    const folder = mkdtempSync(join(tmpdir(), 'synod-replica-'));
    const plan = {
      id: 1,
      host: '127.0.0.1',
      clientPort: 1,
      peerPort: 1,
      clientUrl: url,
      peerUrl: url,
      directory: folder,
      configFile: join(folder, 'config.json'),
      logFile: join(folder, 'log'),
    };
    super(plan, [process.execPath, '-e', script], options);
    onTestFinished(async () => {
      await this.kill();
      rmSync(folder, { recursive: true });
    });
  }

  async runs(): Promise<void> {
    const isRunning = () => this.wholeLog().includes('runs') || undefined;
    await waitFor(isRunning, { what: 'running process', limitMs: LIMIT_MS });
  }

  protected override onEnd(end: ProcessEnd): void {
    this.ends.push(end);
  }
}

test('a replica can be paused, resumed, killed, started and stopped', async () => {
  const replica = new FakeReplica(RUN);
  expect(replica.state).toBe('ended');
  replica.start();
  await replica.runs();
  expect([replica.resume(), replica.pause(), replica.pause()]).toEqual([false, true, false]);
  expect(replica.state).toBe('paused');
  expect([replica.resume(), replica.state]).toEqual([true, 'running']);
  await replica.kill();
  expect(replica.state).toBe('killed');
  replica.start();
  replica.pause();
  expect(await replica.stop(LIMIT_MS)).toBe('SIGTERM');
  expect(replica.state).toBe('ended');
  expect(await replica.stop()).toBeUndefined();
  expect(replica.ends).toMatchObject([
    { status: 'SIGKILL', isRequested: true, restartMs: undefined },
    { status: 'SIGTERM', isRequested: true, restartMs: undefined },
  ]);
});

test('a replica that crashes is restarted after a growing delay, unless it is stopped', async () => {
  const replica = new FakeReplica(CRASH, { backOff: { minMs: 1, maxMs: 4 } });
  replica.start();
  const hasCrashed = () => replica.ends.length >= 4 || undefined;
  await waitFor(hasCrashed, { what: 'crashes', limitMs: LIMIT_MS });
  await replica.stop();
  const { length } = replica.ends;
  expect(replica.ends.slice(0, 4)).toMatchObject(
    [1, 2, 4, 4].map((restartMs) => ({ status: 3, isRequested: false, restartMs })),
  );
  expect(replica.state).toBe('ended');
  expect(replica.ends).toHaveLength(length);
});

test('a replica that crashes without a back-off stays down, and is reported at once', async () => {
  const replica = new FakeReplica(CRASH);
  replica.start();
  await expect(replica.becomeReady(LIMIT_MS)).rejects.toThrow('replica 1 ended\ncrashes');
  expect(replica.state).toBe('ended');
});

test('a busy replica is found to be ready, even if each response takes over a second', async () => {
  const url = await startFakeServer((_request, response) => {
    setTimeout(() => response.end('{"reasons":[]}'), 1_100);
  });
  const replica = new FakeReplica(RUN, {}, url);
  replica.start();
  await expect(replica.becomeReady(LIMIT_MS)).resolves.toBeUndefined();
});
