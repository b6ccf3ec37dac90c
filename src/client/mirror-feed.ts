/**
 * What a mirror reads from the cluster: a snapshot of its prefix, then whole revisions, and
 * evidence that it is current. Every request is linearizable, so a lagging replica cannot take the
 * mirror back, and one without a quorum cannot serve it.
 *
 * With `Prefer: progress`, a replica reports its newest revision every second.
 */
import { Cutoff, pause } from './cutoff.ts';
import { HistoryGone, NotAllowed, SynodError, Unavailable } from './errors.ts';
import { serverEventsIn } from './event-stream.ts';
import { Item } from './item.ts';
import { objectOf } from './json.ts';
import type { KeySpace } from './key-space.ts';
import { pagesOf, type Range } from './listing.ts';
import type { Keyed } from './names.ts';
import { READABLE, ReadablePart } from './readable-part.ts';
import type { CallOptions, Requests } from './requests.ts';
import type { StreamedResponse } from './responses.ts';
import { get } from './routes/call.ts';
import { KV, rangeQuery } from './routes/kv.ts';
import { type WatchEvent, watchEventOf } from './watch.ts';

/** The store was at `revision` at the time `atMs`, from `performance.now()`. */
interface Sighting {
  readonly revision: number;
  readonly atMs: number;
}

export interface Snapshot extends Sighting {
  readonly items: readonly Item[];
  /** Whether the token may read all of the prefix. */
  readonly isWhole: boolean;
}

export type Step =
  /** All changes of one revision; none if it did not touch the prefix. */
  | { readonly type: 'revision'; readonly revision: number; readonly events: readonly WatchEvent[] }
  /** The steps so far include everything that the store had at this time. */
  | { readonly type: 'current'; readonly atMs: number };

const SILENCE_MS = 3_000;
const AGAIN_MS = 50;
/** How much faster than the replica's this clock may run. */
const CLOCK_RATE = 1.01;
const PAGE_ITEMS = 1_000;
const FAST_PAGE_MS = 1_500;
const LATEST = { consistency: 'linearizable' } as const;

export class MirrorFeed {
  readonly #requests: Requests;
  readonly #space: KeySpace;
  readonly #range: Range;
  readonly #readable: ReadablePart;
  readonly #allowsPart: boolean;
  #revision = 0;
  #clusterId: unknown;
  /** The oldest sighting that the stream has not reached yet. */
  #goal: Sighting | undefined;
  #needsSnapshot = true;
  #hasLoaded = false;
  #pageItems = PAGE_ITEMS;

  constructor(requests: Requests, space: KeySpace, prefix: string, allowsPart: boolean) {
    this.#allowsPart = allowsPart;
    this.#requests = requests;
    this.#space = space;
    this.#range = space.range({ prefix });
    this.#readable = new ReadablePart(requests);
  }

  get needsSnapshot(): boolean {
    return this.#needsSnapshot;
  }

