/** How the overview joins the reports of several replicas. */
import { expect, test } from 'vitest';
import type { MemberReport, PastEvent } from '../../../src/client/routes/cluster.ts';
import { Traffic } from '../../../src/monitoring/metrics/traffic.ts';
import { NO_SOURCES } from '../../../src/monitoring/reports/cluster-reports.ts';
import { momentsOf, rateOf, slowestOf } from '../../../src/ui/overview/cluster-traffic.ts';
import { happeningsOf, silentSinceMs } from '../../../src/ui/overview/happenings.ts';

function eventAt(seconds: number, event: string, member = 3): PastEvent {
  return { event, member, at: new Date(seconds * 1000).toISOString() };
}

function leads(seconds: number, round: number): PastEvent {
  return { ...eventAt(seconds, 'leader'), ballot: { round, leader: 3 } };
}

function reportOf(id: number, ...events: readonly PastEvent[]): MemberReport {
  const traffic = new Traffic(0).report(0);
  return { id, report: { ...NO_SOURCES.figures(), events, uptimeMs: 0, traffic } };
}

test('what several replicas saw is one event, and what happened twice is two', () => {
  const happenings = happeningsOf([
    reportOf(1, eventAt(0, 'started'), eventAt(11, 'unreachable'), eventAt(13, 'unreachable')),
    reportOf(2, eventAt(1, 'started'), eventAt(10, 'unreachable'), eventAt(60, 'unreachable')),
    { id: 3, report: null, missing: 'noAnswer' },
  ]);
  expect(happenings.map(({ atMs, by, event }) => `${atMs} ${event} ${by.join()}`)).toEqual([
    '60000 unreachable 2',
    '13000 unreachable 1',
    '10000 unreachable 1,2',
    '1000 started 2',
    '0 started 1',
  ]);
});

test('a leader that a restarted replica finds is not a new one', () => {
  const happenings = happeningsOf([
    reportOf(1, leads(0, 1), leads(90, 2)),
    reportOf(2, leads(60, 1)),
  ]);
  expect(happenings.map(({ atMs }) => atMs)).toEqual([90_000, 0]);
});

test('tells since when a replica is silent, and invents no time', () => {
  const events = [
    eventAt(5, 'unreachable'),
    eventAt(6, 'unreachable', 2),
    eventAt(7, 'reachable', 2),
  ];
  expect([1, 2, 3].map((id) => silentSinceMs(events, id))).toEqual([undefined, undefined, 5000]);
});

test('adds the rates of replicas that started at different times', () => {
  const nowMs = 32_000;
  const traffics = [13_000, 0].map((startMs, at) => {
    const traffic = new Traffic(startMs);
    for (let ms = startMs; ms < nowMs; ms += 100) traffic.add('writes', ms - 10 ** at, ms);
    return traffic.report(nowMs);
  });
  expect(momentsOf(traffics).map((moment) => rateOf(moment, 'writes'))).toEqual([10, 20, 20, 20]);
  expect(slowestOf(traffics, 'writes', 'p99Ms')).toBe(10.2);
  expect(slowestOf(traffics, 'reads', 'p99Ms')).toBeUndefined();
});
