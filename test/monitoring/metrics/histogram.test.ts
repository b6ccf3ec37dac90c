import { expect, test } from 'vitest';
import { Metrics, MetricSet } from '../../../src/monitoring/metrics/metrics.ts';

const BOUNDS = '0.0005 0.001 0.0025 0.005 0.01 0.025 0.05 0.1 0.25 0.5 1 2.5 5 10 +Inf'.split(' ');

test('request durations are exported in seconds, with the released buckets', async () => {
  const metrics = new Metrics();
  metrics.timeRequest({ port: 'client', kind: 'put', fromMs: 10, toMs: 15 });
  const [name, labels] = ['synod_request_duration_seconds', 'port="client",kind="put"'];
  expect((await metrics.text()).trim().split('\n').slice(2)).toEqual([
    ...BOUNDS.map((le, at) => `${name}_bucket{le="${le}",${labels}} ${Number(at >= 3)}`),
    `${name}_sum{${labels}} 0.005`,
    `${name}_count{${labels}} 1`,
  ]);
});

test('an empty histogram without labels is exported, also under an alias', async () => {
  const metrics = new MetricSet();
  metrics.histogram('sync_seconds', 'Syncs.');
  expect(await metrics.text()).toContain('sync_seconds_count 0');
  expect(await metrics.textOfRenamed({ wal: { from: 'sync_seconds' } })).toContain(
    'wal_bucket{le="+Inf"} 0\nwal_sum 0\nwal_count 0\n',
  );
});
