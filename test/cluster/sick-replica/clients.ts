/**
 * Clients that know all three replicas, the sick one first. Each begins to watch `flag`, to hold a
 * lock and to wait for one, and returns its checks for the time when `flag` has become `new`.
 */
import { expect, onTestFinished } from 'vitest';
import { connect } from '../../../src/client/client.ts';
import { SynodCommand } from '../../processes/synod-command.ts';
import { PINGS, RoundRobin } from './round-robin.ts';
import type { Scene, State } from './states.ts';

export interface Checks {
  /** What its watches and waits have seen. Each field must become `new` without delay. */
  seen(): Readonly<Record<string, string | undefined>>;
  /** Writes, reads, opens another watch, and releases its lock. */
  work(): Promise<void>;
}

export const PATIENTLY = { timeout: 30_000, interval: 100 };

export async function library({ cluster }: Scene): Promise<Checks> {
  // A client for each job, so that none is led away by the failures of another.
  const fresh = () => {
    const store = connect(cluster.replicas.map(({ clientUrl }) => clientUrl));
    onTestFinished(() => store.close());
    return store;
  };
  const seen: Record<string, string | undefined> = {};
  const follow = (name: string, job: () => Promise<void>): void => {
    seen[name] = undefined;
    job().catch((error: unknown) => (seen[name] = String(error)));
  };
  follow('watch', async () => {
    for await (const { item } of fresh().watch({ key: 'flag', initial: true }))
      seen['watch'] = item?.text;
  });
  follow('observe', async () => {
    for await (const item of fresh().observe('boss')) seen['observe'] = item?.text;
  });
  follow('wait for a lock', async () => {
    await fresh().lock('awaited/library');
    seen['wait for a lock'] = 'new';
  });
  const lock = await fresh().lock('held/library');
  await expect.poll(() => seen, PATIENTLY).toEqual({ watch: 'old', observe: 'old' });
  return {
    seen: () => seen,
    async work() {
      const { revision } = await fresh().put('library', 'written', { fence: lock.fence });
      expect(await fresh().get('flag')).toMatchObject({ text: 'new' });
      const late = fresh().watch({ key: 'library', since: revision - 1 });
      expect((await late[Symbol.asyncIterator]().next()).value).toMatchObject({ revision });
      await lock.release();
      await (await fresh().lock('held/library')).release();
    },
  };
}

export async function cli({ cluster }: Scene): Promise<Checks> {
  const synod = new SynodCommand(cluster.replicas.map(({ clientUrl }) => clientUrl));
  const waiter = synod.start(['lock', 'awaited/cli', '--', 'echo', 'acquired']);
  const watch = synod.start(['watch', 'flag', '--initial', '--count', '2']);
  const job = 'trap "exit 0" TERM; echo holding; while sleep 1; do :; done';
  const holder = synod.start(['lock', 'held/cli', '--', 'sh', '-c', job]);
  await Promise.all([watch.printed('old'), holder.printed('holding')]);
  return {
    seen: () => ({
      'synod watch': watch.hasPrinted('new') ? 'new' : 'old',
      'synod lock': waiter.hasPrinted('acquired') ? 'new' : 'old',
    }),
    async work() {
      await synod.output('put', 'cli', 'written');
      expect(await synod.output('get', 'flag')).toContain('new');
      expect(await synod.output('watch', 'cli', '--initial', '--count', '1')).toContain('written');
      for (const { ended } of [watch, waiter])
        expect(await ended).toMatchObject({ status: 0, stderr: '' });
      expect(await Promise.race([holder.ended, Promise.resolve('still holds')])).toBe(
        'still holds',
      );
    },
  };
}

export async function grpc({ cluster }: Scene, { failsOnEtcdToo }: State): Promise<Checks> {
  const client = new RoundRobin(
    cluster.replicas.map(({ etcdUrl }) => etcdUrl),
    PINGS,
  );
  const running = cluster.replicas.filter((replica) => replica.isRunning());
  await expect.poll(() => client.members(), PATIENTLY).toBe(running.length);
  const key = Buffer.from('flag');
  const seen: Record<string, string> = {};
  const { header } = await client.ask('Range', { key });
  // Three of each stream, so that each member has one.
  const names = ['gRPC 1', 'gRPC 2', 'gRPC 3'];
  const locks = [];
  for (const name of names) {
    const { ID } = await client.ask('LeaseGrant', { TTL: 12 });
    locks.push({
      ID,
      held: (await client.ask('Lock', { name: Buffer.from(name), lease: ID })).key,
    });
  }
  for (const { ID } of locks)
    void client.keepOpen(
      'LeaseKeepAlive',
      { everyMs: 1_000, request: () => ({ ID }) },
      () => undefined,
    );
  for (const name of names) {
    seen[name] = 'old';
    const request = () => ({ create_request: { key, start_revision: header?.revision ?? 0 } });
    void client.keepOpen('Watch', { request }, ({ events }) => {
      for (const { kv } of events) seen[name] = Buffer.from(kv?.value ?? []).toString();
    });
  }
  const ask: RoundRobin['ask'] = (name, request) =>
    client.ask(name, request).catch((error: Error) => {
      if (error.message !== failsOnEtcdToo) throw error;
      return client.ask(name, request);
    });
  const heldKeys = locks.map(({ held }) => held);
  return {
    seen: () => seen,
    async work() {
      for (const _ of names) await ask('Put', { key: Buffer.from('grpc'), value: key });
      for (const _ of names) {
        const { kvs } = await ask('Range', { key });
        expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(['new']);
      }
      for (const held of heldKeys) {
        expect(await ask('Range', { key: held })).toMatchObject({ count: 1 });
        await ask('Unlock', { key: held });
      }
    },
  };
}
