/** Computes the writes for a change to users or roles, or refuses it. Outcomes match etcd's. */
import type { ApplyContext, Applying, View } from '../apply-context.ts';
import {
  changeList,
  countIn,
  decodeName,
  encodedNames,
  ROLE_LIST,
  USER_LIST,
  USERS_HEAD,
  type Values,
} from '../name-lists.ts';
import { KEY_BYTES } from '../pausable.ts';
import { unreachable } from '../../runtime/assert.ts';
import { loaded } from '../used-values.ts';
import { ACCESS_KEY, switched, switchIn } from './access-records.ts';
import { ratesAfter } from './kept-fields.ts';
import {
  changeRole,
  encodeRole,
  encodeUser,
  roleAround,
  roleKey,
  userIn,
  userKey,
} from './user-records.ts';
import {
  MAX_PERMISSIONS,
  MAX_ROLES,
  MAX_ROLES_OF_USER,
  MAX_USERS,
  ROOT,
  type User,
  type Users,
  type UsersChange,
  type UsersRefusal,
} from './users.ts';

type Outcome = Values | UsersRefusal;
type Context = Pick<ApplyContext, 'rules' | 'users'>;
type OfUser = Extract<UsersChange, { readonly user: string }>;

/** Computes the record updates for a user or role change. `next` is the new revision. */
export function* changeUsers(
  view: View,
  change: UsersChange,
  next: number,
  context: Context,
): Applying<Outcome> {
  const hasPages = context.rules.pagedLists;
  const user = userKey('user' in change ? change.user : ROOT);
  yield* loaded(view, [
    ACCESS_KEY,
    USERS_HEAD.key,
    user,
    ...('role' in change ? [roleKey(change.role)] : []),
  ]);
  if (removesRoot(change) && switchIn(view) === true) return 'rootNeeded';
  if (change.type === 'enable') return enable(view);
  if ('user' in change) return yield* changeUser(view, change, next, hasPages);
  const name = change.role;
  const role = view.item(roleKey(name));
  if (change.type === 'roleAdd')
    return role === undefined ? yield* addRole(view, name, hasPages) : 'roleExists';
  if (role === undefined) return 'roleAbsent';
  if (!('permission' in change)) return yield* deleteRole(view, name, context);
  const around = yield* roleAround(role.value, change.permission);
  const isGrant = change.type === 'roleGrant';
  if (!isGrant && around.grantedAt === undefined) return 'permissionNotGranted';
  if (isGrant && around.others.length >= MAX_PERMISSIONS) return 'tooMany';
  return [[roleKey(name), changeRole(around, isGrant)]];
}

function removesRoot(change: UsersChange): boolean {
  if (change.type === 'userDelete') return change.user === ROOT;
  if (change.type === 'roleDelete') return change.role === ROOT;
  return change.type === 'userRevoke' && change.user === ROOT && change.role === ROOT;
}

function enable(view: View): Outcome {
  if (switchIn(view) === true) return [];
  const root = userIn(view, ROOT);
  if (root === undefined) return 'rootAbsent';
  if (!root.roles.includes(ROOT)) return 'rootWithoutRole';
  return [[ACCESS_KEY, switched(view, true)]];
}

function* changeUser(
  view: View,
  change: OfUser,
  next: number,
  hasPages: boolean,
): Applying<Outcome> {
  const name = change.user;
  const user = userIn(view, name);
  const put = (after: User): Values => [[userKey(name), encodeUser(after)]];
  if (change.type === 'userAdd') {
    if (user !== undefined) return 'userExists';
    if (countIn(view, USER_LIST) >= MAX_USERS) return 'tooMany';
    const added = put({ password: change.password, issuedRevision: next, roles: [] });
    return [...(yield* changeList(view, USER_LIST, { added: name, hasPages })), ...added];
  }
  if (user === undefined) return 'userAbsent';
  switch (change.type) {
    case 'userPassword':
      return put({ ...user, password: change.password, issuedRevision: next });
    case 'userRates':
      return put({ ...user, ...ratesAfter(user, change) });
    case 'userDelete': {
      const list = yield* changeList(view, USER_LIST, { removed: name, hasPages });
      return [...list, [userKey(name), undefined]];
    }
    case 'userGrant':
      if (change.role !== ROOT && view.item(roleKey(change.role)) === undefined)
        return 'roleAbsent';
      if (user.roles.includes(change.role)) return [];
      if (user.roles.length >= MAX_ROLES_OF_USER) return 'tooMany';
      return put({ ...user, roles: [...user.roles, change.role].toSorted() });
    case 'userRevoke':
      if (!user.roles.includes(change.role)) return 'roleNotGranted';
      return put({ ...user, roles: without(user.roles, change.role) });
    default:
      return unreachable(change);
  }
}

function* addRole(view: View, name: string, hasPages: boolean): Applying<Outcome> {
  if (countIn(view, ROLE_LIST) >= MAX_ROLES) return 'tooMany';
  const list = yield* changeList(view, ROLE_LIST, { added: name, hasPages });
  return [...list, [roleKey(name), encodeRole([])]];
}

/** Deletes a role and revokes it from its users, so that reusing the name grants them nothing. */
function* deleteRole(view: View, role: string, { rules, users }: Context): Applying<Outcome> {
  const hasPages = rules.pagedLists;
  const values: Values[number][] = [
    ...(yield* changeList(view, ROLE_LIST, { removed: role, hasPages })),
    [roleKey(role), undefined],
  ];
  // Without pages, the writes are in the order of the list.
  for (const name of yield* hasPages ? holdersOf(role, users) : allUsers(view)) {
    yield* loaded(view, [userKey(name)]);
    const user = userIn(view, name);
    if (user?.roles.includes(role) === true) {
      values.push([userKey(name), encodeUser({ ...user, roles: without(user.roles, role) })]);
    }
    yield KEY_BYTES * (user?.roles.length ?? 0);
  }
  return values;
}

function* allUsers(view: View): Applying<readonly string[]> {
  const names: string[] = [];
  for (const encoded of yield* encodedNames(view, USER_LIST)) {
    names.push(decodeName(USERS_HEAD, encoded));
    yield encoded.length;
  }
  return names;
}

function* holdersOf(role: string, users: Users['users']): Applying<readonly string[]> {
  const names: string[] = [];
  for (const part of users.parts) {
    let grants = 0;
    for (const [name, { roles }] of part) {
      if (roles.includes(role)) names.push(name);
      grants += roles.length;
    }
    yield grants;
  }
  return names.toSorted();
}

function without(names: readonly string[], name: string): readonly string[] {
  return names.filter((other) => other !== name);
}
