/** Data directories and backups of the releases can still be opened, and are complete. */
import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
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
  expectedAfterRestore,
  expectedOf,
  guardedContentsOf,
} from '../released/contents.ts';
import { LAST_RELEASE, RELEASES } from '../released/releases.ts';
import { replicasIn, start } from '../released/replicas.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { Shim } from '../../src/dev/shim/shim.ts';
import { missing } from '../../src/runtime/assert.ts';
import { canMount, SmallDisk } from '../harness/torture/small-disk.ts';
import { eventually } from '../support/until.ts';
import { layOutCluster } from '../support/cluster.ts';
import { clockAheadFlag } from '../support/later-clock.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { LauncherProcess, makeFolder, runProgram } from './launcher.ts';
import { SynodCommand } from './synod-command.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';

const DISK_BYTES = 512 * 1024 * 1024;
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
async function finishUpgrade(release: string, url: string): Promise<void> {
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
async function restored(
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

/** Leaves out the times to live, which change. */
async function exported(synod: SynodCommand, ...flags: string[]): Promise<string> {
  return (await synod.output('export', ...flags)).replaceAll(/,"ttl":"\w+"/g, '');
}

describe('release 1af4307', () => {
  const RELEASE = '1af4307';
  const expected = expectedOf(RELEASE);
  /** The ports of the cluster that wrote the data, which its members still expect. */
  const URLS = [22_600, 22_610, 22_620].map((port) => `http://127.0.0.1:${port}`);

  it.each(['closed', 'killed'])(
    'the data of a cluster that was %s opens, and is whole at the newest level',
    async (end) => {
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
    },
  );
});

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

  it.each(['closed', 'killed'])(
    'the data of a cluster that was %s opens, and is whole at the newest level',
    async (end) => {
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
    },
  );
});

it.runIf(canMount() && (await shimMissing()) === undefined)(
  'a conversion waits if something else fills the disk meanwhile, and loses nothing',
  async () => {
    const [release, folder] = ['73bd81f6', makeFolder()];
    const disk = new SmallDisk(join(folder, 'replica-1'), DISK_BYTES);
    const shim = new Shim(join(folder, 'shim'), disk.path);
    onTestFinished(() => {
      shim.close();
      disk.remove();
    });
    unpack(`test/released/${release}/killed.tar.br`, folder);
    const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };
    const replicas = replicasIn(folder, { firstPort: 22_700, hasEtcd: true, environment });
    const [first = missing('a replica')] = replicas;
    first.environment = { ...environment, ...shim.environment() };
    const copy = shim.add({ on: ['write'], path: 'segments', action: { type: 'hang' } });
    for (const replica of replicas) {
      onTestFinished(() => replica.kill());
      replica.start();
    }
    await eventually(() => copy.applied() > 0, 'the copy');
    await disk.fill(READY_LIMIT_MS);
    copy.remove();
    await eventually(() => /converting[^]*awaiting_disk_space/.test(first.wholeLog()), 'a wait');
    const { child } = first;
    disk.resize(DISK_BYTES);
    await Promise.all(replicas.map((replica) => start(replica)));
    expect(await guardedContentsOf(release, first)).toEqual(expectedOf(release));
    expect(child.isRunning()).toBe(true);
  },
);

