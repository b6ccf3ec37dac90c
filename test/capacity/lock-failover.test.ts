/**
 * With a TTL of 2 s, the loss of the leader costs no holder its lock. That holds only if no process
 * waits long for the CPU, so this test runs alone.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { startCluster } from '../support/cluster.ts';

const TTL_MS = 2_000;
const FAILOVERS = 5;
const CLIENTS = 24;
/** Longer than a lease, so that a holder who cannot renew has lost. */
const FAULT_MS = 3_500;

test.for(['kill', 'pause'] as const)('all holders outlast a %s of the leader', async (fault) => {
  const cluster = await startCluster();
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  // A client that knows the replicas by other names cannot follow the leader, and may ask any.
  const aliases = urls.map((url) => url.replace('127.0.0.1', 'localhost'));
  const lists = [urls, aliases].flatMap((list) =>
    list.map((_, first) => [...list.slice(first), ...list.slice(0, first)]),
  );
  const lost: string[] = [];
  const jobs = [];
  for (const [number, list] of lists.entries()) {
    const words = ['lock', `job-${number}`, '--ttl', `${TTL_MS}ms`, '--'];
    const job = new SynodCommand(list).start([...words, 'sh', '-c', 'echo held; exec sleep 500']);
    await job.printed('held');
    void job.ended.then(({ stderr }) => lost.push(stderr));
    jobs.push(job);
  }
  for (let number = 0; number < CLIENTS; number += 1) {
    const store = connect(lists[number % lists.length] ?? []);
    onTestFinished(() => store.close());
    const lock = await store.lock(`client-${number}`, { ttlMs: TTL_MS });
    lock.signal.addEventListener('abort', () => lost.push(`${number}: ${lock.signal.reason}`));
    onTestFinished(() => lock.release().catch(() => undefined));
    // Spreads the renewals, so that one is due whenever the leader fails.
    await sleep(TTL_MS / 3 / CLIENTS);
  }

  for (let round = 0; round < FAILOVERS; round += 1) {
    const leader = await cluster.leader();
    await leader[fault]();
    await sleep(FAULT_MS);
    expect(lost).toEqual([]);
    leader.resume();
    await cluster.start();
    // A resumed leader still says that it leads. Pausing it again would be no failover, and would
    // raise its election timeout.
    await expect
      .poll(async () => (await leader.status())?.role, { timeout: FAULT_MS })
      .toBe('follower');
  }
  expect(lost).toEqual([]);
  for (const job of jobs) job.signal('SIGTERM');
  await Promise.all(jobs.map(({ ended }) => ended));
});
