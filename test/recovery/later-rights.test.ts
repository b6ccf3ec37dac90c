/** A restored secret ends when it would have ended, by the restored state or by a later one. */
import { assert, describe, expect, test } from 'vitest';
import { readAccess } from '../../src/kv/access/access-records.ts';
import { hasExpired } from '../../src/kv/access/token-secrets.ts';
import type { Operation } from '../../src/kv/operation.ts';
import { readQuotas } from '../../src/kv/quotas/quota-records.ts';
import { systemKey } from '../../src/kv/system-records.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import type { LaterRights } from '../../src/recovery/later-rights.ts';
import { type Hindsight, withdrawSince } from '../../src/recovery/restore-backup.ts';
import { recordsOf } from '../../src/storage/directory/state-repair.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import { replicaAt } from '../replica/engine-applier.ts';

/** The cluster times of the restored state and of the later one. */
const [SAVED_MS, LATER_MS] = [1_000, 5_000];
/** What the wall clock showed at cluster time 0. */
const WALL_MS = 1_700_000_000_000;
const FIRST = '1'.repeat(64);

function create(ttlMs?: number, name = 'web'): Operation {
  return { type: 'tokenCreate', name, hash: FIRST, rules: [], ttlMs };
}

function renew(digit: string, overlapMs?: number): Operation {
  return { type: 'tokenRenew', name: 'web', hash: digit.repeat(64), overlapMs };
}

async function stateAfter(saved: readonly Operation[], later?: readonly Operation[]) {
  const { apply, clock, store } = await replicaAt(NEWEST_LEVEL);
  clock.timeMs = SAVED_MS;
  await apply(...saved);
  clock.timeMs = LATER_MS;
  if (later !== undefined) await apply(...later);
  return store;
}

function rightsOf(state: Engine): LaterRights {
  const stored = recordsOf(state);
  const items = [...stored.keys({ start: systemKey(''), end: systemKey('~') })].flatMap((key) => {
    const item = stored.item(key);
    return item === undefined ? [] : [[key, item] as const];
  });
  // It had been idle for a while when it was saved.
  const clusterMs = state.timeMs + 500;
  const clock = { wallMs: WALL_MS + clusterMs, clusterMs };
  return { rights: { records: new Map(items), timeMs: state.timeMs, clock } };
}

/** For how long the first secret of `web` works after a restore at the cluster time `atMs`. */
async function leftMs(saved: readonly Operation[], hindsight: Hindsight, atMs: number) {
  const state = await stateAfter(saved);
  withdrawSince(state, hindsight, WALL_MS + atMs);
  const token = readAccess(state).tokens.get('web');
  const secret = [token, ...(token?.replaced ?? [])].find((one) => one?.hash === FIRST);
  if (secret === undefined || hasExpired(secret, state.timeMs)) return 0;
  return (secret.expiry?.untilMs ?? Infinity) - state.timeMs;
}

const OTHER = create(undefined, 'other');

describe.each<[string, saved: Operation[], later: Operation[], endMs: number]>([
  ['has a TTL', [create(9_000)], [OTHER], 10_000],
  ['was replaced', [create(), renew('2', 9_000)], [OTHER], 10_000],
  ['is replaced later', [create()], [renew('2', 3_000)], 8_000],
  ['has a TTL, and is replaced later', [create(9_000)], [renew('2', 3_000)], 8_000],
  ['has its overlap cut later', [create(), renew('2', 9_000)], [renew('3', 3_000)], 8_000],
])('a secret that %s', (_, saved, changes, endMs) => {
  test.each([2_000, 1, 0, -2_000])('ends on time, if restored %i ms before', async (beforeMs) => {
    const later = [rightsOf(await stateAfter(saved, changes))];
    const hindsight = { clock: { wallMs: WALL_MS + SAVED_MS }, later };
    expect(await leftMs(saved, hindsight, endMs - beforeMs)).toBe(Math.max(0, beforeMs));
  });
});

describe.each([
  ['with a TTL', [create(9_000)]],
  ['that was replaced', [create(), renew('2', 9_000)]],
])('a secret %s', (_, saved) => {
  const idle = { wallMs: WALL_MS + 4_000, clusterMs: 4_000 };
  const ahead = { ...idle, wallMs: WALL_MS + 60_000 };

  test.each<[string, Hindsight, number]>([
    ['ages by the idle time before the backup', { clock: idle }, 4_000],
    ['gains nothing from a clock that was ahead', { clock: ahead }, 6_000],
    ['ends if the backup has no date', {}, 0],
    ['stays with --old-rights if the backup has no date', { oldRights: true }, 9_000],
  ])('%s', async (_what, hindsight, expected) => {
    expect(await leftMs(saved, hindsight, 6_000)).toBe(expected);
  });

  test('gets the earlier end, if the clocks of the two states disagree', async () => {
    const { rights } = rightsOf(await stateAfter(saved, [OTHER]));
    assert(rights !== undefined);
    const leftWith = (savedAheadMs: number, laterAheadMs: number) => {
      const clock = { wallMs: WALL_MS + LATER_MS + laterAheadMs };
      const own = { wallMs: WALL_MS + SAVED_MS + savedAheadMs };
      return leftMs(saved, { clock: own, later: [{ rights: { ...rights, clock } }] }, 8_000);
    };
    expect([await leftWith(500, 0), await leftWith(0, 500)]).toEqual([2_000, 2_000]);
  });
});

describe('a later state', () => {
  const remove = { type: 'tokenDelete', name: 'web' } as const;

  test('ends a token that it has made anew, even with the same secret', async () => {
    const later = [rightsOf(await stateAfter([create()], [remove, create()]))];
    expect(await leftMs([create()], { later }, LATER_MS)).toBe(0);
  });

  // In these, the restored state has revision 1, and the later change has revision 2.
  test.each([
    ['a renewal of its own', renew('2'), { inherited: 1, foreign: 1 }, 0],
    ['no renewal that it has inherited', renew('2'), { inherited: 2, foreign: 2 }, Infinity],
    ['the removal of a token that it has inherited', remove, { inherited: 1, foreign: 1 }, 0],
    ['no lack of a token that it never had', remove, { inherited: 0, foreign: 1 }, Infinity],
  ])('of a restored cluster passes on %s', async (_, change, fork, expected) => {
    const later = [{ ...rightsOf(await stateAfter([create()], [change])), fork }];
    expect(await leftMs([create()], { later }, LATER_MS)).toBe(expected);
  });

  test.each([
    ['a quota of its own', 1, 5],
    ['no quota that it has inherited', 2, undefined],
  ])('of a restored cluster passes on %s', async (_, foreign, maxKeys) => {
    const quota = { type: 'quotaSet', prefix: 'a/', maxKeys: 5, maxBytes: undefined } as const;
    const rights = rightsOf(await stateAfter([create()], [quota]));
    const state = await stateAfter([create()]);
    withdrawSince(state, { later: [{ ...rights, fork: { inherited: 1, foreign } }] }, WALL_MS);
    expect(readQuotas(state).get('a/')?.maxKeys).toBe(maxKeys);
  });
});
