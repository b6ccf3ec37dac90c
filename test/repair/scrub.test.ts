/** How often the whole state on the disk is checked, and what that finds. */
import { expect, test } from 'vitest';
import { Scrub } from '../../src/repair/scrub.ts';
import { DamagedStateError } from '../../src/storage/database/storage-error.ts';
import type { ScrubPass } from '../../src/storage/state/state.ts';

const LIMITS = { waitMs: 0, minPauseMs: 60_000, maxPauseMs: 3_600_000, pieceBytes: 1 };
const HOUR_MS = 3_600_000;
const TICK_MS = 10;
const RECORD_BYTES = 100;

class Bench {
  nowMs = 0;
  /** When each pass started. */
  readonly began: number[] = [];
  readonly damages: string[] = [];
  isDamaged = false;
  readonly #records: number;
  readonly scrub: Scrub;
  /** When the state was served. */
  servedAtMs: number | undefined;
  readonly #pieceMs: number;
  /** Reads that have ended. */
  readonly #ended: (() => void)[] = [];
  #tick: () => void = () => undefined;

  /** Reading a record takes `pieceMs`. */
  constructor(
    records: number,
    pieceMs: number,
    { stateBytes, waitMs = 0 }: { readonly stateBytes?: number; readonly waitMs?: number } = {},
  ) {
    this.#records = records;
    this.#pieceMs = pieceMs;
    this.scrub = new Scrub({
      store: { openScrub: () => this.#pass() },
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

  /** Reads each record, and then the metadata. */
  #pass(): ScrubPass {
    this.began.push(this.nowMs);
    let left = this.#records;
    const read: ScrubPass['read'] = (_, done) => {
      this.#ended.push(() => {
        this.nowMs += this.#pieceMs;
        const error = this.isDamaged
          ? new DamagedStateError('a record', 'it is missing')
          : undefined;
        done(error, { bytes: left === 0 ? 0 : RECORD_BYTES, isLast: left-- === 0 });
      });
    };
    return { read, close: () => undefined };
  }
}

// One record is read per tick, so a pass takes two ticks.
test('a small state is checked every minute', () => {
  const bench = new Bench(2, 0);
  bench.run(200_000);
  expect(bench.began).toEqual([0, 60_000, 120_020, 180_040]);
});

test('checking a large state takes a hundredth of the time, but happens at least once per hour', () => {
  const slow = new Bench(2, 1_000);
  slow.run(700_000);
  // The first pass, before the replica serves requests, takes 3 s.
  expect(slow.began.slice(0, 2)).toEqual([0, 300_000]);
  const slowest = new Bench(2, 100_000);
  slowest.run(2.5 * HOUR_MS);
  expect(slowest.began.slice(0, 2)).toEqual([0, HOUR_MS + 300_000]);
});

test('the next pass finds a missing record', () => {
  const bench = new Bench(2, 0);
  bench.run(59_000);
  bench.isDamaged = true;
  expect(bench.damages).toEqual([]);
  bench.run(62_000);
  expect(bench.damages).toEqual([expect.stringContaining('it is missing')]);
});

test('the first pass delays a replica only if it can end in time', () => {
  const [records, stateBytes] = [10, 10 * RECORD_BYTES];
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

test.each([
  ['at once', false],
  ['when its read has ended', true],
])('a scrub that is stopped closes its view of the state %s', (_, isReading) => {
  const reads: (() => void)[] = [];
  let closed = 0;
  const read: ScrubPass['read'] = (bytes, done) =>
    void reads.push(() => done(undefined, { bytes, isLast: false }));
  const ticks: (() => void)[] = [];
  const scrub = new Scrub({
    store: { openScrub: () => ({ read, close: () => void (closed += 1) }) },
    clock: { nowMs: () => 0 },
    scheduler: {
      every: (_ms, run) => {
        ticks.push(run);
        return () => undefined;
      },
      defer: (run) => run(),
    },
    tickMs: TICK_MS,
    limits: LIMITS,
    watchDisk: () => () => undefined,
    onServable: () => undefined,
    onWhole: () => undefined,
    onDamaged: ({ message }) => expect.unreachable(message),
    onFatal: ({ message }) => expect.unreachable(message),
  });
  // A serving replica pauses after each read.
  ticks[0]?.();
  if (!isReading) reads.pop()?.();
  scrub.close();
  expect(closed).toBe(isReading ? 0 : 1);
  reads.pop()?.();
  expect(closed).toBe(1);
});
