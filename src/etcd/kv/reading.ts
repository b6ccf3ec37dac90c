/**
 * Reads for one call, all as of one grant. The work is a generator that yields whenever it waits for
 * the disk, so a read of single keys is answered at once and a long one lets others run.
 */

import type { Call, Right } from '../call.ts';
import type { Item } from '../../kv/item.ts';
import { keyAfter, type KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { ItemPage } from '../../host/api.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import type { PageEntry } from '../../storage/state/state-reader.ts';
import { Failure, FAILURES, ofServer } from '../failures.ts';

/** Starts something, and calls `done` when it has ended. A failure ends the work. */
type Wait = (done: (failure?: Failure) => void) => void;

export type Work<Result> = Generator<Wait, Result, void>;

export interface ReadWish<Response> {
  readonly level: ReadOptions['level'];
  readonly right: Right;
  readonly work: (reading: Reading) => Work<Response>;
}

export const PAGE_ITEMS = 1000;
const PAGE_BYTES = 4 * 1024 * 1024;
/** How often a read of the latest revision begins, if that revision is compacted while it is read. */
const ATTEMPTS = 3;
/** Stands for that case. */
const OVERTAKEN = new Failure(FAILURES.timedOut.code, FAILURES.timedOut.text);

const TOO_LONG = ofServer(
  'resourceExhausted',
  'the answer is too large: read the range in pages, with a limit',
);

/** Answers the call with the result of the work. */
export function answerByReading<Response>(
  call: Call<Response>,
  wish: ReadWish<Response>,
  attempt = 1,
): void {
  call.read(wish.level, wish.right, (revision) => {
    const reading = new Reading(call, revision);
    const work = wish.work(reading);
    const step = (failure?: Failure): void => {
      const next = failure === undefined && !call.isOver ? work.next() : undefined;
      if (next !== undefined && next.done !== true) {
        reading.isAtGrant = false;
        return next.value(step);
      }
      reading.release();
      if (next !== undefined) call.answer(next.value);
      else if (failure === OVERTAKEN && attempt < ATTEMPTS)
        answerByReading(call, wish, attempt + 1);
      else if (failure !== undefined) call.fail(failure);
    };
    step();
  });
}

/** Ends the work. */
export function* failWith(failure: Failure): Work<never> {
  yield (done) => done(failure);
  throw new Error('work went on after a failure');
}

/** Waits until `start` calls back. */
export function* waitFor<Result>(
  start: (done: (result: Result | Failure) => void) => void,
): Work<Result> {
  const results: Result[] = [];
  yield (done) =>
    start((result) => {
      if (result instanceof Failure) return done(result);
      results.push(result);
      done();
    });
  for (const result of results) return result;
  throw new Error('work went on without a result');
}

export class Reading {
  /** That of the grant. */
  readonly revision: number;
  /** Until the first wait, the store is at the grant, and the replica repairs damage that is found. */
  isAtGrant = true;
  readonly #call: Pick<Call, 'port' | 'replica'>;
  #heldBytes = 0;
  #readAtGrantBytes = 0;

  constructor(call: Pick<Call, 'port' | 'replica'>, revision: number) {
    this.#call = call;
    this.revision = revision;
  }

  /** The revision that a request means. */
  *revisionFor(wanted: number): Work<number> {
    if (wanted <= 0) return this.revision;
    if (wanted > this.revision) return yield* failWith(FAILURES.futureRevision);
    const isGone = wanted < this.#call.replica.store.oldestRevision;
    return isGone ? yield* failWith(FAILURES.compacted) : wanted;
  }

  *item(key: Key, revision: number = this.revision): Work<Item | undefined> {
    if (!this.isAtGrant || revision !== this.revision || this.#readAtGrantBytes > PAGE_BYTES) {
      const { entries } = yield* this.page({ start: key, end: keyAfter(key) }, revision, 1);
      return entries[0]?.item;
    }
    const item = this.#call.replica.store.item(key);
    this.#readAtGrantBytes += item?.value.length ?? 0;
    return item;
  }

  page({ end, start }: KeyRange, revision: number, limit: number = PAGE_ITEMS): Work<ItemPage> {
    const query = {
      start,
      end,
      revision,
      limit: Math.min(limit, PAGE_ITEMS),
      maxBytes: PAGE_BYTES,
    };
    return waitFor<ItemPage>((done) =>
      this.#call.replica.store.page(query, (error, page) => {
        if (error !== undefined || page.type === 'ahead') done(FAILURES.unreadable);
        else if (page.type === 'page') done(page);
        else done(revision === this.revision ? OVERTAKEN : FAILURES.compacted);
      }),
    );
  }

  /** Gives `take` the entries of the range page by page, until it returns false. */
  *walk(
    range: KeyRange,
    revision: number,
    take: (entries: readonly PageEntry[]) => boolean,
  ): Work<void> {
    let start: Key | undefined = range.start;
    while (start !== undefined) {
      const page: ItemPage = yield* this.page({ start, end: range.end }, revision);
      start = take(page.entries) ? page.next : undefined;
    }
  }

  /** Counts memory for the answer, or frees some. Returns why there is no room, if there is none. */
  hold(bytes: number): Failure | undefined {
    const { port } = this.#call;
    this.#heldBytes += bytes;
    port.rangeBytes += bytes;
    if (this.#heldBytes > port.limits.rangeBytes) return TOO_LONG;
    return port.rangeBytes > port.limits.rangeBytes ? FAILURES.tooManyRequests : undefined;
  }

  release(): void {
    this.hold(-this.#heldBytes);
  }
}
