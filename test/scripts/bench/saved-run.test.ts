import { expect, test } from 'vitest';

import { parseOptions } from '../../../scripts/bench/options.ts';
import type { Report } from '../../../scripts/bench/report.ts';
import { withRowsOf } from '../../../scripts/bench/saved-run.ts';
import { EMPTY, puts } from './sample-report.ts';

function costs(row: string, ms: number) {
  return { row, synod: [ms], rival: [2 * ms] };
}

function later(args: string, measured: Partial<Report> = {}): Report {
  return { ...EMPTY, options: parseOptions(args.split(' ')), ...measured };
}

test('a later run replaces its rows for both systems, adds new ones, and is recorded', () => {
  const kept = puts('synod', 5, { row: 'put-1' });
  const [a, b] = [costs('a', 1), costs('b', 1)];
  const saved = { ...EMPTY, distance: [a, b], samples: [puts('synod', 1), kept, puts('etcd', 2)] };
  const samples = [puts('synod', 3), puts('etcd', 4)];
  const distance = [costs('c', 2), costs('a', 2)];
  expect(withRowsOf(saved, later('--only distance,load', { distance, samples }))).toMatchObject({
    distance: [costs('a', 2), b, costs('c', 2)],
    samples: [...samples, kept],
    updates: [
      { environment: EMPTY.environment, rows: ['distance: c', 'distance: a', 'load: put-64'] },
    ],
  });
});

test.each([
  ['against elsewhere', later('--against elsewhere')],
  ['replicas 5', later('--only calm --replicas 5')],
  ['systems synod,', later('--only load --systems synod')],
  ['roundTripMs 20', later('--only distance --round-trip-ms 20')],
  ['node v1', later('--only idle', { environment: { ...EMPTY.environment, node: 'v1' } })],
  ['not restart', later('--only restart')],
  ['no rows', later('--only distance')],
])('a report that does not fit the published run is refused: %s', (why, report) => {
  expect(() => withRowsOf(EMPTY, report)).toThrow(why);
});
