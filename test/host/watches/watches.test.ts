import { expect, onTestFinished, test, vi } from 'vitest';
import { WatchIndex } from '../../../src/host/watches/watch-index.ts';
import { type Watch, Watches, type WatchResult } from '../../../src/host/watches/watches.ts';
import type { Changes, ChangesDone, ChangesQuery } from '../../../src/storage/state/state.ts';

const MAX_TURNS = 1_000;

/** A store in which each revision puts `k`, and a scheduler that the test runs turn by turn. */
class Stage {
  revision = 0;
  /** Later changes are read at once, and not counted as reads from the disk. */
  flushedRevision = Number.POSITIVE_INFINITY;
  /** The history up to this revision is deleted. */
  oldestRevision = 0;
  compactedRevision = 0;
  readsOfMemory = 0;
  readonly reads: { readonly answer: () => void }[] = [];
  readonly watches: Watches;
  #deferred: (() => void)[] = [];
  #answered = 0;

  constructor() {
    this.watches = new Watches({
      store: () => this,
      scheduler: { defer: (run) => void this.#deferred.push(run) },
      limits: { watchesPerTurn: 4, watchBytesPerTurn: 1_000, watchReads: 2 },
    });
  }

  changes(query: ChangesQuery, done: ChangesDone): void {
    const { oldestRevision } = this;
    if (query.after < oldestRevision) {
      done(undefined, { type: 'compacted', oldestRevision });
      return;
    }
    const changes = this.#since(query.after);
    if (query.after >= this.flushedRevision) {
      this.readsOfMemory += 1;
      done(undefined, changes);
      return;
    }
    this.reads.push({ answer: () => done(undefined, changes) });
  }

  get waitingReads(): number {
    return this.reads.length - this.#answered;
  }

  apply(): void {
    this.revision += 1;
    this.watches.applied();
  }

  /** Runs turns until only reads are pending. */
  runTurns(): void {
    for (let turns = 0; this.#deferred.length > 0; turns += 1) {
      if (turns === MAX_TURNS) throw new Error('the work does not end');
      this.runTurn();
    }
  }

  runTurn(): void {
    for (const run of this.#deferred.splice(0)) run();
  }

  /** Answers the oldest pending read with the changes at the time of the request. */
  answerRead(): void {
    const read = this.reads[this.#answered];
    if (read === undefined) throw new Error('no read is pending');
    this.#answered += 1;
    read.answer();
  }

  /** Runs until no watch has anything to do. Returns the highest number of reads at a time. */
  settle(): number {
    this.runTurns();
    let most = 0;
    for (; this.waitingReads > 0; this.runTurns()) {
      most = Math.max(most, this.waitingReads);
      this.answerRead();
    }
    return most;
  }

  /** Pulls again after each result, like a watch with a fast client. */
  follow(after: number): { readonly watch: Watch; readonly told: number[] } {
    const options = { watched: { type: 'key', key: 'k' }, after, withBefore: false } as const;
    const watch = this.watches.open(options);
    const told: number[] = [];
    const pull = (): void =>
      watch.pull((_, what) => {
        if (what.type === 'changes') told.push(...what.changes.map(({ revision }) => revision));
        pull();
      });
    pull();
    return { watch, told };
  }

  /** The first result of a new watch. */
  firstResult(after: number): WatchResult | undefined {
    const watch = this.watches.open({
      watched: { type: 'key', key: 'k' },
      after,
      withBefore: false,
    });
    let first: WatchResult | undefined;
    watch.pull((_, result) => {
      first = result;
    });
    this.settle();
    return first;
  }

  #since(after: number): Changes {
    const count = this.revision - after;
    const changes = Array.from({ length: count }, (_, at) => ({
      revision: after + 1 + at,
      key: 'k',
      item: undefined,
      before: undefined,
      isExpired: false,
    }));
    return { type: 'changes', changes, upTo: Math.max(after, this.revision) };
  }
}

test('changes that are applied while others are being reported are read once for all watches', () => {
  const stage = new Stage();
  const followers = Array.from({ length: 40 }, () => stage.follow(0));
  stage.runTurns();
  for (let revision = 1; revision <= 5; revision += 1) {
    stage.apply();
    stage.runTurn();
    // Four of forty watches are notified per turn, so the first ones ask again before the last one
    // is notified.
    if (stage.waitingReads > 0) stage.answerRead();
  }
  stage.settle();
  for (const { told } of followers) expect(told).toEqual([1, 2, 3, 4, 5]);
  expect(stage.reads.length).toBeLessThanOrEqual(5);
});

test('very many changes are not reported in the turn in which their read ends', () => {
  const stage = new Stage();
  const { told } = stage.follow(0);
  stage.runTurns();
  stage.revision = 20_000;
  stage.apply();
  stage.runTurns();
  // Node runs what a callback of the disk has deferred before it comes to its timers.
  stage.answerRead();
  // Two more turns find the watches.
  for (let turn = 0; turn < 3; turn += 1) stage.runTurn();
  expect(told).toHaveLength(0);
  stage.runTurn();
  expect(told).toHaveLength(20_001);
});

test('a watch added while a large set of changes is being matched misses none', () => {
  const stage = new Stage();
  const watched = { type: 'key', key: 'other' } as const;
  const other = stage.watches.open({ watched, after: 0, withBefore: false });
  other.pull(() => expect.unreachable('its key has not changed'));
  stage.runTurns();
  stage.revision = 79_999;
  stage.apply();
  stage.runTurns();
  stage.answerRead();
  const { told, watch } = stage.follow(0);
  stage.runTurn();
  expect([other.upTo, watch.upTo]).toEqual([0, 0]);
  stage.settle();
  expect(told).toHaveLength(80_000);
  expect(other.upTo).toBe(80_000);
});

test('many watches leave the index over several turns, and each is notified once', () => {
  const stage = new Stage();
  const followers = Array.from({ length: 5_000 }, () => stage.follow(0));
  const leave = vi.spyOn(WatchIndex.prototype, 'delete');
  onTestFinished(() => leave.mockRestore());
  stage.runTurns();
  stage.apply();
  stage.runTurns();
  stage.answerRead();
  expect(leave).toHaveBeenCalledTimes(4_096);
  for (let turn = 0; turn < 500; turn += 1) stage.runTurn();
  stage.settle();
  expect(new Set(followers.map(({ told }) => told.join()))).toEqual(new Set(['1']));
  expect(leave).toHaveBeenCalledTimes(5_000);
});

test('watches that are behind take turns to read, and closed ones read nothing', () => {
  const stage = new Stage();
  stage.revision = 3;
  const followers = Array.from({ length: 10 }, () => stage.follow(0));
  stage.runTurns();
  for (const { watch } of followers.slice(4)) watch.close();
  expect(stage.settle()).toBe(2);
  expect(stage.reads).toHaveLength(4);
  for (const { told } of followers.slice(0, 4)) expect(told).toEqual([1, 2, 3]);
  for (const { told } of followers.slice(4)) expect(told).toEqual([]);
});

test('a new watch gets only new changes if it comes during a read for watches that have closed', () => {
  const stage = new Stage();
  const { watch } = stage.follow(0);
  stage.runTurns();
  stage.apply();
  stage.runTurns();
  watch.close();
  stage.apply();
  const late = stage.follow(2);
  stage.settle();
  stage.apply();
  stage.settle();
  expect(late.told).toEqual([3]);
});

test('under constant writes, one read in memory still serves all watches', () => {
  const stage = new Stage();
  stage.flushedRevision = 0;
  const write = (upTo: number): void => {
    while (stage.revision < upTo) {
      stage.apply();
      stage.runTurn();
    }
  };
  const first = Array.from({ length: 40 }, () => stage.follow(0));
  write(200);
  const late = Array.from({ length: 5 }, () => stage.follow(150));
  write(400);
  stage.settle();
  const all = Array.from({ length: 400 }, (_, at) => at + 1);
  for (const { told } of first) expect(told).toEqual(all);
  for (const { told } of late) expect(told).toEqual(all.slice(150));
  expect(stage.readsOfMemory).toBeLessThan(100);
});

test('a watch that is ahead of a state without history waits, and causes no work meanwhile', () => {
  const stage = new Stage();
  stage.revision = 4;
  const { told } = stage.follow(20);
  stage.runTurns();
  // A peer's state was installed, which does not reach that revision either.
  stage.revision = 10;
  stage.flushedRevision = 10;
  stage.oldestRevision = 8;
  stage.watches.applied();
  stage.runTurns();
  expect(told).toEqual([]);
  while (stage.revision < 22) stage.apply();
  stage.runTurns();
  expect(told).toEqual([21, 22]);
});

test.each([
  { deleted: 0, after: 3, lowest: 4 },
  { deleted: 4, after: 3, lowest: 4 },
  { deleted: 5, after: 3, lowest: 5 },
  { deleted: 5, after: 4, lowest: 5 },
  { deleted: 7, after: 0, lowest: 7 },
])(
  'a watch below a compaction at 5 is told where one can begin: %j',
  ({ after, deleted, lowest }) => {
    const stage = new Stage();
    Object.assign(stage, { revision: 9, compactedRevision: 5, oldestRevision: deleted });
    expect(stage.firstResult(after)).toEqual({ type: 'compacted', oldestRevision: lowest });
    expect(stage.firstResult(lowest)).toMatchObject({ type: 'changes' });
  },
);

test('a compaction ends no open watch while the history is still there', () => {
  const stage = new Stage();
  stage.revision = 3;
  const { told } = stage.follow(0);
  stage.compactedRevision = 3;
  stage.settle();
  expect(told).toEqual([1, 2, 3]);
});

test('a watch that falls out of the history is told of a later compaction', () => {
  const stage = new Stage();
  stage.revision = 9;
  const watch = stage.watches.open({
    watched: { type: 'key', key: 'k' },
    after: 0,
    withBefore: false,
  });
  Object.assign(stage, { compactedRevision: 5, oldestRevision: 2 });
  const results: WatchResult[] = [];
  watch.pull((_, result) => results.push(result));
  stage.settle();
  expect(results).toEqual([{ type: 'compacted', oldestRevision: 4 }]);
});
