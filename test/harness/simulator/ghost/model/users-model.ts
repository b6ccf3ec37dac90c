/**
 * The intended behaviour of users and roles, in simple maps: written from etcd's description, without
 * any code of the product. Simulated permissions are all on prefixes, and stay far below the limits.
 */
import type { Rates } from '../../../../../src/kv/access/rates.ts';
import type { Permission, UsersChange, UsersRefusal } from '../../../../../src/kv/access/users.ts';

interface ModelUser extends Rates {
  readonly hash: string | undefined;
  readonly created: number;
  readonly issued: number;
  readonly roles: ReadonlySet<string>;
}

/** Never changes: each change makes a new one. */
export interface ModelUsers {
  readonly users: ReadonlyMap<string, ModelUser>;
  /** What each role may do under each prefix. */
  readonly roles: ReadonlyMap<string, ReadonlyMap<string, Permission['allow']>>;
}

/** The same object if nothing changes. `enable` is only checked here. */
export function usersAfter(
  before: ModelUsers,
  change: UsersChange,
  { isOn, next }: { readonly isOn: boolean; readonly next: number },
): ModelUsers | UsersRefusal {
  const users = new Map(before.users);
  const roles = new Map(before.roles);
  if (change.type === 'enable') {
    if (isOn || users.get('root')?.roles.has('root') === true) return before;
    return users.has('root') ? 'rootWithoutRole' : 'rootAbsent';
  }
  const names = Object.values(change).slice(1);
  const removes = ['userDelete', 'userRevoke', 'roleDelete'].includes(change.type);
  if (isOn && removes && names.every((name) => name === 'root')) return 'rootNeeded';
  const refusal =
    'user' in change
      ? changeUser({ users, roles }, change, next)
      : changeRole({ users, roles }, change);
  if (refusal === 'same') return before;
  return refusal ?? { users, roles };
}

interface Draft {
  readonly users: Map<string, ModelUser>;
  readonly roles: Map<string, ReadonlyMap<string, Permission['allow']>>;
}

function changeUser(
  { roles, users }: Draft,
  change: Extract<UsersChange, { user: string }>,
  next: number,
): UsersRefusal | 'same' | undefined {
  const user = users.get(change.user);
  if (change.type === 'userAdd' && user !== undefined) return 'userExists';
  if (change.type !== 'userAdd' && user === undefined) return 'userAbsent';
  if (change.type === 'userRates') {
    const rate = (field: keyof Rates) => (change.keeps?.includes(field) ? user : change)?.[field];
    const rates = { ratePerSecond: rate('ratePerSecond'), bytesPerSecond: rate('bytesPerSecond') };
    return user && void users.set(change.user, { ...user, ...rates });
  }
  const own = new Set(user?.roles);
  if (change.type === 'userDelete') return void users.delete(change.user);
  if (!('role' in change)) {
    return void users.set(change.user, {
      ...user,
      hash: change.password?.hash,
      created: user?.created ?? next,
      issued: next,
      roles: own,
    });
  }
  if (change.type === 'userRevoke') {
    if (!own.delete(change.role)) return 'roleNotGranted';
  } else if (change.role !== 'root' && !roles.has(change.role)) return 'roleAbsent';
  else if (own.has(change.role)) return 'same';
  else own.add(change.role);
  return void users.set(change.user, {
    ...user,
    hash: user?.hash,
    created: user?.created ?? 0,
    issued: user?.issued ?? 0,
    roles: own,
  });
}

function changeRole(
  { roles, users }: Draft,
  change: Exclude<UsersChange, { user: string } | { type: 'enable' }>,
): UsersRefusal | undefined {
  if (change.type === 'roleAdd' && roles.has(change.role)) return 'roleExists';
  if (change.type !== 'roleAdd' && !roles.has(change.role)) return 'roleAbsent';
  const role = new Map(roles.get(change.role));
  if (change.type === 'roleDelete') {
    for (const [name, user] of users) {
      users.set(name, {
        ...user,
        roles: new Set([...user.roles].filter((one) => one !== change.role)),
      });
    }
    return void roles.delete(change.role);
  }
  if ('permission' in change) {
    const { allow, key } = change.permission;
    const prefix = key === '\0' ? '' : key;
    if (change.type === 'roleGrant') role.set(prefix, allow);
    else if (!role.delete(prefix)) return 'permissionNotGranted';
  }
  return void roles.set(change.role, role);
}
