/**
 * Histories as large as real recordings, correct ones and ones with a planted violation. Each must
 * be decided within ten seconds of CPU time, which does not depend on other processes. Small
 * histories show that the planted violations are real.
 */
import { describe, expect, it } from 'vitest';
import type { HistoryEvent } from '../history.ts';
import { checkHistory, type Verdict } from '../linearizability/check.ts';
import type { Defined, Model } from '../linearizability/model.ts';
import { registerModel } from '../linearizability/register.ts';
import { textModel } from '../linearizability/text.ts';
import { mixedIn, withoutPiece, WRONG_REGISTERS } from './planted.ts';
import { record, type Recording } from './recorder.ts';
import { hasOrder, plainCalls } from './reference.ts';
import { randomFrom } from './stories.ts';
import { registers, texts, type Workload } from './workloads.ts';

const MAX_CPU_US = 10_000_000;

function checkInTime<State extends Defined, Input, Output>(
  events: readonly HistoryEvent[],
  model: Model<State, Input, Output>,
): Verdict {
  const before = process.cpuUsage();
  const verdict = checkHistory(events, model);
  const { user, system } = process.cpuUsage(before);
  expect(user + system).toBeLessThan(MAX_CPU_US);
  return verdict;
}

const numbers = (count: number) => Array.from({ length: count }, (_, number) => number);

/** Each piece is appended once. It has 50 characters, like long ones in real recordings. */
function appends(keys: readonly string[]): Workload {
  let count = 0;
  const workload = texts(keys, ['']);
  return {
    ...workload,
    request: (random) => {
      const request = workload.request(random);
      if (request.f === 'get') return request;
      count += 1;
      return { ...request, f: 'append', value: `x ${count} y`.padEnd(50, '.') };
    },
  };
}

describe('a planted violation has no valid order', () => {
  const small = { events: 10, processes: 3, unknownPercent: 20 };

  it.each(WRONG_REGISTERS)('in a register: %s', (_, wrong) => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const workload = registers(['k'], [1, 2]);
      const { events } = record({ ...small, seed }, workload);
      const mixed = mixedIn(randomFrom(seed), events, wrong);
      expect(hasOrder(plainCalls(events), workload)).toBe(true);
      expect(hasOrder(plainCalls(mixed), workload)).toBe(false);
      expect(checkHistory(mixed, registerModel).type).toBe('notLinearizable');
    }
  });

  it('in a text: a get that lacks an earlier append', () => {
    let found = 0;
    for (let seed = 1; seed <= 100; seed += 1) {
      const workload = appends(['k']);
      const { events } = record({ ...small, seed }, workload);
      const wrong = withoutPiece(randomFrom(seed), events);
      if (wrong === undefined) continue;
      found += 1;
      expect(hasOrder(plainCalls(wrong), workload)).toBe(false);
      expect(checkHistory(wrong, textModel).type).toBe('notLinearizable');
    }
    expect(found).toBeGreaterThan(30);
  });
});

describe('a single register', () => {
  const cases: readonly (readonly [string, Recording, Workload])[] = [
    [
      '5 values',
      { seed: 1, events: 50_000, processes: 5, unknownPercent: 10 },
      registers(['k'], numbers(5)),
    ],
    [
      '100 values',
      { seed: 2, events: 20_000, processes: 5, unknownPercent: 10 },
      registers(['k'], numbers(100)),
    ],
    [
      'a million values',
      { seed: 3, events: 50_000, processes: 5, unknownPercent: 10 },
      registers(['k'], numbers(1e6)),
    ],
    [
      '20 processes',
      { seed: 4, events: 20_000, processes: 20, unknownPercent: 5 },
      registers(['k'], numbers(5)),
    ],
  ];

  it.each(cases)('passes: %s', (_, recording, workload) => {
    const { events } = record(recording, workload);
    const verdict = checkInTime(events, registerModel);
    expect(verdict).toMatchObject({ type: 'linearizable', keys: 1 });
    expect(verdict.unknownCalls).toBeGreaterThan(100);
  });
});

describe('texts with 10 clients', () => {
  const cases: readonly (readonly [string, Recording, readonly string[]])[] = [
    [
      '10 keys',
      { seed: 1, events: 5000, processes: 10, unknownPercent: 10 },
      numbers(10).map(String),
    ],
    ['1 key', { seed: 2, events: 1500, processes: 10, unknownPercent: 10 }, ['0']],
    ['1 key, all known', { seed: 3, events: 2000, processes: 10, unknownPercent: 0 }, ['0']],
  ];

  it.each(cases)('pass, and are refuted if a piece is missing: %s', (_, recording, keys) => {
    const { events } = record(recording, appends(keys));
    expect(checkInTime(events, textModel).type).toBe('linearizable');
    const wrong = withoutPiece(randomFrom(1), events);
    expect(checkInTime(wrong ?? [], textModel).type).toBe('notLinearizable');
  });
});
