/** The table of daily work: a few clients at all replicas. */
import { median } from '../latency.ts';
import { figureText } from '../load-table.ts';
import { table } from '../markdown.ts';
import { warmUp } from '../warm-up.ts';
import {
  cellsOf,
  type CostPlan,
  type Costs,
  type Deployment,
  measureRows,
  ratiosOf,
  type Rows,
} from './costs.ts';
import { QUIET_ROWS } from './quiet-work.ts';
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

/** These two rows and the quiet ones are not part of the mean. */
const RENEWALS = 'CPU per second for lease renewals';
export const COLD_ROW = 'put at a follower, without warm-up';
const TRIAL_S = 2;
/** Filling a cluster with more would warm it up. */
const COLD_KEYS = 100;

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
  more: Rows = {},
): Promise<readonly Costs[]> {
  const { replicas, seconds } = plan;
  const keys = Math.ceil(plan.keys / 2);
  return measureRows(
    { ...dailyRows(replicas), ...more },
    { ...plan, keys },
    {
      ...deployment,
      trialSeconds: Math.min(TRIAL_S, seconds),
      prepare: async (systems) => {
        for (const system of systems) await warmUp(system, plan.warmUp);
      },
    },
  );
}

/** Each round has new clusters. */
export async function measureCold(plan: CostPlan): Promise<readonly Costs[]> {
  const rows = { [COLD_ROW]: putAt('follower') };
  const once = { ...plan, keys: COLD_KEYS, rounds: 1 };
  const rounds: Costs[] = [];
  for (let firstRound = 1; firstRound <= plan.rounds; firstRound += 1)
    rounds.push(...(await measureRows(rows, once, { firstRound })));
  if (rounds.length === 0) return [];
  const of = (side: 'synod' | 'rival'): number[] => rounds.flatMap((one) => one[side]);
  return [{ row: COLD_ROW, synod: of('synod'), rival: of('rival') }];
}

/** The geometric mean of the cost ratios. */
export function dailyMean(all: readonly Costs[]): number {
  const ratios = all.filter(isInMean).map((costs) => median(ratiosOf(costs)));
  return ratios.reduce((product, ratio) => product * ratio, 1) ** (1 / ratios.length);
}

function isInMean({ row }: Costs): boolean {
  return row !== RENEWALS && row !== COLD_ROW && !(row in QUIET_ROWS);
}

export function dailyText(all: readonly Costs[], rival: string, title = 'daily work'): string {
  const rows = all.map((costs) => cellsOf(costs, (ms) => `${figureText(ms)} ms`));
  const mean = dailyMean(all);
  if (!Number.isNaN(mean))
    rows.splice(all.filter(isInMean).length, 0, ['**geometric mean**', '', '', mean.toFixed(2)]);
  return table([title, 'Synod', rival, 'cost ratio (spread)'], rows);
}
