/** Measures what workloads cost on Synod and on its rival, which take turns. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DelayedLinks } from '../delayed-links.ts';
import { startEtcd } from '../etcd.ts';
import { median } from '../latency.ts';
import { spreadText } from '../load-table.ts';
import { fill } from '../load.ts';
import { comeToRest } from '../rounds.ts';
import { startSynod } from '../synod.ts';
import type { System, SystemName, TlsFiles } from '../system.ts';
import { times } from '../turns/site.ts';
import { connectToAll, VALUE_BYTES } from './client.ts';
import type { Workload } from './workloads.ts';

/** The rival is etcd, or another build of Synod. */
const SIDES = ['synod', 'rival'] as const;
type Side = (typeof SIDES)[number];

/** The cost of one row for each side, with a figure for each round: `NaN` if it failed. */
export interface Costs extends Record<Side, number[]> {
  readonly row: string;
}

export interface CostPlan {
  readonly programs: readonly SystemName[];
  /** The checkout whose build takes etcd's place. */
  readonly against: string | undefined;
  readonly directory: string;
  readonly replicas: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
  readonly warmUp: number;
  readonly rows: RegExp | undefined;
}

export type Rows = Readonly<Record<string, Workload>>;

/** How the clusters differ from plain ones on loopback. */
export interface Deployment {
  readonly delays?: DelayedLinks;
  readonly tls?: TlsFiles;
  /** Runs once a cluster is filled. The workloads use the system that it returns. */
  readonly guard?: (system: System) => Promise<System>;
}

export interface Setup extends Deployment {
  /** The unit of the costs, if it is not `ms`. */
  readonly unit?: string;
  /** Those of Synod. */
  readonly settings?: object;
  /** Runs once the clusters are filled. */
  readonly prepare?: (systems: readonly System[]) => Promise<void>;
  /** The length of round 0, which does not count. Without it, there is no such round. */
  readonly trialSeconds?: number;
  /** The number of the first round that counts, which decides who begins. */
  readonly firstRound?: number;
}

/** Starts no cluster unless the plan selects one of the rows. */
export async function measureRows(
  rows: Rows,
  plan: CostPlan,
  setup: Setup,
): Promise<readonly Costs[]> {
  const wanted = Object.entries(rows)
    .filter(([row]) => plan.rows?.test(row) !== false)
    .map(([row, workload]): [Costs, Workload] => [{ row, synod: [], rival: [] }, workload]);
  if (wanted.length === 0) return [];
  const plain = await startSides(plan, setup);
  for (const [, system] of plain) {
    const { etcdUrl } = await system.leader();
    await fill(etcdUrl, { keys: plan.keys, keyShape: 'short', valueBytes: VALUE_BYTES });
  }
  const sides = await Promise.all(
    plain.map(async ([side, system]) => [side, (await setup.guard?.(system)) ?? system] as const),
  );
  const systems = sides.map(([, system]) => system);
  await setup.prepare?.(systems);
  const { firstRound = 1, trialSeconds } = setup;
  const rounds = times(plan.rounds, (n) => ({ round: firstRound + n, seconds: plan.seconds }));
  if (trialSeconds !== undefined) rounds.unshift({ round: 0, seconds: trialSeconds });
  for (const { round, seconds } of rounds) {
    for (const [costs, workload] of wanted) {
      for (const [side, system] of round % 2 === 1 ? sides : sides.toReversed()) {
        const ms = await runOn(system, workload, plan.keys, seconds);
        if (round > 0) costs[side].push(ms);
        const name = side === 'rival' && system.name === 'synod' ? 'other' : system.name;
        console.log(
          `round ${round}  ${name.padEnd(5)}  ${costs.row}: ${ms.toFixed(2)} ${setup.unit ?? 'ms'}`,
        );
      }
    }
  }
  // Nothing is needed of them any more, and a graceful end takes seconds.
  for (const { child } of systems.flatMap((system) => system.replicas())) child.signal('SIGKILL');
  await Promise.all(systems.map((system) => system.stop()));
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

async function startSides(
  { against, directory, programs, replicas }: CostPlan,
  { delays, settings = {}, tls }: Setup,
): Promise<readonly (readonly [Side, System])[]> {
  const sides: [Side, System][] = [];
  const addSynod = async (side: Side, checkout: string): Promise<void> => {
    const main = join(checkout, 'dist/src/main.js');
    const options = { replicas, directory: join(directory, side), main, settings };
    sides.push([side, await startSynod(options, delays, tls)]);
  };
  if (programs.includes('synod')) await addSynod('synod', '.');
  if (against !== undefined) await addSynod('rival', against);
  else if (programs.includes('etcd'))
    sides.push(['rival', await startEtcd(replicas, join(directory, 'rival'), { delays, tls })]);
  return sides;
}

export function isFailed({ synod }: Costs): boolean {
  return synod.some(Number.isNaN);
}

export function cellsOf(costs: Costs, textOf: (ms: number) => string): readonly string[] {
  if (isFailed(costs)) return [costs.row, 'FAILED', '-', '-'];
  const medians = SIDES.map((side) =>
    costs[side].length === 0 ? '-' : textOf(median(costs[side])),
  );
  return [costs.row, ...medians, spreadText(ratiosOf(costs))];
}

export function ratiosOf({ rival, synod }: Costs): readonly number[] {
  return synod.slice(0, rival.length).map((ms, round) => ms / (rival[round] ?? Number.NaN));
}
