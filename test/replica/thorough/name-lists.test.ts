/** What adding tokens, users, roles and quotas leaves behind, and what a replica redoes for each. */
import { describe, expect, test, vi } from 'vitest';
import { KnownAccess } from '../../../src/host/access.ts';
import { MAX_TOKENS } from '../../../src/kv/access/access-operations.ts';
import { readAccess } from '../../../src/kv/access/access-records.ts';
import type { UsersChange } from '../../../src/kv/access/users.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import { readQuotas } from '../../../src/kv/quotas/quota-records.ts';
import { Replay } from '../../../src/recovery/replay.ts';
import { encodeBatch } from '../../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../../src/kv/command-codec.ts';
import { flawsOf } from '../../../src/storage/directory/state-repair.ts';
import { open, settle } from '../../storage/engine/engines.ts';
import { replicaAt } from '../engine-applier.ts';

const nameOf = (at: number): string => `service-account-${at}`;
const hashOf = (at: number): string => `${at}`.padStart(64, '0');
const users = (change: UsersChange): Operation => ({ type: 'usersChange', change });

function token(at: number, more: { ttlMs?: number; hash?: string } = {}): Operation {
  return { type: 'tokenCreate', name: nameOf(at), hash: hashOf(at), rules: [], ...more };
}

const ADD = {
  tokens: (at: number) => token(at),
  users: (at: number) => users({ type: 'userAdd', user: nameOf(at) }),
  roles: (at: number) => users({ type: 'roleAdd', role: nameOf(at) }),
  quotas: (at: number): Operation => ({ type: 'quotaSet', prefix: nameOf(at), maxKeys: 1 }),
};

function removals(at: number): readonly Operation[] {
  return [
    { type: 'tokenDelete', name: nameOf(at) },
    users({ type: 'userDelete', user: nameOf(at) }),
    users({ type: 'roleDelete', role: nameOf(at) }),
    { type: 'quotaDelete', prefix: nameOf(at) },
  ];
}

function times(count: number, operationOf: (at: number) => Operation): readonly Operation[] {
  return Array.from({ length: count }, (_, at) => operationOf(at));
}

test.each(Object.entries(ADD))('from level 8, what %s leave behind is linear', async (_, add) => {
  const tracesOf = async (count: number) => {
    const { apply, database, store } = await replicaAt(8);
    await apply(...times(count, add));
    await settle(store);
    const fileBytes = [...database.files.sizes.values()].reduce((sum, bytes) => sum + bytes);
    return { fileBytes, historyBytes: store.historyBytes };
  };
  const [few, many] = [await tracesOf(400), await tracesOf(4_000)];
  // Not quite ten times, because pages fill up: a full list has four names on each.
  expect(many.fileBytes).toBeLessThan(15 * few.fileBytes);
  expect(many.historyBytes).toBeLessThan(4_000 * 150);
});

async function filledAtLevel7() {
  const replica = await replicaAt(7);
  await replica.apply(
    ...Object.values(ADD).flatMap((add) => times(30, add)),
    ...times(30, (at) => users({ type: 'userGrant', user: nameOf(at), role: nameOf(at % 3) })),
    ...removals(1),
    ...removals(20),
    { type: 'accessSwitch', isOn: false },
  );
  await settle(replica.store);
  return replica;
}

describe('a cluster of level 7', () => {
  test('writes the same bytes as ever, so that its archives replay', async () => {
    expect((await filledAtLevel7()).store.hash).toBe('37f260ba471522ab');
  });

  test('keeps its lists when it is raised to level 8', async () => {
    const { database, store } = await filledAtLevel7();
    const replay = new Replay(store, 8);
    for (const operation of [...removals(2), ...Object.values(ADD).map((add) => add(30))]) {
      const bytes = encodeBatch([encodeCommand({ id: '0'.repeat(32), operation })]);
      await replay.apply(store.appliedUpTo + 1, { type: 'batch', timeMs: 1, bytes });
      expect(flawsOf(store)).toEqual([]);
    }
    await settle(store);
    const restarted = await open(database);
    const access = readAccess(restarted);
    const kept = [...Array(31).keys()].filter((at) => ![1, 2, 20].includes(at)).map(nameOf);
    for (const all of [access.tokens, access.users, access.roles, readQuotas(restarted)])
      expect(new Set(all.keys())).toEqual(new Set(kept));
    expect([3, 5].map((at) => access.users.get(nameOf(at))?.roles)).toEqual([[nameOf(0)], []]);
  });
});

