/**
 * An operator's way out of a full disk and of full memory, with only the commands of the manual and
 * the default history. Each cycle keeps some keys, which are mixed with the deleted ones.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { canMount, SmallDisk } from '../harness/torture/small-disk.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { caughtUp, layOutCluster, statusOf } from '../support/cluster.ts';

const MIB = 1024 * 1024;
const VOLUME_BYTES = 256 * MIB;
const LIMITS = {
  diskSoftBytes: 80 * MIB,
  diskHardBytes: 64 * MIB,
  diskReserveBytes: 4 * MIB,
  logChainBytes: 32 * MIB,
  memoryBytes: 64 * MIB,
};
/** Far below `timing.historyMs`: the history has to give way. */
const RECOVERY_MS = 60_000;
const KEPT_EVERY = 10;

/** What one `synod import` writes. */
const LOADS = [
  { resource: 'disk', keys: 160, keyParts: 1, valueBytes: 48 * 1024 },
  { resource: 'memory', keys: 4000, keyParts: 4, valueBytes: 8 },
] as const;

const mountMissing = !canMount();
if (mountMissing) console.error('SKIPPED: no tmpfs can be mounted, so nothing was filled');

async function startOnSmallVolumes(): Promise<ReplicaCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'synod-running-out-'));
  const disks: SmallDisk[] = [];
  // Registered first, so that it runs after the replicas have ended.
  onTestFinished(() => {
    for (const disk of disks) disk.remove();
    rmSync(directory, { recursive: true, force: true });
  });
  const cluster = await layOutCluster({ directory, settings: { limits: LIMITS } });
  for (const { plan } of cluster.replicas) disks.push(new SmallDisk(plan.directory, VOLUME_BYTES));
  await cluster.start();
  await cluster.leader();
  return cluster;
}

/** Imports until the cluster refuses. Returns the refusal, and the acknowledged items of `kept/`. */
async function fill(synod: SynodCommand, { keyParts, keys, valueBytes }: (typeof LOADS)[number]) {
  const kept = [];
  for (;;) {
    const items = Array.from({ length: keys }, (_, at) => {
      const parts = Array.from({ length: keyParts }, () => randomUUID());
      const key = [at % KEPT_EVERY === 0 ? 'kept' : 'junk', ...parts].join('/');
      return { key, value: randomBytes((valueBytes * 3) / 4).toString('base64') };
    });
    const input = items.map((item) => JSON.stringify(item)).join('\n');
    const { status, stderr } = await synod.run(['import', '-'], { input });
    if (status !== 0) return { kept, refusal: stderr };
    kept.push(...items.filter(({ key }) => key.startsWith('kept/')));
  }
}

it.skipIf(mountMissing)(
  'fills, refuses, deletes and resumes: three times for the disk, three times for memory',
  { timeout: 900_000 },
  async () => {
    const cluster = await startOnSmallVolumes();
    const synod = new SynodCommand(cluster.replicas.map(({ clientUrl }) => clientUrl));
    const allKept = [];
    for (const load of LOADS) {
      const { resource } = load;
      let firstCount: number | undefined;
      for (const cycle of [1, 2, 3]) {
        const name = `${resource}, cycle ${cycle}`;
        const { kept, refusal } = await fill(synod, load);
        allKept.push(...kept);
        expect(refusal).toContain(resource);
        const health = await synod.run(['health']);
        expect(health.status).not.toBe(0);
        expect(health.stdout).toContain(resource);
        const count = Number(await synod.output('ls', 'junk/', '--count'));
        firstCount ??= count;
        expect(count, `${name}: the room has come back`).toBeGreaterThan(firstCount / 2);

        const deleted = await synod.output('del', '--prefix', 'junk/', '--yes');
        expect(deleted).toContain(`${count.toLocaleString('en')} deleted`);
        for (const command of [['put', name, 'resumed'], ['health']]) {
          const succeeds = async () => (await synod.run(command)).status === 0 || undefined;
          const what = `success of synod ${command[0]} (${name})`;
          await waitFor(succeeds, { what, limitMs: RECOVERY_MS, everyMs: 1000 });
        }
      }
    }
    await caughtUp(cluster);
    for (const replica of cluster.replicas) {
      expect((await statusOf(replica)).ready).toBe(true);
      const exported = await new SynodCommand([replica.clientUrl]).output('export', 'kept/');
      const items = exported
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
      const values = new Map(items.map(({ key, value }) => [key, value]));
      const lost = allKept.filter(({ key, value }) => values.get(key) !== value);
      expect(lost.map(({ key }) => key)).toEqual([]);
    }
  },
);
