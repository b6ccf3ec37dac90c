/** How often the whole state on the disk is checked, and what that finds. */
import { expect, test } from 'vitest';
import { Scrub } from '../../src/repair/scrub.ts';
import type { Entry } from '../../src/storage/database/database.ts';
import { LegacyScrub } from '../../src/storage/legacy-store/legacy-scrub.ts';
import { EMPTY_META, writeMeta } from '../../src/storage/state/state-meta.ts';
import { currentKey, sealItem } from '../../src/storage/legacy-store/state-records.ts';
import type { ScrubPass } from '../../src/storage/state/state.ts';
import { ContentSum } from '../../src/storage/state/content-sum.ts';

const LIMITS = { waitMs: 0, minPauseMs: 60_000, maxPauseMs: 3_600_000, pieceBytes: 1 };
const IDENTITY = { clusterId: 'cluster', replicaId: 1, incarnation: 'first' };
const HOUR_MS = 3_600_000;
const TICK_MS = 10;

class Bench {
  nowMs = 0;
  /** When each pass started. */
  readonly began: number[] = [];
  readonly damages: string[] = [];
  records: readonly Entry[];
  readonly scrub: Scrub;
  /** When the state was served. */
  servedAtMs: number | undefined;
  readonly #pieceMs: number;
  /** Reads that have ended. */
  readonly #ended: (() => void)[] = [];
  #tick: () => void = () => undefined;

  /** Reading a record takes `pieceMs`. */
  constructor(
    records: readonly Entry[],
    pieceMs: number,
    { stateBytes, waitMs = 0 }: { readonly stateBytes?: number; readonly waitMs?: number } = {},
  ) {
    this.records = records;
    this.#pieceMs = pieceMs;
    this.scrub = new Scrub({
      store: { openScrub: () => new LegacyScrub(this.#view(), undefined) },
      clock: { nowMs: () => this.nowMs },
      scheduler: {
        every: (_, run) => {
          this.#tick = run;
          return () => undefined;
        },
        defer: (run) => run(),
      },
      tickMs: TICK_MS,
      limits: { ...LIMITS, waitMs },
      stateBytes,
      watchDisk: () => () => undefined,
      onServable: () => {
        this.servedAtMs = this.nowMs;
      },
      onWhole: () => undefined,
      onDamaged: ({ message }) => this.damages.push(message),
      onFatal: (error) => {
        throw error;
      },
    });
    this.#endReads();
  }

  run(untilMs: number): void {
    for (; this.nowMs < untilMs; this.nowMs += TICK_MS) {
      this.#tick();
      this.#endReads();
    }
  }

  #endReads(): void {
    for (let end = this.#ended.shift(); end !== undefined; end = this.#ended.shift()) end();
  }

  #view() {
    this.began.push(this.nowMs);
    const entries = this.records;
    return {
      slot: 0,
      epoch: 1,
      revision: 0,
      read: (
        after: Uint8Array | undefined,
        _: number,
        done: (error: undefined, part: { entries: readonly Entry[]; more: boolean }) => void,
      ) => {
        const at = entries.findIndex(([key]) => key === after) + 1;
        this.#ended.push(() => {
          this.nowMs += this.#pieceMs;
          done(undefined, { entries: entries.slice(at, at + 1), more: at + 1 < entries.length });
        });
      },
      close: () => undefined,
    };
  }
}

function stateOf(keys: readonly string[]): readonly Entry[] {
  const sum = new ContentSum();
  const items = keys.map((name): Entry => {
    const key = currentKey(name);
    const value = sealItem(key, {
      value: Buffer.from(name),
      createRevision: 1,
      revision: 1,
      version: 1,
      contentType: 'text/plain',
    });
    sum.add(key, value);
    return [key, value];
  });
  const meta = writeMeta(IDENTITY, { ...EMPTY_META, contentSum: sum.hex });
  return [...items, [meta.key, meta.value ?? Buffer.alloc(0)]];
}

// One record is read per tick, so a pass takes two ticks.
test('a small state is checked every minute', () => {
  const bench = new Bench(stateOf(['a', 'b']), 0);
  bench.run(200_000);
  expect(bench.began).toEqual([0, 60_000, 120_020, 180_040]);
});

test('checking a large state takes a hundredth of the time, but happens at least once per hour', () => {
  const slow = new Bench(stateOf(['a', 'b']), 1_000);
  slow.run(700_000);
  // The first pass, before the replica serves requests, takes 3 s.
  expect(slow.began.slice(0, 2)).toEqual([0, 300_000]);
  const slowest = new Bench(stateOf(['a', 'b']), 100_000);
  slowest.run(2.5 * HOUR_MS);
  expect(slowest.began.slice(0, 2)).toEqual([0, HOUR_MS + 300_000]);
});

test('the next pass finds a missing record', () => {
  const bench = new Bench(stateOf(['a', 'b']), 0);
  bench.run(59_000);
  bench.records = bench.records.slice(1);
  expect(bench.damages).toEqual([]);
  bench.run(62_000);
  expect(bench.damages).toEqual([expect.stringContaining('some are missing or changed')]);
});

test('the first pass delays a replica only if it can end in time', () => {
  const records = stateOf(Array.from({ length: 10 }, (_, at) => `key ${at}`));
  const items = records.slice(0, -1);
  const stateBytes = items.reduce((sum, [key, value]) => sum + key.length + value.length, 0);
  const servedAtMs = (pieceMs: number): number | undefined =>
    new Bench(records, pieceMs, { stateBytes, waitMs: 500 }).servedAtMs;
  expect(servedAtMs(40)).toBe(11 * 40);
  expect(servedAtMs(60)).toBe(60);
});

test('a serving replica wakes up rarely for its scrub, and keeps the rate of its limit', () => {
  const timer = { everyMs: 0, run: (): void => undefined };
  let readBytes = 0;
  let endFirstRead: (() => void) | undefined;
  // A store may return less than it is asked for.
  const read: ScrubPass['read'] = (maxBytes, done) => {
    const bytes = Math.min(maxBytes, 4_000);
    readBytes += bytes;
    if (readBytes > bytes) done(undefined, { bytes, isLast: false });
    else endFirstRead = () => done(undefined, { bytes, isLast: false });
  };
  const scrub = new Scrub({
    store: { openScrub: () => ({ read, close: () => undefined }) },
    clock: { nowMs: () => 0 },
    scheduler: {
      every: (everyMs, run) => {
        Object.assign(timer, { everyMs, run });
        return () => undefined;
      },
      defer: (run) => run(),
    },
    tickMs: TICK_MS,
    limits: { ...LIMITS, pieceBytes: 1_000 },
    watchDisk: () => () => undefined,
    onServable: () => undefined,
    onWhole: () => undefined,
    onDamaged: ({ message }) => expect.unreachable(message),
    onFatal: ({ message }) => expect.unreachable(message),
  });
  // The wait is over, so the replica serves.
  timer.run();
  endFirstRead?.();
  const before = readBytes;
  timer.run();
  expect(timer.everyMs).toBeGreaterThan(10 * TICK_MS);
  expect(readBytes - before).toBe((timer.everyMs / TICK_MS) * 1_000);
  scrub.close();
});
