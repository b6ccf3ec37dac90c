import { describe, expect, it } from 'vitest';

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
    ];
    expect(verdicts({ failovers })).toEqual(['leader killed, slowest failover: MISSED']);
  });

  it('count a check of etcdctl that fails as missed, however soon it ends', () => {
    const what = 'etcdctl check datascale, time';
    const etcd = datascale('etcd', 8);
    expect(verdicts({ checks: [datascale('synod', 7), etcd] })).toEqual([`${what}: must met`]);
    expect(verdicts({ checks: [datascale('synod', 1, false), etcd] })).toEqual([`${what}: MISSED`]);
  });

  it('leave out what was not measured', () => {
    expect(verdicts({ samples: [puts('synod', 1_000)] })).toEqual([]);
  });
});
