/** What commands leave behind when they fail. */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { renewToken } from '../../src/cli/cluster/access.ts';
import { lock, untilSignal } from '../../src/cli/coordination/lock.ts';
import { EXIT } from '../../src/process/exit-status.ts';
import { openSession, type Send } from '../../src/cli/session.ts';
import { startStore } from '../client/store.ts';
import { makeFolder } from '../support/pipe.ts';

test('`lock` gives the lock back if its command cannot be run', async () => {
  const { store, url } = await startStore();
  const script = path.join(makeFolder(), 'script.sh');
  writeFileSync(script, 'echo hello', { mode: 0o644 });
  const run = (program: readonly string[]): Promise<number> =>
    openSession({ endpoints: url }, (session) =>
      lock({ session, args: ['a'], options: { ttl: '1m' }, program }),
    );
  expect(await run([script])).toBe(126);
  await (await store.lock('a', { waitMs: 0 })).release();
  // Node refuses to start this at all.
  expect(await run([''])).toBe(EXIT.failed);
  await (await store.lock('a', { waitMs: 0 })).release();
});

test('a signal ends the command again once a lock is lost', async () => {
  const before = process.listenerCount('SIGTERM');
  const lost = new AbortController();
  const ended = untilSignal(lost.signal);
  expect(process.listenerCount('SIGTERM')).toBe(before + 1);
  lost.abort();
  await ended;
  expect(process.listenerCount('SIGTERM')).toBe(before);
});

const metrics: Send<string> = ({ maintenance }, call) => maintenance.metrics(call);

test('a command that runs for long finds the cluster again after an outage', async () => {
  const server = createServer((_request, response) => response.end('here'));
  const listen = (port: number): Promise<number> =>
    new Promise((resolve) => {
      server.listen(port, '127.0.0.1', () => {
        const address = server.address();
        resolve(typeof address === 'object' ? (address?.port ?? 0) : 0);
      });
    });
  const port = await listen(0);
  await new Promise((resolve) => server.close(resolve));
  onTestFinished(() => void server.close());
  const answers: string[] = [];
  const status = await openSession({ endpoints: `http://127.0.0.1:${port}` }, async (session) => {
    await expect(session.read(metrics)).rejects.toThrow('no replica can be reached');
    await listen(port);
    answers.push(await session.read(metrics));
  });
  expect([status, answers]).toEqual([EXIT.done, ['here']]);
});

test('a token is not renewed if there is no place for the new one', async () => {
  const output = path.join(makeFolder(), 'web.token');
  writeFileSync(output, 'the old one');
  const { replica, url } = await startStore();
  const { revision } = replica.store;
  const status = await openSession({ endpoints: url }, (session) =>
    renewToken({ session, args: ['web'], options: { output }, program: [] }),
  );
  expect(status).toBe(EXIT.usage);
  expect(replica.store.revision).toBe(revision);
});
