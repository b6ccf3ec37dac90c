/** Tokens in the replicated state, and what they allow when a command is applied. */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isForbidden } from '../../../src/kv/access/access-check.ts';
import {
  type AccessOperation,
  MAX_TOKENS,
  type Sender,
} from '../../../src/kv/access/access-operations.ts';
import {
  accessAfter,
  type AccessState,
  NO_ACCESS_CONTROL,
  readAccess,
} from '../../../src/kv/access/access-records.ts';
import { accessSteps } from '../../../src/kv/access/apply-access.ts';
import { ADMIN_RULES, type Rule, type Rules } from '../../../src/kv/access/rules.ts';
import { roleAround } from '../../../src/kv/access/user-records.ts';
import type { Permission } from '../../../src/kv/access/users.ts';
import { ACCESS_HEAD, encodeHead, encodeName } from '../../../src/kv/name-lists.ts';
import type { CommandAnswer } from '../../../src/kv/answer.ts';
import { compareKeys } from '../../../src/kv/key.ts';
import type { Operation, Put } from '../../../src/kv/operation.ts';
import { runToEnd } from '../../../src/kv/pausable.ts';
import { systemItem, systemKey } from '../../../src/kv/system-records.ts';
import type { Transaction } from '../../../src/kv/transactions/transaction.ts';
import { contextAt, Store } from '../store.ts';

const HASH = 'ab'.repeat(32);
const OTHER_HASH = 'cd'.repeat(32);
const WEB: Rules = [{ allow: 'write', keys: 'web/' }];

/** A store that also keeps access control in memory, as a replica does. */
class GuardedStore extends Store {
  access: AccessState = NO_ACCESS_CONTROL;

  change(operation: AccessOperation): CommandAnswer {
    const { writes } = runToEnd(accessSteps(this, operation, contextAt(this.revision)));
    const answer = this.do(operation);
    this.access = runToEnd(accessAfter(this.access, writes));
    assert.deepEqual(this.access, readAccess(this));
    return answer;
  }

  create(name: string, rules = WEB): CommandAnswer {
    return this.change({ type: 'tokenCreate', name, rules, hash: HASH });
  }

  senderOf(name: string): Sender {
    const issuedRevision = this.access.tokens.get(name)?.issuedRevision;
    return issuedRevision === undefined ? { name } : { name, issuedRevision };
  }

  forbids(operation: Operation, by?: Sender): boolean {
    return isForbidden(this.access, { operation, by }, 0);
  }
}

function put(key: string): Put {
  return { type: 'put', key, value: new Uint8Array(), contentType: '', prev: false };
}

function transaction(part: Partial<Transaction>): Operation {
  return { type: 'transaction', guards: [], whenMet: [], ...part };
}

function write(keys: string): Rule {
  return { allow: 'write', keys };
}

function read(keys: string): Rule {
  return { allow: 'read', keys };
}

describe('access control', () => {
  it('begins once, and then stays as an admin has decided', () => {
    const store = new GuardedStore();
    expect(store.access.isOn).toBeUndefined();
    store.change({ type: 'accessBegin' });
    expect(store.access.isOn).toBe(true);
    store.change({ type: 'accessSwitch', isOn: false });
    expect(store.change({ type: 'accessBegin' })).toEqual({ type: 'accessChanged', revision: 2 });
    expect(store.access.isOn).toBe(false);
    store.change({ type: 'accessSwitch', isOn: true });
    expect(store.access.isOn).toBe(true);
  });

  it('begins even if somebody has turned it off before', () => {
    const store = new GuardedStore();
    const off = store.change({ type: 'accessSwitch', isOn: false });
    expect(off).toEqual({ type: 'accessChanged', revision: 0 });
    store.change({ type: 'accessBegin' });
    expect(store.access.isOn).toBe(true);
  });

  it('refuses whoever has no token, but not what a leader orders', () => {
    const store = new GuardedStore();
    expect(store.forbids(put('a'))).toBe(false);
    store.change({ type: 'accessBegin' });
    expect(store.forbids(put('a'))).toBe(true);
    expect(store.forbids({ type: 'tokenDelete', name: 'a' })).toBe(true);
    const ballot = { round: 1, leader: 1 };
    expect(store.forbids({ type: 'expire', ballot, leases: [], keys: [] })).toBe(false);
    expect(store.forbids(put('a'), { name: 'admin' })).toBe(false);
  });

  it('keeps tokens while it is off', () => {
    const store = new GuardedStore();
    store.create('web');
    store.change({ type: 'accessSwitch', isOn: false });
    expect([...store.access.tokens.keys()]).toEqual(['web']);
    expect(store.forbids(put('a'))).toBe(false);
  });
});

