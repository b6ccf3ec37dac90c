/** Damages each kind of record on disk, recovers, and then runs every kind of command. */
import { describe, expect, test } from 'vitest';
import { readAccess } from '../../../src/kv/access/access-records.ts';
import { leaseKey } from '../../../src/kv/leases/lease-records.ts';
import { pageKey, ROLE_LIST, TOKEN_LIST, USER_LIST } from '../../../src/kv/name-lists.ts';
import { RECORD_KINDS } from '../../../src/kv/soundness/record-kinds.ts';
import { systemKey } from '../../../src/kv/system-records.ts';
import { currentKey } from '../../../src/upgrade/legacy-store/records.ts';
import { write } from '../../storage/calls.ts';
import { seededRandom } from '../../storage/random.ts';
import { withDirectory } from '../directories.ts';
import {
  original,
  damagedCopy,
  recovered,
  rightsIn,
  runEveryCommand,
  damageKind,
} from '../damaged-records.ts';

describe.each(['key', ...Object.keys(RECORD_KINDS)])(
  'after damage to a record of kind "%s"',
  (tag) => {
    test('the state is sound, grants no more than before, and takes every command', async () => {
      await expect(damageKind(tag, 1)).resolves.toBeUndefined();
    });
  },
);

test.each([
  [leaseKey(1), 'content', 'the key "a/1" has lost its lease 1: dropped the key', 4],
  [systemKey('Qa/'), 'content', 'the quota on "a/" is lost: dropped it', 4],
  [systemKey('P'), 'content', 'the list of quotas is wrong: rebuilt it', 4],
  [systemKey('njob'), 'content', 'the lock "job" has a queue but no holder', 4],
  [systemKey('rwriter'), 'content', 'the user "ann" has roles that are gone ("writer")', 4],
  [systemKey('a'), 'content', 'access control is on is lost: turned it on', 4],
  [systemKey('a'), 'header', 'access control is on is lost: turned it on', 4],
  [systemKey('tnarrowed'), 'header', 'revoked or narrowed the token "narrowed": dropped it', 3],
  [systemKey('trenewed'), 'header', 'revoked or narrowed the token "renewed": dropped it', 3],
  [systemKey('rreader'), 'header', 'revoked or narrowed the role "reader": dropped it', 4],
  [systemKey('ubob'), 'header', 'revoked or narrowed the user "bob": dropped it', 4],
  [systemKey('uann'), 'header', 'revoked or narrowed the user "ann": dropped it', 4],
  [systemKey('tslowed'), 'header', 'revoked or narrowed the token "slowed": dropped it', 3],
  [systemKey('usam'), 'header', 'revoked or narrowed the user "sam": dropped it', 4],
  [pageKey(TOKEN_LIST, 'kept'), 'content', 'the list of tokens is wrong: rebuilt it', 4],
  [systemKey('tkept'), 'content', "refused 1 of the log's writes", 3],
] as const)(
  'damage to %j in its %s is reported, and costs no other token',
  async (key, damage, text, tokens) => {
    await recovered(damagedCopy(await original(1), key, damage), (engine, said) => {
      expect(said).toContain(text);
      expect(readAccess(engine).tokens.size).toBe(tokens);
      expect(engine.item('late') === undefined).toBe(key === systemKey('tkept'));
    });
  },
);

describe.each([
  ['token', pageKey(TOKEN_LIST, 'revoked')],
  ['user', pageKey(USER_LIST, 'eve')],
  ['role', pageKey(ROLE_LIST, 'gone')],
])('a deleted %s stays deleted if its page and its deletion are both lost', (_, page) => {
  test.each([true, false])('with a log: %s', async (hasLog) => {
    const before = await original(1);
    await recovered(damagedCopy(before, page, 'header and sector', hasLog), (engine) => {
      expect(rightsIn(before.access)).toEqual(
        expect.arrayContaining([...rightsIn(readAccess(engine))]),
      );
    });
  });
});

test('without a log, rights are dropped only if the damage may hide a change of them', async () => {
  const before = await original(1);
  await recovered(damagedCopy(before, leaseKey(1), 'header', false), (engine) => {
    expect(rightsIn(readAccess(engine))).toEqual(rightsIn(before.access));
  });
  await recovered(damagedCopy(before, systemKey('tnarrowed'), 'header', false), (engine) => {
    expect(readAccess(engine).tokens.has('kept')).toBe(false);
  });
});

test.each([leaseKey(1), systemKey('a')])(
  'a legacy store without %j is repaired too',
  async (key) => {
    const { access, root } = await original(1, 'the old state');
    await withDirectory(root, 1, ({ state }) =>
      write(state, [{ key: currentKey(key), value: Buffer.from('damaged') }]),
    );
    await recovered(root, async (engine) => {
      expect(rightsIn(readAccess(engine))).toEqual(rightsIn(access));
      await runEveryCommand(engine, seededRandom(1));
    });
  },
);
