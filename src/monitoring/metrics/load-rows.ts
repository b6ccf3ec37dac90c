/** Ranks and sums the load of callers, so that tables and metrics stay small. */
import type { CallerLoad, LoadCounts } from '../../transport/messages/report-schema.ts';

/** Neither can be the name of a token, and the names of users start with `user:`. */
export const ANONYMOUS = '(anonymous)';
export const OTHERS = '(others)';
export const NAMED_CALLERS = 50;

export const NOTHING: LoadCounts = { requests: 0, refusals: 0, receivedBytes: 0, sentBytes: 0 };

/** `a + factor * b`. It runs for thousands of callers in one turn, so it names the fields. */
export function plus(a: LoadCounts, b: LoadCounts, factor = 1): LoadCounts {
  return {
    requests: a.requests + factor * b.requests,
    refusals: a.refusals + factor * b.refusals,
    receivedBytes: a.receivedBytes + factor * b.receivedBytes,
    sentBytes: a.sentBytes + factor * b.sentBytes,
  };
}

/**
 * The callers that get a name, by their largest share of any measure. So one that only holds
 * watches, or reads a few huge ranges, is named too. In a tie, the earlier one wins.
 */
export function heaviest<One>(
  callers: readonly One[],
  loadOf: (caller: One) => { readonly counts: LoadCounts; readonly watches: number },
): ReadonlySet<One> {
  if (callers.length <= NAMED_CALLERS) return new Set(callers);
  const loads = callers.map(loadOf);
  const all = loads.reduce((sum, { counts }) => plus(sum, counts), NOTHING);
  const allWatches = loads.reduce((sum, { watches }) => sum + watches, 0);
  const shares = loads.map(({ counts, watches }) =>
    Math.max(
      counts.requests / (all.requests || 1),
      counts.refusals / (all.refusals || 1),
      counts.receivedBytes / (all.receivedBytes || 1),
      counts.sentBytes / (all.sentBytes || 1),
      watches / (allWatches || 1),
    ),
  );
  const least = Float64Array.from(shares).toSorted().at(-NAMED_CALLERS) ?? 0;
  const above = callers.filter((_, at) => (shares[at] ?? 0) > least);
  const tied = callers.filter((_, at) => shares[at] === least);
  return new Set([...above, ...tied].slice(0, NAMED_CALLERS));
}

/** One row for each of the heaviest callers, most requests first, and then one for the rest. */
export function foldedRows(rows: readonly CallerLoad[]): CallerLoad[] {
  const byName = new Map<string, CallerLoad>();
  for (const row of rows) {
    const known = byName.get(row.name);
    byName.set(row.name, known === undefined ? row : sumOf(row.name, [known, row]));
  }
  const all = [...byName.values()].toSorted(
    (a, b) => b.perSecond.requests - a.perSecond.requests || b.total.requests - a.total.requests,
  );
  const named = heaviest(
    all.filter(({ name }) => name !== OTHERS),
    ({ perSecond, watches }) => ({ counts: perSecond, watches }),
  );
  const rest = all.filter((row) => !named.has(row));
  const shown = all.filter((row) => named.has(row));
  return rest.length === 0 ? shown : [...shown, sumOf(OTHERS, rest)];
}

function sumOf(name: string, rows: readonly CallerLoad[]): CallerLoad {
  return {
    name,
    watches: rows.reduce((sum, row) => sum + row.watches, 0),
    perSecond: rows.reduce((sum, row) => plus(sum, row.perSecond), NOTHING),
    total: rows.reduce((sum, row) => plus(sum, row.total), NOTHING),
  };
}
