/** Sort and filter options for key listings, shared by query strings and transactions. */
import { type ListOrder, type ListOptions, ORDERS } from '../../kv/list-selection.ts';
import { invalid, MAX_WHOLE, type Query } from '../request/query.ts';
import type { Parameters } from '../route-spec.ts';
import { quoteBytes } from '../request/quoting.ts';

/** A revision filter must be at least 1, because the state machine treats 0 as "no filter". */
const BOUND = { type: 'whole', min: 1, max: MAX_WHOLE } as const;

export const LIST_OPTION_PARAMETERS = {
  order: {
    type: 'choice',
    values: ORDERS,
    description: 'The field to sort by. Defaults to `key`. Ties are ordered by key.',
  },
  descending: { type: 'flag', description: 'Sorts in descending order.' },
  minRevision: {
    ...BOUND,
    description: 'Only keys that were last changed at this revision or later.',
  },
  maxRevision: {
    ...BOUND,
    description: 'Only keys that were last changed at this revision or earlier.',
  },
  minCreateRevision: {
    ...BOUND,
    description: 'Only keys that were created at this revision or later.',
  },
  maxCreateRevision: {
    ...BOUND,
    description: 'Only keys that were created at this revision or earlier.',
  },
} as const satisfies Parameters;

export const FILTER_NAMES = [
  'minRevision',
  'maxRevision',
  'minCreateRevision',
  'maxCreateRevision',
] as const;

type Filter = { [Name in (typeof FILTER_NAMES)[number]]?: number | undefined };

interface Asked extends Readonly<Filter> {
  readonly order?: ListOrder['by'] | undefined;
  readonly descending?: boolean | undefined;
}

/** Builds the sort and filter options. Defaults are omitted, as any option forces a wider scan. */
export function listOptionsOf(asked: Asked): ListOptions {
  const { descending = false, order: by = 'key' } = asked;
  const { maxCreateRevision = 0, maxRevision = 0, minCreateRevision = 0, minRevision = 0 } = asked;
  const filter = { minRevision, maxRevision, minCreateRevision, maxCreateRevision };
  return {
    ...(by === 'key' && !descending ? {} : { order: { by, descending } }),
    ...(FILTER_NAMES.some((name) => filter[name] > 0) ? { filter } : {}),
  };
}

export function parseOrderAndFilter(
  query: Query<keyof typeof LIST_OPTION_PARAMETERS>,
): ListOptions {
  const text = query.text('order') ?? 'key';
  const order = ORDERS.find((one) => one === text);
  if (order === undefined) {
    throw invalid('order', `must be one of ${ORDERS.join(', ')}, not ${quoteBytes(text)}`);
  }
  const descending = query.flag('descending');
  const filter: Filter = {};
  for (const name of FILTER_NAMES) {
    const bound = query.whole(name);
    filter[name] = bound;
  }
  return listOptionsOf({ order, descending, ...filter });
}
