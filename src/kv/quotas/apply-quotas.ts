/**
 * Sets and deletes quotas, and charges writes to them. Charging looks only at the writes that a
 * command produced, so a transaction counts by its net effect, and every way of deleting a key
 * frees its share.
 */
import type { QuotaExceeded } from '../answer.ts';
import {
  type Applied,
  type ApplyContext,
  type Applying,
  scanned,
  type View,
  type Write,
} from '../apply-context.ts';
import { type Item, valueLength } from '../item.ts';
import { keyAfter, rangeOfPrefix } from '../key-range.ts';
import type { Key } from '../key.ts';
import { changeList, type ListChange, QUOTA_LIST, QUOTAS_HEAD } from '../name-lists.ts';
import type { Pausable } from '../pausable.ts';
import { expanded } from '../range-deletes/bulk-deletes.ts';
import { isSystemKey, systemItem } from '../system-records.ts';
import { loaded } from '../used-values.ts';
import { quotaKey, quotaWrite } from './quota-records.ts';
import {
  MAX_QUOTAS,
  NO_QUOTAS,
  type Quota,
  QUOTA_UNITS,
  type QuotaLookup,
  type QuotaOperation,
  type Usage,
} from './quota.ts';

const PAGE_KEYS = 4096;

export function* quotaSteps(
  view: View,
  operation: QuotaOperation,
  { quotas, revision, rules }: ApplyContext,
): Applying<Applied> {
  const hasPages = rules.pagedLists;
  const { prefix } = operation;
  const all = quotas?.current ?? NO_QUOTAS;
  const before = all.get(prefix);
  const next = revision + 1;
  const answer = { type: 'quotaChanged', revision: next } as const;
  if (operation.type === 'quotaDelete') {
    if (before === undefined) return { writes: [], answer: { type: 'quotaAbsent', revision } };
    const list = yield* listWrites(view, { removed: prefix, hasPages }, next);
    return { writes: [{ key: quotaKey(prefix), item: undefined }, ...list], answer };
  }
  const { maxKeys } = operation.keeps === 'keys' ? (before ?? {}) : operation;
  const { maxBytes } = operation.keeps === 'bytes' ? (before ?? {}) : operation;
  const limits = { prefix, maxKeys, maxBytes };
  if (before !== undefined) return { writes: [quotaWrite(view, limits, before, next)], answer };
  if (all.size >= MAX_QUOTAS) return { writes: [], answer: { type: 'tooManyQuotas', revision } };
  const created = quotaWrite(view, limits, yield* countUsage(view, prefix), next);
  const list = yield* listWrites(view, { added: prefix, hasPages }, next);
  return { writes: [created, ...list], answer };
}

function* listWrites(view: View, change: ListChange, revision: number): Applying<readonly Write[]> {
  yield* loaded(view, [QUOTAS_HEAD.key]);
  // Without pages the list can be long, so it is encoded in a turn of its own.
  if (!change.hasPages) yield Infinity;
  const values = yield* changeList(view, QUOTA_LIST, change);
  return values.map(([key, value]) => ({
    key,
    item: value && systemItem(view.item(key), value, revision),
  }));
}

/** Counts the keys under a prefix. It needs only the index, and reads no value. */
function* countUsage(view: View, prefix: Key): Applying<Usage> {
  const usage = { keys: 0, bytes: 0 };
  const range = rangeOfPrefix(prefix);
  for (let { start } = range; ;) {
    const page = yield* scanned(view, { start, end: range.end }, PAGE_KEYS);
    usage.keys += page.length;
    for (const key of page) {
      usage.bytes += bytesOf(key, view.item(key));
      if (view.goesOn?.(0) !== true) yield 0;
    }
    const last = page[PAGE_KEYS - 1];
    if (last === undefined) return usage;
    start = keyAfter(last);
  }
}

/** Adds the new usage to a command's writes, or refuses the whole command. */
export function* charged(
  view: Pick<View, 'item' | 'goesOn'>,
  quotas: QuotaLookup,
  applied: Applied,
  revision: number,
): Pausable<Applied> {
  const usages = new Map<Quota, { keys: number; bytes: number }>();
  const hasBulk = applied.writes.some(({ bulk }) => bulk !== undefined);
  for (const { item, key } of hasBulk ? expanded(applied.writes) : applied.writes) {
    const covering = isSystemKey(key) ? [] : quotas.covering(key);
    const before = covering.length === 0 ? undefined : view.item(key);
    for (const quota of covering) {
      const usage = usages.get(quota) ?? { keys: quota.keys, bytes: quota.bytes };
      usage.keys += Number(item !== undefined) - Number(before !== undefined);
      usage.bytes += bytesOf(key, item) - bytesOf(key, before);
      usages.set(quota, usage);
    }
    if (view.goesOn?.(0) !== true) yield 0;
  }
  const changed = [...usages].filter(
    ([quota, { bytes, keys }]) => keys !== quota.keys || bytes !== quota.bytes,
  );
  if (changed.length === 0) return applied;
  const writes = [...applied.writes];
  // In descending order, so that a refusal names the innermost of several nested quotas.
  for (const [quota, usage] of changed.toSorted(([a], [b]) => (a.prefix < b.prefix ? 1 : -1))) {
    const refusal = exceeded(quota, usage, revision);
    if (refusal !== undefined) return { writes: [], answer: refusal };
    writes.push(quotaWrite(view, quota, usage, revision + 1));
    if (view.goesOn?.(0) !== true) yield 0;
  }
  const { answer, lifetimes, released, timers } = applied;
  return { writes, answer, lifetimes, released, timers };
}

/** Only growth is refused, so that a team above a lowered quota can work its way back down. */
function exceeded(quota: Quota, after: Usage, revision: number): QuotaExceeded | undefined {
  for (const unit of QUOTA_UNITS) {
    const max = unit === 'keys' ? quota.maxKeys : quota.maxBytes;
    const actual = after[unit];
    if (max !== undefined && actual > max && actual > quota[unit]) {
      return { type: 'quotaExceeded', revision, prefix: quota.prefix, unit, max, actual };
    }
  }
  return undefined;
}

export function bytesOf(key: Key, item: Item | undefined): number {
  return item === undefined ? 0 : key.length + valueLength(item);
}
