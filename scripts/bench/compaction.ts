/**
 * The costs of compaction: disk and memory under a constant load of rewrites, and the latency of
 * writes while a replica receives a snapshot.
 */
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { applyLoad, fill, type LoadResult } from './load.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import type { SynodSystem } from './synod.ts';
import { anonymousMiB, residentMiB } from '../../test/harness/processes/process-usage.ts';

export interface CompactionPlan {
  readonly keys: number;
  readonly valueBytes: number;
  readonly seconds: number;
  /** The total time of the rewrites. */
  readonly rewriteMinutes: number;
  /** The size of the values in the snapshot. */
  readonly snapshotMiB: number;
}

export interface Rewrites {
  readonly minutes: number;
  readonly perSecond: number;
  readonly p99Ms: number;
  readonly diskMiB: number;
  readonly leaderMiB: number;
  /** The same without mapped files. */
  readonly leaderOwnMiB: number;
}

export interface SnapshotCost {
  readonly snapshotMiB: number;
  /** Before and after the transfer. */
  readonly quiet: readonly LoadResult[];
  /** From the start of the replica until it was ready. */
  readonly transferSeconds: number;
  readonly during: readonly LoadResult[];
}

const CLIENTS = 64;
const READY_LIMIT_MS = 3_600_000;
/**
 * Long enough to write the data quickly, and short enough to compare puts with other measurements.
 */
const SNAPSHOT_VALUE_BYTES = 1024;
const BYTES_OF_MIB = 1024 * 1024;

/** Takes a sample each minute. Disk and memory should stay level. */
export async function measureRewrites(
  system: SynodSystem,
  plan: CompactionPlan,
): Promise<readonly Rewrites[]> {
  await fill((await system.leader()).etcdUrl, { ...plan, keyShape: 'short' });
  const samples: Rewrites[] = [];
  for (let minute = 1; minute <= plan.rewriteMinutes; minute += 1) {
    const { p99Ms, perSecond } = await puts(system, { ...plan, seconds: 60 });
    const leader = await system.cluster.leader();
    const diskMiB = Math.max(...system.cluster.replicas.map((one) => sizeOf(one.plan.directory)));
    const sample = {
      minutes: minute,
      perSecond,
      p99Ms,
      diskMiB,
      leaderMiB: residentMiB(leader.child.pid),
      leaderOwnMiB: anonymousMiB(leader.child.pid),
    };
    console.log(
      `after ${minute} min of rewrites: ${Math.round(perSecond)} puts a second, p99 ${p99Ms.toFixed(1)} ms, ` +
        `disk ${Math.round(diskMiB)} MiB, leader ${Math.round(sample.leaderMiB)} MiB, ` +
        `${Math.round(sample.leaderOwnMiB)} MiB without mapped files`,
    );
    samples.push(sample);
  }
  return samples;
}

/** Deletes the state of a follower, which then receives a snapshot while clients write. */
export async function measureSnapshot(
  system: SynodSystem,
  plan: CompactionPlan,
): Promise<SnapshotCost> {
  const keys = Math.ceil((plan.snapshotMiB * BYTES_OF_MIB) / SNAPSHOT_VALUE_BYTES);
  const load = { ...plan, keys, valueBytes: SNAPSHOT_VALUE_BYTES };
  await fill((await system.leader()).etcdUrl, { ...load, keyShape: 'short' });
  const before = await puts(system, load);
  const follower = await loseState(system);
  const startedAtMs = performance.now();
  follower.start();
  const transfer = { seconds: 0, wasSeen: false };
  const watch = async (): Promise<void> => {
    await system.ready(READY_LIMIT_MS);
    transfer.seconds = (performance.now() - startedAtMs) / 1_000;
  };
  const ready = watch();
  const during: LoadResult[] = [];
  do {
    during.push(await puts(system, load));
    transfer.wasSeen ||= await isPulling(follower);
  } while (transfer.seconds === 0);
  await ready;
  if (!transfer.wasSeen)
    throw new Error('the follower needed no snapshot, because its peers still had the log');
  const quiet = [before, await puts(system, load)];
  return { snapshotMiB: plan.snapshotMiB, quiet, transferSeconds: transfer.seconds, during };
}

/** Stops a follower and deletes its state. */
async function loseState(system: SynodSystem): Promise<ReplicaProcess> {
  const [follower] = await system.cluster.followers();
  if (follower === undefined) throw new Error('a snapshot needs at least two replicas');
  await follower.stop();
  for (const name of readdirSync(follower.plan.directory)) {
    if (!/^state(?:-\d+)?$/.test(name)) continue;
    rmSync(join(follower.plan.directory, name), { recursive: true });
  }
  return follower;
}

async function isPulling(follower: ReplicaProcess): Promise<boolean> {
  return ((await follower.status())?.transfers.length ?? 0) > 0;
}

async function puts(system: SynodSystem, plan: CompactionPlan): Promise<LoadResult> {
  const { etcdUrl: url } = await system.leader();
  const load = { api: 'grpc', operation: 'put', keyShape: 'short', clients: CLIENTS } as const;
  return applyLoad({ ...plan, ...load, url });
}

/** The size of all files in MiB. Files that are deleted in the meantime do not count. */
function sizeOf(directory: string): number {
  let bytes = 0;
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const size = statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size;
    if (entry.isFile()) bytes += size ?? 0;
  }
  return bytes / BYTES_OF_MIB;
}

export function compactionText(
  rewrites: readonly Rewrites[] | undefined,
  snapshot: SnapshotCost | undefined,
): string {
  const lines: string[] = [];
  const [first, last] = [rewrites?.[0], rewrites?.at(-1)];
  if (first !== undefined && last !== undefined) {
    lines.push(
      `rewrites for ${last.minutes} min: disk ${Math.round(first.diskMiB)} to ${Math.round(last.diskMiB)} MiB, ` +
        `leader ${Math.round(first.leaderMiB)} to ${Math.round(last.leaderMiB)} MiB, without mapped files ` +
        `${Math.round(first.leaderOwnMiB)} to ${Math.round(last.leaderOwnMiB)} MiB`,
    );
  }
  if (snapshot !== undefined) {
    const quietMs = Math.min(...snapshot.quiet.map((one) => one.p99Ms));
    const p99Ms = Math.max(...snapshot.during.map((one) => one.p99Ms));
    lines.push(
      `a snapshot of ${snapshot.snapshotMiB} MiB took ${snapshot.transferSeconds.toFixed(1)} s; ` +
        `p99 of puts: ${quietMs.toFixed(1)} ms before or after, up to ${p99Ms.toFixed(1)} ms during it`,
    );
  }
  return lines.join('\n');
}
