/** Which operations need level 3, and those of them that are not transactions. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { mayDo } from '../../src/kv/access/access-check.ts';
import type { Rules } from '../../src/kv/access/rules.ts';
import { apply } from '../../src/kv/apply.ts';
import { isEtcdOperation } from '../../src/kv/etcd-operations.ts';
import { MAX_LEASE_TTL_MS, MAX_TTL_MS } from '../../src/kv/lifetime.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { isTeamOperation } from '../../src/kv/team-operations.ts';
import { END_OF_KEYS } from '../../src/kv/system-records.ts';
import type { Action, Guard } from '../../src/kv/transactions/transaction.ts';
import { unknownIn } from '../harness/simulator/replica/released-shapes.ts';
import { anyCommand } from './samples.ts';
import { contextAt, limits, Store } from './store.ts';

function doing(whenMet: readonly Action[], guards: readonly Guard[] = []) {
  return { type: 'transaction', guards, whenMet } as const;
}

function listOf(limit: number): Action {
  return { type: 'list', start: '', limit, keysOnly: false };
}

function ranges(length: number): readonly Action[] {
  return Array.from({ length }, () => listOf(1));
}

/** Operations that exceed the limits of level 2 by `more`. */
const beyond = (more: number): readonly Operation[] => [
  { type: 'leaseGrant', ttlMs: MAX_TTL_MS + more },
  doing([listOf(10_000 + more)]),
  doing([listOf(1 - more)]),
  { ...doing(ranges(8)), otherwise: ranges(8 + more) },
];

it('an operation on tokens, users or quotas needs level 7 exactly if 0.6.0 does not know it', () => {
  fc.assert(
    fc.property(anyCommand, ({ operation }) => {
      if (!/^(token|users|quota)/.test(operation.type)) return;
      expect(isTeamOperation(operation)).toBe(
        unknownIn('operation', operation, '0.6.0') !== undefined,
      );
    }),
    { numRuns: 3000 },
  );
});

describe('an operation is extended', () => {
  it('exactly if version 0.2.0 does not know it', () => {
    const seen = new Set<boolean>();
    fc.assert(
      fc.property(anyCommand, ({ operation }) => {
        const isUnknown = unknownIn('operation', operation, '0.2.0') !== undefined;
        // Users, backup records, lock tickets, quotas and expiring tokens need an even higher level.
        const isLater =
          ['usersChange', 'recordBackup', 'quotaSet', 'quotaDelete'].includes(operation.type) ||
          'ticket' in operation ||
          isTeamOperation(operation) ||
          (operation.type.startsWith('token') &&
            ('ttlMs' in operation || 'overlapMs' in operation));
        expect(isEtcdOperation(operation) || isLater).toBe(isUnknown);
        if (operation.type === 'transaction') seen.add(isUnknown);
      }),
      { numRuns: 3000 },
    );
    expect(seen.size).toBe(2);
  });

  it('just above the limits of that version', () => {
    expect(beyond(0).map(isEtcdOperation)).toEqual([false, false, false, false]);
    expect(beyond(1).map(isEtcdOperation)).toEqual([true, true, true, true]);
  });
});

describe('a lease with the id that its client asks for', () => {
  const ttlMs = MAX_LEASE_TTL_MS;
  const grant = (lease?: number): Operation =>
    lease === undefined ? { type: 'leaseGrant', ttlMs } : { type: 'leaseGrant', ttlMs, lease };

  it('is refused while another lease has the id', () => {
    const store = new Store();
    expect(store.do(grant(7))).toEqual({ type: 'leaseGranted', revision: 1, lease: 7, ttlMs });
    expect(store.do(grant(7))).toEqual({ type: 'leaseExists', revision: 1 });
    store.do({ type: 'leaseRevoke', lease: 7 });
    expect(store.do(grant(7))).toMatchObject({ type: 'leaseGranted', lease: 7 });
  });

  it("is skipped by the store's own count, also for a lock, and does not move it", () => {
    const store = new Store();
    for (const lease of [1, 2, 4, Number.MAX_SAFE_INTEGER]) store.do(grant(lease));
    expect(store.do(grant())).toMatchObject({ lease: 3 });
    const lock = { type: 'lockAcquire', name: 'l', ttlMs: 1, waitMs: 0 } as const;
    expect(store.do(lock)).toMatchObject({ lease: 5 });
    expect(store.do(grant(5))).toMatchObject({ type: 'leaseExists' });
  });
});

describe('the revisions of a store', () => {
  it('begin at 1 on request, and only then', () => {
    const store = new Store();
    expect(store.do({ type: 'firstRevision' })).toEqual({ type: 'hasRevision', revision: 1 });
    expect(store.do({ type: 'firstRevision' })).toEqual({ type: 'hasRevision', revision: 1 });
    expect(store.scan({ start: '', end: undefined }, 10)).toEqual([]);
    expect(store.put('a', 'x')).toMatchObject({ revision: 2 });
  });

  it('are compacted without a new one, only forwards and up to the latest', () => {
    const store = new Store();
    const compact = (revision: number): string => {
      const applied = apply(store, { type: 'compact', revision }, contextAt(5), limits);
      expect([applied.writes, applied.answer.revision]).toEqual([[], 5]);
      for (const { item, key } of applied.deferred ?? []) if (item) store.items.set(key, item);
      return applied.answer.type;
    };
    expect([6, 3, 3, 2, 5].map(compact)).toEqual([
      'futureRevision',
      'compacted',
      'alreadyCompacted',
      'alreadyCompacted',
      'compacted',
    ]);
  });
});

describe('a token that may write web/ and read db/', () => {
  const rules: Rules = [
    { allow: 'write', keys: 'web/' },
    { allow: 'read', keys: 'db/' },
  ];
  const guarding = (key: string, end: string) =>
    doing([], [{ type: 'exists', key, end, operand: true }]);

  it.each<readonly [Operation, boolean]>([
    [guarding('db/', 'db0'), true],
    [guarding('db/', 'db1'), false],
    [guarding('web/', END_OF_KEYS), false],
    [doing([{ type: 'deleteKeys', start: 'web/a', end: 'web0' }]), true],
    [doing([{ type: 'deleteKeys', start: 'web/a' }]), false],
    [doing([{ type: 'deleteKeys', start: 'db/a', end: 'db/b' }]), false],
    [doing([doing([{ type: 'delete', key: 'web/a' }])]), true],
    [doing([{ ...doing([]), otherwise: [{ type: 'delete', key: 'db/a' }] }]), false],
    [doing([guarding('a', 'b')]), false],
    [{ type: 'compact', revision: 1 }, false],
    [{ type: 'leaseGrant', ttlMs: 1, lease: 1 }, false],
    [{ type: 'firstRevision' }, true],
  ])('may do %j: %s', (operation, isAllowed) => {
    expect(mayDo(rules, { operation })).toBe(isAllowed);
  });

  it('may compact once it may also write to the cluster', () => {
    const operation = { type: 'compact', revision: 1 } as const;
    expect(mayDo([...rules, { allow: 'read', cluster: true }], { operation })).toBe(false);
    expect(mayDo([...rules, { allow: 'write', cluster: true }], { operation })).toBe(true);
  });
});