describe('a declared token', () => {
  const declared = {
    type: 'tokenCreate',
    name: 'web',
    rules: WEB,
    hash: HASH,
    isDeclared: true,
  } as const;

  it('changes only as far as its declaration does', () => {
    const store = new GuardedStore();
    store.change(declared);
    const sender = store.senderOf('web');
    expect(store.change(declared)).toEqual({ type: 'accessChanged', revision: 1 });
    store.change({ ...declared, rules: [write('shop/')] });
    expect([put('web/a'), put('shop/a')].map((one) => store.forbids(one, sender))).toEqual([
      true,
      false,
    ]);
    store.change({ ...declared, hash: OTHER_HASH });
    expect(store.forbids(put('web/a'), sender)).toBe(true);
    expect(store.access.tokens.get('web')).toMatchObject({ createdRevision: 1, hash: OTHER_HASH });
  });

  it('keeps its mark through a change and a renewal by hand', () => {
    const store = new GuardedStore();
    store.change(declared);
    store.change({ type: 'tokenChange', name: 'web', rules: [] });
    store.change({ type: 'tokenRenew', name: 'web', hash: OTHER_HASH });
    expect(store.access.tokens.get('web')?.isDeclared).toBe(true);
  });

  it('neither takes the name of another token, nor gives up its own', () => {
    const store = new GuardedStore();
    store.create('own');
    store.change({ ...declared, hash: OTHER_HASH });
    const exists = { type: 'tokenExists', revision: 2 };
    expect([store.change({ ...declared, name: 'own' }), store.create('web')]).toEqual([
      exists,
      exists,
    ]);
  });
});

describe('a token', () => {
  it('has a name of its own, and its hash, rules and rate are kept', () => {
    const store = new GuardedStore();
    const create = { type: 'tokenCreate', name: 'web', rules: WEB, hash: HASH } as const;
    expect(store.change({ ...create, ratePerSecond: 5 })).toEqual({
      type: 'accessChanged',
      revision: 1,
    });
    expect(store.create('web')).toEqual({ type: 'tokenExists', revision: 1 });
    store.put('a', '1');
    store.change({ type: 'tokenChange', name: 'web', rules: [] });
    expect(store.access.tokens.get('web')).toEqual({
      name: 'web',
      hash: HASH,
      rules: [],
      createdRevision: 1,
      issuedRevision: 1,
    });
    const absent = { type: 'tokenAbsent', revision: 3 };
    expect(store.change({ type: 'tokenChange', name: 'x', rules: [] })).toEqual(absent);
    expect(store.change({ type: 'tokenRenew', name: 'x', hash: HASH })).toEqual(absent);
    expect(store.change({ type: 'tokenDelete', name: 'x' })).toEqual(absent);
  });

  it('allows what its rules say now, not what they said when the command was sent', () => {
    const store = new GuardedStore();
    store.create('web');
    const by = store.senderOf('web');
    expect([put('web/a'), put('a')].map((one) => store.forbids(one, by))).toEqual([false, true]);
    store.change({ type: 'tokenChange', name: 'web', rules: [{ allow: 'read', keys: '' }] });
    expect(store.forbids(put('web/a'), by)).toBe(true);
  });

  it('allows nothing to its earlier text, nor to an earlier token with the same name', () => {
    const store = new GuardedStore();
    store.create('web');
    const first = store.senderOf('web');
    store.change({ type: 'tokenRenew', name: 'web', hash: OTHER_HASH });
    const second = store.senderOf('web');
    const judge = () => [first, second].map((by) => store.forbids(put('web/a'), by));
    expect(judge()).toEqual([true, false]);
    store.change({ type: 'tokenDelete', name: 'web' });
    expect(judge()).toEqual([true, true]);
    store.create('web');
    expect(judge()).toEqual([true, true]);
    expect(store.forbids(put('web/a'), store.senderOf('web'))).toBe(false);
  });

  it('is refused if there are too many', () => {
    const store = new GuardedStore();
    const names = Array.from({ length: MAX_TOKENS }, (_, at) => `t${at}`);
    const record = encodeHead(ACCESS_HEAD, { byte: 2, names: [names.map(encodeName)] });
    store.items.set(systemKey('a'), systemItem(undefined, record, 1));
    const create = { type: 'tokenCreate', name: 'web', rules: WEB, hash: HASH } as const;
    expect(store.do(create)).toEqual({ type: 'tooManyTokens', revision: 0 });
  });
});

