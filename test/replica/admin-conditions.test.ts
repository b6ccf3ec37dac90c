/** Conditions on tokens, users and quotas are checked in the order of the log. */
import { expect, test } from 'vitest';
import { tagOfQuota, tagOfToken, tagOfUser } from '../../src/kv/access/grant-tags.ts';
import type { AdminOperation } from '../../src/kv/operation.ts';
import { put, replicaAt } from './engine-applier.ts';

const name = 'web';
const rules = [{ allow: 'write', keys: 'web/' }] as const;
const hash = 'ab'.repeat(32);
const CREATE = { type: 'tokenCreate', name, rules, hash } as const;
const CHANGE = { type: 'tokenChange', name, rules } as const;
const RENEW = { type: 'tokenRenew', name, hash } as const;
const DELETE = { type: 'tokenDelete', name } as const;
const ADD_USER = { type: 'usersChange', change: { type: 'userAdd', user: 'ann' } } as const;
const RATES = {
  type: 'usersChange',
  change: { type: 'userRates', user: 'ann', ratePerSecond: 5 },
} as const;
const QUOTA = { type: 'quotaSet', prefix: 'k', maxKeys: 5 } as const;
const NO_QUOTA = { type: 'quotaDelete', prefix: 'k' } as const;

const TOKEN_TAG = tagOfToken({ issuedRevision: 1, rules });
const USER_TAG = tagOfUser({ createdRevision: 2 });
const QUOTA_TAG = tagOfQuota(QUOTA);

test('tags stay as they are in old logs', () => {
  expect([TOKEN_TAG, USER_TAG, QUOTA_TAG]).toMatchInlineSnapshot(`
    [
      8355951005570,
      17106692,
      17041928,
    ]
  `);
});

test.each<[string, AdminOperation, number, readonly AdminOperation[]]>([
  ['new rules', CHANGE, TOKEN_TAG, [{ ...CHANGE, rules: [] }]],
  ['a new rate', DELETE, TOKEN_TAG, [{ ...CHANGE, ratePerSecond: 1 }]],
  ['a new rate in bytes', RENEW, TOKEN_TAG, [{ ...CHANGE, bytesPerSecond: 1 }]],
  ['a renewal', RENEW, TOKEN_TAG, [RENEW]],
  ['a revocation', CHANGE, TOKEN_TAG, [DELETE]],
  ['another token of that name', DELETE, TOKEN_TAG, [DELETE, CREATE]],
  ["a user's new rate", RATES, USER_TAG, [RATES]],
  ['a new limit', NO_QUOTA, QUOTA_TAG, [{ ...QUOTA, maxBytes: 0 }]],
  ['a deleted quota', QUOTA, QUOTA_TAG, [NO_QUOTA]],
])('%s earlier in the slot fails the condition', async (_, operation, tag, others) => {
  const conditional = { ...operation, condition: { ifMatch: [tag] } };
  const [calm, raced] = [await replicaAt(9), await replicaAt(9)];
  for (const { apply } of [calm, raced]) await apply(CREATE, ADD_USER, QUOTA, put('k/1'));
  expect(await calm.apply(conditional)).toEqual([
    { type: expect.stringMatching(/Changed$/), revision: 5 },
  ]);
  const answers = await raced.apply(...others, conditional);
  expect(answers.at(-1)).toEqual({ type: 'conditionFailed', revision: 4 + others.length });
});

test('of two new quotas on one prefix, the first stays', async () => {
  const { applier, apply } = await replicaAt(9);
  const first = { ...QUOTA, condition: { ifNoneMatch: '*' } } as const;
  expect(await apply(first, { ...first, maxKeys: 9 })).toMatchObject([
    { type: 'quotaChanged' },
    { type: 'conditionFailed' },
  ]);
  expect(applier.quotas.get('k')).toMatchObject({ maxKeys: 5 });
});
