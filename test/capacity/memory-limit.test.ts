/** Three replicas in real cgroups of 256 MiB, without any setting for memory. Linux kills none. */
import { randomBytes } from 'node:crypto';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { cgroupMissing, LimitedCgroup } from '../support/cgroup.ts';
import { layOutCluster, statusOf } from '../support/cluster.ts';

const MIB = 1024 * 1024;
const LIMIT_BYTES = 256 * MIB;
const KEYS = 4000;
const VALUE = randomBytes(50_000);
const DATA_BYTES = KEYS * VALUE.length;
const CLIENTS = 32;
const CATCH_UP_MS = 240_000;

async function forEachKey(use: (key: string) => Promise<void>): Promise<void> {
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < KEYS) await use(`data/${next++}`);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

async function bytesOf(url: string, request: RequestInit = {}): Promise<number> {
  const response = await fetch(url, request);
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  let bytes = 0;
  for await (const chunk of response.body ?? []) bytes += chunk.length;
  return bytes;
}

async function readAll(url: string): Promise<void> {
  await forEachKey(async (key) => expect(await bytesOf(`${url}/v1/kv/${key}`)).toBe(VALUE.length));
}

/** Node does not see the limit of a parent cgroup, so the replica says how to size the heap. */
async function followWarning(cluster: ReplicaCluster): Promise<void> {
  await cluster.start();
  const { warnings } = await statusOf(cluster.replica(1));
  const options = /NODE_OPTIONS="(.+?)"/.exec(warnings.join())?.[1] ?? 'no warning';
  expect(cluster.replica(1).wholeLog()).toContain(options);
  for (const replica of cluster.replicas) {
    await replica.stop();
    replica.environment = { NODE_OPTIONS: options };
  }
}

test.for(['own', 'parent'] as const)(
  '200 MB are written, read, backed up and caught up with a limit on the %s cgroup',
  async (limitOn, { skip }) => {
    const missing = cgroupMissing();
    skip(missing !== undefined, missing);
    const cgroups = [1, 2, 3].map(() => new LimitedCgroup(LIMIT_BYTES, limitOn));
    onTestFinished(() => cgroups.forEach((cgroup) => cgroup.remove()));
    // The log is short, so that the third replica needs a snapshot.
    const flags = ['--limits-log-bytes', `${64 * MIB}`];
    const cluster = await layOutCluster({
      etcd: true,
      wrap: (id, command) => cgroups[id - 1]?.wrap([...command, ...flags]) ?? [],
    });
    const phase = async (name: string, work: () => Promise<unknown>): Promise<void> => {
      let peaks = [0, 0, 0];
      const sampler = setInterval(() => {
        peaks = cgroups.map(({ anonymousBytes }, at) => Math.max(anonymousBytes, peaks[at] ?? 0));
      }, 20);
      await work().finally(() => {
        clearInterval(sampler);
        console.log(
          `${name}: at most ${peaks.map((bytes) => Math.ceil(bytes / MIB)).join(', ')} MiB`,
        );
      });
    };
    if (limitOn === 'parent') await followWarning(cluster);
    await phase('start', () => cluster.start());
    const late = cluster.replica(3);
    await late.stop();
    const { clientUrl, etcdUrl } = await cluster.leader();
    const etcd = new Etcd3({ hosts: etcdUrl });
    onTestFinished(() => closeSoon(etcd));

    await phase('puts', () =>
      forEachKey(async (key) => {
        await bytesOf(`${clientUrl}/v1/kv/${key}`, { method: 'PUT', body: VALUE });
      }),
    );
    await phase('gets', () => readAll(clientUrl));
    await phase('one list', async () => {
      const headers = { accept: 'application/x-ndjson' };
      expect(await bytesOf(`${clientUrl}/v1/kv?prefix=data/`, { headers })).toBeGreaterThan(
        DATA_BYTES,
      );
    });
    await phase('ranges', async () => {
      // Fifty at once, of 4 MB each.
      const prefixes = Array.from({ length: 50 }, (_, at) => `data/${10 + (at % 30)}`);
      const read = async (prefix: string): Promise<void> => {
        const { kvs } = await etcd
          .getAll()
          .prefix(prefix)
          .limit(80)
          .options({ deadline: Date.now() + CATCH_UP_MS })
          .exec();
        expect(kvs.filter(({ value }) => value.equals(VALUE))).toHaveLength(80);
      };
      await Promise.all(prefixes.map(read));
      await expect(etcd.getAll().exec()).rejects.toThrow('read the range in pages');
    });
    await phase('backup', async () => {
      expect(await bytesOf(`${clientUrl}/v1/snapshot`)).toBeGreaterThan(DATA_BYTES);
    });
    await phase('catch-up', async () => {
      late.start();
      const hasAll = async () =>
        (await fetch(`${late.clientUrl}/v1/kv/data/${KEYS - 1}`, { method: 'HEAD' })).ok ||
        undefined;
      await late.becomeReady(CATCH_UP_MS);
      await waitFor(hasAll, { what: 'last key', limitMs: CATCH_UP_MS, everyMs: 200 });
      await readAll(late.clientUrl);
    });

    expect(late.wholeLog()).toContain('installing the snapshot');
    for (const replica of cluster.replicas) {
      expect((await statusOf(replica)).warnings.join()).not.toContain('memory limit');
      const limits = await fetch(`${replica.clientUrl}/v1/limits`);
      expect(await limits.json()).toMatchObject({ memoryBytes: LIMIT_BYTES });
    }
  },
);
