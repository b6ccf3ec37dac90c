import { describe, expect, it } from 'vitest';
import { checkBank } from '../bank/bank.ts';
import type { HistoryEvent } from '../history.ts';
import { isRecord } from '../json.ts';
import type { Recording } from './recorder.ts';
import { damaged, eventsOf, missedDamages, falseAlarm, kindsOf } from './reports.ts';
import { story } from './stories.ts';
import { pick, type Workload } from './workloads.ts';

const OPEN = '9 invoke open {"accounts":{"a":10,"b":10}} \n 9 ok open';
const MOVE = '0 invoke transfer {"from":"a","to":"b","amount":3}';
const read = (a: number, b: number) => `1 invoke read \n 1 ok read {"a":${a},"b":${b}}`;

describe('the checker of banks', () => {
  it.each([
    ['nothing', '', []],
    ['a bank without transfers', `${OPEN} \n ${read(10, 10)}`, []],
    [
      'a bank that was requested several times until it was open',
      `9 invoke open {"accounts":{"a":10,"b":10}} \n 9 info open \n ${OPEN} \n ${read(10, 10)}`,
      [],
    ],
    [
      'a transfer with an unknown outcome',
      `${OPEN} \n ${MOVE} \n ${read(10, 10)} \n ${read(7, 13)}`,
      [],
    ],
    ['a refused transfer', `${OPEN} \n ${MOVE} \n 0 fail transfer \n ${read(10, 10)}`, []],
    ['a read of half a transfer', `${OPEN} \n ${MOVE} \n ${read(7, 10)}`, ['wrongTotal']],
    ['a negative balance', `${OPEN} \n ${MOVE} \n ${read(-1, 21)}`, ['negative']],
    ['a missing account', `${OPEN} \n 1 invoke read \n 1 ok read {"a":20}`, ['wrongAccounts']],
    [
      'an account that does not exist',
      `${OPEN} \n 1 invoke read \n 1 ok read {"a":10,"c":10}`,
      ['wrongAccounts'],
    ],
    [
      'a transfer that was acknowledged and is not visible',
      `${OPEN} \n ${MOVE} \n 0 ok transfer \n ${read(10, 10)}`,
      ['unexplained'],
    ],
    [
      'a refused transfer that is visible',
      `${OPEN} \n ${MOVE} \n 0 fail transfer \n ${read(7, 13)}`,
      ['unexplained'],
    ],
    [
      'a transfer that was applied twice',
      `${OPEN} \n ${MOVE} \n 0 ok transfer \n ${read(4, 16)}`,
      ['unexplained'],
    ],
    [
      'a transfer that is visible and then disappears',
      `${OPEN} \n ${MOVE} \n 0 info transfer \n ${read(7, 13)} \n ${read(10, 10)}`,
      ['unordered'],
    ],
    [
      'two transfers that two readers see in opposite orders',
      `${OPEN} \n ${MOVE} \n 2 invoke transfer {"from":"b","to":"a","amount":1}
       1 invoke read \n 3 invoke read \n 1 ok read {"a":7,"b":13} \n 3 ok read {"a":11,"b":9}
       0 ok transfer \n 2 ok transfer`,
      ['unordered'],
    ],
    [
      'a transfer that required balances that never existed',
      `${OPEN} \n 0 invoke transfer {"from":"a","to":"b","amount":3,"if":{"a":9,"b":11}} \n ${read(7, 13)}`,
      ['unordered'],
    ],
    [
      'a transfer that required the balances that existed',
      `${OPEN} \n 0 invoke transfer {"from":"a","to":"b","amount":3,"if":{"a":10,"b":10}} \n ${read(7, 13)}`,
      [],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkBank(story(text)))).toEqual(kinds);
  });

  it.each([
    ['a bank that was never opened', read(10, 10)],
    ['a bank that may not have been opened', '9 invoke open {"accounts":{"a":1}} \n 9 info open'],
    ['a bank that is opened twice', `${OPEN} \n ${OPEN}`],
    [
      'a transfer to an unknown account',
      `${OPEN} \n 0 invoke transfer {"from":"a","to":"c","amount":3}`,
    ],
    ['a transfer of nothing', `${OPEN} \n 0 invoke transfer {"from":"a","to":"b","amount":0}`],
    [
      'a transfer that requires the balance of an unknown account',
      `${OPEN} \n 0 invoke transfer {"from":"a","to":"b","amount":3,"if":{"c":1}}`,
    ],
    ['a read with an invalid answer', `${OPEN} \n 1 invoke read \n 1 ok read {"a":"10"}`],
  ])('rejects %s', (_, text) => {
    expect(() => checkBank(story(text))).toThrow(/^event \d: /);
  });

  it('accepts histories of a correct bank and finds a single error in them', () => {
    expect(falseAlarm(checkBank, (seed) => history(seed))).toBeUndefined();
    expect(missedDamages(checkBank, (seed) => moved(seed, { a: 1 }))).toEqual([]);
    expect(missedDamages(checkBank, (seed) => moved(seed, { a: 500, b: -500 }))).toEqual([]);
  });

  it('accepts long histories with many transfers of unknown outcome', () => {
    const recording = { events: 4_000, processes: 6, unknownPercent: 5 };
    expect(checkBank(history(1, recording, true)).type).toBe('passed');
  });
});

const ACCOUNTS = { a: 1000, b: 1000, c: 5 };

function history(
  seed: number,
  recording: Partial<Recording> = {},
  isGuarded = false,
): readonly HistoryEvent[] {
  const call = { process: 99, f: 'open', key: 'bank', time: 0, value: { accounts: ACCOUNTS } };
  const opened = [
    { ...call, type: 'invoke' },
    { ...call, type: 'ok' },
  ] as const;
  return [...opened, ...eventsOf(seed, banks(isGuarded), recording)];
}

/** Changes some balances in one read. */
function moved(seed: number, more: Readonly<Record<string, number>>) {
  return damaged(history(seed), seed, ({ f, value }) => {
    if (f !== 'read' || !isRecord(value)) return undefined;
    const balances = Object.entries(value);
    return Object.fromEntries(
      balances.map(([account, balance]) => [account, Number(balance) + (more[account] ?? 0)]),
    );
  });
}

/** Guarded transfers only take effect if both balances are unchanged since the request. */
function banks(isGuarded: boolean): Workload {
  const balances = new Map<string, number>(Object.entries(ACCOUNTS));
  return {
    request: (random) => {
      if (random(2) === 0) return { f: 'read', key: 'bank', value: null };
      const [from, to] = pick(random, [
        ['a', 'b'],
        ['b', 'c'],
        ['c', 'a'],
      ]);
      const found = { [from]: balances.get(from), [to]: balances.get(to) };
      const guard = isGuarded ? { if: found } : {};
      return { f: 'transfer', key: 'bank', value: { from, to, amount: 1 + random(5), ...guard } };
    },
    apply: (_, { f, value }) => {
      if (f === 'read') return { type: 'ok', value: Object.fromEntries(balances) };
      if (!isRecord(value)) throw new Error('a request of another workload');
      const [from, to, amount] = [
        String(value['from']),
        String(value['to']),
        Number(value['amount']),
      ];
      const there = balances.get(from) ?? 0;
      const found = isRecord(value['if']) ? Object.entries(value['if']) : [];
      const isAsFound = found.every(([account, balance]) => balances.get(account) === balance);
      if (there < amount || !isAsFound) return { type: 'fail', value };
      balances.set(from, there - amount);
      balances.set(to, (balances.get(to) ?? 0) + amount);
      return { type: 'ok', value };
    },
    otherAnswer: (_random, _request, answer) => answer,
  };
}
