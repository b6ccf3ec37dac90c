/**
 * A cluster is upgraded from the last release to this version, one replica at a time and while it
 * is in use. All replicas go back, and are upgraded again. Then an operator finishes the upgrade,
 * which makes it permanent.
 */
import { expect, it } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { statusOf } from '../support/cluster.ts';
import { type ReleasedBuild, whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { install } from '../support/upgrade.ts';
import { followInto } from './archive.ts';
import { callerOf } from './caller.ts';
import { LIMIT_MS, manifestOf, openSite, type Site, TODAY } from './site.ts';
import { OPERATIONS, Usage } from './usage.ts';

const UNFINISHED = 'the upgrade is unfinished';

it.for([LAST_RELEASE])('version $version can be upgraded, and back', async (release, { skip }) => {
  const reason = whyNoRelease(release.commit);
  if (reason !== undefined) skip(reason);
  const site = await openSite(release);
  const { cluster, old } = site;
  const usage = new Usage(site);
  await usage.begin();
  const archive = temporaryFolder();
  const endOldBackup = followInto(archive, site, old);

  async function change(replica: ReplicaProcess, build: ReleasedBuild): Promise<void> {
    await usage.during(replica, async (load) => {
      expect(await replica.stop()).toBe(0);
      install(site, build.folder, replica);
      await load.progress(OPERATIONS);
      replica.start();
    });
    const { members } = await statusOf(replica);
    expect(members.find(({ id }) => id === replica.id)?.version).toBe(manifestOf(build).version);
  }

  for (const build of [TODAY, old]) {
    const leader = await cluster.leader();
    for (const replica of cluster.replicas) if (replica !== leader) await change(replica, build);
    await change(leader, build);
  }
  for (const replica of cluster.replicas) {
    if (replica.id === 3) await expectTooEarly(site);
    await change(replica, TODAY);
  }

  await endOldBackup();
  const endBackup = followInto(archive, site, TODAY);
  await expectDryRun(site);
  await usage.during(cluster.replica(2), () => finish(site));
  const last = cluster.replica(3);
  await usage.during(last, () => expectNoWayBack(site, last));
  for (const replica of cluster.replicas) expect(await usage.lossesAt(replica)).toEqual([]);
  await endBackup();
});

async function warningsOf(replica: ReplicaProcess): Promise<string> {
  return (await statusOf(replica)).warnings.join('\n');
}

async function expectTooEarly(site: Site): Promise<void> {
  const replica = site.cluster.replica(1);
  expect(await warningsOf(replica)).toContain(UNFINISHED);
  for (const query of ['?dryRun', '']) {
    const { detail } = await callerOf(site, replica)(
      `POST cluster/level${query}`,
      '409 membership_refused',
    );
    expect(detail).toContain(`replica 3 runs version ${site.release.version}`);
  }
}

async function expectDryRun(site: Site): Promise<void> {
  const [replica, { level }] = [site.cluster.replica(1), site.release];
  await callerOf(site, replica)('POST cluster/level?dryRun', 200);
  expect(await warningsOf(replica)).toContain(UNFINISHED);
  expect(await statusOf(replica)).toMatchObject({ level });
}

async function finish(site: Site): Promise<void> {
  await callerOf(site, site.cluster.replica(2))('POST cluster/level', 200);
  for (const replica of site.cluster.replicas) {
    await until(async () => !(await warningsOf(replica)).includes(UNFINISHED), LIMIT_MS);
    expect(await statusOf(replica)).toMatchObject({ level: NEWEST_LEVEL });
  }
}

async function expectNoWayBack(site: Site, replica: ReplicaProcess): Promise<void> {
  expect(await replica.stop()).toBe(0);
  install(site, site.old.folder, replica);
  replica.start();
  // A release kills itself if its exit is slow.
  expect(await replica.child.ended).toBeOneOf([1, 'SIGKILL']);
  expect(replica.logTail()).toMatch(/has format version \d+, and this server reads/);
  install(site, TODAY.folder, replica);
  replica.start();
}
