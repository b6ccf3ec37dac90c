/** Reads a key range directly from the store, without going through the replicated log. */
import type { Walk } from '../../api/range-scan.ts';
import { mapInSteps } from '../../api/admission/turns.ts';
import { withoutValue } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { ListSelection, passes, type Selected, sortInSteps } from '../../kv/list-selection.ts';
import { EMPTY_RANGE } from '../../kv/key-range.ts';
import { keyValueOf } from '../keys.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { RangeQuery } from './range-query.ts';
import { detailFor, type Reading, type Work } from './reading.ts';

export interface RangeTools {
  readonly reading: Reading;
  readonly header: Outgoing<'ResponseHeader'>;
}

interface Found {
  readonly kvs: readonly Outgoing<'KeyValue'>[];
  readonly count: number;
  readonly more: boolean;
}

const NOTHING: Found = { kvs: [], count: 0, more: false };

export function* readRange(query: RangeQuery, tools: RangeTools): Work<Outgoing<'RangeResponse'>> {
  const revision = yield* tools.reading.revisionFor(query.revision);
  const { count, kvs, more } = yield* find(query, revision, tools);
  return { header: tools.header, kvs, more: more && query.limit > 0, count };
}

function sentOf({ item, key }: Selected, keysOnly: boolean): Outgoing<'KeyValue'> {
  return keyValueOf(key, keysOnly ? withoutValue(item) : item);
}

function* find(query: RangeQuery, revision: number, tools: RangeTools): Work<Found> {
  const { key, limit, range, options } = query;
  if (range === EMPTY_RANGE) return NOTHING;
  if (key === undefined) {
    const isPlain = options.order === undefined && options.filter === undefined;
    return yield* isPlain
      ? readFirst(query, revision, tools.reading)
      : select(query, revision, tools.reading);
  }
  const keeps = query.keysOnly || limit === 0 ? 'keys' : 'items';
  const item = yield* tools.reading.item(key, revision, keeps);
  if (item === undefined) return NOTHING;
  const selection = new ListSelection(limit, options);
  selection.add({ key, item });
  const kvs = selection.entries().map((entry) => sentOf(entry, query.keysOnly));
  return { kvs, count: 1, more: false };
}

/** Reads only as many keys as the limit allows, and counts the others. */
function* readFirst(
  { keysOnly, limit, range }: RangeQuery,
  revision: number,
  reading: Reading,
): Work<Found> {
  const { end } = range;
  const keeps = keysOnly ? 'keys' : 'items';
  const kvs: Outgoing<'KeyValue'>[] = [];
  let start: Key | undefined = range.start;
  const take: Walk['take'] = ({ entries, next }) => {
    for (const entry of entries) kvs.push(sentOf(entry, keysOnly));
    start = next;
    return kvs.length < limit ? next : undefined;
  };
  const pageLimit = (): number => limit - kvs.length;
  const detailOf = detailFor(keeps);
  if (limit > 0) yield* reading.walk({ start, end, revision, keeps, detailOf, pageLimit, take });
  if (start === undefined) return { kvs, count: kvs.length, more: false };
  const count = kvs.length + (yield* reading.count({ start, end }, revision));
  return { kvs, count, more: true };
}

/** Reads a sorted or filtered range, which requires scanning all of its keys. */
function* select(
  { keysOnly, limit, range, options }: RangeQuery,
  revision: number,
  reading: Reading,
): Work<Found> {
  const { filter, order } = options;
  const keeps = !keysOnly || order?.by === 'value' ? 'items' : 'keys';
  let entries: Selected[] = [];
  let count = 0;
  let passed = 0;
  let isLastPage = false;
  yield* reading.walk({
    ...range,
    revision,
    keeps,
    detailOf: detailFor(keeps),
    take(page) {
      const refused: Selected[] = [];
      for (const entry of page.entries) {
        if (filter !== undefined && !passes(entry.item, filter)) refused.push(entry);
        else entries.push(entry);
      }
      reading.drop(refused, keeps);
      count += page.entries.length;
      passed += page.entries.length - refused.length;
      isLastPage = page.next === undefined;
      return page.next;
    },
    *afterPage() {
      if (!isLastPage && entries.length < (order === undefined ? limit : 2 * limit)) return;
      if (order !== undefined) entries = yield* reading.inTurns(sortInSteps(entries, order));
      reading.drop(entries.splice(limit), keeps);
    },
  });
  const kvs = yield* reading.inTurns(mapInSteps(entries, (entry) => sentOf(entry, keysOnly)));
  return { kvs, count, more: passed > limit };
}
