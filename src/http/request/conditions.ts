/**
 * `If-Match` and `If-None-Match` (RFC 9110, 13.1). Our entity tags are revisions in quotes. Other
 * well-formed tags are valid too, but never match.
 */
import type { Condition, Revisions } from '../../kv/operation.ts';
import { Problem } from '../problem.ts';
import { parseWhole } from './numbers-and-durations.ts';
import type { HttpExchange } from '../exchange.ts';
import { notSupported, SAFE_METHODS } from './headers.ts';

/** Matches one entity tag and its separator. Lists may have empty elements (RFC 9110, 5.6.1). */
const TAG = /[ \t]*(?:(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*)?(?:,|$)/y;

/**
 * Parses a list of ETags into revisions. Weak tags (`W/"1"`) are skipped unless `weakMatches` is
 * set, as it is for `If-None-Match`.
 */
function parseTags(header: string, weakMatches: boolean, maxTags: number): Revisions {
  const text = header.trim();
  if (text === '*') return '*';
  const revisions: number[] = [];
  let tags = 0;
  TAG.lastIndex = 0;
  while (TAG.lastIndex < text.length) {
    const match = TAG.exec(text);
    if (match === null) throw malformed();
    if (match[2] === undefined) continue;
    tags += 1;
    if (tags > maxTags) throw tooManyTags(maxTags);
    const revision = match[1] === undefined || weakMatches ? parseWhole(match[2]) : undefined;
    if (revision !== undefined) revisions.push(revision);
  }
  if (tags === 0) throw malformed();
  return revisions;
}

export function parseCondition({ context, headers }: HttpExchange): Condition | undefined {
  const { ifMatch, ifNoneMatch } = headers;
  const maxTags = context.limits.conditionTags;
  if (ifMatch === undefined && ifNoneMatch === undefined) return undefined;
  const matching = ifMatch === undefined ? undefined : parseTags(ifMatch, false, maxTags);
  const differing = ifNoneMatch === undefined ? undefined : parseTags(ifNoneMatch, true, maxTags);
  return {
    ...(matching === undefined ? {} : { ifMatch: matching }),
    ...(differing === undefined ? {} : { ifNoneMatch: differing }),
  };
}

function malformed(): Problem {
  return new Problem(
    'invalid_condition',
    '`If-Match` and `If-None-Match` must be either * or revisions in quotes, such as "7", "9"',
  );
}

function tooManyTags(max: number): Problem {
  return new Problem(
    'invalid_condition',
    `a condition can list at most ${max} revisions (\`conditionTags\`)`,
    {
      extra: { limit: 'conditionTags', max },
    },
  );
}

/** A write is refused if it has a condition that its route would ignore. */
export function checkConditionsSupported({ headers, route: { method, spec } }: HttpExchange): void {
  if (SAFE_METHODS.has(method)) return;
  const { fence, idempotencyKey, ifMatch, ifNoneMatch } = headers;
  const known = spec.headers;
  if (ifMatch !== undefined && !known.includes('If-Match')) throw notAboutOneKey('If-Match');
  if (ifNoneMatch !== undefined && !known.includes('If-None-Match'))
    throw notAboutOneKey('If-None-Match');
  if (fence !== undefined && !known.includes('Fence')) throw notSupported('Fence');
  if (idempotencyKey !== undefined && !known.includes('Idempotency-Key'))
    throw notSupported('Idempotency-Key');
}

function notAboutOneKey(header: string): Problem {
  const detail =
    `\`${header}\` is a condition on a single key, and this request is not about a single key: ` +
    'nothing was done (in a transaction, use guards under "if")';
  return new Problem('invalid_condition', detail, { extra: { header } });
}
