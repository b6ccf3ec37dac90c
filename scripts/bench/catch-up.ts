/** How long a follower that has missed writes needs from its start to a linearizable read. */
import { readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { waitFor } from '../../src/dev/processes/wait.ts';
import { DelayedLinks } from './delayed-links.ts';
import { callJson, startEtcd } from './etcd.ts';
import { applyLoad, fill, type LoadResult } from './load.ts';
import { table } from './markdown.ts';
import { startSynod } from './synod.ts';
import {
  stopAll,
  type System,
  SYSTEM_NAMES,
  type SystemName,
  type SystemReplica,
} from './system.ts';
import { times } from './turns/site.ts';

/** `log` and `snapshot` run over delayed links. `busy` is a snapshot on loopback, with writes. */
export const CATCH_UP_PARTS = ['log', 'snapshot', 'busy'] as const;
export type CatchUpPart = (typeof CATCH_UP_PARTS)[number];
export const DEFAULT_CATCH_UP = { missedMiB: 160, roundTripMs: 50, snapshotMiB: 1024 } as const;

export interface CatchUpPlan {
  readonly catchUp: readonly CatchUpPart[];
  /** How often each part is measured. */
  readonly catchUps: number;
  readonly missedMiB: number;
  readonly missedValueBytes: number;
  readonly roundTripMs: number;
  /** For `busy`. */
  readonly snapshotMiB: number;
}

interface Setting {
  readonly system: SystemName;
  readonly part: CatchUpPart;
  readonly missedMiB: number;
  readonly roundTripMs: number;
}

export interface CatchUp extends Setting {
  readonly ms: number;
  /** The puts of each second meanwhile. */
  readonly writes: readonly LoadResult[];
}

interface Cluster extends System {
  hasReceivedSnapshot(follower: SystemReplica): Promise<boolean>;
}

const REPLICAS = 3;
const MIB = 1024 * 1024;
const LIMIT_MS = 600_000;
/** A follower that needs longer for a linearizable read is still behind. */
const READ_LIMIT_MS = 1_000;
/** etcd compacts its log after `--snapshot-count` entries, but keeps the last 5,000. */
const ETCD_SNAPSHOT_COUNT = 1_000;
const PUTS_TO_COMPACT = 5_000 + 2 * ETCD_SNAPSHOT_COUNT;
/** Synod flushes its state and trims its log within this time. */
const SETTLE_MS = 3_000;

export async function measureCatchUps(
  systems: readonly SystemName[],
  directory: string,
  plan: CatchUpPlan,
): Promise<readonly CatchUp[]> {
  const results: CatchUp[] = [];
  for (const part of times(plan.catchUps, () => plan.catchUp).flat()) {
    const missedMiB = part === 'busy' ? plan.snapshotMiB : plan.missedMiB;
    const roundTripMs = part === 'busy' ? 0 : plan.roundTripMs;
    for (const system of systems) {
      const setting = { system, part, missedMiB, roundTripMs };
      const result = await measure(setting, directory, plan.missedValueBytes);
      console.log(rowOf(result).join('  '));
      results.push(result);
      rmSync(directory, { recursive: true });
    }
  }
  return results;
}

async function measure(setting: Setting, directory: string, valueBytes: number): Promise<CatchUp> {
  const { missedMiB, part, roundTripMs, system } = setting;
  const links = new DelayedLinks();
  const start = system === 'synod' ? synodCluster : etcdCluster;
  const cluster = await start(setting, directory, roundTripMs > 0 ? links : undefined);
  const leader = await cluster.leader();
  const follower = cluster.replicas().find(({ id }) => id !== leader.id);
  if (follower === undefined) throw new Error('a catch-up needs a follower');
  await stopAll([follower.child]);
  const keys = Math.ceil((missedMiB * MIB) / valueBytes);
  await fill(leader.etcdUrl, { keys, valueBytes, keyShape: 'short' });
  let puts = part === 'log' ? 0 : PUTS_TO_COMPACT;
  while (puts > 0) puts -= (await putForASecond(await cluster.leader(), 16)).requests;
  links.roundTripMs = roundTripMs;
  await sleep(SETTLE_MS);
  const timed = await timeCatchUp(cluster, follower, part === 'busy' ? leader : undefined);
  if ((await cluster.hasReceivedSnapshot(follower)) === (part === 'log')) {
    const how = part === 'log' ? 'by a snapshot' : 'without a snapshot';
    throw new Error(`in the part "${part}", ${system} caught up ${how}: choose another size`);
  }
  for (const { child } of cluster.replicas()) child.signal('SIGKILL');
  await cluster.stop();
  links.close();
  return { ...setting, ...timed };
}

async function timeCatchUp(
  system: System,
  follower: SystemReplica,
  writesAt: SystemReplica | undefined,
): Promise<Pick<CatchUp, 'ms' | 'writes'>> {
  const startedMs = performance.now();
  const result = { ms: 0, writes: new Array<LoadResult>() };
  const catchUp = async (): Promise<void> => {
    await system.restart(follower.id);
    const read = () => callJson(follower, 'kv/range', { key: btoa('any') }, READ_LIMIT_MS);
    await waitFor(read, { what: `catch-up of ${system.name}`, limitMs: LIMIT_MS, everyMs: 50 });
    result.ms = performance.now() - startedMs;
  };
  const write = async (replica: SystemReplica): Promise<void> => {
    while (result.ms === 0) result.writes.push(await putForASecond(replica, 256));
  };
  await Promise.all([catchUp(), writesAt && write(writesAt)]);
  return result;
}

/** Overwrites none of the keys that were filled in. */
function putForASecond({ etcdUrl: url }: SystemReplica, valueBytes: number): Promise<LoadResult> {
  const data = { keys: 10_000, keyShape: 'kubernetes', valueBytes } as const;
  return applyLoad({ url, api: 'grpc', operation: 'put', clients: 16, seconds: 1, ...data });
}

async function synodCluster(
  { missedMiB, part }: Setting,
  directory: string,
  delays: DelayedLinks | undefined,
): Promise<Cluster> {
  const logBytes = (part === 'log' ? 4 * missedMiB : missedMiB / 4) * MIB;
  const settings = { limits: { logBytes, logChainBytes: Math.min(logBytes, 64 * MIB) } };
  const system = await startSynod({ replicas: REPLICAS, directory, settings }, delays);
  const hasReceivedSnapshot = async ({ id }: SystemReplica): Promise<boolean> =>
    readFileSync(system.cluster.replica(id).plan.logFile, 'utf8').includes('"fact":"installed"');
  return { hasReceivedSnapshot, ...system };
}

async function etcdCluster(
  { part }: Setting,
  directory: string,
  delays: DelayedLinks | undefined,
): Promise<Cluster> {
  const flags = part === 'log' ? [] : [`--snapshot-count=${ETCD_SNAPSHOT_COUNT}`];
  const system = await startEtcd(REPLICAS, directory, { delays, flags });
  return { hasReceivedSnapshot: hasEtcdReceivedSnapshot, ...system };
}

async function hasEtcdReceivedSnapshot({ clientUrl }: SystemReplica): Promise<boolean> {
  const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
  return metrics.includes('etcd_network_snapshot_receive_success{');
}

export function catchUpText(results: readonly CatchUp[]): string {
  const header = ['catch-up of a follower', 'round trip', 'to a linearizable read', 'meanwhile'];
  const rows = CATCH_UP_PARTS.flatMap((part) =>
    SYSTEM_NAMES.flatMap((system) => {
      const middle = medianCatchUp(results, system, part);
      const { length } = results.filter((one) => one.system === system && one.part === part);
      return middle === undefined
        ? []
        : [rowOf(middle, length > 1 ? ` (median of ${length})` : '')];
    }),
  );
  return table(header, rows);
}

/** Of an even number of repetitions, the slower of the two in the middle. */
export function medianCatchUp(
  results: readonly CatchUp[],
  system: SystemName,
  part: CatchUpPart,
): CatchUp | undefined {
  const same = results.filter((one) => one.system === system && one.part === part);
  return same.toSorted((a, b) => a.ms - b.ms)[Math.floor(same.length / 2)];
}

function rowOf(
  { missedMiB, ms, part, roundTripMs, system, writes }: CatchUp,
  note = '',
): readonly string[] {
  const rate = writes.reduce((sum, { perSecond }) => sum + perSecond, 0) / writes.length;
  const failed = writes.reduce((sum, { failures }) => sum + failures, 0);
  return [
    `${system}: ${missedMiB} MiB ${part === 'log' ? 'from the log' : 'by snapshot'}`,
    roundTripMs === 0 ? 'loopback' : `${roundTripMs} ms`,
    `${(ms / 1_000).toFixed(1)} s${note}`,
    writes.length === 0 ? 'no writes' : `${rate.toFixed(0)} puts/s, ${failed} failed`,
  ];
}
