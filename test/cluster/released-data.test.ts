/** The slower cases of test/processes/released-data.test.ts. */
import { copyFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { READY_LIMIT_MS } from '../harness/processes/replica-cluster.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { unpack } from '../released/archive.ts';
import { ADMIN_TOKEN, expectedOf, guardedContentsOf } from '../released/contents.ts';
import { replicasIn, start } from '../released/replicas.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { Shim } from '../../src/dev/shim/shim.ts';
import { missing } from '../../src/runtime/assert.ts';
import { canMount, SmallDisk } from '../harness/torture/small-disk.ts';
import { eventually } from '../support/until.ts';
import { layOutCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { makeFolder } from '../processes/launcher.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import {
  finishUpgrade,
  startReplicas,
  testReleasedData,
  unpackedArchive,
  WITH_ARCHIVE,
} from '../processes/released-clusters.ts';

const DISK_BYTES = 512 * 1024 * 1024;

/** Leaves out the times to live, which change. */
async function exported(synod: SynodCommand, ...flags: string[]): Promise<string> {
  return (await synod.output('export', ...flags)).replaceAll(/,"ttl":"\w+"/g, '');
}

testReleasedData('closed');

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

describe.each(WITH_ARCHIVE)('the archive of release %s', (release) => {
  const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };

  it('gives growing numbers in any order of restores, as do the backups in one folder', async () => {
    const [folder, archive, single] = [makeFolder(), unpackedArchive(release), temporaryFolder()];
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
    const [folder, archive] = [makeFolder(), unpackedArchive(release)];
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
});
