/**
 * Runs all reads of one call at a single store revision. The work is a generator that yields to
 * wait for the disk, so point reads complete at once and long reads let other calls run.
 */

import type { Right } from '../../api/access/rights.ts';
import { Deadline } from '../../api/admission/deadline.ts';
import { ENTRY_BYTES, SMALL_BYTES } from '../../api/admission/memory-budget.ts';
import { memoryOf } from '../../api/admission/memory-estimates.ts';
import { RangeScan, type ScanStop, type Walk } from '../../api/range-scan.ts';
import type { Steps } from '../../api/admission/turns.ts';
import type { Item } from '../../kv/item.ts';
import { keyAfter, type KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { ReadBudget } from '../../kv/transactions/read-budget.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES, ofServer, READS_TOO_MUCH } from '../failures.ts';

/** An asynchronous step that calls `done` when finished. Passing a failure aborts the read. */
type Wait = (done: (failure?: Failure) => void) => void;

export type Work<Result> = Generator<Wait, Result, void>;

export interface ReadRequest<Response> {
  readonly consistency: ReadOptions['consistency'];
  readonly right: Right;
  /** Keys to load into memory before the read starts. Any other uncached key costs a disk scan. */
  readonly keys?: ReadOptions['keys'];
  /** The highest revision that the request names. */
  readonly revision?: number;
  readonly work: (reading: Reading) => Work<Response>;
}

/** What a read retains of the items it scans. Retained data counts against the memory budget. */
export type Keeping = 'items' | 'keys' | 'nothing';

/** For a scan that looks at no more than it retains. etcd sends each key with its revisions. */
export function detailFor(keeps: Keeping): Walk['detailOf'] {
  return keeps === 'keys' ? () => 'facts' : undefined;
}

interface ReadingWalk extends Omit<Walk, 'keptIn' | 'keysOnly' | 'afterPage'> {
  /** What the scan retains of each item. Defaults to `nothing`. */
  readonly keeps?: Keeping;
  afterPage?(): Work<void>;
}

/**
 * Maximum keys that a call may scan per millisecond of `requestMs`. No replica reads this fast, so
 * the limit only affects clients that set a longer deadline.
 */
const KEYS_PER_MS = 1000;
/** Overhead that each response entry counts against `rangeBytes`, on top of its key and value. */
const RESPONSE_ENTRY_BYTES = 128;
/** Maximum attempts to read the latest revision, if it is compacted during the read. */
const ATTEMPTS = 3;
/** Sentinel failure: the revision was compacted during the read, so the read may be retried. */
const OVERTAKEN = new Failure(FAILURES.timedOut.code, FAILURES.timedOut.text);

const TOO_LONG = ofServer(
  'resourceExhausted',
  'the response is too large: read the range in pages, with a limit',
);

const TOO_MANY_KEYS = ofServer(
  'resourceExhausted',
  'the request scans too many keys: ask for fewer or smaller ranges',
);

/** A read's deadline: the client's, or else `requestMs` (up to `sendMs` if memory is scarce). */
export function deadlineOf({ port, timeLeftMs }: Pick<Call, 'port' | 'timeLeftMs'>): Deadline {
  const { clock, limits } = port;
  if (timeLeftMs !== Infinity) return new Deadline(clock, timeLeftMs);
  return new Deadline(clock, limits.requestMs, limits.sendMs);
}

export function scanOf(call: Call<unknown>, deadline: Deadline = deadlineOf(call)): RangeScan {
  const { api, limits, replica } = call.port;
  const maxKeys = KEYS_PER_MS * limits.requestMs;
  // Give scans up to this size more than `requestMs`, which a busy machine may well need.
  const modestBytes = 2 * limits.rangeBytes;
  return new RangeScan({
    capacity: api.capacity,
    replica,
    deadline,
    maxKeys,
    modestBytes,
    isAbandoned: () => call.isOver,
  });
}

/**
 * Maps an aborted scan to a client error. The server chose the scan's revision, so compaction is
 * reported as a timeout, which the client can retry.
 */
export function failureOf({ type }: ScanStop): Failure {
  if (type === 'tooManyKeys') return TOO_MANY_KEYS;
  const isUnreadable = type === 'unreadable' || type === 'ahead' || type === 'notReady';
  return isUnreadable ? FAILURES.unreadable : FAILURES.timedOut;
}

/** Runs the read and responds to the call with its result. */
export function respondByReading<Response>(
  call: Call<Response>,
  request: ReadRequest<Response>,
  attempt = 1,
  deadline = deadlineOf(call),
): void {
  call.read(request, request.right, (revision) => {
    const reading = new Reading(call, revision, deadline);
    reading.run(request.work(reading), (result) => {
      const hasFailed = result instanceof Failure;
      // Recheck the caller's rights if the read had to wait: the token may have changed.
      if (!hasFailed && (reading.isAtGrant || call.allows(request.right))) call.respond(result);
      call.share.release();
      if (result === OVERTAKEN && attempt < ATTEMPTS)
        respondByReading(call, request, attempt + 1, deadline);
      else if (hasFailed) call.fail(result);
    });
  });
}

/** Aborts the read with this failure. */
export function* failWith(failure: Failure): Work<never> {
  yield (done) => done(failure);
  throw new Error('work continued after a failure');
}

export class Reading {
  /** The store's revision when the read passed its consistency check. */
  readonly revision: number;
  /**
   * True until the read first yields. Until then the store is still at `revision`, and reading a
   * corrupt item triggers a repair.
   */
  isAtGrant = true;
  /** Limits what a `Txn` reads and does not return. A single range reads each key only once. */
  budget: ReadBudget | undefined;
  readonly #call: Call<unknown>;
  readonly #deadline: Deadline;
  #scan: RangeScan | undefined;
  #responseBytes = 0;
  #guarded: { readonly key: Key; readonly item: Item | undefined } | undefined;

  constructor(call: Call<unknown>, revision: number, deadline: Deadline) {
    this.#call = call;
    this.revision = revision;
    this.#deadline = deadline;
  }

  /** Calls `done` with the result of the work, or with the failure that ended it. */
  run<Result>(work: Work<Result>, done: (result: Result | Failure) => void): void {
    const step = (failure?: Failure): void => {
      if (failure !== undefined || this.#call.isOver) return done(failure ?? FAILURES.timedOut);
      const next = work.next();
      if (next.done === true) return done(next.value);
      this.isAtGrant = false;
      if (this.#rangeScan.isLate) done(FAILURES.timedOut);
      else next.value(step);
    };
    step();
  }

  /** Resolves a requested revision (0 is the latest). Fails if it is compacted or in the future. */
  *revisionFor(wanted: number): Work<number> {
    if (wanted <= 0) return this.revision;
    if (wanted > this.revision) return yield* failWith(FAILURES.futureRevision);
    const isGone = wanted < (this.#call.replica.store?.oldestRevision ?? 0);
    return isGone ? yield* failWith(FAILURES.compacted) : wanted;
  }

  *item(key: Key, revision: number, keeps: Keeping): Work<Item | undefined> {
    const ready = this.#itemInMemory(key, revision, keeps);
    if (ready !== 'later') {
      if (ready !== undefined && keeps !== 'nothing') yield* this.#checkSize();
      return ready;
    }
    return yield* this.#scanFor(key, { revision, keeps, detailOf: detailFor(keeps) });
  }

  /** The item that a guard looks at. Guards on one key in a row share a read of its value. */
  *guarded(key: Key, usesValue: boolean): Work<Item | undefined> {
    if (this.#guarded?.key === key) return this.#guarded.item;
    if (!usesValue) return yield* this.#facts(key);
    const item = yield* this.item(key, this.revision, 'nothing');
    this.#guarded = { key, item };
    this.budget?.addValue(item?.value.length ?? 0);
    yield* this.checkBudget();
    return item;
  }

  /** A key's metadata, for which the index is enough. */
  *#facts(key: Key): Work<Item | undefined> {
    const store = this.isAtGrant ? this.#call.replica.store : undefined;
    if (store === undefined) return yield* this.#scanFor(key, { detailOf: () => 'facts' });
    return store.itemToReplace(key);
  }

  *#scanFor(key: Key, how: Partial<ReadingWalk>): Work<Item | undefined> {
    let found: Item | undefined;
    yield* this.walk({
      start: key,
      end: keyAfter(key),
      revision: this.revision,
      pageLimit: () => 1,
      take: ({ entries }) => void (found = entries[0]?.item),
      ...how,
    });
    return found;
  }

  /** Scans a range. The entries that it retains count towards the response size. */
  *walk({ keeps = 'nothing', ...walk }: ReadingWalk): Work<void> {
    yield (done) =>
      this.#rangeScan.walk(
        {
          keptIn: keeps === 'nothing' ? undefined : this.#call.share,
          keysOnly: keeps === 'keys',
          ...walk,
          take: (page) => {
            if (keeps !== 'nothing') this.#responseBytes += responseBytesOf(page.entries, keeps);
            return walk.take(page);
          },
          afterPage: (resume) =>
            this.run(this.#checkSize(walk.afterPage?.()), (failure) =>
              failure instanceof Failure ? done(failure) : resume(),
            ),
        },
        (stop) => done(stop && this.#failureAt(walk.revision, stop)),
      );
  }

  *count(range: KeyRange, revision: number): Work<number> {
    let count = 0;
    yield* this.pause();
    yield (done) =>
      this.#rangeScan.count(range, revision, (result) => {
        if (typeof result !== 'number') return done(this.#failureAt(revision, result));
        count = result;
        done();
      });
    return count;
  }

  /** Releases the memory reserved for scanned entries that are dropped from the response. */
  drop(entries: readonly PageEntry[], keeps: Keeping): void {
    this.#responseBytes -= responseBytesOf(entries, keeps);
    this.#call.share.keep(-memoryOf(entries, keeps === 'keys'));
    this.pass(entries, keeps === 'items');
  }

  /** Counts entries that were read, but are not returned. */
  pass(entries: readonly PageEntry[], withValues: boolean): void {
    for (const { item, key } of entries) {
      this.budget?.addKey(key);
      if (withValues) this.budget?.addValue(item.value.length);
    }
  }

  *checkBudget(): Work<void> {
    if (this.budget?.isExceeded === true) yield* failWith(READS_TOO_MUCH);
  }

  *inTurns<Result>(steps: Steps<Result>): Work<Result> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      yield* this.pause();
    }
  }

  /** Yields to the event loop if the current time slice is used up. */
  *pause(): Work<void> {
    const { turns } = this.#call.port.api.capacity;
    if (turns.isSpent()) yield (done) => turns.later(done);
  }

  /**
   * Fast path for a cached item. Kept out of the `item` generator, whose local variables would pin
   * the value while the generator waits for room in the memory budget.
   */
  #itemInMemory(key: Key, revision: number, keeps: Keeping): Item | undefined | 'later' {
    const { port, replica, share } = this.#call;
    const { turns } = port.api.capacity;
    const store = this.isAtGrant && revision === this.revision ? replica.store : undefined;
    if (store === undefined || !turns.mayRead || !store.isInMemory(key)) return 'later';
    const item = store.item(key);
    if (item === undefined) return undefined;
    if (item.value.length > SMALL_BYTES) turns.noteRead(item.value.length);
    if (keeps === 'nothing') return item;
    if (!share.take(memoryOf([{ key, item }], keeps === 'keys'))) return 'later';
    this.#responseBytes += responseBytesOf([{ key, item }], keeps);
    return item;
  }

  get #rangeScan(): RangeScan {
    return (this.#scan ??= scanOf(this.#call, this.#deadline));
  }

  #failureAt(revision: number, stop: ScanStop): Failure {
    if (stop.type !== 'compacted') return failureOf(stop);
    return revision === this.revision ? OVERTAKEN : FAILURES.compacted;
  }

  /** Fails the read if the response exceeds `rangeBytes`. `trim` may drop entries first. */
  *#checkSize(trim?: Work<void>): Work<void> {
    if (trim !== undefined) yield* trim;
    yield* this.checkBudget();
    if (this.#responseBytes > this.#call.port.limits.rangeBytes) yield* failWith(TOO_LONG);
  }
}

function responseBytesOf(entries: readonly PageEntry[], keeps: Keeping): number {
  return (
    memoryOf(entries, keeps === 'keys') - (ENTRY_BYTES - RESPONSE_ENTRY_BYTES) * entries.length
  );
}
