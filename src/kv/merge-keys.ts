/** Merges uncommitted writes and deletes into the result of a range scan. */
import type { RangeRead, View } from './apply-context.ts';
import { isInRange } from './key-range.ts';
import { compareKeys, type Key } from './key.ts';
import type { Pausable } from './pausable.ts';

interface ChangedKeys {
  /** Keys that were written and not deleted afterwards. */
  readonly written: Iterable<Key>;
  /** Whether the key was written or deleted. */
  has(key: Key): boolean;
}

/**
 * Returns the first `limit` keys of the range with the uncommitted changes applied. `stored` must
 * come from a store scan whose limit is at least `limit` plus the number of deleted keys.
 */
export function* mergeKeys(
  stored: readonly Key[],
  changed: ChangedKeys,
  { limit, range }: RangeRead,
  view: Pick<View, 'goesOn'> = {},
): Pausable<readonly Key[]> {
  const written: Key[] = [];
  for (const key of changed.written) {
    if (isInRange(key, range)) written.push(key);
    yield 0;
  }
  written.sort(compareKeys);
  const keys: Key[] = [];
  let next = 0;
  for (const key of stored) {
    for (let own = written[next]; own !== undefined && own < key; own = written[next]) {
      keys.push(own);
      next += 1;
    }
    if (keys.length >= limit) break;
    if (!changed.has(key)) keys.push(key);
    if (view.goesOn?.(0) !== true) yield 0;
  }
  return keys.concat(written.slice(next)).slice(0, limit);
}
