import { describe, expect, it } from 'vitest';
import { checkSet } from '../set.ts';
import {
  answeredBefore,
  damaged,
  eventsOf,
  missedDamages,
  falseAlarm,
  kindsOf,
} from './reports.ts';
import { story } from './stories.ts';
import { pick, type Workload } from './workloads.ts';

const ADDED = '0 invoke add 1 \n 0 ok add 1';

describe('the checker of sets', () => {
  it.each([
    ['nothing', '', []],
    [
      'an element whose add has an unknown outcome',
      '0 invoke add 1 \n 0 info add 1 \n 1 invoke read \n 1 ok read [1]',
      [],
    ],
    [
      'an element whose unknown add takes effect later',
      '0 invoke add 1 \n 0 info add 1 \n 1 invoke read \n 1 ok read [] \n 1 invoke read \n 1 ok read [1]',
      [],
    ],
    [
      'a read that began before the add was answered',
      '0 invoke add 1 \n 1 invoke read \n 0 ok add 1 \n 1 ok read []',
      [],
    ],
    ['a read that returns null for an empty set', '1 invoke read \n 1 ok read null', []],
    ['a lost element', `${ADDED} \n 1 invoke read \n 1 ok read []`, ['lost']],
    [
      'an element that is missing for a while',
      `${ADDED} \n 1 invoke read \n 1 ok read [] \n 1 invoke read \n 1 ok read [1]`,
      ['stale'],
    ],
    [
      'an element that was only ever read and is then lost',
      '0 invoke add 1 \n 0 info add 1 \n 1 invoke read \n 1 ok read [1] \n 2 invoke read \n 2 ok read []',
      ['lost'],
    ],
    ['a duplicated element', `${ADDED} \n 1 invoke read \n 1 ok read [1,1]`, ['duplicated']],
    ['an element that no call added', '1 invoke read \n 1 ok read [7]', ['unexpected']],
    [
      'an element that was added after the read',
      '1 invoke read \n 1 ok read [1] \n 0 invoke add 1 \n 0 ok add 1',
      ['unexpected'],
    ],
    [
      'an element whose add failed',
      '0 invoke add 1 \n 0 fail add 1 \n 1 invoke read \n 1 ok read [1]',
      ['unexpected'],
    ],
    [
      'two reads that contradict each other',
      '0 invoke add 1 \n 1 invoke add 2 \n 2 invoke read \n 3 invoke read \n 2 ok read [1] \n 3 ok read [2]',
      ['torn'],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkSet(story(text)))).toEqual(kinds);
  });

  it('counts what it checked, and elements that no read looked for', () => {
    const text = `${ADDED} \n 1 invoke read \n 1 ok read [1] \n 0 invoke add 2 \n 0 ok add 2`;
    expect(checkSet(story(`${text} \n s: 3 invoke add 1`)).counts).toMatchObject({
      sets: 2,
      adds: 3,
      acknowledged: 2,
      reads: 1,
      neverRead: 1,
      lost: 0,
    });
  });

  it('names the calls that show the error', () => {
    const [finding] = checkSet(story(`${ADDED} \n 1 invoke read \n 1 ok read []`)).findings;
    expect(finding).toEqual({
      text: 'lost: set "k": 1, known from process 0: add 1 (events 1 to 2), is absent from process 1: read -> [] (events 3 to 4)',
      atUs: 2,
      process: 1,
    });
  });

  it.each([
    ['an unknown call', '0 invoke pop'],
    ['an element that is not a number', '0 invoke add "a"'],
    ['an element that is added twice', `${ADDED} \n 0 invoke add 1`],
    ['a read with an invalid answer', '1 invoke read \n 1 ok read {}'],
  ])('rejects %s', (_, text) => {
    expect(() => checkSet(story(text))).toThrow(/^event \d: /);
  });

  it('accepts histories of a correct set and finds a single error in them', () => {
    expect(falseAlarm(checkSet, (seed) => eventsOf(seed, sets()))).toBeUndefined();
    expect(
      missedDamages(checkSet, (seed) => {
        const events = eventsOf(seed, sets());
        return damaged(events, seed, ({ f, key, value }, _, at) => {
          const known = answeredBefore(events, at).find((e) => e.f === 'add' && e.key === key);
          if (f !== 'read' || !Array.isArray(value) || known === undefined) return undefined;
          return value.filter((element) => element !== known.value);
        });
      }),
    ).toEqual([]);
  });
});

function sets(): Workload {
  let last = 0;
  const there = new Map<string, number[]>([
    ['a', []],
    ['b', []],
  ]);
  return {
    request: (random) => {
      const key = pick(random, ['a', 'b']);
      return random(2) === 0 ? { f: 'read', key, value: null } : { f: 'add', key, value: ++last };
    },
    apply: (_, { f, key, value }) => {
      const elements = there.get(key) ?? [];
      if (f === 'read') return { type: 'ok', value: [...elements] };
      elements.push(Number(value));
      return { type: 'ok', value };
    },
    otherAnswer: (_random, _request, answer) => answer,
  };
}
