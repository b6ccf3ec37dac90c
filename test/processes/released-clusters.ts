/** Opens, upgrades and restores what the releases wrote. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { READY_LIMIT_MS } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { unpack } from '../released/archive.ts';
import {
  ADMIN_TOKEN,
  bearer,
  contentsOf,
  expectedOf,
  guardedContentsOf,
} from '../released/contents.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { replicasIn, start } from '../released/replicas.ts';
import { layOutCluster } from '../support/cluster.ts';
import { clockAheadFlag } from '../support/later-clock.ts';
import { LauncherProcess, makeFolder, runProgram } from './launcher.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';

export const WITH_ARCHIVE = ['ed42f289', '7c04b8f4', '9596f204', '587d6594', 'e43089eb'];
const MONTH_MS = 31 * 86_400_000;
const METRICS = readFileSync(`test/released/${LAST_RELEASE.commit}/metrics.txt`, 'utf8')
  .trim()
  .split('\n');

/** Waits until all three replicas have the same state, and returns the cluster's level. */
async function settledLevel(url: string, headers: Record<string, string> = {}): Promise<number> {
  const level = async (): Promise<number | undefined> => {
    const text = await (await fetch(`${url}/v1/cluster`, { headers })).text();
    const hashes = text.match(/"stateHash":"\w+"/g) ?? [];
    return hashes.length === 3 && new Set(hashes).size === 1 ? JSON.parse(text).level : undefined;
  };
  return waitFor(level, { what: 'one hash at all replicas', limitMs: READY_LIMIT_MS });
}

/** Only the last release waits for an operator. An older cluster has raised its level by itself. */
export async function finishUpgrade(release: string, url: string): Promise<void> {
  const headers = bearer(ADMIN_TOKEN);
  const isLast = release === LAST_RELEASE.commit;
  expect(await settledLevel(url, headers)).toBe(isLast ? LAST_RELEASE.level : NEWEST_LEVEL);
  if (!isLast) return;
  expect((await fetch(`${url}/v1/cluster/level`, { method: 'POST', headers })).status).toBe(200);
}

/** 0.8.0 stored only the name of an author. That is enough to tell it from a later token. */
async function expectTokenToldApart(url: string): Promise<void> {
  const admin = connect(url, { token: ADMIN_TOKEN });
  onTestFinished(() => admin.close());
  const author = async () => (await admin.kv.history('app/noted')).authors?.[0];
  const before = await author();
  expect(before).toEqual({ type: 'token', name: 'web', createdRevision: expect.any(Number) });
  await admin.auth.tokenDelete('web');
  await admin.auth.tokenAdd({ name: 'web', rules: [{ allow: 'read', keys: '' }] });
  expect(await author()).toEqual({ ...before, removed: true });
}

/** Restores the backup of a release as a cluster of one, at least a month after it was taken. */
export async function restored(
  release: string,
  environment: Readonly<Record<string, string>> = {},
  backup = `test/released/${release}/release.backup`,
) {
  const directory = makeFolder();
  const cluster = await layOutCluster({ directory, founders: 1, etcd: true });
  const config = join(directory, 'replica-1.json');
  const restore = ['dist/src/cli/main.js', 'restore', '--file', backup, '--config', config];
  expect(await runProgram(process.execPath, [clockAheadFlag(MONTH_MS), ...restore])).toMatchObject({
    status: 0,
  });
  const replica = cluster.replica(1);
  replica.environment = environment;
  await start(replica);
  return { cluster, replica };
}

/** Tests the data of each release, from a cluster that ended in this way. */
export function testReleasedData(end: 'closed' | 'killed'): void {
  testFirstRelease(end);
  testLaterReleases(end);
}

