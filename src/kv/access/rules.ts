/**
 * What a token may do. Everything is forbidden unless a rule allows it, and rules only add rights,
 * so their order does not matter. `write` includes `read`, unless a rule says otherwise.
 *
 * The functions here are pure and quick: they are called for every request, and again when a write
 * is applied (access-check.ts).
 */
import { missing } from '../../runtime/assert.ts';
import { hasPrefix, type KeyRange, rangeOfPrefix } from '../key-range.ts';
import { compareKeys, type Key } from '../key.ts';
import { END_OF_KEYS } from '../system-records.ts';
import type { Rates } from './rates.ts';

export type Right = 'read' | 'write';

export type Rule =
  /** A rule for the keys with this prefix. The empty prefix matches all keys. */
  | { readonly allow: Right; readonly keys: Key }
  /** A rule on a key range. Only etcd users have range rules (users.ts). */
  | { readonly allow: Right; readonly range: KeyRange; readonly withoutRead?: true }
  /** A rule for the locks whose names have this prefix. The empty prefix matches all locks. */
  | { readonly allow: Right; readonly locks: Key }
  /**
   * A rule for all leases. Revoking a lease deletes its keys, regardless of any key rules. For etcd
   * users, `ownKeysOnly` limits the rule to leases whose keys they may write (foreign-leases.ts).
   */
  | { readonly allow: Right; readonly leases: true; readonly ownKeysOnly?: true }
  /** A rule for the leases that the token has created (foreign-leases.ts). */
  | { readonly allow: Right; readonly ownLeases: true }
  /**
   * A rule for cluster administration. `read` covers status, metrics, log, events and limits.
   * `write` covers membership, leadership, the cluster level, backups and compaction.
   */
  | { readonly allow: Right; readonly cluster: true }
  /** A rule for managing tokens. A holder of `write` can grant itself every other right. */
  | { readonly allow: Right; readonly access: true };

export type Rules = readonly Rule[];

export interface Token extends Rates {
  readonly name: string;
  /** The SHA-256 of the token's secret, in lower-case hex. The secret itself is not stored. */
  readonly hash: string;
  readonly rules: Rules;
}

/** The name under which the configured admin token is reported. No other token can have it. */
export const ADMIN = 'admin';
/** The admin's access rules, which allow everything. */
export const ADMIN_RULES: Rules = [
  { allow: 'write', keys: '' },
  { allow: 'write', locks: '' },
  { allow: 'write', leases: true },
  { allow: 'write', cluster: true },
  { allow: 'write', access: true },
];

export function isTokenName(text: string): boolean {
  return /^[a-z0-9-]{1,64}$/.test(text) && text !== ADMIN;
}

/** The key ranges that a rule list allows, sorted, with adjacent or overlapping ones merged. */
type Spans = readonly { readonly start: Key; readonly end: Key }[];

/** Caches the sorted ranges of each rule list, since a transaction checks up to 10,000 keys. */
const SPANS = new WeakMap<Rules, Readonly<Record<Right, Spans>>>();

export function mayReadKey(rules: Rules, key: Key): boolean {
  return key < endOfSpanAt(spansOf(rules).read, key);
}

export function mayWriteKey(rules: Rules, key: Key): boolean {
  return key < endOfSpanAt(spansOf(rules).write, key);
}

/** The exclusive end of the writable range that contains `key`, which must be writable. */
export function endOfWritable(rules: Rules, key: Key): Key {
  return endOfSpanAt(spansOf(rules).write, key);
}

/** Whether the token may write every key with this prefix, including keys not yet created. */
export function mayWritePrefix(rules: Rules, prefix: Key): boolean {
  return mayWriteRange(rules, rangeOfPrefix(prefix));
}

/** Whether the token may write every key in the range, including keys not yet created. */
export function mayWriteRange(rules: Rules, range: KeyRange): boolean {
  return isCovered(spansOf(rules).write, range);
}

export function mayReadRange(rules: Rules, range: KeyRange): 'all' | 'some' | 'none' {
  if (isCovered(spansOf(rules).read, range)) return 'all';
  return readableParts(rules, range).length === 0 ? 'none' : 'some';
}

