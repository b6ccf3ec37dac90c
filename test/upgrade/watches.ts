/** A watch on each port of each replica, which resumes there whenever that replica restarts. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Etcd3 } from 'etcd3';
import { expect, onTestFinished } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { passesProbe } from '../../src/dev/processes/replica-status.ts';
import { until } from '../support/until.ts';
import { callerOf } from './caller.ts';
import { libraryOf, LIMIT_MS, type Site, withEtcd, TODAY } from './site.ts';

/** The clients of the load write each key with this prefix once. */
const PREFIX = 'w/';
const PREFIX_END = 'w0';
const RECONNECT_MS = 200;

interface Watch {
  readonly replica: ReplicaProcess;
  readonly port: 'client' | 'etcd';
  readonly events: string[];
  revision: number;
  failure?: unknown;
}

/** Returns a check that each watch has reported exactly the stored keys, once and in order. */
export async function startWatches(site: Site): Promise<() => Promise<void>> {
  const call = callerOf(site, site.cluster.replica(1));
  const { revision } = await call('PUT kv/watched', 201, 'x');
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const watches = site.cluster.replicas.flatMap((replica) =>
    (['client', 'etcd'] as const).map((port): Watch => ({
      replica,
      port,
      revision,
      events: [],
    })),
  );
  for (const watch of watches) {
    const follow = watch.port === 'etcd' ? followEtcdPort : followClientPort;
    follow(site, watch, ending.signal).catch((error: unknown) => (watch.failure = error));
  }
  const store = await libraryOf(site, TODAY);
  return async () => {
    const items = (await store.list(PREFIX).toArray()).toSorted((a, b) => a.revision - b.revision);
    const expected = items.map((item) => `${item.revision} ${item.key} ${item.text}`);
    const last = items.at(-1)?.revision ?? Infinity;
    for (const watch of watches) {
      await until(() => watch.revision >= last || watch.failure !== undefined, LIMIT_MS);
      const name = `the watch on the ${watch.port} port of replica ${watch.replica.id}`;
      expect(watch.failure, `the end of ${name}`).toBeUndefined();
      // A write whose client gave up may still be applied after the list.
      const events = watch.events.filter((event) => Number.parseInt(event, 10) <= last);
      expect(events, `the events of ${name}`).toEqual(expected);
    }
  };
}

async function followClientPort(site: Site, watch: Watch, signal: AbortSignal): Promise<void> {
  const store = await libraryOf(site, site.old, [watch.replica]);
  for await (const { item, key, revision } of store.watch({
    prefix: PREFIX,
    since: watch.revision,
    signal,
  })) {
    watch.events.push(`${revision} ${key} ${item?.text}`);
    watch.revision = revision;
  }
}

/** The watcher of `etcd3` skips events if it is cut off while it catches up, so this one resumes. */
async function followEtcdPort(site: Site, watch: Watch, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    if (await passesProbe(watch.replica.clientUrl)) {
      // The connection breaks with each restart.
      await withEtcd(site, watch.replica, (etcd) => readStream(etcd, watch)).catch(() => undefined);
    }
    await pause(RECONNECT_MS);
  }
}

async function readStream(etcd: Etcd3, watch: Watch): Promise<void> {
  const stream = await etcd.watchClient.watch();
  const range = { key: Buffer.from(PREFIX), range_end: Buffer.from(PREFIX_END) };
  stream.write({ create_request: { ...range, start_revision: watch.revision + 1 } });
  stream.on('data', (response) => {
    if (response.canceled) watch.failure = response;
    for (const { kv } of response.events) {
      watch.events.push([kv.mod_revision, kv.key, kv.value].join(' '));
      watch.revision = Number(kv.mod_revision);
    }
  });
  await new Promise<void>((resolve, reject) => stream.on('end', resolve).on('error', reject));
}
