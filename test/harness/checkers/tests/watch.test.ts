import { describe, expect, it } from 'vitest';
import { isRecord } from '../json.ts';
import { checkWatch } from '../watch/watch.ts';
import { kindsOf } from './reports.ts';
import { story } from './stories.ts';
import { A, AB, B, DELETED, put, seen, unknown } from './watch-stories.ts';

const TIMED = 'a: 0 invoke put {"value":"x","ttlMs":5} \n a: 0 ok put {"revision":2}';

const OF_ETCD = { since: 1, etcd: true };
const UNKNOWN_DELETE = 'a: 3 invoke delete \n a: 3 info delete';

const timed = (time: number) => ({
  events: [
    { event: 'put', key: 'a', value: 'x', revision: 2, id: 2 },
    { event: 'delete', key: 'a', revision: 3, id: 3, time },
  ],
});

describe("the checker of watches, with streams of etcd's API", () => {
  it.each([
    ['an expiry as a delete', `${TIMED} \n ${seen('', OF_ETCD, timed(9_000))}`, []],
    ['an expiry that is early', `${TIMED} \n ${seen('', OF_ETCD, timed(9))}`, ['early']],
    [
      'an early end that a delete may explain',
      `${TIMED} \n ${UNKNOWN_DELETE} \n ${seen('', OF_ETCD, timed(9))}`,
      [],
    ],
    [
      'an expiry that another stream names',
      `${TIMED} \n ${seen('a=x@2 -a@3', OF_ETCD)} \n ${seen('a=x@2 ~a@3')}`,
      [],
    ],
    ['a delete', `${A} \n ${DELETED} \n ${seen('a=x@2 -a@5', OF_ETCD)}`, []],
    [
      'a delete without an answer',
      `${A} \n ${UNKNOWN_DELETE} \n ${seen('a=x@2 -a@3', OF_ETCD)}`,
      [],
    ],
    [
      'the end of a key that has no time to live any more',
      `${TIMED} \n ${put('a', 'y', 3)} \n ${seen('a=x@2 a=y@3 -a@4', OF_ETCD)}`,
      ['unwritten'],
    ],
    [
      'a start at a replica that is behind',
      `${A} \n ${B} \n ${seen('b=y@3', { since: null, etcd: true }, { from: 2 })}`,
      [],
    ],
    [
      'a change that is missing after that start',
      `${A} \n ${B} \n ${seen('b=y@3', { since: null, etcd: true }, { from: 1 })}`,
      ['missing'],
    ],
  ])('%s', (_what, text, kinds) => {
    expect(kindsOf(checkWatch(story(text)))).toEqual(kinds);
  });
});

