/**
 * A plus sign is itself in a path, but a space in a query, so `?prefix=a+b` misses the key `/a+b`.
 * Many libraries write a space that way, so a read is valid, and gets a hint. A write is refused.
 */
import type { Target } from '../request/target.ts';
import { onlyReads, type Route } from '../route-spec.ts';

interface Asked {
  readonly route: Route;
  readonly target: Target;
}

/** Returns `undefined` unless a key, a prefix or a bound in the query has a plus sign. */
export function plusHint({ route, target: { query } }: Asked): string | undefined {
  if (query?.includes('+') !== true || !onlyReads(route)) return undefined;
  for (const pair of query.split('&')) {
    const [name = ''] = pair.split('=', 1);
    if (pair.includes('+') && route.spec.query[name]?.type === 'bytes')
      return `a + in \`${name}\` means a space: write a plus sign as %2B`;
  }
  return undefined;
}

/** The JSON field `hint` for a request that found no keys; else empty. */
export function jsonPlusHint(asked: Asked, found: number): string {
  const hint = found === 0 ? plusHint(asked) : undefined;
  return hint === undefined ? '' : `,"hint":"${hint}"`;
}
