/** Commands that write every kind of record, and commands of every kind that use those records. */
import type { UsersChange } from '../../src/kv/access/users.ts';
import { lockOf } from '../../src/kv/leases/lease-draft.ts';
import type { RequestedLifetime } from '../../src/kv/lifetime.ts';
import type { Operation, Put } from '../../src/kv/operation.ts';
import { ZERO_BALLOT } from '../../src/paxos/ballot.ts';
import type { State } from '../../src/storage/state/state.ts';

export const KEYS = ['a/1', 'a/2', 'a/b/1', 'a/b/2', 'c/1', 'c/2', 'd'];
const LEASES = [1, 2, 3, 4, 5, 6];
const LOCKS = ['job', 'other'];
const TOKENS = ['kept', 'narrowed', 'renewed', 'revoked', 'slowed'];
const USERS = ['ann', 'bob', 'eve', 'sam'];
const ROLES = ['reader', 'writer', 'gone'];
const QUOTAS = ['', 'a/', 'a/b/', 'c/'];
const ALL_KEYS = [{ allow: 'write', keys: '' }] as const;
const ttlMs = 60_000;

const hashOf = (digit: number): string => `${digit}`.repeat(64);
const users = (change: UsersChange): Operation => ({ type: 'usersChange', change });
const permit = (role: string, allow: 'read' | 'readwrite'): Operation =>
  users({ type: 'roleGrant', role, permission: { allow, key: 'a', rangeEnd: 'z' } });
const acquire = (name: string): Operation => ({ type: 'lockAcquire', name, ttlMs, waitMs: ttlMs });

export function putOf(key: string, lifetime?: RequestedLifetime, bytes = 1): Put {
  return { type: 'put', key, value: Buffer.alloc(bytes), contentType: '', prev: false, lifetime };
}

/** Creates something of each feature, and then narrows or ends a part of it. */
export function history(random: () => number): readonly Operation[] {
  const below = (count: number): number => Math.floor(random() * count);
  const onKey = (key = KEYS[below(KEYS.length)] ?? ''): Operation => {
    const lifetimes = [
      undefined,
      { type: 'ttl', ttlMs },
      { type: 'lease', lease: 1 + below(3) },
    ] as const;
    return below(6) === 0
      ? { type: 'delete', key, prev: false }
      : putOf(key, lifetimes[below(3)], below(40));
  };
  const story: readonly Operation[] = [
    ...[1, 2, 3].map((): Operation => ({ type: 'leaseGrant', ttlMs })),
    ...QUOTAS.map((prefix): Operation => ({ type: 'quotaSet', prefix, maxKeys: 100 })),
    ...[...LOCKS, ...LOCKS, ...LOCKS].map(acquire),
    ...TOKENS.map((name, at): Operation => ({
      type: 'tokenCreate',
      name,
      hash: hashOf(at),
      rules: ALL_KEYS,
    })),
    ...ROLES.flatMap((role) => [users({ type: 'roleAdd', role }), permit(role, 'readwrite')]),
    ...USERS.map((user) => users({ type: 'userAdd', user })),
    ...USERS.flatMap((user) => ROLES.map((role) => users({ type: 'userGrant', user, role }))),
    { type: 'tokenChange', name: 'narrowed', rules: [{ allow: 'read', keys: 'a/' }] },
    { type: 'tokenRenew', name: 'renewed', hash: hashOf(9) },
    { type: 'tokenDelete', name: 'revoked' },
    { type: 'tokenChange', name: 'slowed', rules: ALL_KEYS, bytesPerSecond: 9 },
    permit('reader', 'read'),
    users({ type: 'roleDelete', role: 'gone' }),
    users({ type: 'userRevoke', user: 'bob', role: 'writer' }),
    users({ type: 'userPassword', user: 'ann', password: { recipe: 'r', hash: hashOf(8) } }),
    users({ type: 'userDelete', user: 'eve' }),
    users({ type: 'userRates', user: 'sam', ratePerSecond: 9 }),
    { type: 'accessSwitch', isOn: true },
    { type: 'compact', revision: 1 },
    { type: 'recordBackup', wallMs: 1, everyMs: 9, destination: { name: 'far', event: 'good' } },
    { type: 'quotaDelete', prefix: 'c/' },
    { type: 'lockRelease', name: 'other' },
    { type: 'leaseRenew', lease: 2 },
    { type: 'leaseRevoke', lease: 3 },
    putOf('a/1', { type: 'lease', lease: 1 }),
  ];
  return [
    { type: 'firstRevision' },
    ...story.flatMap((one) => (below(2) === 0 ? [one] : [onKey(), one])),
  ];
}

