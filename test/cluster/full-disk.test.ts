/**
 * Disks of a few MiB under load. Above the hard watermark, the cluster refuses writes that need
 * space if a quorum needs a full disk. It accepts deletes, and recovers by itself. A replica whose
 * disk has no byte left waits, while the others continue. When there is space, it returns as a
 * voter.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { caughtUp, layOutCluster, statusOf, withoutSlowness } from '../support/cluster.ts';
import { canMount, SmallDisk } from '../harness/torture/small-disk.ts';

const MIB = 1024 * 1024;
const LIMIT_MS = 60_000;
const SETTINGS = {
  limits: { diskSoftBytes: 112 * MIB, diskHardBytes: 96 * MIB, diskReserveBytes: 4 * MIB },
};
/**
 * Leaves enough space below the hard watermark for everything that is written between two checks of
 * the disk.
 */
const SMALL = 160 * MIB;
const LARGE = 512 * MIB;
/** Random, so that they cannot be compressed. */
const VALUE = randomBytes(256 * 1024);
const PROBLEM = z.looseObject({ code: z.string(), outcome: z.string() });

const mountMissing = !canMount();
if (mountMissing) console.error('SKIPPED: no tmpfs can be mounted, so no full disk was tested');

interface SmallCluster {
  readonly cluster: ReplicaCluster;
  readonly diskOf: (replica: ReplicaProcess) => SmallDisk;
}

/** Each replica has a disk of its own. */
async function startOnSmallDisks(bytes: number, more = {}): Promise<SmallCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'synod-small-'));
  const disks = new Map<number, SmallDisk>();
  // Registered first, so that it runs last, after the replicas have ended.
  onTestFinished(() => {
    for (const disk of disks.values()) disk.remove();
    rmSync(directory, { recursive: true, force: true });
  });
  const cluster = await layOutCluster({ directory, settings: { ...SETTINGS, ...more } });
  for (const { id, plan } of cluster.replicas) disks.set(id, new SmallDisk(plan.directory, bytes));
  await cluster.start();
  await cluster.leader();
  const diskOf = ({ id }: ReplicaProcess): SmallDisk => {
    const disk = disks.get(id);
    if (disk === undefined) throw new Error(`no disk for replica ${id}`);
    return disk;
  };
  return { cluster, diskOf };
}

function write(replica: ReplicaProcess, key: string, method: 'PUT' | 'DELETE'): Promise<Response> {
  const body = method === 'PUT' ? { body: VALUE } : {};
  return fetch(`${replica.clientUrl}/v1/kv/${key}`, { method, ...body });
}

/**
 * Puts new keys until one is refused because of the disk. Returns that answer and the number of
 * keys.
 */
async function putUntilRefused(replica: ReplicaProcess): Promise<[Response, number]> {
  let count = 0;
  const refused = await waitFor(
    async () => {
      const response = await write(replica, `load/${count}`, 'PUT');
      if (response.status === 507) return response;
      if (response.ok) count += 1;
      return undefined;
    },
    { what: 'refused put', limitMs: LIMIT_MS, everyMs: 0 },
  );
  return [refused, count];
}

/** Repeats a put until it succeeds. */
function putAnswered(replica: ReplicaProcess, key: string): Promise<true> {
  const ask = async (): Promise<true | undefined> =>
    (await write(replica, key, 'PUT')).ok || undefined;
  return waitFor(ask, { what: `put of ${key}`, limitMs: LIMIT_MS });
}