/** The subranges of a key range that the token may read, sorted and disjoint. */
export function readableParts(
  rules: Rules,
  { end = END_OF_KEYS, start }: KeyRange,
): readonly KeyRange[] {
  return spansOf(rules).read.flatMap((span) => {
    const from = span.start > start ? span.start : start;
    const to = span.end < end ? span.end : end;
    return from < to ? [{ start: from, end: to === END_OF_KEYS ? undefined : to }] : [];
  });
}

/** The key ranges in which the token lacks this right, sorted and disjoint. */
export function deniedRanges(rules: Rules, right: Right): Spans {
  const spans = spansOf(rules)[right];
  return ['', ...spans.map(({ end }) => end)]
    .map((start, at) => ({ start, end: spans[at]?.start ?? END_OF_KEYS }))
    .filter(({ end, start }) => start < end);
}

function isCovered(spans: Spans, { end = END_OF_KEYS, start }: KeyRange): boolean {
  return start >= end || end <= endOfSpanAt(spans, start);
}

/** Finds the last allowed range starting at or before `key`. Returns its end, or '' if none. */
function endOfSpanAt(spans: Spans, key: Key): Key {
  let [low, high] = [0, spans.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((spans[middle] ?? missing('an allowed range')).start <= key) low = middle + 1;
    else high = middle;
  }
  return low === 0 ? '' : (spans[low - 1] ?? missing('an allowed range')).end;
}

function spansOf(rules: Rules): Readonly<Record<Right, Spans>> {
  const known = SPANS.get(rules);
  if (known !== undefined) return known;
  const spans = {
    read: joined(rules.filter((rule) => !('withoutRead' in rule))),
    write: joined(rules.filter(isWrite)),
  };
  SPANS.set(rules, spans);
  return spans;
}

function joined(rules: Rules): Spans {
  const ranges = rules.flatMap((rule) => {
    if ('keys' in rule) return [rangeOfPrefix(rule.keys)];
    return 'range' in rule ? [rule.range] : [];
  });
  const spans: { start: Key; end: Key }[] = [];
  for (const { end = END_OF_KEYS, start } of ranges.toSorted((a, b) =>
    compareKeys(a.start, b.start),
  )) {
    const last = spans.at(-1);
    if (last === undefined || start > last.end) spans.push({ start, end });
    else if (end > last.end) last.end = end;
  }
  return spans;
}

export function mayReadLock(rules: Rules, name: Key): boolean {
  return rules.some((rule) => 'locks' in rule && hasPrefix(name, rule.locks));
}

/** Whether the token may acquire, renew and release the lock. */
export function mayUseLock(rules: Rules, name: Key): boolean {
  return rules.some((rule) => 'locks' in rule && isWrite(rule) && hasPrefix(name, rule.locks));
}

/** Whether the token may read leases, if only its own. */
export function mayReadLeases(rules: Rules): boolean {
  return hasLeaseRule(rules, 'read', 'leases') || hasLeaseRule(rules, 'read', 'ownLeases');
}

/** Whether the token may create, renew and end leases, and attach keys to them, if only its own. */
export function mayUseLeases(rules: Rules): boolean {
  return hasLeaseRule(rules, 'write', 'leases') || hasLeaseRule(rules, 'write', 'ownLeases');
}

export function hasLeaseRule(rules: Rules, right: Right, kind: 'leases' | 'ownLeases'): boolean {
  return rules.some((rule) => kind in rule && (right === 'read' || isWrite(rule)));
}

export function mayReadCluster(rules: Rules): boolean {
  return rules.some((rule) => 'cluster' in rule);
}

export function mayWriteCluster(rules: Rules): boolean {
  return rules.some((rule) => 'cluster' in rule && isWrite(rule));
}

export function mayReadAccess(rules: Rules): boolean {
  return rules.some((rule) => 'access' in rule);
}

export function mayWriteAccess(rules: Rules): boolean {
  return rules.some((rule) => 'access' in rule && isWrite(rule));
}

function isWrite(rule: Rule): boolean {
  return rule.allow === 'write';
}
