/** What two versions of a token, user, role or quota both allow, and what the first one loses by that. */
import { isDeepStrictEqual } from 'node:util';
import { MAX_RULES } from '../kv/access/access-operations.ts';
import type { StoredToken } from '../kv/access/access-records.ts';
import type { Rates } from '../kv/access/rates.ts';
import type { Rule } from '../kv/access/rules.ts';
import type { Expiry, Secret } from '../kv/access/token-secrets.ts';
import {
  MAX_PERMISSIONS,
  OPEN_END,
  type Permission,
  rangeOfPermission,
  type Role,
  ROOT,
  type User,
} from '../kv/access/users.ts';
import { hasPrefix } from '../kv/key-range.ts';
import { compareKeys } from '../kv/key.ts';
import type { QuotaLimits } from '../kv/quotas/quota.ts';
import { END_OF_KEYS } from '../kv/system-records.ts';

export type Loss = 'secret' | 'password' | 'rights' | 'limits';

export interface Narrowed<Grant> {
  readonly kept: Grant;
  readonly lost: readonly Loss[];
}

/**
 * A secret is valid only if both versions have it. The later one's new secret is not taken over,
 * since the intruder whose work is being undone may have chosen it. `unused` is a revision at which
 * no secret was issued.
 */
export function narrowedToken(
  own: StoredToken,
  later: StoredToken,
  unused: number,
): Narrowed<StoredToken> {
  const isSame = own.hash === later.hash;
  const before = own.replaced ?? [];
  const replaced = [...(isSame ? [] : [own]), ...before].flatMap((old): Secret[] => {
    const { hash, issuedRevision } = old;
    const found = [later, ...(later.replaced ?? [])].find((one) => one.hash === hash);
    return found ? [{ hash, issuedRevision, expiry: earlier(old.expiry, found.expiry) }] : [];
  });
  const kept = {
    ...own,
    ...(!isSame && { hash: voided(own.hash), issuedRevision: unused }),
    ...lowerRates(own, later),
    expiry: earlier(own.expiry, later.expiry),
    replaced,
    rules: common(own.rules, later.rules, commonRule).slice(0, MAX_RULES),
  };
  const rights = !isDeepStrictEqual(kept.rules, own.rules);
  return { kept, lost: losses({ secret: !isSame, rights, limits: isSlower(kept, own) }) };
}

export function narrowedUser(own: User, later: User): Narrowed<User> {
  const isSame = own.password === undefined || own.password.hash === later.password?.hash;
  // The role root has the rights of every other.
  const roles = later.roles.includes(ROOT)
    ? own.roles
    : later.roles.filter((role) => own.roles.includes(role) || own.roles.includes(ROOT));
  const password = own.password && {
    recipe: own.password.recipe,
    hash: isSame ? own.password.hash : voided(own.password.hash),
  };
  const kept = { ...own, ...lowerRates(own, later), password, roles };
  const rights = !isDeepStrictEqual(roles, own.roles);
  return { kept, lost: losses({ password: !isSame, rights, limits: isSlower(kept, own) }) };
}

export function narrowedRole(own: Role, later: Role): Narrowed<Role> {
  // A role has one permission for each range, and revoking it must remove all of it.
  const byRange = new Map<string, Permission>();
  for (const one of common(own, later, commonPermission)) {
    const range = JSON.stringify([one.key, one.rangeEnd]);
    const { allow = one.allow } = byRange.get(range) ?? {};
    byRange.set(range, { ...one, allow: allow === one.allow ? allow : 'readwrite' });
  }
  const sorted = [...byRange.values()].toSorted((a, b) => compareKeys(a.key, b.key));
  const kept = sorted.slice(0, MAX_PERMISSIONS);
  return { kept, lost: losses({ rights: !isDeepStrictEqual(kept, own) }) };
}

export function narrowedQuota(own: QuotaLimits, later: QuotaLimits): Narrowed<QuotaLimits> {
  const maxKeys = lower(own.maxKeys, later.maxKeys);
  const maxBytes = lower(own.maxBytes, later.maxBytes);
  const limits = maxKeys !== own.maxKeys || maxBytes !== own.maxBytes;
  return { kept: { maxKeys, maxBytes }, lost: losses({ limits }) };
}

/** Keeps whole what one of `later` covers, and otherwise the overlaps. */
function common<Grant>(
  own: readonly Grant[],
  later: readonly Grant[],
  overlap: (one: Grant, other: Grant) => Grant | undefined,
): readonly Grant[] {
  return own.flatMap((one) => {
    const parts = later.flatMap((other) => overlap(one, other) ?? []);
    return parts.some((part) => isDeepStrictEqual(part, one)) ? [one] : parts;
  });
}

/** Of the rules that a token can have. */
function commonRule(one: Rule, other: Rule): Rule | undefined {
  const allow = one.allow === other.allow ? one.allow : 'read';
  const inner = covers(other, one) ? one : covers(one, other) ? other : undefined;
  return inner && { ...inner, allow };
}

function covers(outer: Rule, inner: Rule): boolean {
  if ('keys' in outer) return 'keys' in inner && hasPrefix(inner.keys, outer.keys);
  if ('locks' in outer) return 'locks' in inner && hasPrefix(inner.locks, outer.locks);
  if ('leases' in outer && 'ownLeases' in inner) return true;
  return isDeepStrictEqual(outer, { ...inner, allow: outer.allow });
}

function commonPermission(one: Permission, other: Permission): Permission | undefined {
  const allow = one.allow === 'readwrite' ? other.allow : one.allow;
  if (other.allow !== 'readwrite' && other.allow !== allow) return undefined;
  const [a, b] = [boundsOf(one), boundsOf(other)];
  const [start, end] = [a.start > b.start ? a.start : b.start, a.end < b.end ? a.end : b.end];
  // A permission is revoked in the form in which it was granted, so that form stays if it can.
  if (start === a.start && end === a.end) return { ...one, allow };
  if (start >= end) return undefined;
  if (start === b.start && end === b.end) return { ...other, allow };
  return { allow, key: start, rangeEnd: end === END_OF_KEYS ? OPEN_END : end };
}

function boundsOf(permission: Permission): { readonly start: string; readonly end: string } {
  const { end = END_OF_KEYS, start } = rangeOfPermission(permission);
  return { start, end };
}

/** Nobody can find a secret whose SHA-256 begins with 128 zero bits. */
function voided(hash: string): string {
  return hash.slice(hash.length / 2).padStart(hash.length, '0');
}

function earlier(one: Expiry | undefined, other: Expiry | undefined): Expiry | undefined {
  return (other?.untilMs ?? Infinity) < (one?.untilMs ?? Infinity) ? other : one;
}

function lower(one: number | undefined, other: number | undefined): number | undefined {
  return (other ?? Infinity) < (one ?? Infinity) ? other : one;
}

function lowerRates(own: Rates, later: Rates): Rates {
  return {
    ratePerSecond: lower(own.ratePerSecond, later.ratePerSecond),
    bytesPerSecond: lower(own.bytesPerSecond, later.bytesPerSecond),
  };
}

function isSlower(kept: Rates, own: Rates): boolean {
  return kept.ratePerSecond !== own.ratePerSecond || kept.bytesPerSecond !== own.bytesPerSecond;
}

function losses(isLost: Partial<Record<Loss, boolean>>): readonly Loss[] {
  return (['secret', 'password', 'rights', 'limits'] as const).filter((loss) => isLost[loss]);
}