describe.skipIf(mountMissing)('small disks', () => {
  it('refuse writes with 507 when all are nearly full, accept reads and deletes, and recover', async () => {
    const { cluster, diskOf } = await startOnSmallDisks(SMALL);
    const [first] = cluster.replicas;
    if (first === undefined) throw new Error('no replica');
    const [refused, count] = await putUntilRefused(first);
    expect(refused.status).toBe(507);
    expect(PROBLEM.parse(await refused.json())).toMatchObject({
      code: 'disk_full',
      outcome: 'not_applied',
    });
    expect(count).toBeGreaterThan(10);
    for (const replica of cluster.replicas) {
      expect((await write(replica, 'other', 'PUT')).status).toBe(507);
      const value = await fetch(`${replica.clientUrl}/v1/kv/load/0`);
      expect(Buffer.from(await value.arrayBuffer()).equals(VALUE)).toBe(true);
    }
    expect((await write(first, 'load/1', 'DELETE')).status).toBe(200);
    const said = await Promise.all(cluster.replicas.map(statusOf));
    const full = said.filter(({ warnings }) => warnings.some((text) => text.includes('hard')));
    expect(full.length).toBeGreaterThanOrEqual(2);
    expect(said.every(({ ready }) => ready)).toBe(true);
    for (const replica of cluster.replicas) diskOf(replica).resize(LARGE);
    await putAnswered(first, 'after');
    await waitFor(
      async () => withoutSlowness((await statusOf(first)).warnings).length === 0 || undefined,
      {
        what: 'end of the warning',
        limitMs: LIMIT_MS,
      },
    );
    await caughtUp(cluster);
  });

  it('accept writes again when keys are deleted, and keep all other keys', async () => {
    // The 64 MiB of log that stay by default would keep these disks full by themselves.
    const limits = { ...SETTINGS.limits, logBytes: 4 * MIB, logChainBytes: 4 * MIB };
    const { cluster } = await startOnSmallDisks(SMALL, { limits, timing: { historyMs: 1_000 } });
    const [first] = cluster.replicas;
    if (first === undefined) throw new Error('no replica');
    const [, count] = await putUntilRefused(first);
    // Every segment keeps some of its keys, so only cleaning can free it.
    const kept = Array.from({ length: count }, (_, at) => at).filter((at) => at % 4 === 0);
    for (let at = 0; at < count; at += 1) {
      const status = kept.includes(at) ? 200 : (await write(first, `load/${at}`, 'DELETE')).status;
      expect(status).toBe(200);
    }
    for (let at = 0; at < count / 4; at += 1) await putAnswered(first, `after/${at}`);
    await caughtUp(cluster);
    for (const { clientUrl } of cluster.replicas) {
      for (const at of kept) {
        const value = await fetch(`${clientUrl}/v1/kv/load/${at}?consistency=local`);
        expect(Buffer.from(await value.arrayBuffer()).equals(VALUE)).toBe(true);
      }
    }
  });

  it('let replicas start with no byte free, and free the space of deleted keys', async () => {
    const limits = { diskSoftBytes: LARGE, diskHardBytes: 32 * MIB };
    const { cluster, diskOf } = await startOnSmallDisks(SMALL, { limits });
    const leader = await cluster.leader();
    const [, count] = await putUntilRefused(leader);
    await caughtUp(cluster);
    await Promise.all(cluster.replicas.map((replica) => replica.kill()));
    for (const replica of cluster.replicas) await diskOf(replica).fill(LIMIT_MS);
    await cluster.start();
    await cluster.leader();
    for (let at = 0; at < count; at += 1) {
      if (at % 4 === 0) continue;
      expect((await write(leader, `load/${at}`, 'DELETE')).status).toBe(200);
    }
    await putAnswered(leader, 'after');
    await caughtUp(cluster);
  });

  it('stop only the replica that has no byte left, which returns as a voter', async () => {
    const { cluster, diskOf } = await startOnSmallDisks(LARGE);
    const leader = await cluster.leader();
    const [other] = await cluster.followers();
    if (other === undefined) throw new Error('no follower');
    await putAnswered(other, 'before');
    await diskOf(leader).fill(LIMIT_MS);
    const { child } = leader;
    let count = 0;
    await waitFor(
      async () => {
        if (await putAnswered(other, `load/${count}`)) count += 1;
        return leader.wholeLog().includes('awaiting_disk_space') || undefined;
      },
      { what: 'wait of the replica with the full disk', limitMs: LIMIT_MS, everyMs: 0 },
    );
    expect(leader.logTail()).toContain('the disk is full');
    await putAnswered(other, 'without');
    diskOf(leader).resize(LARGE);
    await cluster.ready();
    await caughtUp(cluster);
    expect(child.isRunning()).toBe(true);
    expect(leader.wholeLog()).not.toContain('suspect');
    const { members } = await statusOf(other);
    expect(members.map(({ role }) => role)).toEqual(['voter', 'voter', 'voter']);
    for (let at = 0; at < count; at += 1) {
      const value = await fetch(`${leader.clientUrl}/v1/kv/load/${at}`);
      expect(Buffer.from(await value.arrayBuffer()).equals(VALUE)).toBe(true);
    }
  });
});