test('pages hold as many tokens as a head, and an expired one makes room', async () => {
  const { applier, apply, clock, store } = await replicaAt(8);
  await apply(...times(MAX_TOKENS, (at) => token(at, at === 7 ? { ttlMs: 5 } : {})));
  expect(await apply(token(MAX_TOKENS))).toMatchObject([{ type: 'tooManyTokens' }]);
  clock.timeMs = 10;
  expect(await apply(token(MAX_TOKENS), token(7))).toMatchObject([
    { type: 'accessChanged' },
    { type: 'tooManyTokens' },
  ]);
  expect(new Map(readAccess(store).tokens)).toEqual(new Map(applier.access.tokens));
  expect(flawsOf(store)).toEqual([]);
});

test('deleting a role reads only the users that have it', async () => {
  const { apply, store } = await replicaAt(8);
  const role = nameOf(0);
  await apply(...times(1_000, ADD.users), ADD.roles(0));
  await apply(users({ type: 'userGrant', user: nameOf(5), role }));
  const reads = vi.spyOn(store, 'itemToReplace');
  await apply(users({ type: 'roleDelete', role }));
  expect(reads.mock.calls.length).toBeLessThan(30);
  expect(readAccess(store).users.get(nameOf(5))?.roles).toEqual([]);
});

async function following(count: number) {
  const { applier, apply } = await replicaAt(8);
  const known = new KnownAccess({ hasAdminToken: false, memory: {} });
  const follow = async (...operations: readonly Operation[]): Promise<void> => {
    await apply(...operations);
    known.applied(applier.access, 1);
  };
  await follow(...times(count, ADD.tokens));
  return { follow, known };
}

describe('a replica', () => {
  test('looks at few of 4,000 tokens after a change of one', async () => {
    const { follow, known } = await following(4_000);
    const seen = new Set<string>();
    for (const one of known.named.values()) {
      for (const field of ['hash', 'expiry'] as const) {
        const value = one[field];
        Object.defineProperty(one, field, { get: () => (seen.add(one.name), value) });
      }
    }
    await follow(token(4_000));
    expect(known.tokens.get(hashOf(4_000))?.name).toBe(nameOf(4_000));
    expect(seen.size).toBeLessThan(100);
  });

  test('tells its ports whether a caller may have lost a right', async () => {
    const { follow, known } = await following(1);
    const changes: unknown[] = [];
    known.onChange((change) => changes.push(change));
    await follow(token(1), ADD.users(1), ADD.roles(1));
    await follow({ type: 'tokenChange', name: nameOf(0), rules: [] });
    await follow(...removals(1));
    await follow(token(2), { type: 'accessSwitch', isOn: true });
    expect(changes).toEqual([
      { onlyAdds: true, removed: [] },
      { onlyAdds: false, removed: [] },
      { onlyAdds: false, removed: [nameOf(1), `user:${nameOf(1)}`] },
      { onlyAdds: false, removed: [] },
    ]);
  });

  test('takes a shared secret for the newest token that has it', async () => {
    const { follow, known } = await following(1);
    await follow(token(1, { hash: hashOf(0) }));
    await follow({ type: 'tokenChange', name: nameOf(0), rules: [] });
    expect(known.tokens.get(hashOf(0))?.name).toBe(nameOf(1));
    await follow({ type: 'tokenDelete', name: nameOf(1) });
    expect(known.tokens.get(hashOf(0))?.name).toBe(nameOf(0));
    await follow({ type: 'tokenDelete', name: nameOf(0) });
    expect(known.tokens.size).toBe(0);
  });
});
