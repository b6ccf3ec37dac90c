/**
 * A cluster is upgraded from each release to this version, one replica at a time and under load.
 * It is downgraded and upgraded again. Then an operator finishes the upgrade under load, which makes it
 * permanent.
 */
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { statusOf } from '../support/cluster.ts';
import { buildRelease, type ReleasedBuild, whyNoRelease } from '../support/released-build.ts';
import {
  beginUpgrade,
  change,
  expectAllKept,
  hasMoved,
  install,
  underLoad,
} from '../support/upgrade.ts';

const RELEASES = [
  { commit: '1af4307', version: '0.1.0', level: 1, rangeDeletion: { code: 'level_too_low' } },
  { commit: '73bd81f6', version: '0.3.0', level: 3, rangeDeletion: { deleted: 0 } },
  { commit: 'fe121f92', version: '0.4.0', level: 4, rangeDeletion: { deleted: 0 } },
  { commit: 'ed42f289', version: '0.5.0', level: 5, rangeDeletion: { deleted: 0 } },
];
const TODAY = resolve('.');
const LIMIT_MS = 60_000;
const UNFINISHED = 'the upgrade is unfinished';

function buildOf(commit: string, skip: (reason: string) => never): ReleasedBuild {
  const reason = whyNoRelease(commit);
  return reason === undefined ? buildRelease(commit) : skip(reason);
}

async function raiseLevel({ clientUrl }: ReplicaProcess, query = '') {
  const answer = await fetch(`${clientUrl}/v1/cluster/level${query}`, { method: 'POST' });
  return { status: answer.status, text: await answer.text() };
}

/** A command of level 3, which release 1af4307 could not decode. */
async function deleteRange({ clientUrl }: ReplicaProcess) {
  const answer = await fetch(`${clientUrl}/v1/kv?start=none/a&end=none/b`, { method: 'DELETE' });
  return answer.json();
}

async function warningsOf(replica: ReplicaProcess): Promise<string> {
  return (await statusOf(replica)).warnings.join('\n');
}

it.for(RELEASES)(
  'version $version can be upgraded, and back until the end',
  async (release, { skip }) => {
    const built = buildOf(release.commit, skip);
    const old = built.folder;
    const upgrade = await beginUpgrade(built);
    const { cluster } = upgrade;
    for (const build of [TODAY, old]) {
      const order = [...(await cluster.followers()), await cluster.leader()];
      for (const replica of order) await change(upgrade, build, replica);
    }

    const [first, second, third] = cluster.replicas;
    if (first === undefined || second === undefined || third === undefined) throw new Error('none');
    for (const replica of [first, second]) await change(upgrade, TODAY, replica);
    expect(await warningsOf(first)).toContain(UNFINISHED);
    expect(await deleteRange(first)).toMatchObject(release.rangeDeletion);
    for (const query of ['?dryRun', '']) {
      expect(await raiseLevel(first, query)).toMatchObject({
        status: 409,
        text: expect.stringContaining(`replica 3 runs version ${release.version}`),
      });
    }
    await change(upgrade, TODAY, third);
    const migrates = release.level < 4;
    const needs = (migrates ? expect : expect.not).stringMatching(
      /needs about \d+ MiB of disk space and \d+ MiB of memory/,
    );
    expect(await raiseLevel(first, '?dryRun')).toEqual({ status: 200, text: needs });
    expect(await warningsOf(first)).toContain(UNFINISHED);
    expect([await warningsOf(first), first.wholeLog()]).toEqual([needs, needs]);
    expect(await statusOf(first)).toMatchObject({ level: release.level });
    await underLoad(upgrade, async (load) => {
      expect(await raiseLevel(second)).toMatchObject({ status: 200 });
      if (migrates) for (const replica of cluster.replicas) await hasMoved(replica);
      await load.progress(100);
    });
    for (const replica of cluster.replicas) {
      const isFinished = async () => !(await warningsOf(replica)).includes(UNFINISHED) || undefined;
      await waitFor(isFinished, { what: 'the end of the upgrade', limitMs: LIMIT_MS });
      expect(await statusOf(replica)).toMatchObject({ level: 6 });
    }
    expect(await deleteRange(first)).toMatchObject({ deleted: 0 });

    expect(await third.stop()).toBe(0);
    install(upgrade, old, third);
    third.start();
    expect(await third.child.ended).toBe(1);
    expect(third.logTail()).toMatch(/has format version 10, and this server reads/);
    install(upgrade, TODAY, third);
    third.start();
    await cluster.ready();
    await change(upgrade, TODAY, first);
    await expectAllKept(upgrade);
  },
);
