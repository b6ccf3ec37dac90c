/** Computes the writes for a change to users or roles, or refuses it. Outcomes match etcd's. */
import type { Applying, View } from '../apply-context.ts';
import { KEY_BYTES } from '../pausable.ts';
import { unreachable } from '../unreachable.ts';
import { loaded } from '../used-values.ts';
import { ACCESS_KEY, accessIn, encodeAccess, type Values } from './access-records.ts';
import { ratesOf } from './rates.ts';
import {
  changeRole,
  decodeName,
  DIRECTORY_KEY,
  directoryIn,
  encodeDirectory,
  encodeName,
  encodeRole,
  encodeUser,
  roleAround,
  roleKey,
  userIn,
  userKey,
  withoutName,
} from './user-records.ts';
import {
  MAX_PERMISSIONS,
  MAX_ROLES,
  MAX_ROLES_OF_USER,
  MAX_USERS,
  ROOT,
  type User,
  type UsersChange,
  type UsersRefusal,
} from './users.ts';

type Outcome = Values | UsersRefusal;
type OfUser = Extract<UsersChange, { readonly user: string }>;

/** Computes the record updates for a user or role change. `next` is the new revision. */
export function* changeUsers(view: View, change: UsersChange, next: number): Applying<Outcome> {
  const user = userKey('user' in change ? change.user : ROOT);
  yield* loaded(view, [
    ACCESS_KEY,
    DIRECTORY_KEY,
    user,
    ...('role' in change ? [roleKey(change.role)] : []),
  ]);
  if (removesRoot(change) && accessIn(view).isOn === true) return 'rootNeeded';
  if (change.type === 'enable') return enable(view);
  if ('user' in change) return changeUser(view, change, next);
  const name = change.role;
  const role = view.item(roleKey(name));
  if (change.type === 'roleAdd') return role === undefined ? addRole(view, name) : 'roleExists';
  if (role === undefined) return 'roleAbsent';
  if (!('permission' in change)) return yield* deleteRole(view, name);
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
  const { isOn, names } = accessIn(view);
  if (isOn === true) return [];
  const root = userIn(view, ROOT);
  if (root === undefined) return 'rootAbsent';
  if (!root.roles.includes(ROOT)) return 'rootWithoutRole';
  return [[ACCESS_KEY, encodeAccess({ isOn: true, names })]];
}

function changeUser(view: View, change: OfUser, next: number): Outcome {
  const name = change.user;
  const user = userIn(view, name);
  const put = (after: User): Values => [[userKey(name), encodeUser(after)]];
  if (change.type === 'userAdd') {
    if (user !== undefined) return 'userExists';
    const { roles, users } = directoryIn(view);
    if (users.length >= MAX_USERS) return 'tooMany';
    const added = put({ password: change.password, issuedRevision: next, roles: [] });
    return [
      [DIRECTORY_KEY, encodeDirectory({ roles, users: [...users, encodeName(name)] })],
      ...added,
    ];
  }
  if (user === undefined) return 'userAbsent';
  switch (change.type) {
    case 'userPassword':
      return put({ ...user, password: change.password, issuedRevision: next });
    case 'userRates':
      return put({ ...user, ...ratesOf(change) });
    case 'userDelete': {
      const { roles, users } = directoryIn(view);
      return [
        [DIRECTORY_KEY, encodeDirectory({ roles, users: withoutName(users, name) })],
        [userKey(name), undefined],
      ];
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

function addRole(view: View, name: string): Outcome {
  const { roles, users } = directoryIn(view);
  if (roles.length >= MAX_ROLES) return 'tooMany';
  return [
    [DIRECTORY_KEY, encodeDirectory({ roles: [...roles, encodeName(name)], users })],
    [roleKey(name), encodeRole([])],
  ];
}

/** Deletes a role and revokes it from its users, so that reusing the name grants them nothing. */
function* deleteRole(view: View, role: string): Applying<Outcome> {
  const { roles, users } = directoryIn(view);
  const values: Values[number][] = [
    [DIRECTORY_KEY, encodeDirectory({ roles: withoutName(roles, role), users })],
    [roleKey(role), undefined],
  ];
  for (const encoded of users) {
    const name = decodeName(encoded);
    yield* loaded(view, [userKey(name)]);
    const user = userIn(view, name);
    if (user?.roles.includes(role) === true) {
      values.push([userKey(name), encodeUser({ ...user, roles: without(user.roles, role) })]);
    }
    yield KEY_BYTES * (user?.roles.length ?? 0);
  }
  return values;
}

function without(names: readonly string[], name: string): readonly string[] {
  return names.filter((other) => other !== name);
}