/** The type makes sure that a new kind of command is added here. */
export function everyCommand(
  store: State,
): Readonly<Record<Operation['type'], readonly Operation[]>> {
  const keys = KEYS.map((key) => ({ key, revision: store.item(key)?.revision ?? 1 }));
  const leases = LEASES.map((lease) => ({ lease, renewals: 0 }));
  const expire = { type: 'expire', ballot: ZERO_BALLOT, keys: [], leases: [] } as const;
  return {
    put: KEYS.map((key, at) => putOf(key, at < 3 ? { type: 'lease', lease: at + 1 } : undefined)),
    delete: KEYS.map((key) => ({ type: 'delete', key, prev: true })),
    deleteRange: [{ type: 'deleteRange', prefix: '' }],
    increment: [{ type: 'increment', key: 'a/count', by: 1 }],
    transaction: [
      {
        type: 'transaction',
        guards: [],
        whenMet: [{ type: 'deletePrefix', prefix: 'a/' }, putOf('d')],
      },
    ],
    compact: [{ type: 'compact', revision: store.revision }],
    firstRevision: [{ type: 'firstRevision' }],
    recordBackup: [
      { type: 'recordBackup', wallMs: 2, everyMs: 9, destination: { name: 'far', event: 'good' } },
    ],
    quotaSet: QUOTAS.map((prefix) => ({ type: 'quotaSet', prefix, maxKeys: 50 })),
    quotaDelete: QUOTAS.map((prefix) => ({ type: 'quotaDelete', prefix })),
    leaseGrant: [
      { type: 'leaseGrant', ttlMs },
      { type: 'leaseGrant', ttlMs, lease: 1 },
    ],
    leaseRenew: LEASES.map((lease) => ({ type: 'leaseRenew', lease })),
    leaseRevoke: LEASES.map((lease) => ({ type: 'leaseRevoke', lease })),
    lockAcquire: LOCKS.map(acquire),
    lockLeave: LOCKS.map((name) => ({
      type: 'lockLeave',
      name,
      waiter: lockOf(store, name)?.owner ?? '0'.repeat(32),
      givesBack: false,
    })),
    lockRenew: LOCKS.map((name) => ({ type: 'lockRenew', name })),
    lockRelease: LOCKS.map((name) => ({ type: 'lockRelease', name })),
    expire: [
      { ...expire, keys, leases },
      { ...expire, responses: true },
    ],
    accessBegin: [{ type: 'accessBegin' }],
    accessSwitch: [{ type: 'accessSwitch', isOn: false }],
    tokenCreate: TOKENS.map((name) => ({ type: 'tokenCreate', name, hash: hashOf(7), rules: [] })),
    tokenChange: TOKENS.map((name) => ({ type: 'tokenChange', name, rules: [] })),
    tokenRenew: TOKENS.map((name) => ({ type: 'tokenRenew', name, hash: hashOf(6) })),
    tokenDelete: TOKENS.map((name) => ({ type: 'tokenDelete', name })),
    usersChange: [
      ...ROLES.flatMap((role) => [users({ type: 'roleAdd', role }), permit(role, 'read')]),
      ...USERS.flatMap((user) => [
        users({ type: 'userAdd', user }),
        users({ type: 'userGrant', user, role: 'gone' }),
      ]),
      users({ type: 'roleDelete', role: 'writer' }),
      users({ type: 'userDelete', user: 'bob' }),
    ],
  };
}
