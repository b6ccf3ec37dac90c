/** The first two tables: daily work at all replicas, and latency between distant replicas. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { DelayedLinks } from '../delayed-links.ts';
import { startEtcd } from '../etcd.ts';
import { median } from '../latency.ts';
import { figureText, spreadText } from '../load-table.ts';
import { fill } from '../load.ts';
import { table } from '../markdown.ts';
import { comeToRest } from '../rounds.ts';
import { startSynod } from '../synod.ts';
import { type System, SYSTEM_NAMES, type SystemName } from '../system.ts';
import { connectToAll, VALUE_BYTES } from './client.ts';
import {
  busyUpdates,
  contendedLock,
  eventAtFollower,
  getAt,
  leaseRenewals,
  listAll,
  putAt,
  steadyUpdates,
  type Workload,
} from './workloads.ts';

/** The cost of one row for each system, with a figure for each round. */
export interface Costs extends Record<SystemName, number[]> {
  readonly row: string;
}

export interface CostPlan {
  readonly programs: readonly SystemName[];
  readonly directory: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly roundTripMs: number;
  readonly rows: RegExp | undefined;
}

type Rows = Readonly<Record<string, Workload>>;

const DAILY: Rows = {
  'put at the leader, to its event at a follower': eventAtFollower,
  'put at a follower': putAt('follower'),
  'get at a follower': getAt('follower'),
  'lock passed among 6 contenders': contendedLock,
  'get and guarded put, 12 clients, 3 watchers': busyUpdates,
  'list of all keys in pages of 500': listAll,
  'CPU per second at 100 such updates a second': steadyUpdates,
};
const LEASES: Rows = { 'CPU per second for lease renewals': leaseRenewals };
const WARM_UP_S = 2;
/** V8 needs this many rounds of updates to optimize a replica's code. */
const WARM_UP_ROUNDS = 5;

export function measureDaily(plan: CostPlan): Promise<readonly Costs[]> {
  const keys = Math.ceil(plan.keys / 2);
  return measureRows({ ...DAILY, ...LEASES }, 3, { ...plan, keys, roundTripMs: 0 });
}

export async function measureDistance(plan: CostPlan): Promise<readonly Costs[]> {
  const costs: Costs[] = [];
  for (const replicas of [3, 5]) {
    const rows = {
      [`${replicas} replicas: put at the leader`]: putAt('leader'),
      [`${replicas} replicas: get at the leader`]: getAt('leader'),
      [`${replicas} replicas: put at a follower`]: putAt('follower'),
      [`${replicas} replicas: get at a follower`]: getAt('follower'),
      [`${replicas} replicas: event at a follower`]: eventAtFollower,
    };
    // These latencies hardly vary, so short rounds are enough.
    const seconds = plan.seconds / 3;
    costs.push(...(await measureRows(rows, replicas, { ...plan, keys: 1_000, seconds })));
  }
  return costs;
}

/** Round 0 warms both systems up. They take turns at going first. */
async function measureRows(
  rows: Rows,
  replicas: number,
  plan: CostPlan,
): Promise<readonly Costs[]> {
  const wanted = Object.entries(rows)
    .filter(([row]) => plan.rows?.test(row) !== false)
    .map(([row, workload]): [Costs, Workload] => [{ row, synod: [], etcd: [] }, workload]);
  if (wanted.length === 0) return [];
  const delays = plan.roundTripMs === 0 ? undefined : new DelayedLinks();
  const systems = await startFilled(replicas, plan, delays);
  if (delays !== undefined) delays.roundTripMs = plan.roundTripMs;
  for (let round = 0; round <= plan.rounds; round += 1) {
    const seconds = round === 0 ? Math.min(WARM_UP_S, plan.seconds) : plan.seconds;
    for (const [costs, workload] of wanted) {
      for (const system of round % 2 === 1 ? systems : systems.toReversed()) {
        const ms = await runOn(system, workload, plan.keys, seconds);
        if (round > 0) costs[system.name].push(ms);
        console.log(`round ${round}  ${system.name.padEnd(5)}  ${costs.row}: ${ms.toFixed(2)} ms`);
      }
    }
  }
  await Promise.all(systems.map((system) => system.stop()));
  delays?.close();
  rmSync(plan.directory, { recursive: true, force: true });
  return wanted.map(([costs]) => costs);
}

async function runOn(
  system: System,
  workload: Workload,
  keys: number,
  seconds: number,
): Promise<number> {
  const clients = await connectToAll(system);
  const ms = await workload({ ...clients, system, keys, seconds });
  for (const client of clients.all) client.close();
  await comeToRest(system);
  return ms;
}

async function startFilled(
  replicas: number,
  plan: CostPlan,
  delays: DelayedLinks | undefined,
): Promise<readonly System[]> {
  const systems: System[] = [];
  for (const program of plan.programs) {
    const directory = join(plan.directory, program);
    const system = await (program === 'synod'
      ? startSynod({ replicas, directory }, delays)
      : startEtcd(replicas, directory, { delays }));
    const { etcdUrl } = await system.leader();
    await fill(etcdUrl, { keys: plan.keys, keyShape: 'short', valueBytes: VALUE_BYTES });
    if (delays === undefined)
      await runOn(system, busyUpdates, plan.keys, WARM_UP_ROUNDS * plan.seconds);
    systems.push(system);
  }
  return systems;
}

export function dailyText(all: readonly Costs[]): string {
  const rows = all.map((costs) => rowOf(costs, (ms) => `${figureText(ms)} ms`));
  const ratios = all.filter(({ row }) => row in DAILY).map((costs) => median(ratiosOf(costs)));
  const mean = ratios.reduce((product, ratio) => product * ratio, 1) ** (1 / ratios.length);
  if (!Number.isNaN(mean))
    rows.splice(ratios.length, 0, ['**geometric mean**', '', '', mean.toFixed(2)]);
  return table(['daily work', 'Synod', 'etcd', 'cost ratio (spread)'], rows);
}

export function distanceText(all: readonly Costs[], roundTripMs: number): string {
  const rows = all.map((costs) => rowOf(costs, (ms) => (ms / roundTripMs).toFixed(2)));
  return table([`round trips of ${roundTripMs} ms`, 'Synod', 'etcd', 'cost ratio (spread)'], rows);
}

function rowOf(costs: Costs, textOf: (ms: number) => string): readonly string[] {
  const medians = SYSTEM_NAMES.map((name) =>
    costs[name].length === 0 ? '-' : textOf(median(costs[name])),
  );
  return [costs.row, ...medians, spreadText(ratiosOf(costs))];
}

function ratiosOf({ etcd, synod }: Costs): readonly number[] {
  return synod.slice(0, etcd.length).map((ms, round) => ms / (etcd[round] ?? Number.NaN));
}
