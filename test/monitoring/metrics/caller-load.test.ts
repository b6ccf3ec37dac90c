import { expect, test } from 'vitest';
import {
  CallerLoads,
  FORGET_MS,
  KEPT_CALLERS,
} from '../../../src/monitoring/metrics/caller-load.ts';
import { CallerMetrics } from '../../../src/monitoring/metrics/caller-metrics.ts';
import { foldedRows, NAMED_CALLERS, OTHERS } from '../../../src/monitoring/metrics/load-rows.ts';

function crowd(loads: CallerLoads, callers: number): void {
  for (let at = 0; at < callers; at += 1) loads.of(`small-${at}`).requests += 10;
}

function tickUpTo(loads: CallerLoads, endMs: number): void {
  for (let ms = 0; ms <= endMs; ms += 1000) loads.tick(ms);
}

async function requestSeries(metrics: CallerMetrics): Promise<Map<string, number>> {
  const lines = (await metrics.text()).matchAll(/requests_total\{caller="(.*)"\} (\d+)/g);
  return new Map(Array.from(lines, ([, name = '', count]) => [name, Number(count)]));
}

test('a rate follows the last ten seconds, also after a pause, and the total stays', () => {
  const loads = new CallerLoads(0);
  let ms = 0;
  const rateAfter = (seconds: number, perSecond: number): number | undefined => {
    for (let at = 0; at < seconds; at += 1) {
      loads.of('web').requests += perSecond;
      loads.tick((ms += 1000));
    }
    return loads.report(ms)[0]?.perSecond.requests;
  };
  expect([rateAfter(3, 50), rateAfter(11, 7), rateAfter(30, 0)]).toEqual([50, 7, 0]);
  expect([rateAfter(4, 10), rateAfter(6, 10)]).toEqual([5, 10]);
  expect(loads.report(ms)[0]?.total.requests).toBe(327);
});

test.each(['requests', 'refusals', 'receivedBytes', 'sentBytes', 'watches'] as const)(
  'a late caller with many %s is named, and series and rows stay bounded',
  async (measure) => {
    const loads = new CallerLoads(0);
    const metrics = new CallerMetrics(loads);
    crowd(loads, 300);
    const before = await requestSeries(metrics);
    expect([...before.values()].reduce((a, b) => a + b)).toBe(3000);
    crowd(loads, 300);
    loads.of('late')[measure] += 1000;
    const requests = 3000 + loads.of('late').requests;
    const after = await requestSeries(metrics);
    expect(after.size).toBe(NAMED_CALLERS + 1);
    expect([...after.keys()].filter((name) => !before.has(name))).toEqual(['late']);
    const increases = Array.from(after, ([name, count]) => count - (before.get(name) ?? 0));
    expect(Math.min(...increases)).toBeGreaterThanOrEqual(0);
    expect(increases.reduce((a, b) => a + b)).toBe(requests);

    const rows = foldedRows([...loads.report(0), ...loads.report(0)]);
    expect(rows.map(({ name }) => name)).toContain('late');
    expect(rows.slice(NAMED_CALLERS)).toMatchObject([{ name: OTHERS }]);
    expect(rows.reduce((sum, { total }) => sum + total.requests, 0)).toBe(2 * (3000 + requests));
  },
);

test('a burst between two scrapes is named', async () => {
  const loads = new CallerLoads(0);
  const metrics = new CallerMetrics(loads);
  crowd(loads, 300);
  await metrics.text();
  loads.of('burst').requests += 1000;
  tickUpTo(loads, 60_000);
  crowd(loads, 300);
  expect((await requestSeries(metrics)).get('burst')).toBe(1000);
});

test('idle callers are forgotten, early if they are too many, unless they watch', () => {
  const loads = new CallerLoads(0);
  loads.of('watcher').watches += 1;
  crowd(loads, KEPT_CALLERS + 100);
  tickUpTo(loads, 12_000);
  expect(loads.all).toHaveLength(KEPT_CALLERS + 1);
  loads.tick(2 * FORGET_MS);
  expect(loads.report(2 * FORGET_MS)).toMatchObject([{ name: 'watcher', watches: 1 }]);
});
