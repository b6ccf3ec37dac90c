/** The narrowed grant is compared with both versions by the server's own checks of rights. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeToken, encodeToken } from '../../src/kv/access/access-records.ts';
import * as may from '../../src/kv/access/rules.ts';
import { type Role, rulesOfUser } from '../../src/kv/access/users.ts';
import { SharedMap } from '../../src/kv/shared-map.ts';
import { narrowedRole, narrowedToken, narrowedUser } from '../../src/recovery/narrowed-grants.ts';

const KEYS = ['', 'a', 'ab', 'abc', 'b', 'c'];
const allow = fc.constantFrom('read', 'write');
const anyKey = fc.constantFrom(...KEYS);
const yes = fc.constant(true);
const anyRules: fc.Arbitrary<may.Rules> = fc.array(
  fc
    .oneof(
      fc.record({ allow, keys: anyKey }),
      fc.record({ allow, locks: anyKey }),
      fc.record({ allow, leases: yes }),
      fc.record({ allow, ownLeases: yes }),
      fc.record({ allow, cluster: yes }),
      fc.record({ allow, access: yes }),
    )
    .map((rule) => ({ ...rule })),
);
const anyRole: fc.Arbitrary<Role> = fc.array(
  fc
    .record({
      allow: fc.constantFrom('read', 'write', 'readwrite'),
      key: fc.constantFrom('\0', ...KEYS.slice(1)),
      rangeEnd: fc.constantFrom('\0', ...KEYS),
    })
    .map((permission) => ({ ...permission })),
  { maxLength: 5 },
);

function rightsOf(rules: may.Rules): readonly boolean[] {
  const keys = KEYS.flatMap((key) => [key, `${key}x`]).filter((key) => key !== '');
  const onKeys = [may.mayReadKey, may.mayWriteKey, may.mayReadLock, may.mayUseLock];
  const others = [may.mayReadCluster, may.mayWriteCluster, may.mayReadAccess, may.mayWriteAccess];
  return [
    ...onKeys.flatMap((check) => keys.map((key) => check(rules, key))),
    ...[...others, may.mayReadLeases, may.mayUseLeases].map((check) => check(rules)),
    may.hasLeaseRule(rules, 'read', 'leases'),
    may.hasLeaseRule(rules, 'write', 'leases'),
  ];
}

function both(one: readonly boolean[], other: readonly boolean[]): readonly boolean[] {
  return one.map((isAllowed, at) => isAllowed && other[at] === true);
}

const secret = (digit: string, untilMs?: number) => ({
  hash: digit.repeat(64),
  issuedRevision: Number(digit),
  expiry: untilMs === undefined ? undefined : { ttlMs: 5, untilMs },
});

test('a token may do exactly what both of its versions may', () => {
  fc.assert(
    fc.property(anyRules, anyRules, (own, later) => {
      const [before, after] = [
        { ...secret('1'), rules: own },
        { ...secret('1'), rules: later },
      ];
      const { kept, lost } = narrowedToken(before, after, 9);
      const rights = rightsOf(decodeToken(encodeToken(kept)).rules);
      expect(rights).toEqual(both(rightsOf(own), rightsOf(later)));
      expect(lost).toEqual(JSON.stringify(kept.rules) === JSON.stringify(own) ? [] : ['rights']);
      expect(narrowedToken(before, { ...after, rules: [...later, ...own] }, 9).lost).toEqual([]);
    }),
    { numRuns: 2_000 },
  );
});

function rightsOfRole(role: Role): readonly boolean[] {
  const roles = new SharedMap<Role>().with([['r', role]]);
  return rightsOf(rulesOfUser({ issuedRevision: 1, roles: ['r'] }, roles)).slice(0, -4);
}

test('a role allows exactly the keys that both of its versions allow', () => {
  fc.assert(
    fc.property(anyRole, anyRole, (own, later) => {
      expect(rightsOfRole(narrowedRole(own, later).kept)).toEqual(
        both(rightsOfRole(own), rightsOfRole(later)),
      );
    }),
    { numRuns: 2_000 },
  );
});

test('a replaced secret lasts only as long as its overlap, and the new one is not taken over', () => {
  const own = { ...secret('2'), replaced: [secret('1', 50)], rules: [] };
  const later = { ...secret('3'), replaced: [secret('2', 70)], rules: [] };
  const { kept, lost } = narrowedToken(own, later, 9);
  expect(lost).toEqual(['secret']);
  expect(kept).toMatchObject({ issuedRevision: 9, replaced: [secret('2', 70)] });
  expect(kept.hash).toMatch(/^0{32}/);
});

test.each([
  [['a', 'b'], ['b', 'c'], ['b']],
  [['a'], ['root'], ['a']],
  [['root'], ['a'], ['a']],
  [
    ['a', 'root'],
    ['a', 'b', 'root'],
    ['a', 'root'],
  ],
])('a user with the roles %j, and later %j, keeps %j', (own, later, roles) => {
  const user = { issuedRevision: 1, ratePerSecond: 5 };
  const changed = { issuedRevision: 1, ratePerSecond: 9, bytesPerSecond: 7, roles: later };
  expect(narrowedUser({ ...user, roles: own }, changed).kept).toMatchObject({
    roles,
    ratePerSecond: 5,
    bytesPerSecond: 7,
  });
});
