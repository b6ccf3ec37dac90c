/** An old state moves to the engine while it is in use. */
import { describe, expect, test, vi } from 'vitest';
import { currentKey } from '../../../../src/storage/legacy-store/state-records.ts';
import { META_KEY } from '../../../../src/storage/state/state-meta.ts';
import type { StatePart } from '../../../../src/storage/state/state-view.ts';
import {
  ALL,
  CLIENT_KEYS,
  MigrationBench,
  plain,
  RAISED_AT,
} from '../../legacy-store/migration/migration-bench.ts';
import { raised, isSaid, cutAtWrites } from '../../legacy-store/migration/power-cuts.ts';

const SEEDS = [2, 3];

test('writes no engine data below level 4, and logs what the migration will need', () => {
  const bench = new MigrationBench(1).applyUpTo(RAISED_AT - 1);
  bench.crash();
  bench.scrub();
  bench.flush();
  const keys = Array.from(
    bench.database.durableCopy().range(Buffer.of(0), Buffer.from('h'), false),
  );
  expect([keys, bench.fileNames(), bench.state.hasPendingWork]).toEqual([[], [], false]);
  expect(bench.lines).toEqual([
    expect.stringMatching(
      /^info: at level 4, .* needs about 1 MiB of disk space and 1 MiB of memory; this replica has 953 MiB/,
    ),
  ]);
});

// Each round trip to the database takes a turn of the event loop, and no flush comes in between.
test('a history of many small flushes is copied in few round trips', () => {
  const options = { historyRevisions: 1e6, changeListBytes: 1, longBytes: () => Infinity };
  const bench = new MigrationBench(2, { ...options, stepBytes: 1e6 }).applyUpTo(RAISED_AT);
  const lookups = vi.spyOn(bench.database, 'getMany');
  bench.runUntil(() => bench.isMoved, 0);
  expect(bench.state.revision).toBeGreaterThan(15);
  expect(lookups.mock.calls.length).toBeOneOf([1, 2]);
});

test.each(SEEDS)('reads, history and changes are the same before and after (%i)', (seed) => {
  const bench = raised(seed);
  const read = (): unknown => [
    bench.state.oldestRevision,
    bench.state.size?.keys,
    bench.contents(),
    bench.histories(),
  ];
  const before = read();
  expect(bench.state.oldestRevision).toBeGreaterThan(0);
  bench.runUntil(() => bench.isMoved, 0);
  expect(read()).toEqual(before);
  bench.runUntil(() => bench.isDone, 0);
  bench.crash();
  bench.scrub();
  expect(read()).toEqual(before);
  expect(bench.state.hash).toBe(bench.hashOfNewEngine());
  expect(bench.lines.slice(0, 2)).toEqual([
    expect.stringMatching(/^info: .* needs about .* Starting the migration$/),
    `info: the state has migrated to the new format at slot ${RAISED_AT}; deleting the old copy`,
  ]);
});

test.each(SEEDS)('the copy catches up with writes that never pause (%i)', (seed) => {
  const bench = raised(seed, { stepBytes: 1 });
  bench.runUntil(() => bench.isDone, 0.5);
  expect(bench.state.appliedUpTo).toBeGreaterThan(2 * RAISED_AT);
  expect(bench.held()).toEqual(bench.expected());
  expect(bench.state.hash).toBe(bench.hashOfNewEngine());
});

test('writes that outrun the copy get backpressure, and resume before the step ends', () => {
  const bench = raised(2, { stepBytes: 1e6 });
  bench.runUntil(() => bench.state.pendingBytes > 32_000, 1);
  expect(bench.state.appliedUpTo).toBeLessThan(RAISED_AT + 10);
  bench.state.flush(() => undefined);
  bench.runUntil(() => bench.state.pendingBytes > 32_000, 1);
  const { pendingBytes } = bench.state;
  bench.runUntil(() => bench.state.pendingBytes < pendingBytes, 0);
  expect([bench.state.flushing, bench.isMoved]).toEqual([true, false]);
});

test('the migration resumes after a power cut', () => {
  expect(cutAtWrites(1, 7)).toBeGreaterThan(1);
});

test('a view and a page that began on the legacy store finish on it', () => {
  const bench = raised(1);
  const { revision } = bench.state;
  const query = { ...ALL, revision, limit: 100, maxBytes: 1e6 };
  const expected = plain(bench.call((done) => bench.state.page(query, done)));
  const view = bench.state.openView();
  const read = (): StatePart => bench.call((done) => view?.read(undefined, 1e6, done));
  const whole = read();
  const pages: unknown[] = [];
  const readPages = (): void => {
    bench.state.page(query, (error, page) => {
      pages.push(error ?? plain(page));
      if (!bench.isMoved) readPages();
    });
  };
  // The disk is never idle while pages are read.
  readPages();
  for (let flushes = 0; flushes < 500 && !bench.isMoved; flushes += 1) bench.flush();
  for (let flushes = 0; flushes < 20; flushes += 1) bench.flush();
  expect(read()).toEqual(whole);
  expect(pages).toEqual(pages.map(() => expected));
  expect(pages.length).toBeGreaterThan(10);
  view?.close();
  bench.runUntil(() => bench.isDone);
});