  /** Starts over when a read is interrupted, for up to `timeoutMs` after the first time. */
  async snapshot(call: CallOptions): Promise<Snapshot> {
    let untilMs: number | undefined;
    for (;;) {
      const snapshot = await this.#readAll(call).catch(unlessInterrupted);
      if (snapshot !== undefined) return snapshot;
      untilMs ??= performance.now() + (call.timeoutMs ?? this.#requests.timeoutMs);
      if (performance.now() >= untilMs) throw neverWhole();
      await pause(AGAIN_MS, call.signal);
    }
  }

  /** Those of `keys` that the token may not read. After a failure, a new snapshot is needed. */
  async unreadable(keys: readonly Keyed[], call: CallOptions): Promise<readonly Keyed[]> {
    this.#needsSnapshot = true;
    const isReadable = await this.#readable.membership(call);
    this.#needsSnapshot = false;
    return keys.filter(({ keyBytes }) => !isReadable(this.#space.key(keyBytes)));
  }

  /** Returns `undefined` if the pages may have been read with different rights. */
  async #readAll(call: CallOptions): Promise<Snapshot | undefined> {
    const items: Item[] = [];
    let atMs: number | undefined;
    const read = (cursor: string | undefined) =>
      this.#sized(async (limit) => {
        const list = KV.range(this.#range, { cursor, limit, ...LATEST, ...call });
        const response = await this.#requests.ask(list);
        return { readable: response.header(READABLE), ...list.parse(response) };
      });
    for await (const page of pagesOf(read)) {
      const definesPart = atMs === undefined;
      atMs ??= performance.now();
      if (this.#readable.hasChanged(page.readable) && !definesPart) return undefined;
      if (!this.#readable.isAll && !this.#allowsPart) throw partlyReadable();
      this.#revision = page.revision;
      for (const json of page.items) items.push(new Item(this.#space.relative(json)));
    }
    this.#needsSnapshot = false;
    this.#hasLoaded = true;
    return { atMs: atMs ?? 0, items, isWhole: this.#readable.isAll, revision: this.#revision };
  }

  /** A whole page may never arrive in time over a slow link, so a failed reread starts small. */
  async #sized<Page>(read: (limit: number) => Promise<Page>): Promise<Page> {
    const fromMs = performance.now();
    try {
      const page = await read(this.#pageItems);
      if (performance.now() - fromMs < FAST_PAGE_MS)
        this.#pageItems = Math.min(2 * this.#pageItems, PAGE_ITEMS);
      return page;
    } catch (error) {
      if (!(error instanceof Unavailable) || !this.#hasLoaded || this.#pageItems === 1) throw error;
      this.#pageItems = 1;
      return this.#sized(read);
    }
  }

  /** Follows one stream to its end. A revision that it leaves incomplete is dropped. */
  async *steps(signal: AbortSignal): AsyncGenerator<Step, void, undefined> {
    const stream = new Cutoff(signal);
    let response: StreamedResponse | undefined;
    try {
      const query = { since: this.#revision, ...LATEST, ...rangeQuery(this.#range) };
      response = await this.#requests.open({
        ...get('/v1/watch', { signal: stream.signal }, query),
        followsToken: true,
        headers: { accept: 'text/event-stream', prefer: 'progress' },
      });
      yield* this.#stepsIn(response);
    } catch (error) {
      if (signal.aborted) return;
      // The history is gone, the store was restored, or the token's rights have changed.
      if (!(error instanceof SynodError && error.retryable)) this.#needsSnapshot = true;
      throw error;
    } finally {
      if (response !== undefined && !signal.aborted) this.#requests.leave(response.endpoint);
      stream.end();
    }
  }

  async *#stepsIn(response: StreamedResponse): AsyncGenerator<Step, void> {
    const opened = Number(response.header('synod-revision'));
    this.#goal = { revision: opened, atMs: performance.now() };
    const sentAtMs = senderClock();
    this.#needsSnapshot = this.#readable.hasChanged(response.header(READABLE));
    if (this.#needsSnapshot) return;
    let events: WatchEvent[] = [];
    for await (const sent of serverEventsIn(response, SILENCE_MS)) {
      const { clusterId, elapsedMs, latest } = objectOf(
        sent.event === 'bookmark' ? JSON.parse(sent.data) : {},
      );
      if (clusterId !== undefined) this.#noteCluster(clusterId);
      if (this.#needsSnapshot) return;
      const atMs = sentAtMs(elapsedMs);
      if (typeof latest === 'number') this.#goal ??= { revision: latest, atMs };
      const event = watchEventOf(sent, this.#space);
      if (event !== undefined && event.revision - 1 > this.#revision) {
        // The revision before may have ended without an id.
        yield* this.#advance(event.revision - 1, events);
        events = [];
      }
      if (event !== undefined) events.push(event);
      if (sent.id !== undefined && Number(sent.id) > this.#revision) {
        yield* this.#advance(Number(sent.id), events);
        events = [];
      }
      if (this.#goal === undefined || this.#goal.revision > this.#revision) continue;
      yield { type: 'current', atMs: this.#goal.atMs };
      this.#goal = undefined;
    }
  }

  *#advance(upTo: number, events: readonly WatchEvent[]): Generator<Step, void> {
    const revision = events[0]?.revision ?? upTo;
    this.#revision = upTo;
    yield { type: 'revision', revision, events };
    if (revision < upTo) yield { type: 'revision', revision: upTo, events: [] };
  }

  /** A new cluster at the same addresses uses the same revisions for other changes. */
  #noteCluster(clusterId: unknown): void {
    this.#needsSnapshot = this.#clusterId !== undefined && this.#clusterId !== clusterId;
    this.#clusterId = clusterId;
  }
}

/** A cursor does not survive a compaction, a restore or a change of the page size. */
function unlessInterrupted(error: unknown): undefined {
  if (error instanceof HistoryGone) return undefined;
  if (error instanceof SynodError && error.code === 'invalid_cursor') return undefined;
  throw error;
}

function partlyReadable(): NotAllowed {
  const detail =
    'the token may read only a part of the prefix: give it "read" on all of it, mirror a narrower ' +
    'prefix, or pass `allowPartial: true`';
  return new NotAllowed({ code: 'forbidden', detail, outcome: 'not_applied', retryable: false });
}

function neverWhole(): Unavailable {
  const detail =
    'each read of the prefix was interrupted by a compaction or a change of rights: keep more ' +
    'history, or pass a longer `timeoutMs`';
  return new Unavailable({
    code: 'mirror_behind',
    detail,
    outcome: 'not_applied',
    retryable: true,
  });
}

/**
 * Tells when a bookmark was sent, by this process's clock, from the age of its stream at the replica.
 * It may have waited in buffers for much longer than a mirror counts as current.
 */
function senderClock(): (elapsedMs: unknown) => number {
  let last = { atMs: performance.now(), elapsedMs: 0 };
  return (elapsedMs) => {
    if (typeof elapsedMs !== 'number') return performance.now();
    const atMs = Math.min(performance.now(), last.atMs + (elapsedMs - last.elapsedMs) * CLOCK_RATE);
    last = { atMs, elapsedMs };
    return atMs;
  };
}
