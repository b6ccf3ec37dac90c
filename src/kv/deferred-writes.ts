/**
 * Writes that are deferred until the next revision. The answer to a request with an idempotency key
 * must be in the state at once. But if the request changed no key, clients should not see a new
 * revision. So the write takes effect from its slot on and is stored together with the next
 * revision, whose number its item already has.
 */
import type { Write } from './apply-context.ts';
import type { Item } from './item.ts';
import type { Key } from './key.ts';

/** After this many deferred answers, the next one creates a revision. */
export const MAX_DEFERRED_ANSWERS = 256;
/** A stored response longer than this is not deferred: it creates a revision at once. */
export const MAX_DEFERRED_ANSWER_BYTES = 1_024;

export interface DeferredWrites {
  /** Number of answers kept since the last revision. */
  readonly answers: number;
  /** The deferred item for each key. `undefined` deletes the key. */
  readonly writes: ReadonlyMap<Key, Item | undefined>;
}

export const NO_DEFERRED_WRITES: DeferredWrites = { answers: 0, writes: new Map() };

/**
 * Adds the deferred writes to those of a new revision, except for keys that the revision writes
 * itself.
 */
export function withDeferred(
  writes: readonly Write[],
  { writes: deferred }: DeferredWrites,
): readonly Write[] {
  if (deferred.size === 0) return writes;
  const own = new Set(writes.map(({ key }) => key));
  const others = Array.from(deferred, ([key, item]) => ({ key, item }));
  return [...writes, ...others.filter(({ key }) => !own.has(key))];
}