describe('the checker of watches', () => {
  it.each([
    ['nothing', '', []],
    [
      'a complete stream',
      `${A} \n ${B} \n ${AB} \n ${DELETED} \n ${seen('a=x@2 b=y@3 @3 a=p@4 b=q@4 -a@5 @9')}`,
      [],
    ],
    ['a stream that starts after a revision', `${A} \n ${B} \n ${seen('b=y@3', { since: 2 })}`, []],
    ['a watch of a prefix', `${A} \n ${B} \n ${seen('b=y@3 @4', { since: 1, prefix: 'b' })}`, []],
    [
      'a watch of a key',
      `${A} \n ${B} \n ${seen('b=y@3 @4', { since: 1, prefix: undefined, key: 'b' })}`,
      [],
    ],
    ['lines', `${A} \n ${AB} \n ${seen('a=x@2# a=p@4 b=q@4#', { since: 1, lines: true })}`, []],
    ['a stream that was cut within a revision', `${A} \n ${AB} \n ${seen('a=x@2 a=p@4#')}`, []],
    [
      'an NDJSON stream that was cut within a revision',
      `${A} \n ${AB} \n ${seen('a=x@2# a=p@4#', { since: 1, lines: true })}`,
      [],
    ],
    ['a put with an unknown outcome', `${unknown('a', 'x')} \n ${seen('a=x@2')}`, []],
    [
      'a watch from the present revision',
      `${A} \n ${B} \n ${seen('', { since: null }, { from: 3 })}`,
      [],
    ],
    [
      'events after the present revision',
      `${A} \n ${unknown('a', 'z')} \n ${seen('a=z@3', { since: null })}`,
      [],
    ],
    ['a key that expires', `${TIMED} \n ${seen('a=x@2 ~a@3')}`, []],
    [
      'a key that ends with its lease',
      `a: 0 invoke put {"value":"x","lease":"1"} \n a: 0 ok put {"revision":2} \n ${seen('a=x@2 -a@3')}`,
      [],
    ],
    [
      'a delete with an unknown outcome',
      `${A} \n a: 3 invoke delete \n a: 3 info delete \n ${seen('a=x@2 -a@3')}`,
      [],
    ],
    [
      'a watch that was refused',
      `${A} \n 1 invoke watch {"prefix":"","since":9} \n 1 fail watch`,
      [],
    ],
    ['a revision that goes back', `${A} \n ${B} \n ${seen('b=y@3 a=x@2')}`, ['unordered']],
    ['a duplicated event', `${A} \n ${seen('a=x@2 a=x@2#')}`, ['repeated']],
    [
      'an event that is repeated later',
      `${A} \n ${B} \n ${seen('a=x@2 b=y@3 a=x@2')}`,
      ['repeated'],
    ],
    ['an id before the last event of its revision', `${AB} \n ${seen('a=p@4# b=q@4')}`, ['torn']],
    ['a revision without an id', `${A} \n ${B} \n ${seen('a=x@2# b=y@3')}`, ['torn']],
    ['a revision without an id before a bookmark', `${A} \n ${seen('a=x@2# @2')}`, ['torn']],
    [
      'an event that an earlier bookmark had covered',
      `${A} \n ${B} \n ${seen('@3 a=x@2 b=y@3')}`,
      ['bookmarks'],
    ],
    ['a bookmark that goes back', `${A} \n ${B} \n ${seen('a=x@2 b=y@3 @2')}`, ['bookmarks']],
    [
      'an event from before the requested start',
      `${A} \n ${B} \n ${seen('a=x@2 b=y@3', { since: 2 })}`,
      ['resumed'],
    ],
    [
      'a past event in a watch from the present',
      `${A} \n ${B} \n ${seen('b=y@3', { since: null })}`,
      ['resumed'],
    ],
    [
      'a watch from the present that starts too early',
      `${A} \n ${B} \n ${seen('b=y@3', { since: null }, { from: 2 })}`,
      ['resumed'],
    ],
    ['a missing event', `${A} \n ${B} \n ${seen('b=y@3')}`, ['missing']],
    ['a missing event that a bookmark covers', `${A} \n ${seen('@2')}`, ['missing']],
    [
      'a missing event in an NDJSON stream',
      `${A} \n ${B} \n ${seen('b=y@3#', { since: 1, lines: true })}`,
      ['missing'],
    ],
    ['half of a transaction', `${AB} \n ${seen('b=q@4')}`, ['missing']],
    [
      'half of a transaction with an unknown outcome',
      `k: 3 invoke txn {"puts":{"a":"p","b":"q"}} \n k: 3 info txn \n ${seen('a=p@4')}`,
      ['missing'],
    ],
    [
      'an event that only another stream delivered',
      `${unknown('a', 'x')} \n ${seen('a=x@2 @3')} \n ${seen('@3')}`,
      ['missing'],
    ],
    [
      'an event of another key',
      `${A} \n ${B} \n ${seen('a=x@2 b=y@3', { since: 1, prefix: 'a' })}`,
      ['unwatched'],
    ],
    ['a value that was never put', `${A} \n ${seen('a=x@2 a=z@3')}`, ['unwritten']],
    [
      'a value whose put failed',
      `a: 0 invoke put {"value":"x"} \n a: 0 fail put !busy \n ${seen('a=x@2')}`,
      ['unwritten'],
    ],
    ['a value that is put after the watch', `${seen('a=x@2')} \n ${A}`, ['unwritten']],
    ['a deletion without a delete', `${A} \n ${seen('a=x@2 -a@3')}`, ['unwritten']],
    [
      'more deletions than deletes',
      `${A} \n a: 3 invoke delete \n a: 3 info delete \n ${seen('a=x@2 -a@3 -a@4')}`,
      ['unwritten'],
    ],
    ['the expiry of a key without a time to live', `${A} \n ${seen('a=x@2 ~a@3')}`, ['unwritten']],
    [
      'the expiry of a key that was put again without a time to live',
      `${TIMED} \n ${put('a', 'y', 3)} \n ${seen('a=x@2 a=y@3 ~a@4')}`,
      ['unwritten'],
    ],
    [
      'an expiry that a stream which began later cannot judge',
      `${TIMED} \n ${put('a', 'y', 3)} \n ${seen('~a@5', { since: 4 })}`,
      [],
    ],
    ['one put at two revisions', `${unknown('a', 'x')} \n ${seen('a=x@2 a=x@3')}`, ['unwritten']],
    [
      'the revision of another write',
      `${A} \n ${unknown('b', 'y')} \n ${seen('a=x@2 b=y@2')}`,
      ['unwritten'],
    ],
    ['a value that differs from the put', `${A} \n ${seen('a=z@2')}`, ['contradicted']],
    ['a deletion that was a put', `${A} \n ${seen('-a@2')}`, ['contradicted']],
    [
      'a write whose revision is not higher than an earlier one',
      `${A} \n ${put('b', 'y', 1)}`,
      ['revisions'],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkWatch(story(text)))).toEqual(kinds);
  });

  it.each([
    ['a reset after history was deleted', 'a=x@2', 3, []],
    ['a reset although history was still there', 'a=x@2', 2, ['resumed']],
  ])('judges %s correctly', (_, text, oldestRevision, kinds) => {
    const events = story(`${A} \n ${seen(text)}`).map((event) => {
      if (event.f !== 'watch' || event.type !== 'ok' || !isRecord(event.value)) return event;
      const { events: came } = event.value;
      const all = Array.isArray(came) ? came : [];
      return { ...event, value: { events: [...all, { event: 'reset', oldestRevision }] } };
    });
    expect(kindsOf(checkWatch(events))).toEqual(kinds);
  });

  it.each([
    ['in time', 4_000, []],
    ['too early', 2_000, ['early']],
  ])('checks a key that ends %s', (_, time, kinds) => {
    const stream = seen('a=x@2 ~a@3').replace(
      '"event":"expire"',
      `"event":"expire","time":${time}`,
    );
    expect(kindsOf(checkWatch(story(`${TIMED} \n ${stream}`)))).toEqual(kinds);
  });

  it.each([
    ['a refusal', '1 invoke watch {"prefix":"","since":1} \n 1 fail watch !compacted'],
    ['a reset', seen('', {}, { ended: 'reset' })],
  ])('finds %s if all history must be there', (_, stream) => {
    const events = story(`${A} \n ${stream}`);
    const clocks = { driftPerMille: 50 };
    expect(kindsOf(checkWatch(events, { ...clocks, keepsHistory: true }))).toEqual(['forgotten']);
    expect(kindsOf(checkWatch(events, { ...clocks, keepsHistory: false }))).toEqual([]);
  });

  it('counts what it checked', () => {
    const { counts } = checkWatch(
      story(`${A} \n ${B} \n ${seen('a=x@2 b=y@3 @4')} \n ${seen('')}`),
    );
    expect(counts).toMatchObject({
      writes: 2,
      streams: 2,
      events: 2,
      bookmarkCount: 1,
      missing: 0,
    });
  });

  it.each([
    ['a watch of nothing', '1 invoke watch {}'],
    ['a watch of both a key and a prefix', '1 invoke watch {"key":"a","prefix":"a"}'],
    ['an answer without events', '1 invoke watch {"key":"a"} \n 1 ok watch {}'],
    ['an invalid event', seen('').replace('[]', '[{"event":"sale","revision":1}]')],
    ['an unknown call', '0 invoke pop'],
  ])('rejects %s', (_, text) => {
    expect(() => checkWatch(story(text))).toThrow(/^event \d: /);
  });
});
