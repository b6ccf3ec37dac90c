/** The part of etcd's Auth service that manages users and roles (kv/access/users.ts). */
import type { Right } from '../../api/access/rights.ts';
import type { AccessOperation } from '../../kv/access/access-operations.ts';
import { mayReadAccess, mayWriteAccess } from '../../kv/access/rules.ts';
import { MAX_BOUND_BYTES, PERMISSION_TYPES } from '../../kv/access/users-codec.ts';
import {
  MAX_USER_NAME_BYTES,
  OPEN_END,
  type Password,
  type Permission,
  USER_MARK,
  type Users,
  type UsersChange,
} from '../../kv/access/users.ts';
import { keyFromText } from '../../kv/key.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES, ofServer, USERS_FAILURES } from '../failures.ts';
import type { Handlers } from '../handlers.ts';
import { bytesOf, keyOf } from '../keys.ts';
import type { Incoming, Outgoing } from '../protocol/messages.ts';
import { LOCKED_RECIPE, lockedPassword, type Passwords } from './passwords.ts';

type Changing = Call<Outgoing<'HeaderResponse'>>;

/** `Authenticate` accepts only small requests, so a much longer password would be unusable. */
const MAX_PASSWORD_BYTES = 4096;

const BAD_NAME = ofServer(
  'invalidArgument',
  `a name must be a UTF-8 string of 1 to ${MAX_USER_NAME_BYTES} bytes`,
);
const NO_ROLE_NAME = ofServer('invalidArgument', 'role name is empty');
const NO_PERMISSION = ofServer('invalidArgument', 'permission not given');
const LONG_PASSWORD = ofServer(
  'invalidArgument',
  `a password must be at most ${MAX_PASSWORD_BYTES} bytes`,
);
const HASHED_PASSWORD = ofServer(
  'invalidArgument',
  "Synod cannot use etcd's hashes: send the password itself",
);
const PASSWORD_LOCKED = ofServer(
  'failedPrecondition',
  'this user was added with --no-password: to give it one, delete it and add it again',
);
const NO_MANAGER = ofServer(
  'permissionDenied',
  'permission denied: although access control is off, this needs a user with the role root, or --user admin:TOKEN',
);

export function userService(passwords: Passwords): Handlers {
  return {
    UserAdd(request, call) {
      const user = userOf(request);
      if (user instanceof Failure) return call.fail(user);
      const add = (password: Password): void => change(call, { type: 'userAdd', user, password });
      if (request.options?.no_password === true) add(lockedPassword());
      else asManager(call, () => passwords.make(call, request.password, add));
    },
    UserChangePassword: (request, call) => changePassword(request, call, passwords),
    UserDelete({ name }, call) {
      const user = nameOf(name);
      change(call, user instanceof Failure ? user : { type: 'userDelete', user });
    },
    UserGrantRole: ({ role, user }, call) => change(call, grantOf('userGrant', user, role)),
    UserRevokeRole: ({ name, role }, call) => change(call, grantOf('userRevoke', name, role)),
    RoleAdd: ({ name }, call) =>
      change(call, name === '' ? NO_ROLE_NAME : roleChangeOf('roleAdd', name)),
    RoleDelete: ({ role }, call) => change(call, roleChangeOf('roleDelete', role)),
    RoleGrantPermission: ({ name, perm }, call) =>
      change(call, perm === null ? NO_PERMISSION : permissionChangeOf('roleGrant', name, perm)),
    RoleRevokePermission: ({ key, range_end, role }, call) =>
      change(call, permissionChangeOf('roleRevoke', role, { permType: 0, key, range_end })),

    UserList: (_request, call) =>
      read(call, mayReadAccess, ({ users }) => ({
        users: [...users.keys()].toSorted().map(textOf),
      })),
    RoleList: (_request, call) =>
      read(call, mayReadAccess, ({ roles }) => ({
        roles: [...roles.keys()].toSorted().map(textOf),
      })),
    UserGet(request, call) {
      const name = keyFromText(request.name) ?? '';
      const right: Right = (rules) => mayReadAccess(rules) || ownName(call) === name;
      read(call, right, ({ users }) => {
        const user = users.get(name);
        return user === undefined ? USERS_FAILURES.userAbsent : { roles: user.roles.map(textOf) };
      });
    },
    RoleGet(request, call) {
      const name = keyFromText(request.role) ?? '';
      const isOwn = (): boolean =>
        call.replica
          .access()
          .users.get(ownName(call) ?? '')
          ?.roles.includes(name) === true;
      read(
        call,
        (rules) => mayReadAccess(rules) || isOwn(),
        ({ roles }) => {
          const role = roles.get(name);
          return role === undefined ? USERS_FAILURES.roleAbsent : { perm: role.map(messageOf) };
        },
      );
    },
  };
}

function userOf(request: Incoming<'UserPasswordRequest'>): string | Failure {
  if (request.hashedPassword !== '') return HASHED_PASSWORD;
  return Buffer.byteLength(request.password) > MAX_PASSWORD_BYTES
    ? LONG_PASSWORD
    : nameOf(request.name);
}

