/** The table of daily work: a few clients at all replicas. */
import { median } from '../latency.ts';
import { figureText } from '../load-table.ts';
import { table } from '../markdown.ts';
import {
  cellsOf,
  type CostPlan,
  type Costs,
  type Deployment,
  measureRows,
  ratiosOf,
  type Rows,
  runOn,
} from './costs.ts';
import {
  busyUpdates,
  contendedLock,
  eventAtFollower,
  getAt,
  leaseRenewals,
  listAll,
  putAt,
  steadyUpdates,
} from './workloads.ts';

/** The only row that is not part of the mean. */
const RENEWALS = 'CPU per second for lease renewals';
const WARM_UP_S = 2;
/** V8 needs this many rounds of updates to optimize a replica's code. */
const WARM_UP_ROUNDS = 5;

export function dailyRows(replicas: number): Rows {
  return {
    'put at the leader, to its event at a follower': eventAtFollower,
    'put at a follower': putAt('follower'),
    'get at a follower': getAt('follower'),
    'lock passed among 6 contenders': contendedLock,
    [`get and guarded put, 12 clients, ${replicas} watchers`]: busyUpdates,
    'list of all keys in pages of 500': listAll,
    'CPU per second at 100 such updates a second': steadyUpdates,
    [RENEWALS]: leaseRenewals,
  };
}

export function measureDaily(
  plan: CostPlan,
  deployment: Deployment = {},
): Promise<readonly Costs[]> {
  const { replicas, seconds } = plan;
  const keys = Math.ceil(plan.keys / 2);
  return measureRows(
    dailyRows(replicas),
    { ...plan, keys },
    {
      ...deployment,
      warmUpSeconds: Math.min(WARM_UP_S, seconds),
      prepare: async (systems) => {
        for (const system of systems)
          await runOn(system, busyUpdates, keys, WARM_UP_ROUNDS * seconds);
      },
    },
  );
}

/** The geometric mean of the cost ratios. */
export function dailyMean(all: readonly Costs[]): number {
  const ratios = all.filter(isInMean).map((costs) => median(ratiosOf(costs)));
  return ratios.reduce((product, ratio) => product * ratio, 1) ** (1 / ratios.length);
}

function isInMean({ row }: Costs): boolean {
  return row !== RENEWALS;
}

export function dailyText(all: readonly Costs[], rival: string, title = 'daily work'): string {
  const rows = all.map((costs) => cellsOf(costs, (ms) => `${figureText(ms)} ms`));
  const mean = dailyMean(all);
  if (!Number.isNaN(mean))
    rows.splice(all.filter(isInMean).length, 0, ['**geometric mean**', '', '', mean.toFixed(2)]);
  return table([title, 'Synod', rival, 'cost ratio (spread)'], rows);
}
