/** Checks tokens, users and roles against their lists, and users against their roles. */
import { ACCESS_KEY, accessIn, encodeAccess, tokenKey } from '../access/access-records.ts';
import {
  decodeName,
  decodeUser,
  DIRECTORY_KEY,
  directoryIn,
  encodeDirectory,
  encodeName,
  encodeUser,
  roleKey,
  userKey,
} from '../access/user-records.ts';
import { ROOT } from '../access/users.ts';
import { quoted, type RepairDraft } from './repair-draft.ts';

const LISTS = {
  token: { list: ACCESS_KEY, prefix: tokenKey('') },
  user: { list: DIRECTORY_KEY, prefix: userKey('') },
  role: { list: DIRECTORY_KEY, prefix: roleKey('') },
} as const;

export function checkAccess(
  draft: RepairDraft,
  { relists, turnsOn }: { readonly relists: boolean; readonly turnsOn: boolean },
): void {
  if (turnsOn && isSwitchLost(draft)) turnAccessOn(draft);
  const { isOn, names } = accessIn(draft);
  const tokens = correctedList(draft, 'token', names, relists);
  if (tokens !== undefined)
    draft.set(ACCESS_KEY, encodeAccess({ isOn, names: tokens }), 'the list of tokens is wrong');
  const listed = directoryIn(draft);
  const users = correctedList(draft, 'user', listed.users.map(decodeName), relists);
  const roles = correctedList(draft, 'role', listed.roles.map(decodeName), relists);
  if (users !== undefined || roles !== undefined) {
    const directory = encodeDirectory({
      users: users?.map(encodeName) ?? listed.users,
      roles: roles?.map(encodeName) ?? listed.roles,
    });
    draft.set(DIRECTORY_KEY, directory, 'the list of users and roles is wrong');
  }
  checkGrants(draft);
}

/** Whether the record that says if access control is on must have existed, but is gone. */
export function isSwitchLost(draft: RepairDraft): boolean {
  if (draft.item(ACCESS_KEY) !== undefined) return false;
  return draft.changes.has(ACCESS_KEY) || [...draft.under(tokenKey(''))].length > 0;
}

export function turnAccessOn(draft: RepairDraft): void {
  const { isOn, names } = accessIn(draft);
  if (isOn === true) return;
  draft.set(
    ACCESS_KEY,
    encodeAccess({ isOn: true, names }),
    'the record of whether access control is on is lost',
    'turned it on. To manage it, start the replica with an admin token',
  );
}

/** The names that belong on a list, or `undefined` if it has exactly those. */
function correctedList(
  draft: RepairDraft,
  what: keyof typeof LISTS,
  names: readonly string[],
  relists: boolean,
): readonly string[] | undefined {
  const { list, prefix } = LISTS[what];
  const kept = new Set<string>();
  for (const name of names) {
    if (draft.item(prefix + name) !== undefined) kept.add(name);
    else draft.note(`the ${what} ${quoted(name)} is lost`, 'dropped it. Add it again');
  }
  const added: string[] = [];
  for (const [key, { createRevision }] of draft.under(prefix)) {
    const name = key.slice(prefix.length);
    if (kept.has(name)) continue;
    if (relists && createRevision > (draft.stored.item(list)?.revision ?? 0)) added.push(name);
    else draft.drop(key, `the ${what} ${quoted(name)} is not listed, so it may have been removed`);
  }
  return kept.size === names.length && added.length === 0 ? undefined : [...kept, ...added];
}

/** A grant of a missing role would give the user the rights of the next role with that name. */
function checkGrants(draft: RepairDraft): void {
  for (const [key, item] of draft.under(userKey(''))) {
    const user = decodeUser(item.value);
    // A grant rewrites the user, so a role that is newer than the user is not the granted one.
    const exists = (role: string): boolean =>
      role === ROOT || (draft.item(roleKey(role))?.createRevision ?? Infinity) <= item.revision;
    const missing = user.roles.filter((role) => !exists(role));
    if (missing.length === 0) continue;
    const name = quoted(key.slice(userKey('').length));
    draft.set(
      key,
      encodeUser({ ...user, roles: user.roles.filter(exists) }),
      `the user ${name} has roles that are gone (${missing.map(quoted).join(', ')})`,
      'revoked them',
    );
  }
}