describe.each(['ed42f289', '7c04b8f4', '9596f204', '587d6594', 'e43089eb'])(
  'the archive of release %s',
  (release) => {
    const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };

    function unpacked(): string {
      const folder = makeFolder();
      unpack(`test/released/${release}/archive.tar.br`, folder);
      return join(folder, 'archive');
    }

    it('can be restored', async () => {
      const { replica } = await restored(release, environment, unpacked());
      expect(await guardedContentsOf(release, replica)).toEqual(expectedAfterRestore(release));
    });

    it('gives growing numbers in any order of restores, as do the backups in one folder', async () => {
      const [folder, archive, single] = [makeFolder(), unpacked(), temporaryFolder()];
      unpack(`test/released/${release}/closed.tar.br`, folder);
      const urls = (await startReplicas(folder, environment)).map(({ clientUrl }) => clientUrl);
      const tokenFile = join(folder, 'token');
      writeFileSync(tokenFile, ADMIN_TOKEN, { mode: 0o600 });
      const synod = new SynodCommand(urls, { SYNOD_TOKEN_FILE: tokenFile });
      await finishUpgrade(release, `${urls[0]}`);
      const follower = synod.start([
        'backup',
        '--follow',
        archive,
        '--every',
        '1s',
        '--retain',
        '36500d',
      ]);
      await follower.printed('new base');
      follower.signal('SIGTERM');
      await follower.ended;
      const old = join(single, 'synod-20200101T000000Z.backup');
      copyFileSync(`test/released/${release}/release.backup`, old);
      await synod.output('backup', single);
      const bases = readdirSync(archive, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.includes('/bases/'))
        .toSorted();
      const [, early = ''] = /-r(\d+)/.exec(bases[0] ?? '') ?? [];
      const newest = join(archive, bases.at(-1) ?? '');
      const { configFile } = (await layOutCluster({ replicas: 1 })).replica(1).plan;
      let last = 0;
      for (const source of [[archive, '--to', early], [archive], [newest], [old], [single]]) {
        const into = ['--config', configFile, '--data-dir', makeFolder()];
        const said = await synod.output('restore', ...source, ...into);
        const [, revision = ''] = /revisions start above (\d+)/.exec(said) ?? [];
        expect(revision).toHaveLength(['587d6594', 'e43089eb'].includes(release) ? 14 : 15);
        expect(Number(revision)).toBeGreaterThan(last);
        last = Number(revision);
      }
    });

    it('continues through the upgrade', async () => {
      const [folder, archive] = [makeFolder(), unpacked()];
      unpack(`test/released/${release}/closed.tar.br`, folder);
      const urls = (await startReplicas(folder, environment)).map(({ clientUrl }) => clientUrl);
      const tokenFile = join(folder, 'token');
      writeFileSync(tokenFile, ADMIN_TOKEN, { mode: 0o600 });
      const synod = new SynodCommand(urls, { SYNOD_TOKEN_FILE: tokenFile });
      const files = () => readdirSync(archive, { recursive: true, encoding: 'utf8' });
      const logFiles = () => files().filter((name) => name.endsWith('.log')).length;
      const released = logFiles();
      const follower = synod.start(['backup', '--follow', archive]);
      await synod.output('put', 'before', '1');
      await waitFor(() => logFiles() > released || undefined, {
        what: 'a new log file',
        limitMs: READY_LIMIT_MS,
      });
      await finishUpgrade(release, `${urls[0]}`);
      await synod.output('put', 'after', '1');
      follower.signal('SIGTERM');
      expect(await follower.ended).toMatchObject({ status: 0 });
      // Without newer bases, the replay needs the log files of both versions.
      const bases = files().filter((name) => name.includes('/bases/'));
      for (const name of bases.toSorted().slice(1)) rmSync(join(archive, name));
      expect(await exported(synod, '--from', archive)).toBe(await exported(synod));
    });
  },
);

it.each(RELEASES)(
  'a backup of $commit is restored whole, and a second restore gives out no number twice',
  async ({ commit, level }) => {
    const isGuarded = level > 1;
    const environment = isGuarded ? { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN } : {};
    const { replica } = await restored(commit, environment);
    expect(
      await (isGuarded ? guardedContentsOf(commit, replica) : contentsOf(replica.clientUrl)),
    ).toEqual(isGuarded ? expectedAfterRestore(commit) : expectedOf(commit));
    const first = await newNumbersOf(replica);
    expect(Math.min(...first)).toBeGreaterThan(1_000_000_000);
    const second = await newNumbersOf((await restored(commit, environment)).replica);
    expect(Math.min(...second)).toBeGreaterThan(Math.max(...first));
  },
);

/** A lease id from each port, a fence and a revision. Ends the replica. */
async function newNumbersOf(replica: ReplicaProcess): Promise<readonly number[]> {
  const { clientUrl, etcdUrl } = replica;
  const headers = { ...bearer(ADMIN_TOKEN), 'Content-Type': 'application/json' };
  const numbers: number[] = [];
  for (const [url, body, field] of [
    [`${clientUrl}/v1/leases`, '{"ttl":"1m"}', 'id'],
    [`${etcdUrl}/v3/lease/grant`, '{"TTL":60}', 'ID'],
    [`${clientUrl}/v1/locks/new`, '{"ttl":"1m"}', 'fence'],
    [`${clientUrl}/v1/txn`, '{"then":[{"op":"put","key":"new","value":"x"}]}', 'revision'],
  ] as const) {
    const answer = JSON.parse(await (await fetch(url, { method: 'POST', headers, body })).text());
    expect(answer).toHaveProperty(field);
    numbers.push(Number(answer[field]));
  }
  await replica.kill();
  return numbers;
}

async function metricsOf({ clientUrl }: ReplicaProcess): Promise<readonly unknown[]> {
  const text = await (await fetch(`${clientUrl}/metrics`, { headers: bearer(ADMIN_TOKEN) })).text();
  return Array.from(text.matchAll(/^# TYPE (\w+)/gm), ([, name]) => name);
}

/** Starts the replicas of a release with access control. */
async function startReplicas(
  folder: string,
  environment: Readonly<Record<string, string>>,
): Promise<readonly ReplicaProcess[]> {
  const replicas = replicasIn(folder, { firstPort: 22_700, hasEtcd: true, environment });
  for (const replica of replicas) onTestFinished(() => replica.kill());
  await Promise.all(replicas.map((replica) => start(replica)));
  return replicas;
}
