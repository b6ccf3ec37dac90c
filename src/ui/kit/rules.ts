/** A token's access rules, and the permission checks based on them. */
import { bytesOf, fromBase64 } from '../../client/bytes.ts';
import type { Key } from '../../client/names.ts';
import type { OwnRule as RuleJson } from '../../client/routes/auth.ts';

export type Part = 'keys' | 'locks' | 'ownLeases' | 'leases' | 'cluster' | 'access';

export interface Rule {
  readonly allow: 'read' | 'write';
  readonly part: Part;
  /** The key or lock name prefix; empty matches everything. Base64url-encoded if `isBinary`. */
  readonly prefix: string;
  readonly isBinary: boolean;
  /** The rule's key range, if it has one instead of a prefix. The UI only displays it. */
  readonly range?: string;
}

export interface Right {
  readonly allow: 'read' | 'write';
  readonly part: Part;
  /** The key or lock to check. If absent, a rule with any prefix is enough. */
  readonly name?: Key;
}

export const PARTS: readonly Part[] = ['keys', 'locks', 'ownLeases', 'leases', 'cluster', 'access'];

export function ruleOf(json: RuleJson): Rule {
  const part = PARTS.find((one) => one in json || `${one}64` in json) ?? 'keys';
  const encoded = json.keys64 ?? json.locks64;
  const prefix = encoded ?? json.keys ?? json.locks ?? '';
  const rule = { allow: json.allow, part, prefix, isBinary: encoded !== undefined };
  if (json.range === undefined) return rule;
  const { end, end64, start, start64 } = json.range;
  return {
    ...rule,
    range: end === `${start}\0` ? `${start}` : [start ?? start64, end ?? end64].join('..'),
  };
}

/** Converts a token's rule to the API's JSON form. Key ranges are not supported. */
export function jsonOfRule({ allow, isBinary, part, prefix }: Rule): RuleJson {
  if (part !== 'keys' && part !== 'locks') return { allow, [part]: true };
  return { allow, [isBinary ? `${part}64` : part]: prefix };
}

/**
 * Repeats on `now` the edit that made `edited` from `before`. A rule that the user has not touched
 * follows `now`, so one that somebody else has removed stays removed.
 */
export function rebasedRules<Draft extends Rule>(
  before: readonly Rule[],
  edited: readonly Draft[],
  now: readonly Rule[],
): (Draft | Rule)[] {
  const kept = now.filter((rule) => hasRule(edited, rule) || !hasRule(before, rule));
  return [...kept, ...edited.filter((rule) => !hasRule(before, rule) && !hasRule(kept, rule))];
}

function hasRule(rules: readonly Rule[], rule: Rule): boolean {
  const json = JSON.stringify(jsonOfRule(rule));
  return rules.some((one) => JSON.stringify(jsonOfRule(one)) === json);
}

/** Write permission implies read permission, and all leases include the token's own. */
export function isAllowed(rules: readonly Rule[], { allow, name, part }: Right): boolean {
  return rules.some((rule) => {
    const isCovered = rule.part === part || (rule.part === 'leases' && part === 'ownLeases');
    if (!isCovered || (allow === 'write' && rule.allow === 'read')) return false;
    if (name === undefined) return true;
    const bytes = bytesOf(name);
    const prefix = rule.isBinary ? fromBase64(rule.prefix) : bytesOf(rule.prefix);
    return prefix.every((byte, at) => byte === bytes[at]);
  });
}
