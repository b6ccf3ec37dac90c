/**
 * `Synod-Readable`: which part of a range a list or a watch shows. Both leave out what the caller may
 * not read, so a copy that is built from them is right only while they name the same part.
 */
import { mayReadRange, readableParts, type Rules } from '../../kv/access/rules.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { HttpExchange } from '../exchange.ts';
import { digestOf } from '../request/cursor.ts';

export function readableHeader({ caller }: HttpExchange, range: KeyRange): readonly string[] {
  return ['Synod-Readable', readablePart(caller.rules, range)];
}

/** Cuts the stream off as soon as a new request of its caller would see another part of `range`. */
export function needsSamePart({ caller, context }: HttpExchange, range: KeyRange): void {
  const part = readablePart(caller.rules, range);
  caller.needs((rules) => readablePart(context.access.isOn ? rules : undefined, range) === part);
}

function readablePart(rules: Rules | undefined, range: KeyRange): string {
  if (rules === undefined || mayReadRange(rules, range) === 'all') return 'all';
  return digestOf(readableParts(rules, range).flatMap(({ end, start }) => [start, end]));
}
