/**
 * Writes that are deferred until the next revision. The response to a request with an idempotency
 * key must be recorded immediately, but if the request changed no key, clients should not see a new
 * revision. The record is therefore visible to later commands at once, but is numbered and stored
 * with the next revision.
 */
import type { Write } from './apply-context.ts';
import type { Item } from './item.ts';
import type { Key } from './key.ts';

/** Maximum number of deferred idempotent responses. One more forces a new revision. */
export const MAX_DEFERRED_ANSWERS = 256;
/** A stored response longer than this is not deferred: it creates a revision at once. */
export const MAX_DEFERRED_ANSWER_BYTES = 1_024;

export interface DeferredWrites {
  /** Number of idempotent responses deferred since the last revision. */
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
