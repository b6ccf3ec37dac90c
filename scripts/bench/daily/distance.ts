/** The table of latencies between distant replicas, in round trips. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LEASE_BY_DEFAULT } from '../../../test/harness/processes/read-leases.ts';
import { DelayedLinks } from '../delayed-links.ts';
import { ratioText } from '../load-table.ts';
import { table } from '../markdown.ts';
import { warmUp } from '../warm-up.ts';
import { cellsOf, type CostPlan, type Costs, measureRows, type Rows, type Setup } from './costs.ts';
import { LeasedFollowers } from './leased-followers.ts';
import {
  besidePuts,
  besideWriter,
  eventAtFollower,
  getAt,
  getsAtRandomTimes,
  lockAtFollower,
  putAt,
} from './workloads.ts';

/** Each gets new clusters. */
interface Setting {
  readonly name: string;
  readonly replicas: number;
  /** How many followers hold a read lease. The client's follower is the first of them. */
  readonly holders: number;
  readonly rows: Rows;
}

const PLAIN: Rows = {
  'put at the leader': putAt('leader'),
  'get at the leader': getAt('leader'),
  'put at a follower': putAt('follower'),
  'get at a follower': getAt('follower'),
  'event at a follower': eventAtFollower,
  'lock at a follower': lockAtFollower,
};
const SECOND_WRITER: Rows = {
  'put at a follower, beside a writer': besideWriter(putAt('follower')),
  'get at a follower, beside a writer': besideWriter(getAt('follower')),
};
const LEASED: Rows = {
  'put at the leader': putAt('leader'),
  'put at a holder': putAt('follower'),
  'get at a holder': getAt('follower'),
  'get at a holder, beside 10 puts a second': besidePuts(10, getsAtRandomTimes),
};
const SETTINGS: readonly Setting[] = [
  { name: '3 replicas', replicas: 3, holders: 0, rows: PLAIN },
  { name: '5 replicas', replicas: 5, holders: 0, rows: { ...PLAIN, ...SECOND_WRITER } },
  { name: '1 read lease', replicas: 3, holders: 1, rows: LEASED },
  { name: '2 read leases', replicas: 3, holders: 2, rows: LEASED },
];
/** A leader needs this long to notice that its followers are distant. */
const NOTICE_MS = 3_000;
const LEASE_MS = 1_000;
const LEASE_ROUND_TRIPS = 10;

export const DISTANCE_ROWS: readonly string[] = SETTINGS.flatMap((one) => Object.keys(rowsOf(one)));

function rowsOf({ name, rows }: Setting, leases?: LeasedFollowers): Rows {
  return Object.fromEntries(
    Object.entries(rows).map(([row, workload]) => [
      `${name}: ${row}`,
      leases?.checked(workload) ?? workload,
    ]),
  );
}

export async function measureDistance(
  plan: CostPlan,
  roundTripMs: number,
): Promise<readonly Costs[]> {
  const costs: Costs[] = [];
  // These latencies hardly vary, so short rounds are enough.
  const short = { ...plan, keys: 1_000, seconds: plan.seconds / 3 };
  const leaseMs = Math.max(LEASE_MS, LEASE_ROUND_TRIPS * roundTripMs);
  for (const setting of SETTINGS) {
    const { holders, replicas } = setting;
    const delays = new DelayedLinks();
    const leases = holders === 0 ? undefined : new LeasedFollowers(holders, delays);
    const setup: Setup = {
      delays,
      settings: holders === 0 ? {} : LEASE_BY_DEFAULT,
      trialSeconds: short.seconds / 4,
      prepare: async (systems) => {
        for (const system of systems) await warmUp(system, plan.warmUp);
        for (const system of systems) await leases?.give(system, leaseMs);
        delays.roundTripMs = roundTripMs;
        await sleep(NOTICE_MS);
      },
    };
    costs.push(...(await measureRows(rowsOf(setting, leases), { ...short, replicas }, setup)));
    delays.close();
  }
  return costs;
}

export function distanceText(all: readonly Costs[], roundTripMs: number): string {
  const rows = all
    .toSorted((a, b) => DISTANCE_ROWS.indexOf(a.row) - DISTANCE_ROWS.indexOf(b.row))
    .map((costs) => cellsOf(costs, (ms) => ratioText(ms / roundTripMs)));
  return table([`round trips of ${roundTripMs} ms`, 'Synod', 'etcd', 'cost ratio (spread)'], rows);
}