test('a long value that a slot requested is still readable after the switch to the engine', () => {
  const bench = raised(1);
  const key = CLIENT_KEYS.find((one) => bench.state.item(one)?.value.length === 200) ?? 'none';
  const value = bench.state.item(key)?.value;
  bench.crash();
  bench.scrub();
  const item = bench.state.itemToReplace(key);
  for (let flushes = 0; flushes < 200; flushes += 1) bench.flush();
  expect([bench.isMoved, value?.length, plain(item?.value)]).toEqual([true, 200, plain(value)]);
  bench.runUntil(() => bench.isDone);
});

describe.each(['diskBytes', 'memoryBytes'] as const)('with too few %s', (kind) => {
  test('a replica keeps the legacy store, warns once, and migrates when it has capacity', () => {
    const bench = new MigrationBench(1);
    const { room } = bench;
    bench.room = { ...room, [kind]: 100 };
    bench.applyUpTo(2 * RAISED_AT);
    expect([bench.isMoved, bench.fileNames()]).toEqual([false, []]);
    expect(bench.lines).toEqual([`warn: ${bench.state.migration?.report}`]);
    expect(bench.state.migration?.report).toMatch(
      /needs about 1 MiB .* 0 MiB of .* The migration waits/,
    );
    bench.room = room;
    bench.runUntil(() => bench.isDone);
    expect(bench.held()).toEqual(bench.expected());
  });

  test('a running migration is rolled back, and history pruning resumes', () => {
    const bench = raised(1, { stepBytes: 1 });
    const { room } = bench;
    bench.runUntil(() => bench.fileNames().length > 0, 0);
    const { oldestRevision } = bench.state;
    bench.room = { ...room, [kind]: 0 };
    bench.applyUpTo(2 * RAISED_AT);
    expect([bench.fileNames(), isSaid(bench, 'has stopped')]).toEqual([[], true]);
    expect(bench.state.oldestRevision).toBeGreaterThan(oldestRevision);
    bench.room = room;
    bench.runUntil(() => bench.isDone);
    expect(bench.held()).toEqual(bench.expected());
  });
});

function remove(bench: MigrationBench, key: Uint8Array): void {
  bench.call((done) => bench.database.write([{ key }], { sync: true }, (error) => done(error, 0)));
}

describe('damage', () => {
  test('a record that is lost before it is copied is detected', () => {
    // Without a history, only the sum can tell.
    const bench = raised(1, { historyRevisions: 0 });
    const key = CLIENT_KEYS.findLast(
      (one) => (bench.state.item(one)?.revision ?? 1e9) <= bench.state.oldestRevision,
    );
    remove(bench, currentKey(key ?? 'none'));
    expect(() => bench.runUntil(() => bench.isMoved, 0)).toThrow(
      'do not match the stored checksum',
    );
  });

  test('a damaged copy is rebuilt', () => {
    const bench = raised(1);
    bench.runUntil(() => bench.fileNames().length > 0, 0);
    bench.flush();
    for (const name of bench.fileNames()) {
      bench.call((done) => bench.database.files.remove(name, (error) => done(error, 0)));
    }
    bench.crash();
    bench.scrub();
    bench.runUntil(() => bench.isDone);
    expect(isSaid(bench, 'has stopped and will start over')).toBe(true);
    expect(bench.held()).toEqual(bench.expected());
  });

  test('never opens a partly deleted legacy store', () => {
    const bench = raised(1);
    bench.runUntil(() => bench.database.get(META_KEY) === undefined, 0);
    remove(bench, Buffer.from('e'));
    expect(() => bench.crash()).toThrow('it is missing, though there are items');
  });

  test('an engine that has lost its manifest is not mistaken for an empty state', () => {
    const bench = raised(1);
    bench.runUntil(() => bench.isDone, 0);
    remove(bench, Buffer.from('e'));
    expect(() => bench.crash()).toThrow('it is missing, though there are segments');
  });
});

test('a copy starts over if the history was deleted by a process with migration disabled', () => {
  const bench = raised(1);
  bench.runUntil(() => bench.fileNames().length > 0, 0);
  bench.flush();
  bench.crash({ migration: undefined });
  bench.applyUpTo(2 * RAISED_AT);
  bench.crash();
  bench.scrub();
  bench.runUntil(() => bench.isDone);
  expect(isSaid(bench, 'the history that it needs was pruned')).toBe(true);
  expect(bench.held()).toEqual(bench.expected());
});