describe('the rules of a token cover', () => {
  const get = { type: 'get', key: 'a' } as const;
  const lockA = { type: 'lockAcquire', name: 'a', ttlMs: 1, waitMs: 0 } as const;
  const onLease = { ...put('a'), lifetime: { type: 'lease', lease: 1 } } as const;
  const guard = { type: 'exists', key: 'a', operand: true } as const;
  const list = { type: 'list', start: 'a', end: 'b', limit: 1, keysOnly: true } as const;
  it.each<[string, Operation, Rules, Rules]>([
    ['a put', put('a'), [write('a')], [read('a'), write('b')]],
    [
      'a put that belongs to a lease',
      onLease,
      [write('a'), { allow: 'write', leases: true }],
      [write('a')],
    ],
    ['a delete', { type: 'delete', key: 'a', prev: true }, [write('a')], [read('a')]],
    ['a delete of a prefix', { type: 'deleteRange', prefix: 'a' }, [write('a')], [write('aa')]],
    ['a guard', transaction({ guards: [guard] }), [read('a')], [write('b')]],
    ['a get in a transaction', transaction({ whenMet: [get] }), [read('')], [write('b')]],
    ['an action for unmet guards', transaction({ otherwise: [put('a')] }), [write('')], [read('')]],
    ['a list in a transaction', transaction({ whenMet: [list] }), [read('a')], [read('aa')]],
    ['a lease', { type: 'leaseGrant', ttlMs: 1 }, [{ allow: 'write', leases: true }], [write('')]],
    ['a lock', lockA, [{ allow: 'write', locks: 'a' }], [{ allow: 'read', locks: '' }, write('')]],
    [
      'a change of tokens',
      { type: 'tokenDelete', name: 'a' },
      [{ allow: 'write', access: true }],
      [
        { allow: 'read', access: true },
        { allow: 'write', cluster: true },
      ],
    ],
  ])('%s', (_, operation, enough, tooFew) => {
    const store = new GuardedStore();
    store.create('enough', enough);
    store.create('few', tooFew);
    expect(store.forbids(operation, store.senderOf('enough'))).toBe(false);
    expect(store.forbids(operation, store.senderOf('few'))).toBe(true);
  });

  it('no command that only leaders order', () => {
    const store = new GuardedStore();
    store.create('all', ADMIN_RULES);
    expect(store.forbids({ type: 'accessBegin' }, store.senderOf('all'))).toBe(true);
  });

  it('a fence only if they cover the lock', () => {
    const store = new GuardedStore();
    store.create('keys', [write('')]);
    store.create('both', [write(''), { allow: 'read', locks: 'l' }]);
    const fence = { name: 'l', fence: 1 };
    const isFenceForbidden = (name: string) =>
      isForbidden(store.access, { operation: put('a'), fence, by: store.senderOf(name) }, 0);
    expect(['keys', 'both'].map(isFenceForbidden)).toEqual([true, false]);
  });
});

describe('a role', () => {
  const bound = fc.constantFrom('', 'a', 'a\0', 'ab', 'b', '\u00FF');
  const change = fc.record({
    type: fc.constantFrom('roleGrant', 'roleGrant', 'roleRevoke'),
    permission: fc.record(
      { allow: fc.constantFrom('read', 'write'), key: bound, rangeEnd: bound },
      { noNullPrototype: true },
    ),
  });

  it.each([
    ['unknown permission type', [1, 3, 0, 0]],
    ['length 16383 exceeds', [1, 0, 0xff, 0x7f]],
  ])('is not changed if its record is malformed: %s', (problem, record) => {
    const steps = roleAround(Uint8Array.from(record), { allow: 'read', key: 'a', rangeEnd: '' });
    expect(() => runToEnd(steps)).toThrow(problem);
  });

  it('has the last permission for each pair of bounds, in the order of their keys', () => {
    fc.assert(
      fc.property(fc.array(change, { maxLength: 60, size: 'max' }), (changes) => {
        const store = new GuardedStore();
        store.change({ type: 'usersChange', change: { type: 'roleAdd', role: 'r' } });
        let expected: Permission[] = [];
        for (const { permission, type } of changes) {
          const others = expected.filter(
            ({ key, rangeEnd }) => key !== permission.key || rangeEnd !== permission.rangeEnd,
          );
          const isRefused = type === 'roleRevoke' && others.length === expected.length;
          if (type === 'roleGrant') others.push(permission);
          expected = others.toSorted((a, b) => compareKeys(a.key, b.key));
          const answer = store.change({
            type: 'usersChange',
            change: { type, role: 'r', permission },
          });
          expect(answer.type).toBe(isRefused ? 'usersRefused' : 'accessChanged');
          expect(store.access.roles.get('r')).toEqual(expected);
        }
      }),
    );
  });
});
