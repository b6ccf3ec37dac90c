/** `history --prefix` and times of `rollback`, through the HTTP layer on the real state engine. */
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { collect } from '../../../src/backup/stores/object-store.ts';
import { history } from '../../../src/cli/keys/history.ts';
import { rollback } from '../../../src/cli/keys/undo/rollback.ts';
import { type Client, pagesOf } from '../../../src/client/client.ts';
import { COUNTED_KEYS } from '../../../src/http/undo/revision-search.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { startStore } from '../../client/store.ts';
import { MemoryReplica } from '../../http/memory-replica.ts';
import { settle, write } from '../../storage/engine/engines.ts';
import { run, type User } from '../undo-commands.ts';

let engine: Engine;
let store: Client;
let user: User;
/** How far the server's clock advances whenever it is read. */
let tickMs: number;

beforeEach(async () => {
  let nowMs = 0;
  tickMs = 0;
  const replica = await MemoryReplica.open({ historyRevisions: 1_000 });
  engine = replica.store;
  const fixture = await startStore(
    { timeoutMs: 60_000 },
    { replica, clock: { nowMs: () => (nowMs += tickMs) } },
  );
  [store, user] = [fixture.store, { endpoints: fixture.url }];
});

function writeMany(count: number, text?: string): void {
  write(engine, Object.fromEntries(Array.from({ length: count }, (_, at) => [`a/${at}`, text])));
}

test('a revision is one row, however many pages its changes fill', async () => {
  writeMany(10_000, '');
  write(engine, { b: '' });
  write(engine, { 'a/0': undefined, 'a/\xff': '', b: '' });
  await settle(engine);
  expect((await run(user, history, 'a/', { prefix: true })).split('\n')).toEqual([
    '0: REVISION\tTIME\tWRITTEN\tDELETED\tEXPIRED\tKEYS\tAUTHOR\tNOTE',
    '3\t-\t1\t1\t0\ta/0, key64:YS__\t-\t-',
    '1\t-\t10000\t0\t0\ta/0, a/1, a/2, ...\t-\t-',
    '',
  ]);
  expect(await run(user, history, 'c', { prefix: true })).toMatch(/^0: The history has no change/);
});

test('a huge revision says that it was not counted to its end', async () => {
  writeMany(COUNTED_KEYS + 1, '');
  expect((await store.kv.changes()).items).toMatchObject([
    { written: COUNTED_KEYS, truncated: true },
  ]);
});

test.each([0, 200])('pages have each kept revision once, if a step takes %i ms', async (ms) => {
  const all = Array.from({ length: 1_200 }, (_, at) => at + 1);
  const own = all.filter((revision) => revision < 230 || revision % 301 === 0);
  for (const revision of all) write(engine, { [own.includes(revision) ? 'a/k' : 'b']: '' });
  await settle(engine);
  tickMs = ms;
  const pages = await collect(
    pagesOf(async (cursor) => {
      if (cursor !== undefined) write(engine, { 'a/later': '' });
      return store.kv.changes({ prefix: 'a/' }, { limit: 7, cursor });
    }),
  );
  expect(pages[0]?.items).toHaveLength(ms === 0 ? 7 : 0);
  expect(pages.flatMap(({ items }) => items).map(({ revision }) => revision)).toEqual(
    own.filter((revision) => revision > 200).toReversed(),
  );
  expect(await run(user, history, 'a/', { prefix: true })).toContain('up to revision 200 are no');
  await expect(
    store.kv.changes({}, { limit: 7, cursor: `${pages[0]?.next}` }),
  ).rejects.toMatchObject({ code: 'invalid_cursor' });
});

test('a rollback to a time that the clock showed twice names the revisions', async () => {
  for (const minute of [0, 10, 20, 15, 40]) {
    const revision = engine.revision + 1;
    const item = {
      value: Buffer.of(minute),
      contentType: '',
      createRevision: 1,
      revision,
      version: revision,
    };
    const revisions = [{ revision, writes: [{ key: 'k', item }] }];
    engine.apply({
      slot: revision,
      timeMs: revision,
      wallMs: Date.UTC(2020, 0, 1, 12, minute),
      revisions,
    });
  }
  expect(await run(user, rollback, '', { all: true, to: '2020-01-01T12:17Z' })).toMatch(
    /^1: .*nothing was changed.*is ambiguous.*revision 2 .* or 4 .*history --prefix/s,
  );
  expect(
    await run(user, rollback, '', { all: true, to: '20200101T123000Z', dryRun: true }),
  ).toMatch(/^0: .*back to revision 4/);
  // The clock of the replica that answers is years ahead of the leader's.
  const leaderClock = vi.spyOn(MemoryReplica.prototype, 'leaderClock');
  onTestFinished(() => leaderClock.mockRestore());
  leaderClock.mockImplementation((_, done) =>
    done({ wallMs: Date.UTC(2020, 0, 1, 12, 45), clusterMs: 5 }),
  );
  expect(await run(user, rollback, '', { all: true, to: '15m', dryRun: true })).toMatch(
    /^0: .*back to revision 4/,
  );
});
