/** What the admin does for a client that is a user with a role of its own, instead of having a token. */
import type { Permission, UsersChange } from '../../../../src/kv/access/users.ts';
import type { Random } from '../random.ts';

const ALL_KEYS = { key: '\0', rangeEnd: '\0' };
const PREFIXES = [ALL_KEYS, ALL_KEYS, { key: 'k', rangeEnd: 'l' }, { key: 'k1', rangeEnd: 'k2' }];
const ALLOWS: readonly Permission['allow'][] = ['readwrite', 'readwrite', 'read', 'write'];

/** In the order in which they succeed. */
export function userCreation(name: string, hash: string): readonly UsersChange[] {
  return [
    { type: 'userAdd', user: name, password: { recipe: '', hash } },
    { type: 'roleAdd', role: name },
    { type: 'roleGrant', role: name, permission: { allow: 'readwrite', ...ALL_KEYS } },
    { type: 'userGrant', user: name, role: name },
  ];
}

export function userChanges(random: Random, name: string): readonly UsersChange[] {
  const permission = { allow: random.pick(ALLOWS), ...random.pick(PREFIXES) };
  const role = random.pick([name, 'root']);
  const user = random.pick([name, name, 'root']);
  const narrowing: readonly UsersChange[] = [
    { type: 'roleGrant', role: name, permission },
    { type: 'roleRevoke', role: name, permission: { ...permission, ...ALL_KEYS } },
  ];
  return random.pick<readonly UsersChange[]>([
    narrowing,
    narrowing,
    [{ type: 'roleGrant', role: name, permission }],
    [{ type: 'userGrant', user, role }],
    [{ type: 'userRevoke', user, role }],
    [
      { type: 'roleDelete', role },
      { type: 'roleAdd', role },
      { type: 'roleGrant', role, permission },
    ],
    [{ type: 'userAdd', user: 'root' }, { type: 'enable' }],
  ]);
}
