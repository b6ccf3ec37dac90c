/**
 * Copies etcd's roles with their permissions, and its users with their roles, through Synod's etcd
 * port. Passwords cannot be copied, because etcd exposes neither them nor their hashes.
 */
import { randomUUID } from 'node:crypto';
import { type JsonObject, listIn, objectOf } from '../../../client/json.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { amount } from '../../progress.ts';
import type { Session } from '../../session.ts';
import { EtcdCalls, EtcdRefusal, GRPC, type Method } from './etcd-calls.ts';
import type { CopiedUsers, CopyRules } from './source.ts';

export type Ask = (method: Method, request: JsonObject) => Promise<JsonObject>;

/** Maps each role or user name to its grants, which are keyed by key range or by role. */
type Holders = ReadonlyMap<string, ReadonlyMap<string, JsonObject>>;

interface Accounts {
  readonly roles: Holders;
  readonly users: Holders;
}

type Change = readonly [Method, JsonObject];

const KINDS = {
  roles: {
    add: (name: string): Change => ['RoleAdd', { name }],
    grant: (name: string, perm: JsonObject): Change => ['RoleGrantPermission', { name, perm }],
    revoke: (role: string, perm: JsonObject): Change => ['RoleRevokePermission', { ...perm, role }],
  },
  users: {
    // Use a random, discarded password: with `no_password`, the operator could never set one.
    add: (name: string): Change => ['UserAdd', { name, password: randomUUID() }],
    grant: (user: string, { role }: JsonObject): Change => ['UserGrantRole', { user, role }],
    revoke: (name: string, { role }: JsonObject): Change => ['UserRevokeRole', { name, role }],
  },
} as const;

/** Copies users and roles. Returns `undefined` if there are none, or they cannot be copied. */
export async function copyUsers(
  session: Session,
  source: Ask,
  rules: CopyRules,
): Promise<CopiedUsers | undefined> {
  const wanted = await accountsIn(source).catch((error: unknown) => {
    const cause = error instanceof Error ? error.cause : undefined;
    if (
      !(cause instanceof EtcdRefusal) ||
      (cause.code !== GRPC.permissionDenied && cause.code !== GRPC.unimplemented)
    )
      throw error;
    session.out.note('users and roles were not copied: for that, --from-user needs the role root');
    return undefined;
  });
  if (wanted === undefined || wanted.roles.size + wanted.users.size === 0) return undefined;
  const { etcdUrl } = await session.read(({ cluster }, call) => cluster.status(call));
  if (typeof etcdUrl !== 'string') {
    session.out.note(
      'users and roles were not copied: set listen.etcd.port on the replicas, and repeat the command',
    );
    return undefined;
  }
  const { tls, token } = session.secrets();
  const target = new EtcdCalls({ url: new URL(etcdUrl), tls, timeoutMs: session.timeoutMs });
  target.token = token;
  try {
    return await copyTo((method, request) => target.call(method, request), wanted, rules, session);
  } catch (error) {
    if (!(error instanceof EtcdRefusal)) throw error;
    const isDenied = error.code === GRPC.permissionDenied || error.code === GRPC.unauthenticated;
    const hints = isDenied ? ['the token needs the right to write `access`'] : [];
    throw new CommandError(
      isDenied ? EXIT.notAllowed : EXIT.failed,
      `users and roles could not be copied: ${etcdUrl} says: ${error.message}`,
      hints,
    );
  } finally {
    target.close();
  }
}

async function copyTo(
  target: Ask,
  wanted: Accounts,
  rules: CopyRules,
  { out }: Session,
): Promise<CopiedUsers> {
  const { changes, conflicts } = differences(
    wanted,
    await accountsIn(target),
    rules.overwrite === true,
  );
  if (rules.dryRun !== true) for (const [method, request] of changes) await target(method, request);
  const added = changes.filter(([method]) => method === 'UserAdd').length;
  if (added > 0) {
    out.note(
      `${amount(added, added === 1 ? 'new user has' : 'new users have')} no password, because etcd does not export passwords. ` +
        'Client certificates work; for the others:  etcdctl user passwd NAME',
    );
  }
  return { roles: wanted.roles.size, users: wanted.users.size, changes: changes.length, conflicts };
}

function differences(wanted: Accounts, present: Accounts, overwrites: boolean) {
  const changes: Change[] = [];
  const conflicts: string[] = [];
  for (const kind of ['roles', 'users'] as const) {
    const { add, grant, revoke } = KINDS[kind];
    for (const [name, grants] of wanted[kind]) {
      const has = present[kind].get(name);
      const extra = [...(has ?? [])].filter(([on, one]) => !isSame(grants.get(on), one));
      // Never give a user a role that allows more in Synod than it does in the source etcd.
      const isTainted =
        kind === 'users' && [...grants.keys()].some((role) => conflicts.includes(`role ${role}`));
      if (isTainted || (extra.length > 0 && !overwrites)) {
        conflicts.push(`${kind.slice(0, -1)} ${name}`);
        continue;
      }
      if (has === undefined) changes.push(add(name));
      for (const [, one] of extra) changes.push(revoke(name, one));
      for (const [on, one] of grants)
        if (!isSame(has?.get(on), one)) changes.push(grant(name, one));
    }
  }
  return { changes, conflicts };
}

function isSame(a: JsonObject | undefined, b: JsonObject): boolean {
  return a !== undefined && a['permType'] === b['permType'];
}

async function accountsIn(ask: Ask): Promise<Accounts> {
  const roles = new Map<string, Map<string, JsonObject>>();
  const users = new Map<string, Map<string, JsonObject>>();
  for (const role of listIn(await ask('RoleList', {}), 'roles').map(String)) {
    const permissions = listIn(await ask('RoleGet', { role }), 'perm').map(objectOf);
    roles.set(
      role,
      new Map(permissions.map((one) => [JSON.stringify([one['key'], one['range_end']]), one])),
    );
  }
  for (const name of listIn(await ask('UserList', {}), 'users').map(String)) {
    const granted = listIn(await ask('UserGet', { name }), 'roles').map(String);
    users.set(name, new Map(granted.map((role) => [role, { role }])));
  }
  return { roles, users };
}
