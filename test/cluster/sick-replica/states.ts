/** The ways in which replica 1 of three cannot serve. */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Client } from '../../../src/client/client.ts';
import type { ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import type { Shim } from '../../../src/dev/shim/shim.ts';
import { LINES_PER_PERIOD, PERIOD_MS } from '../../../src/monitoring/metrics/bounded-log.ts';
import type { ReplicaCluster } from '../../harness/processes/replica-cluster.ts';
import { caughtUp, statusOf } from '../../support/cluster.ts';
import { isUnderWay, printed, SMALL, untilStatus } from '../../support/outdated-replica.ts';

export interface Scene {
  readonly cluster: ReplicaCluster;
  readonly sick: ReplicaProcess;
  /** A client of the other two replicas. */
  readonly majority: Client;
  readonly disk: Shim;
}

export interface State {
  readonly name: string;
  readonly limits?: object;
  readonly needsShim?: true;
  readonly isMember?: false;
  /** The error of gRPC calls that reach the replica. etcd.test.ts shows that etcd has it too. */
  readonly failsOnEtcdToo?: string;
  /** What `synod health` says about the replica, when it asks another one. */
  readonly verdict?: RegExp;
  /** Runs before the clients connect. By default the replica becomes leader, which they prefer. */
  prepare?(scene: Scene): Promise<unknown>;
  enter(scene: Scene): unknown;
  /** Checks what the replica says about itself. */
  check?(scene: Scene): Promise<unknown>;
}

export const NO_LEADER = 'etcdserver: no leader';
const SILENT = /does not answer its peers/;
/** With the keys of `fill`, a snapshot takes longer than a test. */
const SLOW_SNAPSHOTS = { snapshotChunkBytes: 2_048, snapshotBytesPerSecond: 2_048 };

const SNAPSHOT = {
  limits: { ...SMALL, ...SLOW_SNAPSHOTS },
  verdict: /is not ready: .*fetching a snapshot/,
  async check({ sick }: Scene) {
    const { appliedUpTo, members } = await statusOf(sick);
    expect(members[0]?.lag).toBeGreaterThan((members[1]?.floor ?? Infinity) - appliedUpTo);
    // On a busy machine, earlier slow requests use up the lines that are logged in one period.
    const logged = sick.wholeLog().match(/slow request:/g) ?? [];
    if (logged.length >= LINES_PER_PERIOD) await sleep(PERIOD_MS);
    expect((await fetch(`${sick.clientUrl}/v1/kv/flag?timeout=1s`)).status).toBe(503);
    await printed(sick, '"cause":"catchUp"');
  },
};

const HUNG_DISK = {
  needsShim: true,
  verdict: /is not ready: the disk has not answered/,
  async enter({ disk, majority }: Scene) {
    disk.add({ on: ['sync'], action: { type: 'hang' } });
    await majority.put('touches', 'the disk');
  },
} as const;

export const STATES: readonly State[] = [
  {
    name: 'is cut off',
    failsOnEtcdToo: NO_LEADER,
    verdict: SILENT,
    enter: ({ cluster }) => cluster.links.isolate(1),
  },
  {
    name: 'has restarted without its peers',
    verdict: SILENT,
    async enter({ cluster, sick }) {
      await sick.kill();
      cluster.links.isolate(1);
      await restart(sick);
    },
  },
  {
    name: 'was removed',
    isMember: false,
    enter: ({ majority }) => majority.cluster.memberRemove(1),
  },
  {
    name: 'fetches a snapshot after a partition',
    ...SNAPSHOT,
    async enter(scene) {
      scene.cluster.links.isolate(1);
      await trimLogs(scene);
      scene.cluster.links.heal();
      await untilStatus(scene.sick, 'a snapshot', isUnderWay);
    },
  },
  {
    name: 'fetches a snapshot after a restart',
    ...SNAPSHOT,
    async enter(scene) {
      await scene.sick.kill();
      await trimLogs(scene);
      await restart(scene.sick);
      await untilStatus(scene.sick, 'a snapshot', isUnderWay);
    },
  },
  { name: 'led when its disk hung', ...HUNG_DISK },
  {
    name: 'followed when its disk hung',
    ...HUNG_DISK,
    prepare: ({ majority }) => majority.cluster.moveLeader(2),
  },
  { name: 'is frozen', verdict: SILENT, enter: ({ sick }) => sick.pause() },
  {
    name: 'has diverged',
    limits: SLOW_SNAPSHOTS,
    prepare: fork,
    async enter({ sick }) {
      await restart(sick);
      await expect.poll(() => sick.wholeLog(), { timeout: 30_000 }).toMatch(/differs|diverged/);
    },
    check: async ({ sick }) => expect(JSON.stringify(await statusOf(sick))).toContain('diverged'),
  },
];

async function restart(replica: ReplicaProcess): Promise<void> {
  replica.start();
  await untilStatus(replica, 'a start', () => true);
}

async function fill(store: Client): Promise<void> {
  for (let at = 0; at < 40; at += 1)
    await store.put(`filler/${at}`, crypto.getRandomValues(new Uint8Array(20_000)));
}

/** Writes until the logs of the majority begin after everything that replica 1 can have. */
async function trimLogs({ cluster, majority }: Scene): Promise<void> {
  await fill(majority);
  const { chosenUpTo } = await majority.cluster.status();
  for (const id of [2, 3])
    while ((await statusOf(cluster.replica(id))).floor < chosenUpTo)
      await majority.put('more', 'slots');
}

/** Leaves replica 1 stopped, with writes that the others lost because 2 was reset to a copy. */
async function fork({ cluster, majority, sick }: Scene): Promise<void> {
  const two = cluster.replica(2);
  const { directory } = two.plan;
  await fill(majority);
  await caughtUp(cluster);
  await cluster.replica(3).stop();
  await two.stop();
  cpSync(directory, `${directory}.copy`, { recursive: true });
  await cluster.startOnly([1, 2]);
  for (let at = 0; at < 150; at += 1) await majority.put('flag', 'lost');
  await Promise.all([sick.stop(), two.stop()]);
  rmSync(directory, { recursive: true });
  renameSync(`${directory}.copy`, directory);
  await cluster.startOnly([2, 3]);
}
