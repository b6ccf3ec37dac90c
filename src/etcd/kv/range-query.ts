/** Converts an etcd `Range` request to a store query. */
import type { KeyRange } from '../../kv/key-range.ts';
import { type Key, MAX_KEY_BYTES } from '../../kv/key.ts';
import type { ListOrder, ListOptions, RevisionFilter } from '../../kv/list-selection.ts';
import { type Failure, FAILURES } from '../failures.ts';
import { rangeOf } from '../keys.ts';
import type { Incoming } from '../protocol/messages.ts';

export interface RangeQuery {
  readonly range: KeyRange;
  /** The requested key, if the request is for a single key rather than a range. */
  readonly key: Key | undefined;
  /** Maximum keys to return: 0 only counts them, and `Infinity` returns all. */
  readonly limit: number;
  readonly revision: number;
  readonly keysOnly: boolean;
  readonly options: Omit<ListOptions, 'count'>;
}

/** Sort fields, indexed by etcd's `SortTarget` enum. */
const TARGETS: readonly ListOrder['by'][] = [
  'key',
  'version',
  'createRevision',
  'revision',
  'value',
];
const DESCEND = 2;
const NO_OPTIONS = {};
/** A revision higher than that of any key. */
const NEVER = Number.MAX_SAFE_INTEGER;

/** Validates `key` and `range_end`. Returns the failure, or `undefined` if they are valid. */
export function refusalOfKeys({
  key,
  range_end,
}: Pick<Incoming<'RangeRequest'>, 'key' | 'range_end'>): Failure | undefined {
  if (key.length === 0) return FAILURES.emptyKey;
  return range_end.length === 0 && key.length > MAX_KEY_BYTES ? FAILURES.longKey : undefined;
}

export function queryOf(request: Incoming<'RangeRequest'>): RangeQuery | Failure {
  const { count_only, key, limit, range_end, revision, sort_order, sort_target } = request;
  const by = TARGETS[sort_target];
  const refusal = refusalOfKeys(request);
  if (refusal !== undefined) return refusal;
  if (by === undefined || sort_order < 0 || sort_order > DESCEND) return FAILURES.invalidSort;
  const range = rangeOf(key, range_end);
  const order = { by, descending: sort_order === DESCEND };
  return {
    range,
    key: range_end.length === 0 ? range.start : undefined,
    limit: count_only ? 0 : limit > 0 ? limit : Infinity,
    revision,
    keysOnly: request.keys_only,
    options: count_only ? NO_OPTIONS : listOptionsOf(order, filterOf(request)),
  };
}

function listOptionsOf(
  order: ListOrder,
  filter: RevisionFilter | undefined,
): RangeQuery['options'] {
  const filtered = filter === undefined ? NO_OPTIONS : { filter };
  return order.by === 'key' && !order.descending ? filtered : { ...filtered, order };
}

function filterOf(request: Incoming<'RangeRequest'>): RevisionFilter | undefined {
  const { max_create_revision, max_mod_revision, min_create_revision, min_mod_revision } = request;
  const isImpossible = max_mod_revision < 0 || max_create_revision < 0;
  const isNone =
    min_mod_revision <= 0 &&
    min_create_revision <= 0 &&
    max_mod_revision === 0 &&
    max_create_revision === 0;
  if (isNone) return undefined;
  return {
    minRevision: isImpossible ? NEVER : boundOf(min_mod_revision),
    maxRevision: boundOf(max_mod_revision),
    minCreateRevision: boundOf(min_create_revision),
    maxCreateRevision: boundOf(max_create_revision),
  };
}

function boundOf(revision: number): number {
  return Math.min(NEVER, Math.max(0, revision));
}
