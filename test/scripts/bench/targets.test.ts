import { describe, expect, it } from 'vitest';

import type { CatchUp } from '../../../scripts/bench/catch-up.ts';
import { DISTANCE_ROWS } from '../../../scripts/bench/daily/distance.ts';
import type { CheckResult } from '../../../scripts/bench/etcdctl-checks.ts';
import type { Report } from '../../../scripts/bench/report.ts';
import { judge } from '../../../scripts/bench/targets.ts';
import { EMPTY, puts } from './sample-report.ts';

function verdicts(measured: Partial<Report>): readonly string[] {
  return judge({ ...EMPTY, ...measured }).map(({ verdict, what }) => `${what}: ${verdict}`);
}

function datascale(system: 'synod' | 'etcd', seconds: number, hasPassed = true): CheckResult {
  return { check: 'datascale', system, seconds, processorSeconds: 1, hasPassed, verdicts: [] };
}

function catchUp(system: 'synod' | 'etcd', ms: number): CatchUp {
  return { system, ms, part: 'snapshot', missedMiB: 160, roundTripMs: 50, writes: [] };
}

describe('the targets', () => {
  it.each([
    [2_200, 'aim met'],
    [1_500, 'must met'],
    [1_499, 'MISSED'],
  ])('judge a rate of %i beside one of 1,000', (rate, verdict) => {
    const samples = [puts('synod', rate), puts('etcd', 1_000)];
    expect(verdicts({ samples })).toEqual([`put over gRPC, 64 clients: ${verdict}`]);
  });

  it('are judged by the slowest failover', () => {
    const failovers: Report['failovers'] = [
      { system: 'synod', fault: 'killed', timesMs: [20, 30, 501] },
      { system: 'synod', fault: 'ended', timesMs: [20, 120] },
    ];
    expect(verdicts({ failovers })).toEqual([
      'leader killed, slowest failover: MISSED',
      'leader shut down, slowest handover: must met',
    ]);
  });

  it('count a check of etcdctl that fails as missed, however soon it ends', () => {
    const what = 'etcdctl check datascale, time';
    const etcd = datascale('etcd', 8);
    expect(verdicts({ checks: [datascale('synod', 7), etcd] })).toEqual([`${what}: must met`]);
    expect(verdicts({ checks: [datascale('synod', 1, false), etcd] })).toEqual([`${what}: MISSED`]);
  });

  it('for round trips each have a row', () => {
    const judged = verdicts({
      distance: DISTANCE_ROWS.map((row) => ({ row, synod: [75], rival: [] })),
    });
    expect(judged).toHaveLength(12);
    expect(judged.filter((line) => line.endsWith('met'))).toEqual([
      '5 replicas: put at a follower: aim met',
      '2 read leases: put at a holder: aim met',
    ]);
  });

  it('judge the median of several catch-ups', () => {
    const own = [9_000, 1_000, 5_000].map((ms) => catchUp('synod', ms));
    const judged = judge({ ...EMPTY, catchUps: [...own, catchUp('etcd', 2_000)] });
    expect(judged.map(({ measured }) => measured)).toEqual(['5000 ms', '2.50 x']);
  });

  it('leave out what was not measured', () => {
    expect(verdicts({ samples: [puts('synod', 1_000)] })).toEqual([]);
  });
});
