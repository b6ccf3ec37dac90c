/**
 * Users and roles, as etcd has them. A user acts as a token whose rules come from the permissions of
 * its roles, so both are judged by the same code (rules.ts). They need cluster level 4.
 *
 * Names are byte strings, like keys.
 */
import { keyAfter, type KeyRange, prefixEnd } from '../key-range.ts';
import type { Key } from '../key.ts';
import { ADMIN_RULES, type Rule, type Rules } from './rules.ts';

/** Kept as its client wrote it, because it is listed and revoked in that form. */
export interface Permission {
  /** Unlike in a rule, `write` does not include reading. */
  readonly allow: 'read' | 'write' | 'readwrite';
  readonly key: Key;
  /** Empty for one key, and a zero byte for all keys from `key` on. */
  readonly rangeEnd: Key;
}

export interface Password {
  /** How the text of the user's token is derived from the password (etcd/auth/passwords.ts). */
  readonly recipe: string;
  /** The SHA-256 of that text, in lower-case hex digits. */
  readonly hash: string;
}

export interface User {
  /** Absent if only a client certificate can act as this user. */
  readonly password?: Password | undefined;
  /** The revision in which the user was added or got this password. */
  readonly issuedRevision: number;
  /** Sorted. */
  readonly roles: readonly string[];
}

/** Sorted by key. */
export type Role = readonly Permission[];

/** Both by name. */
export interface Users {
  readonly users: ReadonlyMap<string, User>;
  readonly roles: ReadonlyMap<string, Role>;
}

export type UsersChange =
  | { readonly type: 'userAdd'; readonly user: string; readonly password?: Password | undefined }
  | {
      readonly type: 'userPassword';
      readonly user: string;
      readonly password?: Password | undefined;
    }
  | { readonly type: 'userDelete'; readonly user: string }
  | { readonly type: 'userGrant' | 'userRevoke'; readonly user: string; readonly role: string }
  | { readonly type: 'roleAdd' | 'roleDelete'; readonly role: string }
  /** A revocation ignores `allow`. */
  | {
      readonly type: 'roleGrant' | 'roleRevoke';
      readonly role: string;
      readonly permission: Permission;
    }
  /** Turns access control on, but only if somebody can still manage it then. */
  | { readonly type: 'enable' };

/** The index is the number on disk, so add new reasons at the end. */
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

/** The role that may do everything, and the user who keeps it while access control is on. */
export const ROOT = 'root';
/** Before the name of a user, where that of a token could stand. No token has a colon in its name. */
export const USER_MARK = 'user:';
export const OPEN_END: Key = '\0';

/** Not configurable, because the states of replicas with different limits would differ. */
export const MAX_USERS = 4_096;
export const MAX_ROLES = 4_096;
export const MAX_ROLES_OF_USER = 100;
export const MAX_PERMISSIONS = 1_000;
export const MAX_USER_NAME_BYTES = 255;

const LEASES_OF_USER: Rule = { allow: 'write', leases: true, ownKeysOnly: true };

/** The same list for as long as the roles are the same, since rules.ts sorts each list once. */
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
  // No key is empty, so etcd's clients write "all keys" as those from a zero byte on.
  return { start: key === '\0' ? '' : key, end: rangeEnd === OPEN_END ? undefined : rangeEnd };
}
