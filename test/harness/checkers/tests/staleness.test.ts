import { describe, expect, it } from 'vitest';
import { isRecord } from '../json.ts';
import { checkStaleness } from '../staleness/staleness.ts';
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

const put = (value: string, revision: number) =>
  `0 invoke put {"value":"${value}"} \n 0 ok put {"revision":${revision}}`;
const unknown = (value: string) => `3 invoke put {"value":"${value}"} \n 3 info put`;
const read = (revision: number, value: string | null, more = '') =>
  `1 invoke read {"session":"s"} \n 1 ok read ${JSON.stringify({ revision, value })}`.replace(
    /}$/,
    `${more}}`,
  );
const DELETE = '3 invoke delete \n 3 info delete';
const TWO = `${put('x', 4)} \n ${put('y', 6)}`;

describe('the checker of stale reads', () => {
  it.each([
    ['a stale read that names its revision', `${TWO} \n ${read(5, 'x')} \n ${read(6, 'y')}`, []],
    ['a read from before the first write', `${TWO} \n ${read(3, null)}`, []],
    [
      'a value whose put has an unknown outcome',
      `${TWO} \n ${unknown('z')} \n ${read(7, 'z', ',"keyRevision":7')}`,
      [],
    ],
    [
      'a deleted key',
      `${put('x', 4)} \n 0 invoke delete \n 0 ok delete {"revision":5} \n ${read(5, null)}`,
      [],
    ],
    [
      'a key that may have been deleted',
      `${put('x', 4)} \n 3 invoke delete \n 3 info delete \n ${read(5, null)}`,
      [],
    ],
    [
      'a key that may have expired',
      `0 invoke put {"value":"x","ttlMs":10} \n 0 ok put {"revision":4} \n ${read(5, null)}`,
      [],
    ],
    ['a session that goes back', `${TWO} \n ${read(6, 'y')} \n ${read(5, 'x')}`, ['backward']],
    [
      'two open reads of one session',
      `${TWO} \n 1 invoke read {"session":"s"} \n 2 invoke read {"session":"s"} \n 1 ok read {"revision":6,"value":"y"} \n 2 ok read {"revision":5,"value":"x"}`,
      [],
    ],
    [
      'reads of different sessions',
      `${TWO} \n ${read(6, 'y')} \n 2 invoke read {"session":"t"} \n 2 ok read {"revision":5,"value":"x"}`,
      [],
    ],
    [
      'a read that is older than its minimum revision',
      `${TWO} \n 2 invoke read {"session":"t","minRevision":6} \n 2 ok read {"revision":5,"value":"x"}`,
      ['backward'],
    ],
    ['a value that was never put', read(5, 'x'), ['unwritten']],
    [
      'a value that was put at a later revision',
      `${read(5, 'x')} \n ${put('x', 4)}`,
      ['unwritten'],
    ],
    [
      'a value whose put was refused',
      `0 invoke put {"value":"x"} \n 0 fail put !refused \n ${read(5, 'x')}`,
      ['unwritten'],
    ],
    ['a value that is put after the read', `${TWO} \n ${read(5, 'y')}`, ['future']],
    ['a value that was overwritten', `${TWO} \n ${read(6, 'x')}`, ['overwritten']],
    ['an absent key after a put', `${TWO} \n ${read(5, null)}`, ['overwritten']],
    [
      'an absent key that was deleted before the last put',
      `${put('x', 4)} \n 0 invoke txn {"deletes":["k"]} \n 0 ok txn {"revision":5,"deleted":["k"]} \n ${read(5, 'x')}`,
      ['overwritten'],
    ],
    [
      'an overwritten value whose put has an unknown outcome',
      `${unknown('z')} \n ${TWO} \n ${read(7, 'z', ',"keyRevision":5')}`,
      ['overwritten'],
    ],
    [
      'two values at one revision',
      `${unknown('z')} \n ${put('x', 4)} \n ${read(5, 'x')} \n ${read(5, 'z')}`,
      ['contradicted'],
    ],
    [
      'a value that returns after it was overwritten',
      `${unknown('z')} \n ${put('x', 4)} \n ${read(5, 'z')} \n ${read(6, 'x')} \n ${read(7, 'z')}`,
      ['contradicted'],
    ],
    [
      'three missed puts that a single unknown delete cannot explain',
      `${put('x', 4)} \n ${DELETE} \n ${put('y', 6)} \n ${read(6, null)} \n ${put('z', 8)} \n ${read(8, null)}`,
      ['overwritten'],
    ],
    [
      'two missed puts that two unknown deletes explain',
      `${put('x', 4)} \n ${DELETE} \n ${put('y', 6)} \n ${DELETE} \n ${read(7, null)} \n ${put('z', 8)} \n ${read(9, null)}`,
      [],
    ],
    [
      'a missed put that an unknown delete explains while another put is open',
      `${put('x', 4)} \n 0 invoke put {"value":"y"} \n ${DELETE} \n ${read(5, null)}
       0 ok put {"revision":7} \n ${read(5, null)}`,
      [],
    ],
    [
      'a missed put before the only delete that could explain it',
      `${TWO} \n ${DELETE} \n ${read(5, null)}`,
      ['overwritten'],
    ],
    [
      'an absent key, and then its earlier value',
      `${put('x', 4)} \n ${DELETE} \n ${read(5, null)} \n ${read(6, 'x')}`,
      ['contradicted'],
    ],
    [
      'an older value after a put that only a read reports',
      `${put('x', 4)} \n ${unknown('y')} \n ${read(6, 'y', ',"keyRevision":5')} \n ${read(7, 'x')}`,
      ['overwritten'],
    ],
    [
      'the same from a replica that was still behind',
      `${put('x', 4)} \n ${unknown('y')} \n ${read(6, 'y', ',"keyRevision":6')}
       2 invoke read {"session":"t"} \n 2 ok read {"revision":5,"value":"x"}`,
      [],
    ],
    [
      'the revision of another write',
      `${TWO} \n ${read(6, 'y', ',"keyRevision":5')}`,
      ['contradicted'],
    ],
    [
      'two revisions for one put',
      `${unknown('z')} \n ${read(5, 'z', ',"keyRevision":5')} \n ${read(6, 'z', ',"keyRevision":6')}`,
      ['contradicted'],
    ],
    [
      'a write whose revision is not higher than an earlier one',
      `${put('x', 4)} \n ${put('y', 3)}`,
      ['revisions'],
    ],
    [
      'two writes with the same revision',
      `0 invoke put {"value":"x"} \n 2 invoke put {"value":"y"} \n 2 ok put {"revision":4} \n 0 ok put {"revision":4}`,
      ['revisions'],
    ],
  ])('judges %s correctly', (_, text, kinds) => {
    expect(kindsOf(checkStaleness(story(text)))).toEqual(kinds);
  });

  it.each([
    ['may be of any age', {}, 50, []],
    ['is as old as allowed', { maxStalenessMs: 4_000 }, 50, []],
    ['is too old', { maxStalenessMs: 2_000 }, 50, ['tooStale']],
    ['is as old as a slow clock allows', { maxStalenessMs: 2_000 }, 500, []],
  ])('with one event per second, checks a read that %s', (_, bound, driftPerMille, kinds) => {
    const asked = JSON.stringify({ session: 's', ...bound });
    const text = `${TWO} \n 2 invoke txn {} \n 2 ok txn {"revision":null} \n 1 invoke read ${asked}`;
    const events = story(`${text} \n 1 ok read {"revision":5,"value":"x"}`);
    const slow = events.map((event) => ({ ...event, time: event.time * 1_000_000 }));
    expect(kindsOf(checkStaleness(slow, { driftPerMille }))).toEqual(kinds);
  });

  it('counts what it checked and how many reads were stale', () => {
    const { counts } = checkStaleness(story(`${TWO} \n ${read(5, 'x')} \n ${read(6, 'y')}`));
    expect(counts).toMatchObject({ writes: 2, reads: 2, sessions: 1, behind: 1, backward: 0 });
  });

  it.each([
    ['a read without a session', '1 invoke read {}'],
    ['an age that is not a number', '1 invoke read {"session":"s","maxStalenessMs":"1s"}'],
    ['an answer without a revision', '1 invoke read {"session":"s"} \n 1 ok read {"value":"x"}'],
    ['a value that is put twice', `${put('x', 4)} \n ${put('x', 6)}`],
    ['a put without a string', '0 invoke put {"value":1}'],
    ['an unknown call', '0 invoke cas {"value":1}'],
  ])('rejects %s', (_, text) => {
    expect(() => checkStaleness(story(text))).toThrow(/^event \d: /);
  });

  it('accepts histories of a correct store and finds a single error in them', () => {
    expect(falseAlarm(checkStaleness, (seed) => eventsOf(seed, replicas()))).toBeUndefined();
    expect(
      missedDamages(checkStaleness, (seed) => {
        const events = eventsOf(seed, replicas(false));
        return damaged(events, seed, ({ f, key, value }, _, at) => {
          if (f !== 'read' || !isRecord(value)) return undefined;
          const before = answeredBefore(events, at).filter((e) => e.f === 'put' && e.key === key);
          const over = before.find((e) => revisionOf(e.value) <= revisionOf(value));
          return over === undefined || value['value'] === null
            ? undefined
            : { ...value, value: null };
        });
      }),
    ).toEqual([]);
    expect(
      missedDamages(checkStaleness, (seed) => {
        const events = eventsOf(seed, replicas());
        return damaged(events, seed, ({ f, value }, request, at) => {
          const before = answeredBefore(events, at).filter((e) => e.f === 'read');
          const session = isRecord(request.value) ? request.value['session'] : undefined;
          const invokes = events.slice(0, at).filter((e) => e.f === 'read' && e.type === 'invoke');
          const same = before.filter((e) => {
            const call = invokes.findLast((i) => i.process === e.process && i.time < e.time);
            return isRecord(call?.value) && call.value['session'] === session;
          });
          const highest = Math.max(...same.map((e) => revisionOf(e.value)));
          if (f !== 'read' || !isRecord(value) || highest < 1) return undefined;
          return { ...value, revision: highest - 1 };
        });
      }),
    ).toEqual([]);
  });
});

