/**
 * Root fills a real ext4, with the blocks that are reserved for it. The replica's own reserves are
 * then of no use to it. It waits in the same process, raises the alert, and loses nothing.
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { asNobody, canMountExt4, Ext4Disk } from '../harness/torture/ext4-disk.ts';
import { hasPrometheus, Prometheus } from '../support/prometheus-server.ts';
import { eventually } from '../support/until.ts';

const MIB = 1024 * 1024;
const ADMIN = randomBytes(32).toString('hex');
const PATIENT = { timeout: 60_000, interval: 100 };
const LIMITS = { diskSoftBytes: 48 * MIB, diskHardBytes: 32 * MIB, diskReserveBytes: 4 * MIB };

const isPossible = canMountExt4 && hasPrometheus;
if (!isPossible) console.error('SKIPPED: a filled ext4 needs root, a loop device and prometheus');

let folder: string;
let cluster: ReplicaCluster;
let disk: Ext4Disk;
let prometheus: Prometheus;
let scraper: string;
const acknowledged = new Map<string, string>();

function ask(path: string, token = ADMIN, init: RequestInit = {}): Promise<Response> {
  const headers = token === '' ? {} : { Authorization: `Bearer ${token}` };
  return fetch(cluster.replica(1).clientUrl + path, { headers, ...init });
}

const readiness = () =>
  ask('/readyz?verbose').then(
    (response) => response.text(),
    () => 'no response',
  );

const firing = async () =>
  (await prometheus.alerts()).flatMap(({ labels, state }) =>
    state === 'firing' ? labels['alertname'] : [],
  );

/** Whether the write was acknowledged. */
async function put(): Promise<boolean> {
  const [key, body] = [`k${acknowledged.size}`, randomBytes(20_000).toString('hex')];
  const response = await ask(`/v1/kv/${key}`, ADMIN, { method: 'PUT', body }).catch(() => {});
  if (response?.ok === true) acknowledged.set(key, body);
  return response?.ok === true;
}

/** Once a replica knows of the full disk it refuses puts, but a delete still has to be logged. */
async function readinessAfterWrites(): Promise<string> {
  await put();
  await ask(`/v1/kv/${'x'.repeat(1000)}`, ADMIN, { method: 'DELETE' }).catch(() => {});
  return readiness();
}

async function expectWaitAndRecovery(): Promise<void> {
  const { child } = cluster.replica(1);
  await expect.poll(readiness, PATIENT).toMatch(/awaiting_disk_space.*disk_full/);
  await expect.poll(firing, PATIENT).toContain('SynodDiskFull');
  expect(await firing()).not.toContain('SynodReplicaDown');
  expect((await ask('/livez', '')).status).toBe(200);
  expect((await ask('/metrics', '')).status).toBe(401);
  const told = (await (await ask('/metrics', scraper)).text()).match(/^synod.*|^process.*/gm);
  expect(told).toEqual(['synod_ready 0', 'synod_warning{code="disk_full"} 1']);
  expect(await (await ask('/v1/kv/k0')).json()).toMatchObject({ code: 'not_ready' });
  expect((await ask('/v1/cluster')).status).toBe(200);

  disk.empty();
  await expect.poll(put, PATIENT).toBe(true);
  for (const [key, value] of acknowledged)
    expect(await (await ask(`/v1/kv/${key}`)).text()).toBe(value);
  await expect.poll(firing, PATIENT).not.toContain('SynodDiskFull');
  expect(child.isRunning()).toBe(true);
}

describe.skipIf(!isPossible)('a replica on an ext4 that root fills', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'synod-ext4-'));
    chmodSync(folder, 0o755);
    const adminTokenFile = join(folder, 'admin.token');
    writeFileSync(adminTokenFile, ADMIN, { mode: 0o600 });
    cluster = await ReplicaCluster.create({
      replicas: 1,
      directory: folder,
      settings: { adminTokenFile, limits: LIMITS },
      wrap: (_, command) => asNobody(command),
    });
    const replica = cluster.replica(1);
    disk = new Ext4Disk(replica.plan.directory);
    replica.start();
    const admin = connect(replica.clientUrl, { token: ADMIN, timeoutMs: PATIENT.timeout });
    await eventually(put, 'a first write', PATIENT.timeout);
    const rules = [{ allow: 'read', cluster: true }] as const;
    ({ token: scraper } = await admin.auth.tokenAdd({ name: 'prometheus', rules }));
    await admin.close();
    prometheus = await Prometheus.start(folder, [replica.clientUrl], scraper);
  });
  afterAll(async () => {
    await Promise.all([prometheus.close(), cluster.close()]);
    disk.remove();
    rmSync(folder, { recursive: true, force: true });
  });
  beforeEach(async () => {
    onTestFailed(() => console.error(cluster.logTails()));
    for (let count = 0; count < 10; count += 1) await eventually(put, 'a write');
  });

  it('waits if that happens while it runs', async () => {
    disk.fillBlocks();
    expect(disk.free.blocks).toBe(0);
    await expect.poll(readinessAfterWrites, PATIENT).toContain('awaiting_disk_space');
    await expectWaitAndRecovery();
  });

  it('waits at a start', async () => {
    await cluster.kill();
    disk.fillBlocks();
    cluster.replica(1).start();
    await expectWaitAndRecovery();
  });

  it('warns when no inode is left, and waits at a start', async () => {
    disk.fillInodes();
    expect(disk.free.blocks).toBeGreaterThan(20_000);
    await expect.poll(firing, PATIENT).toContain('SynodDiskFull');
    await cluster.kill();
    for (const name of ['reserve', 'start-reserve'])
      rmSync(join(cluster.replica(1).plan.directory, name), { force: true });
    disk.fillInodes();
    cluster.replica(1).start();
    await expectWaitAndRecovery();
  });
});
