/** The repair that a restore makes, when no log can tell what the state has lost. */
import { expect, test } from 'vitest';
import { ACCESS_KEY, readAccess, tokenKey } from '../../../src/kv/access/access-records.ts';
import { type Item, withLifetime } from '../../../src/kv/item.ts';
import { systemItem, systemKey } from '../../../src/kv/system-records.ts';
import { fillState } from '../../../src/storage/directory/new-state.ts';
import { flawsOf, repairState } from '../../../src/storage/directory/state-repair.ts';
import { BATCH_RECORDS } from '../../../src/storage/engine/record-reader.ts';
import { EMPTY_META } from '../../../src/storage/state/state-meta.ts';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import { Store } from '../../kv/store.ts';
import { IDENTITY } from '../records.ts';

const EMPTY = systemItem(undefined, new Uint8Array(), 1);

async function repaired(items: ReadonlyMap<string, Item>) {
  const engine = await fillState(new MemoryDatabase(), IDENTITY, {
    items: [Array.from(items, ([key, item]) => ({ key, item }))],
    meta: { ...EMPTY_META, revision: 9 },
  });
  const problems = repairState(engine).map(({ problem }) => problem);
  expect(flawsOf(engine)).toEqual([]);
  return { engine, problems };
}

test('every key of a lost lease is dropped and named, however many there are', async () => {
  const length = 2 * BATCH_RECORDS + 1;
  const leased = withLifetime(EMPTY, { type: 'lease', lease: 7 });
  const items = new Map(Array.from({ length }, (_, at) => [`k${at}`, leased]));
  const { engine, problems } = await repaired(items.set('lasting', EMPTY));
  expect([problems.length, engine.size.keys]).toEqual([length, 1]);
});

test('a token that the cluster did not accept stays invalid, and access control is on', async () => {
  const store = new Store();
  store.do({ type: 'tokenCreate', name: 'old', hash: '1'.repeat(64), rules: [] });
  const unlisted = [...store.items].filter(([key]) => key === tokenKey('old'));
  const { engine } = await repaired(new Map(unlisted));
  expect([engine.item(tokenKey('old')), readAccess(engine).isOn]).toEqual([undefined, true]);
});

test('a malformed or unknown record counts as lost', async () => {
  const { problems } = await repaired(
    new Map([ACCESS_KEY, systemKey('?')].map((key) => [key, EMPTY])),
  );
  expect(problems).toEqual([
    'the internal record "?" is malformed',
    'the internal record "a" is malformed',
    'the record of whether access control is on is lost',
  ]);
});
