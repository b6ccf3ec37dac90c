import { describe, expect, it } from 'vitest';
import type { HistoryEvent } from '../history.ts';
import { isRecord } from '../json.ts';
import { checkLock } from '../locks/lock.ts';
import { missedDamages, falseAlarm, kindsOf } from './reports.ts';
import { lockWorld } from './lock-world.ts';
import { story } from './stories.ts';

/** Like `story`, with the time in milliseconds at the start of each line. */
function timed(text: string): readonly HistoryEvent[] {
  const lines = text.split('\n').map((line) => line.trim());
  const kept = lines.filter((line) => line !== '');
  const times = kept.map((line) => Number(line.split(' ')[0]) * 1000);
  const events = story(kept.map((line) => line.slice(line.indexOf(' '))).join('\n'));
  return events.map((event, index) => ({ ...event, time: times[index] ?? 0 }));
}

const FIRST = `0 0 invoke acquire {"ttlMs":1000} \n 10 0 ok acquire {"fence":7}`;
const second = (ms: number, fence = 9) =>
  `20 1 invoke acquire {"ttlMs":1000} \n ${ms} 1 ok acquire {"fence":${fence}}`;
const under = (ms: number, f: string, type: string, more = '', fence = 7) =>
  `${ms} 0 invoke ${f} {"fence":${fence}} \n ${ms + 5} 0 ${type} ${f} null ${more}`;

const GRANT = `0 2 invoke grant {"ttlMs":500} \n 5 2 ok grant
  10 2 invoke attach "a" \n 15 2 ok attach`;
const lease = (ms: number, f: string, type: string, more = '') =>
  `${ms} 2 invoke ${f} \n ${ms + 5} 2 ${type} ${f} ${more}`;
const present = (ms: number, is: boolean) =>
  `${ms} 3 invoke present "a" \n ${ms + 5} 3 ok present ${is}`;

describe('the checker of locks', () => {
  it.each([
    ['nothing', '', []],
    ['a lock that is passed on when its time is up', `${FIRST} \n ${second(960)}`, []],
    [
      'a lock that was released',
      `${FIRST} \n ${under(30, 'release', 'ok')} \n ${second(40)}`.replace('20 1', '36 1'),
      [],
    ],
    [
      'a lock that may have been released',
      `${FIRST} \n ${under(30, 'release', 'info')} \n ${second(40)}`.replace('20 1', '36 1'),
      [],
    ],
    [
      'a lock whose renewal failed',
      `${FIRST} \n ${second(1100)} \n ${under(1200, 'renew', 'fail')} \n ${under(1300, 'write', 'fail')}`,
      [],
    ],
    [
      'a lock whose holder has disappeared',
      `0 0 invoke acquire {"ttlMs":1000} \n ${second(40)}`,
      [],
    ],
    [
      'a lock for which other clients wait in vain',
      `${FIRST} \n 20 1 invoke acquire {"ttlMs":1000} \n 30 1 fail acquire`,
      [],
    ],
    ['a lock that is passed on too early', `${FIRST} \n ${second(900)}`, ['early']],
    [
      'a lock that is passed on although it was renewed',
      `${FIRST} \n ${under(500, 'renew', 'ok')} \n ${second(1400)}`.replace('20 1', '506 1'),
      ['early'],
    ],
    [
      'a lock that is passed on although its release failed',
      `${FIRST} \n ${under(30, 'release', 'fail', '!busy')} \n ${second(40)}`.replace(
        '20 1',
        '36 1',
      ),
      ['early'],
    ],
    ['a write that is refused too early', `${FIRST} \n ${under(500, 'write', 'fail')}`, ['early']],
    [
      'a write that is refused because the server is busy',
      `${FIRST} \n ${under(500, 'write', 'fail', '!busy')}`,
      [],
    ],
    [
      'a write with an older fence',
      `${FIRST} \n ${second(1100)} \n ${under(1200, 'write', 'ok')}`,
      ['late'],
    ],
    [
      'a write while the lock is being passed on',
      `${FIRST} \n 20 1 invoke acquire {"ttlMs":1000} \n 1090 0 invoke write {"fence":7} \n 1100 1 ok acquire {"fence":9} \n 1110 0 ok write {}`,
      [],
    ],
    [
      'a renewal with an older fence',
      `${FIRST} \n ${second(1100)} \n ${under(1200, 'renew', 'ok')}`,
      ['late'],
    ],
    [
      'a write after the release',
      `${FIRST} \n ${under(30, 'release', 'ok')} \n ${under(40, 'write', 'ok')}`,
      ['late'],
    ],
    [
      'a write after a refusal',
      `${FIRST} \n ${under(1030, 'write', 'fail')} \n ${under(1040, 'write', 'ok')}`,
      ['late'],
    ],
    [
      'a fence that is lower than an earlier one',
      `${FIRST} \n ${second(1100, 5)}`.replace('20 1', '1050 1'),
      ['fences'],
    ],
    [
      'a fence that two clients get',
      `0 0 invoke acquire {"ttlMs":1000} \n 1 1 invoke acquire {"ttlMs":1000} \n 2 0 ok acquire {"fence":7} \n 3 1 ok acquire {"fence":7}`,
      ['fences'],
    ],
    [
      'a fence that no client got',
      `${FIRST} \n ${under(30, 'write', 'ok', '', 8)}`,
      ['early', 'fences'],
    ],
    [
      'a fence that an unknown acquire may have got',
      `0 1 invoke acquire {"ttlMs":1000} \n 1 1 info acquire \n ${under(30, 'write', 'ok', '', 8)}`,
      [],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkLock(timed(text)))).toEqual(kinds);
  });

  it('checks each lock separately', () => {
    const other = `30 1 invoke acquire {"ttlMs":1000} \n 40 1 ok acquire {"fence":9}`;
    const events = timed(`${FIRST} \n ${other}`);
    const apart = events.map((event, at) => ({ ...event, key: at < 2 ? 'a' : 'b' }));
    expect(checkLock(apart)).toMatchObject({ type: 'passed', counts: { locks: 2, acquired: 2 } });
  });

  it('tolerates the given clock drift', () => {
    const events = timed(`${FIRST} \n ${second(850)}`);
    expect(kindsOf(checkLock(events, { driftPerMille: 200 }))).toEqual([]);
    expect(kindsOf(checkLock(events, { driftPerMille: 100 }))).toEqual(['early']);
  });
});