function testFirstRelease(end: string): void {
  describe('release 1af4307', () => {
    const RELEASE = '1af4307';
    const expected = expectedOf(RELEASE);
    /** The ports of the cluster that wrote the data, which its members still expect. */
    const URLS = [22_600, 22_610, 22_620].map((port) => `http://127.0.0.1:${port}`);

    it(`the data of a cluster that was ${end} opens, and is whole at the newest level`, async () => {
      const folder = makeFolder();
      unpack(`test/released/${RELEASE}/${end}.tar.br`, folder);
      await new LauncherProcess(folder).ready();
      expect(expected.items).toHaveLength(285);
      for (const url of URLS) expect(await contentsOf(url)).toEqual(expected);
      const history = await (await fetch(`${URLS[0]}/v1/history/count`)).json();
      expect(history).toMatchObject({ items: expect.arrayContaining([expect.anything()]) });
      expect(await settledLevel(`${URLS[0]}`)).toBe(NEWEST_LEVEL);
      const put = await fetch(`${URLS[1]}/v1/kv/new`, { method: 'PUT', body: 'x' });
      expect(put.status).toBe(201);
    });
  });
}

function testLaterReleases(end: string): void {
  describe.each([
    { release: '73bd81f6', keys: 271 },
    { release: 'fe121f92', keys: 218 },
    { release: 'ed42f289', keys: 221 },
    { release: '7c04b8f4', keys: 222 },
    { release: '9596f204', keys: 222 },
    { release: '587d6594', keys: 223 },
    { release: 'e43089eb', keys: 1428 },
  ])('release $release', ({ release, keys }) => {
    const expected = expectedOf(release);
    const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };
    const headers = bearer(ADMIN_TOKEN);
    const putAt = async ({ clientUrl }: ReplicaProcess): Promise<number> =>
      (await fetch(`${clientUrl}/v1/kv/new`, { method: 'PUT', body: 'x', headers })).status;

    it(`the data of a cluster that was ${end} opens, and is whole at the newest level`, async () => {
      const folder = makeFolder();
      unpack(`test/released/${release}/${end}.tar.br`, folder);
      const replicas = await startReplicas(folder, environment);
      expect(expected.items).toHaveLength(keys);
      for (const replica of replicas) {
        expect(await guardedContentsOf(release, replica)).toEqual(expected);
        const body = JSON.stringify({ key: 'AA==', range_end: 'AA==', count_only: true });
        const all = await fetch(`${replica.etcdUrl}/v3/kv/range`, {
          method: 'POST',
          body,
          headers: { Authorization: ADMIN_TOKEN },
        });
        expect(await all.json()).toMatchObject({ count: String(keys) });
      }
      await finishUpgrade(release, `${replicas[0]?.clientUrl}`);
      for (const replica of replicas)
        expect(await guardedContentsOf(release, replica)).toEqual(expected);
      if (release === '587d6594') await expectTokenToldApart(`${replicas[0]?.clientUrl}`);
      for (const replica of replicas) {
        expect(await putAt(replica)).toBe(replica.id === 1 ? 201 : 200);
        expect(await metricsOf(replica)).toEqual(expect.arrayContaining(METRICS));
      }
    });
  });
}

async function metricsOf({ clientUrl }: ReplicaProcess): Promise<readonly unknown[]> {
  const text = await (await fetch(`${clientUrl}/metrics`, { headers: bearer(ADMIN_TOKEN) })).text();
  return Array.from(text.matchAll(/^# TYPE (\w+)/gm), ([, name]) => name);
}

/** Starts the replicas of a release with access control. */
export async function startReplicas(
  folder: string,
  environment: Readonly<Record<string, string>>,
): Promise<readonly ReplicaProcess[]> {
  const replicas = replicasIn(folder, { firstPort: 22_700, hasEtcd: true, environment });
  for (const replica of replicas) onTestFinished(() => replica.kill());
  await Promise.all(replicas.map((replica) => start(replica)));
  return replicas;
}

export function unpackedArchive(release: string): string {
  const folder = makeFolder();
  unpack(`test/released/${release}/archive.tar.br`, folder);
  return join(folder, 'archive');
}
