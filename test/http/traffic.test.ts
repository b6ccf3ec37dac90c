/** `GET /v1/traffic`, and the histograms behind it. */
import { expect, onTestFinished, test } from 'vitest';
import { Traffic } from '../../src/monitoring/metrics/traffic.ts';
import { startHttp } from './http-fixture.ts';
import { call } from './raw-client.ts';

test('counts reads and writes of keys, but no streams, waits or other requests', async () => {
  const { port, server } = await startHttp();
  onTestFinished(() => server.close());
  await call(port, 'PUT', '/v1/kv/a', { body: 'x' });
  await call(port, 'GET', '/v1/kv/a');
  await call(port, 'GET', '/v1/kv?prefix=a');
  await call(port, 'GET', '/v1/kv', { headers: { Accept: 'application/x-ndjson' } });
  await call(port, 'GET', '/v1/kv/a', { headers: { 'If-None-Match': '"1"', Prefer: 'wait=1' } });
  await call(port, 'GET', '/v1/cluster');
  const { body } = await call(port, 'GET', '/v1/traffic');
  expect(JSON.parse(body)).toMatchObject({ reads: { count: 2 }, writes: { count: 1 } });
});

test('a quantile is at most 10 % too high', () => {
  const traffic = new Traffic(0);
  for (let ms = 1; ms <= 100; ms += 1) traffic.add('writes', 0, ms);
  expect(traffic.report(100)).toMatchObject({
    writes: { count: 100, p50Ms: 53.1, p99Ms: 106 },
    reads: { count: 0, p50Ms: null, p99Ms: null },
  });
});

test('keeps spans of ten seconds for 15 minutes', () => {
  const traffic = new Traffic(500);
  traffic.add('reads', 600, 600);
  traffic.add('reads', 600, 21_000);
  expect(traffic.report(23_500).spans).toMatchObject([
    { agoMs: 13_000, lengthMs: 10_000, reads: { count: 1 } },
    { agoMs: 3000, lengthMs: 10_000, reads: { count: 0 } },
    { agoMs: 0, lengthMs: 3000, reads: { count: 1 } },
  ]);
  const later = traffic.report(901_000);
  expect([later.spans.length, later.reads.count]).toEqual([90, 1]);
});