function revisionOf(value: unknown): number {
  return isRecord(value) ? Number(value['revision']) : 0;
}

/** Three replicas of one store. Each may be behind by any number of revisions. */
function replicas(isDeleting = true): Workload {
  let values = 0;
  const states: ReadonlyMap<string, { value: string; revision: number }>[] = [new Map()];
  const applied = [0, 0, 0];
  let [lag] = [7];
  return {
    request: (random) => {
      lag = random(1000);
      const key = pick(random, ['a', 'b']);
      const f = pick(random, ['read', 'read', 'put', isDeleting ? 'delete' : 'read']);
      if (f === 'delete') return { f, key, value: null };
      if (f === 'put') return { f, key, value: { value: `v${++values}` } };
      return { f, key, value: { session: `${random(applied.length)}` } };
    },
    apply: (_, { f, key, value }) => {
      const newest = states.at(-1) ?? new Map();
      const revision = states.length;
      if (f === 'put' && isRecord(value)) {
        states.push(new Map([...newest, [key, { value: String(value['value']), revision }]]));
        return { type: 'ok', value: { revision } };
      }
      if (f === 'delete') {
        if (!newest.has(key)) return { type: 'fail', value };
        states.push(new Map([...newest].filter(([other]) => other !== key)));
        return { type: 'ok', value: { revision } };
      }
      const replica = isRecord(value) ? Number(value['session']) : 0;
      const from = applied[replica] ?? 0;
      const at = from + (lag % (states.length - from));
      applied[replica] = at;
      const item = states[at]?.get(key);
      const keyRevision = item === undefined || lag % 2 === 0 ? {} : { keyRevision: item.revision };
      return { type: 'ok', value: { revision: at, value: item?.value ?? null, ...keyRevision } };
    },
    otherAnswer: (_random, _request, answer) => answer,
  };
}
