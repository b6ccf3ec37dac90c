/** Computes the item that a write produces, and the change to the key's TTL or lease. */
import type { LifetimeChange, Moment, View } from './apply-context.ts';
import { type Item, withLifetime } from './item.ts';
import type { Key } from './key.ts';
import { livingLease } from './leases/lease-draft.ts';
import type { Lifetime, RequestedLifetime } from './lifetime.ts';
import { numberIn, valueOfNumber } from './numeric-value.ts';

/** The content type given to a key that an increment creates. */
const NUMBER_TYPE = 'text/plain';

/** Builds the item that results from writing `content` to a key at `revision`. */
export function itemAfter(
  before: Item | undefined,
  content: Pick<Item, 'value' | 'contentType' | 'lifetime'>,
  revision: number,
): Item {
  const { contentType, lifetime, value } = content;
  const createRevision = before?.createRevision ?? revision;
  const version = (before?.version ?? 0) + 1;
  const item = { value, contentType, createRevision, revision, version };
  return lifetime === undefined ? item : withLifetime(item, lifetime);
}

/**
 * Adds `by` to an item's numeric value, keeping its TTL or lease. Returns `undefined` if the value
 * or the sum is not a safe integer.
 */
export function incremented(
  before: Item | undefined,
  by: number,
  revision: number,
): { readonly item: Item; readonly number: number } | undefined {
  const base = before === undefined ? 0 : numberIn(before.value);
  const number = base === undefined ? Number.NaN : base + by;
  if (!Number.isSafeInteger(number)) return undefined;
  const contentType = before?.contentType ?? NUMBER_TYPE;
  const content = { value: valueOfNumber(number), contentType, lifetime: before?.lifetime };
  const item = itemAfter(before, content, revision);
  return { item, number };
}

/** Turns a put's TTL into an expiry time, or checks its lease: `'gone'` if ended or unknown. */
export function lifetimeOf(
  view: Pick<View, 'item'>,
  requested: RequestedLifetime | undefined,
  { timeMs }: Moment,
  before: Item | undefined,
): Lifetime | 'gone' | undefined {
  if (requested === undefined) return undefined;
  if (requested.type === 'keptLease')
    return before?.lifetime?.type === 'lease' ? before.lifetime : undefined;
  if (requested.type === 'ttl')
    return { type: 'until', untilMs: Math.ceil(timeMs + requested.ttlMs) };
  return livingLease(view, requested.lease) === undefined ? 'gone' : requested;
}

/** The change to a key's lifetime; `undefined` if it has no TTL or lease before or after. */
export function lifetimeChange(
  key: Key,
  before: Item | undefined,
  after: Item | undefined,
): readonly LifetimeChange[] | undefined {
  if (before?.lifetime === undefined && after?.lifetime === undefined) return undefined;
  return [{ key, before: before?.lifetime, after: after?.lifetime }];
}
