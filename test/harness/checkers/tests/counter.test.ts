import { describe, expect, it } from 'vitest';
import type { HistoryEvent } from '../history.ts';
import { checkCounter } from '../counter.ts';
import { eventsOf, missedDamages, falseAlarm, kindsOf } from './reports.ts';
import { story } from './stories.ts';
import type { Workload } from './workloads.ts';

const FIVE = '0 invoke add 5 \n 0 ok add 5';
const UNKNOWN = '2 invoke add 3 \n 2 info add 3';
const read = (value: number | null) => `1 invoke read \n 1 ok read ${value}`;

describe('the checker of counters', () => {
  it.each([
    ['a counter without adds', read(null), []],
    ['acknowledged adds', `${FIVE} \n ${read(5)}`, []],
    ['an add with an unknown outcome', `${FIVE} \n ${UNKNOWN} \n ${read(5)} \n ${read(8)}`, []],
    ['a failed add', `0 invoke add 5 \n 0 fail add 5 !refused \n ${read(0)}`, []],
    [
      'a counter that also decreases',
      `${FIVE} \n 0 invoke add -2 \n 0 ok add {"after":3} \n ${read(3)}`,
      [],
    ],
    ['a read that is too low', `${FIVE} \n ${read(4)}`, ['low']],
    ['a read that is too high', `${FIVE} \n ${read(6)}`, ['high']],
    [
      'a read that includes a failed add',
      `0 invoke add 5 \n 0 fail add 5 !refused \n ${read(5)}`,
      ['high'],
    ],
    [
      'a read that is too low after a decrease',
      `0 invoke add -2 \n 0 ok add -2 \n ${read(-3)}`,
      ['low'],
    ],
    [
      'an add that returns too little',
      `${FIVE} \n 0 invoke add 1 \n 0 ok add {"after":1}`,
      ['low'],
    ],
    ['a read that goes back', `${FIVE} \n ${UNKNOWN} \n ${read(8)} \n ${read(5)}`, ['backward']],
    [
      'an add that returns no more than an earlier call',
      `${UNKNOWN} \n ${read(3)} \n 0 invoke add 2 \n 0 ok add {"after":2}`,
      ['backward'],
    ],
    [
      'two adds that return the same number',
      '0 invoke add 1 \n 1 invoke add 1 \n 0 ok add {"after":1} \n 1 ok add {"after":1}',
      ['overlapping'],
    ],
    [
      'a read within the range of an add',
      '0 invoke add 3 \n 2 invoke add 2 \n 1 invoke read \n 0 ok add {"after":3} \n 1 ok read 2',
      ['overlapping'],
    ],
    [
      'a gap that no add explains',
      '0 invoke add 1 \n 1 invoke add 4 \n 0 ok add {"after":2} \n 2 invoke add 5 \n 1 ok add {"after":6}',
      ['unexplained'],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkCounter(story(text)))).toEqual(kinds);
  });

  it('counts what it checked', () => {
    const text = `${FIVE} \n ${UNKNOWN} \n ${read(5)} \n c: 1 invoke read`;
    expect(checkCounter(story(text)).counts).toEqual({
      counters: 2,
      adds: 2,
      acknowledged: 1,
      unknown: 1,
      reads: 1,
      low: 0,
      high: 0,
      backward: 0,
      overlapping: 0,
      unexplained: 0,
    });
  });

  it.each(['0 invoke add 0', '0 invoke add "1"', '0 invoke set 1', `0 invoke add 1 \n 0 ok add 2`])(
    'refuses %s',
    (text) => {
      expect(() => checkCounter(story(text))).toThrow(/^event \d: /);
    },
  );

  it('accepts histories of a correct counter', () => {
    expect(
      falseAlarm(checkCounter, (seed) => eventsOf(seed, counters({ answers: 'all' }))),
    ).toBeUndefined();
    expect(
      falseAlarm(checkCounter, (seed) =>
        eventsOf(seed, counters({ answers: 'some', goesDown: true })),
      ),
    ).toBeUndefined();
    expect(
      falseAlarm(checkCounter, (seed) => eventsOf(seed, counters({ answers: 'some' }))),
    ).toBeUndefined();
  });

  it('finds an add that was applied twice, from the other adds and from a final read', () => {
    const known = { unknownPercent: 0, processes: 2 };
    expect(
      missedDamages(checkCounter, (seed) => {
        const workload = counters({ answers: 'all', twice: 4 });
        const events = eventsOf(seed, workload, known);
        const adds = events.filter(({ f }) => f === 'add');
        const answered = adds.filter(({ type }) => type === 'ok').length;
        return answered > 5 && answered * 2 === adds.length ? events : undefined;
      }),
    ).toEqual([]);
    expect(
      missedDamages(checkCounter, (seed) => {
        const workload = counters({ answers: 'none', twice: 2 });
        return [...eventsOf(seed, workload, known), ...lastRead(workload)];
      }),
    ).toEqual([]);
  });
});

function lastRead(workload: Workload): readonly HistoryEvent[] {
  const call = { process: 99, f: 'read', key: 'c', value: null, time: 1_000_000 };
  const { value } = workload.apply(new Map(), { f: 'read', key: 'c', value: null });
  return [
    { ...call, type: 'invoke' },
    { ...call, type: 'ok', value },
  ];
}

interface Options {
  readonly answers: 'all' | 'some' | 'none';
  readonly goesDown?: boolean;
  /** The index of the add that is applied twice. */
  readonly twice?: number;
}

function counters({ answers, goesDown = false, twice = 0 }: Options): Workload {
  let [sum, adds] = [0, 0];
  return {
    request: (random) => {
      const amount = goesDown ? random(4) - 5 * random(2) : 1 + random(3);
      const isRead = random(3) === 0 || amount === 0;
      return { f: isRead ? 'read' : 'add', key: 'c', value: isRead ? null : amount };
    },
    apply: (_, { f, value }) => {
      if (f === 'read') return { type: 'ok', value: sum };
      adds += 1;
      sum += Number(value);
      const after = sum;
      if (adds === twice) sum += Number(value);
      const answersIt = answers === 'all' || (answers === 'some' && adds % 2 === 0);
      return { type: 'ok', value: answersIt ? { after } : value };
    },
    otherAnswer: (_random, _request, answer) => answer,
  };
}
