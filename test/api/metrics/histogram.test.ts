import { Histogram as Reference, Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { BUCKETS, MS_PER_S } from '../../../src/api/metrics/histogram.ts';
import { Metrics, MetricSet } from '../../../src/api/metrics/metrics.ts';

/** Each bound, a time just below and above it, and times outside of all bounds. */
const TIMES_MS = [
  0,
  60_000,
  ...BUCKETS.flatMap((bound) => [0.999, 1, 1.001].map((factor) => factor * bound * MS_PER_S)),
];

function reference(name: string, help: string, labelNames: string[] = []) {
  const registry = new Registry();
  const settings = { name, help, labelNames, buckets: [...BUCKETS], registers: [registry] };
  return { registry, histogram: new Reference(settings) };
}

test("the times of requests are shown as prom-client's histogram shows them", async () => {
  const metrics = new Metrics();
  const [, name = '', help = ''] = /^# HELP (\S+) (.*)/.exec(await metrics.text()) ?? [];
  const { histogram, registry } = reference(name, help, ['port', 'kind']);
  const kinds = [
    { port: 'client', kind: 'put' },
    { port: 'etcd', kind: 'put' },
    { port: 'client', kind: 'get' },
  ] as const;
  for (const [at, toMs] of TIMES_MS.entries()) {
    for (const labels of kinds.slice(0, 1 + (at % kinds.length))) {
      metrics.timeRequest({ ...labels, fromMs: 0, toMs });
      histogram.observe(labels, toMs / MS_PER_S);
    }
  }
  expect((await metrics.text()).trim()).toBe((await registry.metrics()).trim());
});

test('a histogram without labels is shown before its first time, and after each', async () => {
  const metrics = new MetricSet();
  const series = metrics.histogram('sync_seconds', 'Syncs.').series();
  const { histogram, registry } = reference('sync_seconds', 'Syncs.');
  for (const ms of TIMES_MS) {
    expect((await metrics.text()).trim()).toBe((await registry.metrics()).trim());
    series.add(ms);
    histogram.observe(ms / MS_PER_S);
  }
});
