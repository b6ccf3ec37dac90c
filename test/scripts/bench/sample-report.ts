/** Reports of the benchmark with made-up figures. */
import { describeEnvironment } from '../../../scripts/bench/environment.ts';
import { parseOptions } from '../../../scripts/bench/options.ts';
import type { Report } from '../../../scripts/bench/report.ts';
import type { Sample } from '../../../scripts/bench/rounds.ts';

/** Nothing was measured. */
export const EMPTY: Report = {
  environment: describeEnvironment('/'),
  options: parseOptions([]),
  samples: [],
  memory: [],
  failovers: [],
  restarts: [],
  checks: [],
};

/** Puts by 64 clients over gRPC, which keep one core busy. */
export function puts(system: 'synod' | 'etcd', perSecond: number, other: Partial<Sample> = {}) {
  const allUs = 1_000_000 / perSecond;
  const result = { requests: 1, perSecond, p50Ms: 2, p99Ms: 30, failures: 0 };
  const costs = { allUs, leaderUs: allUs / 2, generatorUs: 8 };
  const line = { row: 'put-64', api: 'grpc', isRival: system === 'etcd', round: 1 } as const;
  return { ...line, ...result, ...costs, ...other } satisfies Sample;
}
