/** The page reads the same data that the report wrote. */
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import type { HistoryEvent } from '../../../checkers/history.ts';
import type { RunRecord } from '../../run-record.ts';
import { openRun } from '../../report/page/run.ts';
import { payloadOf, writePayload } from '../../report/payload-writer.ts';
import { EVIL_KEY, sampleRun } from './sample-run.ts';

const small = sampleRun({ seconds: 12, callsPerSecond: 10, processesPerWorkload: 2 });

function withHistory(events: readonly HistoryEvent[]): RunRecord {
  return { ...small, histories: new Map([['register', events]]), faults: [], samples: [] };
}

function opened(run: RunRecord, maxChars = 240) {
  return openRun(payloadOf(run, maxChars));
}

it('all operations are read back, in the order in which they began', () => {
  const json = gunzipSync(Buffer.from(writePayload(small), 'base64')).toString();
  const { operations } = openRun(JSON.parse(json));
  const events = [...small.histories.values()].flat();
  const expected = events
    .filter(({ type }) => type === 'invoke')
    .map((begin) => {
      const end = events.find(
        ({ process, time }) => process === begin.process && time > begin.time,
      );
      const isNews = end?.type === 'ok' && (begin.value === null || end.value !== begin.value);
      return {
        row: begin.process,
        beginUs: begin.time,
        endUs: end?.time,
        outcome: { ok: 'ok', fail: 'failed', info: 'unknown', invoke: '' }[end?.type ?? 'invoke'],
        call: begin.f,
        key: begin.key,
        value: JSON.stringify(begin.value),
        result: isNews ? JSON.stringify(end.value) : '',
        error: end?.error ?? '',
        replica: begin.replica,
      };
    });
  expect(expected.length).toBeGreaterThan(200);
  expect(operations.map((operation) => ({ ...operation, row: operation.row.process }))).toEqual(
    expected.toSorted((a, b) => a.beginUs - b.beginUs),
  );
});

it('each process of a workload is a row, and findings point to operations', () => {
  const run = opened(small);
  expect(run.rows).toMatchObject([
    { workload: 'register', process: 0 },
    { workload: 'register', process: 1 },
    { workload: 'set', process: 2 },
    { workload: 'set', process: 3 },
    { workload: 'bank', process: 4 },
    { workload: 'bank', process: 5 },
  ]);
  const findings = small.verdict.checks.find(({ result }) => result === 'failed')?.findings ?? [];
  expect(findings).toHaveLength(2);
  expect([...run.marked]).toMatchObject(
    findings.map(({ atUs, process }) => ({ call: 'read', beginUs: atUs, row: { process } })),
  );
});

const call = { process: 7, f: 'write', key: EVIL_KEY, value: 1 };

it('distinguishes operations that failed, never ended, or have an unknown outcome', () => {
  const run = opened(
    withHistory([
      { ...call, type: 'invoke', time: 10 },
      { ...call, type: 'invoke', time: 30 },
      { ...call, type: 'fail', time: 45, error: '503 no_leader' },
      { ...call, type: 'invoke', time: 50 },
      { process: 8, f: 'read', key: 'x', value: 5, type: 'ok', time: 60 },
      { ...call, process: 9, type: 'invoke', time: 70 },
      { ...call, process: 9, type: 'info', time: 8_000_000_000, error: 'time-out' },
    ]),
  );
  const read = run.operations;
  expect(read.map(({ outcome, beginUs, endUs }) => [outcome, endUs - beginUs])).toEqual([
    ['unknown', 20],
    ['failed', 15],
    ['open', 7_999_999_950],
    ['ok', 0],
    ['unknown', 7_999_999_930],
  ]);
  expect(read[1]).toMatchObject({ key: EVIL_KEY, error: '503 no_leader', replica: null });
  expect(run.endUs).toBe(8_000_000_000);
});

it('truncates long values, and adds their length', () => {
  const value = Array.from({ length: 1000 }, (_, index) => index);
  const events = [
    { ...call, value, type: 'invoke', time: 1 },
    { ...call, value, type: 'ok', time: 2 },
  ] as const;
  const [operation] = opened(withHistory(events), 20).operations;
  expect(operation?.value).toBe('[0,1,2,3,4,5,6,7,8,9… (3891 characters)');
});

it('can be empty', () => {
  const run = opened(withHistory([]));
  expect([run.operations, run.endUs, run.rows]).toEqual([[], 0, []]);
});
