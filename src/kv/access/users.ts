/**
 * etcd-compatible users and roles. A user acts as a token whose rules come from its roles'
 * permissions, so the same code authorizes both (rules.ts). Names are byte
 * strings, like keys.
 */
import { keyAfter, type KeyRange, prefixEnd } from '../key-range.ts';
import type { Key } from '../key.ts';
import type { SharedMap } from '../shared-map.ts';
import type { Keeping } from './kept-fields.ts';
import type { Rates } from './rates.ts';
import { ADMIN_RULES, type Rule, type Rules } from './rules.ts';

/** An etcd permission, kept as the client sent it, since it is listed and revoked in that form. */
export interface Permission {
  /** The access granted. Unlike in a token's rules, `write` does not imply `read`. */
  readonly allow: 'read' | 'write' | 'readwrite';
  readonly key: Key;
  /** Exclusive end of the range. Empty means only `key`; a zero byte means no upper bound. */
  readonly rangeEnd: Key;
}

export interface Password {
  /** How the user's token secret is derived from the password (etcd/auth/passwords.ts). */
  readonly recipe: string;
  /** The SHA-256 of the derived secret, in lower-case hex. */
  readonly hash: string;
}

export interface User extends Rates {
  /** The user's password. Absent if the user can authenticate only with a client certificate. */
  readonly password?: Password | undefined;
  /** The revision in which the user was added or got this password. */
  readonly issuedRevision: number;
  /** The revision in which the user was added. It is not part of the encoded record. */
  readonly createdRevision?: number;
  /** The names of the user's roles, sorted. */
  readonly roles: readonly string[];
}

/** A role is a list of permissions, sorted by key. */
export type Role = readonly Permission[];

/** All users and roles, each keyed by name. */
export interface Users {
  readonly users: SharedMap<User>;
  readonly roles: SharedMap<Role>;
}

export type UsersChange =
  | { readonly type: 'userAdd'; readonly user: string; readonly password?: Password | undefined }
  | {
      readonly type: 'userPassword';
      readonly user: string;
      readonly password?: Password | undefined;
    }
  | ({ readonly type: 'userRates'; readonly user: string } & Rates & Keeping)
  | { readonly type: 'userDelete'; readonly user: string }
  | { readonly type: 'userGrant' | 'userRevoke'; readonly user: string; readonly role: string }
  | { readonly type: 'roleAdd' | 'roleDelete'; readonly role: string }
  /** Grants or revokes a role's permission. Revoking matches on the range and ignores `allow`. */
  | {
      readonly type: 'roleGrant' | 'roleRevoke';
      readonly role: string;
      readonly permission: Permission;
    }
  /** Turns access control on, provided that the root user exists and has the root role. */
  | { readonly type: 'enable' };

/** Reasons to refuse a user or role change. Append only: the array index is stored on disk. */
export const USERS_REFUSALS = [
  'userExists',
  'userAbsent',
  'roleExists',
  'roleAbsent',
  'roleNotGranted',
  'permissionNotGranted',
  'rootAbsent',
  'rootWithoutRole',
  'rootNeeded',
  'tooMany',
] as const;

export type UsersRefusal = (typeof USERS_REFUSALS)[number];

/** The name of the superuser and its role. It must keep that role while access control is on. */
export const ROOT = 'root';
/** The prefix that tells user names from token names, which never contain a colon. */
export const USER_MARK = 'user:';
export const OPEN_END: Key = '\0';

/** User and role limits are not configurable: replicas with different limits would diverge. */
export const MAX_USERS = 4_096;
export const MAX_ROLES = 4_096;
export const MAX_ROLES_OF_USER = 100;
export const MAX_PERMISSIONS = 1_000;
export const MAX_USER_NAME_BYTES = 255;

const LEASES_OF_USER: Rule = { allow: 'write', leases: true, ownKeysOnly: true };

/** Caches each user's rules until a role changes, so that rules.ts need not sort them again. */
const RULES = new WeakMap<User, { readonly granted: readonly Role[]; readonly rules: Rules }>();

export function rulesOfUser(user: User, roles: Users['roles']): Rules {
  if (user.roles.includes(ROOT)) return ADMIN_RULES;
  const granted = user.roles.map((name) => roles.get(name) ?? []);
  const known = RULES.get(user);
  if (known?.granted.every((role, at) => role === granted[at]) === true) return known.rules;
  const onKeys = granted.flat().map(ruleOf);
  const rules = onKeys.length === 0 ? [] : [LEASES_OF_USER, ...onKeys];
  RULES.set(user, { granted, rules });
  return rules;
}

function ruleOf(permission: Permission): Rule {
  const range = rangeOfPermission(permission);
  if (permission.allow === 'write') return { allow: 'write', range, withoutRead: true };
  const allow = permission.allow === 'read' ? 'read' : 'write';
  return range.end === prefixEnd(range.start) ? { allow, keys: range.start } : { allow, range };
}

export function rangeOfPermission({ key, rangeEnd }: Permission): KeyRange {
  if (rangeEnd === '') return { start: key, end: keyAfter(key) };
  // Keys are never empty, so etcd clients use a zero byte to mean "from the first key".
  return { start: key === '\0' ? '' : key, end: rangeEnd === OPEN_END ? undefined : rangeEnd };
}
