import { describe, expect, it } from 'vitest';
import { isRecord } from '../json.ts';
import { checkWatch } from '../watch/watch.ts';
import { damaged, eventsOf, missedDamages, falseAlarm } from './reports.ts';
import { watchedStore } from './watched-store.ts';

type Item = Readonly<Record<string, unknown>>;

function isItem(value: unknown): value is Item {
  return isRecord(value);
}

type Damage = (items: readonly Item[]) => readonly unknown[] | undefined;

/** `undefined` if the change would not be an error. */
const DAMAGES: readonly (readonly [string, Damage])[] = [
  [
    'the first event of several revisions is missing',
    (items) => {
      const first = items.find((item) => item['event'] !== 'bookmark');
      const isLast = items.at(-1)?.['revision'] === first?.['revision'];
      return first === undefined || isLast ? undefined : items.filter((item) => item !== first);
    },
  ],
  [
    'an event is duplicated',
    (items) => {
      const [first] = items;
      return first === undefined || first['event'] === 'bookmark' ? undefined : [...items, first];
    },
  ],
  ['the events are reversed', (items) => (items.length > 2 ? items.toReversed() : undefined)],
  ['a value is changed', (items) => each(items, isPut, { value: 'other' })],
  ['a version is changed', (items) => each(items, isNew, { version: 2 })],
  ['a previous item is missing', (items) => each(items, hadPrev, { prev: null })],
];

function each(
  items: readonly Item[],
  is: (item: Item) => boolean,
  other: Item,
): readonly Item[] | undefined {
  if (!items.some(is)) return undefined;
  return items.map((item) => (is(item) ? { ...item, ...other } : item));
}

const isPut = (item: Item) => item['event'] === 'put';
const isNew = (item: Item) => item['version'] === 1;
const hadPrev = (item: Item) => isRecord(item['prev']);

const CERTAIN = { unknownPercent: 0 };

/** Changes the list of events in one stream of the history. */
function changed(seed: number, change: Damage) {
  return damaged(eventsOf(seed, watchedStore(), CERTAIN), seed, ({ f, value }) => {
    if (f !== 'watch' || !isRecord(value) || !Array.isArray(value['events'])) return undefined;
    const events = change(value['events'].filter(isItem));
    return events === undefined ? undefined : { ...value, events };
  });
}

describe('the history of a correct watched store', () => {
  it('passes', () => {
    const alarm = falseAlarm(checkWatch, (seed) => eventsOf(seed, watchedStore()));
    expect(alarm).toBeUndefined();
  });

  it.each(DAMAGES)('fails if %s', (_, change) => {
    expect(missedDamages(checkWatch, (seed) => changed(seed, change))).toEqual([]);
  });
});