/** Setting the same password again changes nothing, so that the user's token and streams stay valid. */
function changePassword(
  request: Incoming<'UserPasswordRequest'>,
  call: Changing,
  passwords: Passwords,
): void {
  const [user, secret] = [userOf(request), request.password];
  if (user instanceof Failure) return call.fail(user);
  const wanted = { type: 'userPassword', user } as const;
  const replace = (): void =>
    passwords.make(call, secret, (password) => change(call, { password, ...wanted }));
  asManager(call, (revision) => {
    const current = call.replica.access().users.get(user)?.password;
    const keep = (): void => {
      call.record({ type: 'usersChange', change: wanted }, { revision });
      call.respond({ header: call.header(revision) });
    };
    if (current?.recipe === LOCKED_RECIPE)
      return secret === '' ? keep() : call.fail(PASSWORD_LOCKED);
    if (secret === '') return change(call, wanted);
    if (current === undefined) return replace();
    passwords.check(call, secret, current, (token) => (token === undefined ? replace() : keep()));
  });
}

/**
 * Whether managing users and roles needs credentials even while access control is off, since the
 * changes apply once it is on. As in etcd, none are needed if the cluster has none yet.
 */
export function needsManager({ port, replica }: Pick<Call, 'port' | 'replica'>): boolean {
  return port.api.access.hasAdmin || replica.access().tokens.size > 0;
}

/** Returns whether the caller may manage access, and fails the call if not. */
function mayManage(call: Changing): boolean {
  if (call.port.api.access.isOn || !needsManager(call)) return call.allows(mayWriteAccess);
  if (mayWriteAccess(call.caller.sentToken?.rules ?? [])) return true;
  call.caller.recordRefusal([], NO_MANAGER.httpStatus);
  call.fail(NO_MANAGER);
  return false;
}

export function changeAccess(call: Changing, operation: AccessOperation): void {
  asManager(call, () =>
    call.write(operation, ({ revision }) => call.respond({ header: call.header(revision) })),
  );
}

/**
 * Catches up with the leader, then calls `serve` if the caller may manage access. The state machine
 * does not check this while access control is off.
 */
function asManager(call: Changing, serve: (revision: number) => void): void {
  const judge = (): void =>
    call.read({ consistency: 'linearizable' }, mayWriteAccess, (revision) => {
      if (mayManage(call)) serve(revision);
    });
  if (mayWriteAccess(call.caller.sentToken?.rules ?? []) || !needsManager(call)) return judge();
  // Unlike a read, `catchUp` calls back even if the client disconnects, so a denial is audited.
  call.caller.catchUp(() => mayManage(call) && judge());
}

function change(call: Changing, wanted: UsersChange | Failure): void {
  if (wanted instanceof Failure) call.fail(wanted);
  else changeAccess(call, { type: 'usersChange', change: wanted });
}

function read<Response extends Outgoing<'HeaderResponse'>>(
  call: Call<Response>,
  right: Right,
  find: (users: Users) => NoInfer<Response> | Failure,
): void {
  call.read({ consistency: 'linearizable' }, right, (revision) => {
    const found = find(call.replica.access());
    if (found instanceof Failure) call.fail(found);
    else call.respond({ ...found, header: call.header(revision) });
  });
}

function ownName({ caller }: Pick<Call, 'caller'>): string | undefined {
  const name = caller.currentToken?.name;
  return name?.startsWith(USER_MARK) === true ? name.slice(USER_MARK.length) : undefined;
}

function nameOf(text: string): string | Failure {
  const name = keyFromText(text) ?? '';
  return name === '' || name.length > MAX_USER_NAME_BYTES ? BAD_NAME : name;
}

function textOf(name: string): string {
  return Buffer.from(name, 'latin1').toString();
}

function grantOf(
  type: 'userGrant' | 'userRevoke',
  ofUser: string,
  ofRole: string,
): UsersChange | Failure {
  const [user, role] = [nameOf(ofUser), nameOf(ofRole)];
  return user instanceof Failure || role instanceof Failure ? BAD_NAME : { type, user, role };
}

function roleChangeOf(type: 'roleAdd' | 'roleDelete', name: string): UsersChange | Failure {
  const role = nameOf(name);
  return role instanceof Failure ? role : { type, role };
}

function permissionChangeOf(
  type: 'roleGrant' | 'roleRevoke',
  name: string,
  given: Incoming<'Permission'>,
): UsersChange | Failure {
  const role = nameOf(name);
  const [allow, key, rangeEnd] = [
    PERMISSION_TYPES[given.permType],
    keyOf(given.key),
    keyOf(given.range_end),
  ];
  if (role instanceof Failure) return role;
  if (Math.max(key.length, rangeEnd.length) > MAX_BOUND_BYTES) return FAILURES.longKey;
  const hasKeys = key !== '' && (rangeEnd === '' || rangeEnd === OPEN_END || key < rangeEnd);
  if (allow === undefined || (type === 'roleGrant' && !hasKeys)) return FAILURES.invalidAuthChange;
  return { type, role, permission: { allow, key, rangeEnd } };
}

function messageOf({ allow, key, rangeEnd }: Permission): Outgoing<'Permission'> {
  return {
    permType: PERMISSION_TYPES.indexOf(allow),
    key: bytesOf(key),
    range_end: bytesOf(rangeEnd),
  };
}
