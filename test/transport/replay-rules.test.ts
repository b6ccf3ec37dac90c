import { assert, expect, test } from 'vitest';
import {
  afterSerial,
  judgeRun,
  REMEMBERED_RUNS,
  REMEMBERED_SERIALS,
  SINGLE_USE,
} from '../../src/transport/replay-rules.ts';

test.each([
  [4, undefined],
  [5, undefined],
  [6, { floor: 5, serials: [7, 6] }],
  [7, undefined],
  [8, { floor: 5, serials: [7, 8] }],
])('after all serials up to 5, and 7, the serial %i leaves %j', (serial, used) => {
  expect(afterSerial({ floor: 5, serials: [7] }, serial)).toEqual(used);
});

test.each([
  [REMEMBERED_SERIALS - 1, 9_000, 0, REMEMBERED_SERIALS],
  [REMEMBERED_SERIALS, 9_000, 100, REMEMBERED_SERIALS],
  [REMEMBERED_SERIALS, 50, 50, REMEMBERED_SERIALS],
])(
  'with %i serials from 100 on, the serial %i raises the floor to %i',
  (length, serial, floor, kept) => {
    const serials = Array.from({ length }, (_, at) => 100 + length - 1 - at);
    const used = afterSerial({ floor: 0, serials }, serial) ?? assert.fail();
    expect([used.floor, used.serials.length]).toEqual([floor, kept]);
    expect([...serials, serial].filter((one) => afterSerial(used, one))).toEqual([]);
  },
);

test.each([
  ['old run 0', REMEMBERED_RUNS, 'known'],
  ['old run x', 1, 'wrongChallenge'],
  ['run new', 1, 'wrongChallenge'],
  ['new run', REMEMBERED_RUNS - 1, 'new'],
  ['new run', REMEMBERED_RUNS, 'evicting'],
])('under the challenge "new", the run "%s" beside %i old ones is %s', (name, count, verdict) => {
  const names = Array.from({ length: count }, (_, at) => `old run ${at}`);
  const runs = new Map(names.map((one) => [one, { floor: 0, serials: [] }]));
  expect(judgeRun('new', runs, name)).toBe(verdict);
});

test.each(['hello', 'handOver', 'takeOver', 'order', 'fetchChosen', 'fetchSnapshot'])(
  'a recorded %s would do harm, so it is taken once',
  (type) => expect(SINGLE_USE.has(type)).toBe(true),
);
