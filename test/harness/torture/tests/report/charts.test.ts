/** The data of the charts, without the drawing. */
import { assert, describe, expect, it } from 'vitest';
import { openRun, operationsNear, overlapping } from '../../report/page/run.ts';
import { centered, zoomed } from '../../report/page/span.ts';
import {
  bucketsOver,
  endCounter,
  faultLanes,
  latencyMeter,
  rolesOf,
  statusAt,
  statusesOf,
} from '../../report/page/statistics.ts';
import { clockText, durationText } from '../../report/page/texts.ts';
import { payloadOf } from '../../report/payload-writer.ts';
import type { Sample } from '../../run-record.ts';
import { sampleRun } from './sample-run.ts';

const sample = sampleRun({ seconds: 20, callsPerSecond: 20, processesPerWorkload: 2 });
const run = openRun(payloadOf(sample, 100));
const whole = { fromUs: 0, toUs: run.endUs };

describe('rows', () => {
  const errors = run.operations.filter(({ outcome }) => outcome !== 'ok');

  it('a part of the run includes operations that overlap its limits', () => {
    expect(errors.length).toBeGreaterThan(5);
    for (const operation of errors) {
      const inside = { fromUs: operation.beginUs + 1, toUs: operation.endUs - 1 };
      expect(overlapping(operation.row, inside)).toEqual([operation]);
    }
    expect(run.rows.flatMap((row) => overlapping(row, whole))).toHaveLength(run.operations.length);
  });

  it('the pointer finds operations that failed before others', () => {
    const [error] = errors;
    assert(error);
    const { row, endUs } = error;
    const near = operationsNear(run, row, endUs + 100_000, 200_000);
    expect(near[0]?.outcome).not.toBe('ok');
    expect(near.at(-1)?.outcome).toBe('ok');
    expect(operationsNear(run, row, run.endUs * 2, 10)).toEqual([]);
  });
});

describe('latency and rate', () => {
  it('quantiles are those of the operations that began in the span', () => {
    const [first] = run.operations;
    assert(first);
    const measure = latencyMeter(
      Array.from({ length: 300 }, (_, at) => ({ ...first, beginUs: at, endUs: 400 })),
    );
    expect(measure({ fromUs: 100, toUs: 200 })).toEqual({ count: 100, p50Us: 250, p99Us: 299 });
    expect(measure({ fromUs: 300, toUs: 400 })).toBeUndefined();
  });

  it('counts each operation that ended once', () => {
    const counts = bucketsOver(whole, 1e6).map(endCounter(run));
    const sums = [0, 1, 2].map((at) => counts.reduce((sum, one) => sum + (one[at] ?? 0), 0));
    const { ok, failed, unknown } = sample.verdict.operations;
    expect(sums).toEqual([ok, failed, unknown]);
  });
});

it('faults use different lanes while they overlap', () => {
  const fault = { fault: 'N5', text: 'isolate', replicas: [1] };
  const faults = [
    { ...fault, beginUs: 0, endUs: 10 },
    { ...fault, beginUs: 5, endUs: 5 },
    { ...fault, beginUs: 8, endUs: null },
    { ...fault, beginUs: 20, endUs: 30 },
  ];
  expect(faultLanes({ faults, endUs: 100 })).toEqual([0, 1, 1, 0]);
});

describe('replicas', () => {
  const samples = [0, 1e6, 2e6, 3e6, 9e6].map((time, index): Sample => ({
    time,
    replica: 1,
    ...(index < 2 ? { role: 'follower', leader: 2 } : { role: 'leader', leader: 1 }),
    ballot: null,
    chosenUpTo: index + 1,
    appliedUpTo: 0,
    residentMiB: null,
  }));

  it('a role lasts until the next one, and missing samples leave a gap', () => {
    const statuses = statusesOf(samples).get(1) ?? [];
    expect(rolesOf(statuses)).toMatchObject([
      { time: 0, untilUs: 2e6, role: 'follower', leader: 2 },
      { time: 2e6, untilUs: 3e6, role: 'leader', leader: 1 },
      { time: 9e6, untilUs: 9e6, role: 'leader', leader: 1 },
    ]);
    expect(statusAt(statuses, 1.5e6)?.chosenUpTo).toBe(2);
    expect(statusAt(statuses, 8e6)).toBeUndefined();
  });

  it('lag behind the highest slot that any replica has reported', () => {
    const other = samples.map((one) => ({
      ...one,
      replica: 2,
      time: one.time + 1,
      chosenUpTo: one.time < 2e6 ? 0 : 9,
    }));
    const statuses = [...statusesOf([...other, ...samples]).values()];
    expect(statuses.map((own) => own.map(({ lag }) => lag))).toEqual([
      [0, 0, 0, 5, 4],
      [1, 2, 0, 0, 0],
    ]);
  });
});

describe('time', () => {
  it('is readable', () => {
    expect([7, 1500, 15_000, 2_500_000, 125_000_000].map(durationText)).toEqual([
      '7 µs',
      '1.5 ms',
      '15 ms',
      '2.5 s',
      '2 min 5 s',
    ]);
    expect(clockText(62_345_678)).toBe('1:02.345678');
    expect(clockText(62_345_678, 1_000_000)).toBe('1:02');
  });

  it('is divided at round steps', () => {
    expect(bucketsOver({ fromUs: 12, toUs: 31 }, 7).map(({ fromUs }) => fromUs)).toEqual([
      10, 20, 30,
    ]);
  });

  it('can be zoomed around the pointer, within the run', () => {
    const all = { fromUs: 0, toUs: 1000 };
    const half = zoomed(all, all, 0.5, 250);
    expect(half).toEqual({ fromUs: 125, toUs: 625 });
    expect(zoomed(all, half, Infinity, 375)).toEqual(all);
    expect(centered(all, -125, 500)).toEqual({ fromUs: 0, toUs: 500 });
    expect(centered(all, 500, 0)).toEqual({ fromUs: 475, toUs: 525 });
  });
});
