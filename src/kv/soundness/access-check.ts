/** Checks tokens, users and roles against their lists, and users against their roles. */
import { ACCESS_KEY, switched, switchIn, tokenKey } from '../access/access-records.ts';
import { decodeUser, encodeUser, roleKey, userKey } from '../access/user-records.ts';
import { ROOT } from '../access/users.ts';
import { ACCESS_HEAD, ROLE_LIST, TOKEN_LIST, USER_LIST, USERS_HEAD } from '../name-lists.ts';
import { listed, relist } from './list-check.ts';
import { quoted, type RepairDraft } from './repair-draft.ts';

const LISTS = {
  token: { list: TOKEN_LIST, prefix: tokenKey('') },
  user: { list: USER_LIST, prefix: userKey('') },
  role: { list: ROLE_LIST, prefix: roleKey('') },
} as const;

export function checkAccess(
  draft: RepairDraft,
  { relists, turnsOn }: { readonly relists: boolean; readonly turnsOn: boolean },
): void {
  if (turnsOn && isSwitchLost(draft)) turnAccessOn(draft);
  relist(draft, ACCESS_HEAD, [correctedList(draft, 'token', relists)]);
  const users = correctedList(draft, 'user', relists);
  relist(draft, USERS_HEAD, [users, correctedList(draft, 'role', relists)]);
  checkGrants(draft);
}

/** Whether the record that says if access control is on must have existed, but is gone. */
export function isSwitchLost(draft: RepairDraft): boolean {
  if (draft.item(ACCESS_KEY) !== undefined) return false;
  const signs = [tokenKey(''), ...ACCESS_HEAD.pages].flatMap((prefix) => [...draft.under(prefix)]);
  return draft.changes.has(ACCESS_KEY) || signs.length > 0;
}

export function turnAccessOn(draft: RepairDraft): void {
  if (switchIn(draft) === true) return;
  draft.set(
    ACCESS_KEY,
    switched(draft, true),
    'the record of whether access control is on is lost',
    'turned it on. To manage it, start the replica with an admin token',
  );
}

/** The names that belong on a list. */
function correctedList(
  draft: RepairDraft,
  what: keyof typeof LISTS,
  relists: boolean,
): readonly string[] {
  const { list, prefix } = LISTS[what];
  const found = listed(draft, list, draft.stored);
  const kept = new Set<string>();
  for (const name of found.names) {
    if (draft.item(prefix + name) !== undefined) kept.add(name);
    else draft.note(`the ${what} ${quoted(name)} is lost`, 'dropped it. Add it again');
  }
  const added: string[] = [];
  for (const [key, { createRevision }] of draft.under(prefix)) {
    const name = key.slice(prefix.length);
    if (kept.has(name)) continue;
    if (relists && createRevision > found.revisionFor(name)) added.push(name);
    else draft.drop(key, `the ${what} ${quoted(name)} is not listed, so it may have been removed`);
  }
  return [...kept, ...added];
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