describe('the checker of leases', () => {
  it.each([
    [
      'a key that lives as long as its lease',
      `${GRANT} \n ${present(100, true)} \n ${present(480, false)}`,
      [],
    ],
    ['a key that lives longer than its lease', `${GRANT} \n ${present(900, true)}`, []],
    [
      'a key that is read right after it was put',
      `${GRANT.replace('15 2 ok', '60 2 ok')} \n ${present(70, true)}`,
      [],
    ],
    [
      'a key that may not exist',
      `${GRANT.replace('15 2 ok', '15 2 info')} \n ${present(70, false)}`,
      [],
    ],
    [
      'a key whose lease was revoked',
      `${GRANT} \n ${lease(50, 'revoke', 'ok')} \n ${present(60, false)}`,
      [],
    ],
    [
      'a key whose lease may have been revoked',
      `${GRANT} \n ${lease(50, 'revoke', 'info')} \n ${present(60, false)}`,
      [],
    ],
    [
      'a lease that has ended',
      `${GRANT} \n ${lease(600, 'keepalive', 'fail')} \n ${lease(610, 'revoke', 'fail')}`,
      [],
    ],
    ['a key that disappears too early', `${GRANT} \n ${present(100, false)}`, ['early']],
    [
      'a key that disappears although its lease was renewed',
      `${GRANT} \n ${lease(400, 'keepalive', 'ok')} \n ${present(700, false)}`,
      ['early'],
    ],
    [
      'a key that disappears while its lease is being renewed',
      `${GRANT} \n ${present(500, false)} \n ${lease(600, 'keepalive', 'ok')}`,
      ['late'],
    ],
    ['a lease that ends too early', `${GRANT} \n ${lease(100, 'keepalive', 'fail')}`, ['early']],
    [
      'a lease that is unavailable for a while',
      `${GRANT} \n ${lease(100, 'keepalive', 'fail', '!busy')}`,
      [],
    ],
    [
      'a key that outlives its revoked lease',
      `${GRANT} \n ${lease(50, 'revoke', 'ok')} \n ${present(60, true)}`,
      ['late'],
    ],
    ['a key that returns', `${GRANT} \n ${present(600, false)} \n ${present(700, true)}`, ['late']],
    [
      'a lease that returns',
      `${GRANT} \n ${lease(600, 'keepalive', 'fail')} \n ${lease(700, 'keepalive', 'ok')}`,
      ['late'],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkLock(timed(text)))).toEqual(kinds);
  });

  it.each([
    ['a lease that was not granted', lease(5, 'keepalive', 'ok')],
    [
      'a lease that may not have been granted',
      `0 2 invoke grant {"ttlMs":5} \n 1 2 info grant \n ${lease(5, 'keepalive', 'ok')}`,
    ],
    ['a grant without a time to live', '0 2 invoke grant {}'],
    ['a key that was never attached', `${GRANT} \n 20 2 invoke present "b"`],
    ['a key that is attached twice', `${GRANT} \n 20 2 invoke attach "a"`],
    [
      'an answer that is neither true nor false',
      `${GRANT} \n 20 2 invoke present "a" \n 25 2 ok present 1`,
    ],
    ['an unknown call', `${GRANT} \n 20 2 invoke sell`],
    ['a write without a fence', '0 0 invoke write {}'],
    ['a lock without a fence', '0 0 invoke acquire {"ttlMs":5} \n 1 0 ok acquire {}'],
  ])('rejects %s', (_, text) => {
    expect(() => checkLock(timed(text))).toThrow(/^event \d: /);
  });
});

describe('the history of a correct lock', () => {
  it('passes, and fails with a single error', () => {
    expect(falseAlarm(checkLock, lockWorld)).toBeUndefined();
    const higher = `${FIRST} \n ${second(900)}`.replaceAll('"fence":', '"fence":100');
    expect(
      missedDamages(checkLock, (seed) => {
        const events = lockWorld(seed);
        return [...events, ...behind(events, higher)];
      }),
    ).toEqual([]);
    expect(
      missedDamages(checkLock, (seed) => {
        const events = lockWorld(seed);
        const fences = events.flatMap(({ f, type, value }) => {
          return f === 'acquire' && type === 'ok' && isRecord(value)
            ? [Number(value['fence'])]
            : [];
        });
        const older = fences.toSorted((a, b) => a - b).at(-2);
        if (older === undefined) return undefined;
        return [...events, ...behind(events, under(0, 'write', 'ok', '', older))];
      }),
    ).toEqual([]);
  });
});

/** What other processes did later. */
function behind(events: readonly HistoryEvent[], text: string): readonly HistoryEvent[] {
  const last = events.at(-1)?.time ?? 0;
  return timed(text).map((event) => {
    return { ...event, key: 'l', process: event.process + 50, time: event.time + last };
  });
}
