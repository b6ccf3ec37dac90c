/** A run records how the processes of its replicas ended. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import { TortureReplica } from '../replica.ts';

/** Takes a moment to end, like a replica that hands over leadership. */
const SLOW_END = `
  process.on('SIGTERM', () => setTimeout(() => process.exit(0), 200));
  setInterval(() => {}, 1000);
  console.log('listening');`;

it('a requested end is recorded as such, even if the replica is started again before it has ended', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-torture-'));
  const url = 'http://127.0.0.1:1';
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
  const replica = new TortureReplica(plan, [process.execPath, '-e', SLOW_END]);
  onTestFinished(async () => {
    await replica.kill();
    rmSync(folder, { recursive: true });
  });
  replica.start();
  const isListening = () => replica.wholeLog().includes('listening') || undefined;
  await waitFor(isListening, { what: 'listening process', limitMs: 10_000 });
  const stopped = replica.stop();
  replica.start();
  expect(await stopped).toBe(0);
  expect(replica.ends).toMatchObject([{ status: 0, isRequested: true }]);
  const isBack = () => replica.isRunning() || undefined;
  await waitFor(isBack, { what: 'restarted process', limitMs: 10_000 });
});
