/**
 * Sends the changes of a watch to its client. A slow client gets later changes from the history. A
 * client that reads nothing is disconnected, and can continue after the last `id` that it received.
 * If the history is no longer kept by then, the stream ends with `reset`.
 *
 * Only the last event of a revision has an `id`. A client that is disconnected in the middle of a
 * revision therefore gets the whole revision again.
 */
import { mapInSteps } from '../../api/admission/turns.ts';
import type { Resumable } from '../../api/resume-points.ts';
import { memoryOfChanges } from '../../api/admission/memory-estimates.ts';
import { mayReadKey } from '../../kv/access/rules.ts';
import type { WatchOptions } from '../../host/watches/watch-index.ts';
import type { Watch } from '../../host/watches/watches.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import { prefersProgress } from '../request/prefer-header.ts';
import { readWhenReady } from '../request/waiting.ts';
import { EventStream, type StreamSource } from '../response/event-stream.ts';
import { eventText, type StreamFormat } from '../response/event-format.ts';
import type { Change } from './watch-events.ts';

interface WatchStreamOptions {
  readonly format: StreamFormat;
  readonly headers: readonly string[];
}

export function streamWatch(
  exchange: HttpExchange,
  options: WatchOptions,
  { headers, format }: WatchStreamOptions,
): void {
  const among = exchange.context.watches;
  const changes = new WatchedChanges(exchange, options);
  new EventStream(exchange, changes, { format, headers, among }).start();
}

/**
 * Starts a watch stream before the replica knows whether it has the starting revision, because a
 * browser never reconnects after a status other than 200. Changes follow once a read succeeds with
 * one of the consistency options in `reads`, which are retried in turn.
 */
export function streamWatchOnceReady(
  exchange: HttpExchange,
  options: WatchOptions,
  reads: readonly [ReadOptions, ...ReadOptions[]],
  { headers, format }: WatchStreamOptions,
): void {
  const among = exchange.context.watches;
  const changes = new ChangesOnceReady(exchange, options, reads);
  new EventStream(exchange, changes, { format, headers, among }).start();
}

class ChangesOnceReady implements StreamSource {
  readonly #exchange: HttpExchange;
  readonly #options: WatchOptions;
  readonly #reads: readonly [ReadOptions, ...ReadOptions[]];
  #changes: WatchedChanges | undefined;
  #stopAsking: (() => void) | undefined;

  constructor(
    exchange: HttpExchange,
    options: WatchOptions,
    reads: readonly [ReadOptions, ...ReadOptions[]],
  ) {
    this.#exchange = exchange;
    this.#options = options;
    this.#reads = reads;
  }

  pull(stream: EventStream): void {
    if (this.#changes !== undefined) return this.#changes.pull(stream);
    const { replica } = this.#exchange.context;
    this.#stopAsking = readWhenReady(replica, this.#reads, (grant) => {
      if (grant === undefined) stream.end();
      else if (this.#options.after > grant.revision) {
        // The start revision is ahead of the store: it is from another cluster or predates a
        // restore.
        stream.finish(resetText(stream.format, grant.revision, grant.store.oldestRevision));
      } else {
        this.#changes = new WatchedChanges(this.#exchange, this.#options);
        this.#changes.pull(stream);
      }
    });
  }

  begin(format: StreamFormat): string {
    return resumePointText(format, this.#options.after);
  }

  beat(format: StreamFormat): string {
    if (this.#changes !== undefined) return this.#changes.beat(format);
    return format === 'events' ? '' : bookmarkText(format, this.#options.after);
  }

  close(): void {
    this.#stopAsking?.();
    this.#changes?.close();
  }
}

function resetText(format: StreamFormat, revision: number, oldestRevision: number): string {
  return eventText(format, 'reset', JSON.stringify({ event: 'reset', revision, oldestRevision }));
}

interface Progress {
  readonly latest: number;
  readonly elapsedMs?: number;
  readonly clusterId?: string | undefined;
}

function bookmarkText(format: StreamFormat, revision: number, progress?: Progress): string {
  const json = JSON.stringify({ event: 'bookmark', revision, ...progress });
  return eventText(format, 'bookmark', json, revision);
}

/**
 * Tells a browser where to continue if the connection ends before the first event. An `id` alone
 * does not trigger an event.
 */
function resumePointText(format: StreamFormat, revision: number): string {
  return format === 'events' ? `id: ${revision}\n\n` : '';
}

/** Maximum changes and bytes to serialize at a time, so as not to block the event loop. */
const PIECE_CHANGES = 1_000;
const PIECE_BYTES = 256 * 1024;

function endOfPiece(changes: readonly Change[], from: number): number {
  let bytes = 0;
  let at = from;
  for (; at < changes.length && at < from + PIECE_CHANGES && bytes < PIECE_BYTES; at += 1) {
    const { before, item } = changes[at] ?? {};
    bytes += (item?.value.length ?? 0) + (before?.value.length ?? 0);
  }
  return at;
}

class WatchedChanges implements StreamSource, Resumable {
  readonly #beganAtMs = performance.now();
  readonly #exchange: HttpExchange;
  readonly #options: WatchOptions;
  #watch: Watch;
  #stream: EventStream | undefined;
  /** The revision up to which the client has received everything. */
  #sentUpTo: number;
  /** The changes being sent. They go out in chunks, as one revision can change 100,000 keys. */
  #sending: { readonly changes: readonly Change[]; sent: number } | undefined;
  /** Whether the most recent batch of changes stopped partway through a revision. */
  #isPartial = false;
  /** The revision of the last event that was sent. */
  #lastRevision = 0;

  constructor(exchange: HttpExchange, options: WatchOptions) {
    this.#exchange = exchange;
    this.#watch = exchange.context.replica.watch(options);
    this.#options = options;
    this.#sentUpTo = options.after;
    exchange.context.resumePoints.add(this);
  }

  get resumePoint(): number {
    return this.#sentUpTo;
  }

  get isMidRevision(): boolean {
    return this.#sentUpTo < this.#lastRevision;
  }

  /**
   * Sends a bookmark (progress event) now, because the revision that the client would resume from
   * may be compacted before the next heartbeat.
   */
  renewResumePoint(): void {
    if (this.#sending === undefined && this.#watch.upTo > this.#sentUpTo) this.#stream?.beat();
  }

  pull(stream: EventStream): void {
    this.#stream = stream;
    if (this.#sending !== undefined) {
      this.#exchange.context.capacity.turns.later(() => this.#sendNext(stream));
      return;
    }
    this.#watch.pull((error, result) => {
      if (stream.isOver) return;
      if (error !== undefined) {
        this.#exchange.context.logger?.error({ err: error }, 'reading watch events failed');
        stream.cut();
      } else if (result.type === 'compacted') {
        const { revision } = this.#exchange.context.replica;
        stream.finish(resetText(stream.format, revision, result.oldestRevision));
      } else {
        this.#take(result.changes, result.isPartial === true, stream);
      }
    });
  }

  /** Starts sending a batch of changes. Only the first watch to send it reserves memory for it. */
  #take(changes: readonly Change[], isPartial: boolean, stream: EventStream): void {
    const { caller, context, response } = this.#exchange;
    const bytes = memoryOfChanges(changes);
    // Later chunks of a revision reuse the memory reserved for its first chunk.
    if (!this.#isPartial && bytes > PIECE_BYTES && !context.watchEventTexts.has(changes)) {
      const share = context.unsent.shareOf(response);
      const missingBytes = bytes - share.keptBytes;
      if (missingBytes > 0 && !share.take(missingBytes))
        return this.#readAgain(missingBytes, (changes[0]?.revision ?? 0) - 1, stream);
    }
    this.#isPartial = isPartial;
    this.#sending = { changes, sent: 0 };
    const { rules } = caller;
    if (rules === undefined) return this.#sendNext(stream);
    const steps = mapInSteps(changes, (one) => (mayReadKey(rules, one.key) ? one : undefined));
    context.capacity.turns.run(steps, (readable) => {
      // Keep the original array if nothing was filtered out, so that its cached JSON is shared.
      if (readable.length < changes.length) this.#sending = { changes: readable, sent: 0 };
      if (readable.length > 0) return this.#sendNext(stream);
      // The caller may read none of these changes. The next bookmark event reports the progress.
      this.#sending = undefined;
      this.#release();
      if (!stream.isOver) this.pull(stream);
    });
  }

  /** Discards a batch of changes, and reads it again once the memory budget has room for it. */
  #readAgain(bytes: number, after: number, stream: EventStream): void {
    const { context, response } = this.#exchange;
    this.#watch.close();
    this.#watch = context.replica.watch({ ...this.#options, after });
    context.unsent.shareOf(response).takeLater(bytes, undefined, () => {
      if (!stream.isOver) this.pull(stream);
    });
  }

  #release(): void {
    if (this.#isPartial) return;
    this.#exchange.context.unsent.shareOf(this.#exchange.response).release();
  }

  #sendNext(stream: EventStream): void {
    const sending = this.#sending;
    if (sending === undefined || stream.isOver) return;
    const { changes, sent: from } = sending;
    const to = endOfPiece(changes, from);
    sending.sent = to;
    this.#lastRevision = changes[to - 1]?.revision ?? this.#lastRevision;
    if (to === changes.length) {
      this.#sending = undefined;
      this.#sentUpTo = this.#watch.upTo;
    }
    const [withPrev, isPartial] = [this.#options.withBefore, this.#isPartial];
    const shape = { format: stream.format, withPrev, from, to, isPartial };
    stream.send(this.#exchange.context.watchEventTexts.bytes(changes, shape));
    if (to === changes.length) this.#release();
  }

  begin(format: StreamFormat): string {
    if (!prefersProgress(this.#exchange)) return resumePointText(format, this.#sentUpTo);
    const { replica } = this.#exchange.context;
    const { clusterId } = replica.status();
    return bookmarkText(format, this.#sentUpTo, { latest: replica.revision, clusterId });
  }

  /**
   * Returns the bookmark (progress event) to send as a heartbeat. For server-sent events, it is
   * omitted unless the revision has advanced, or the client prefers `progress`.
   */
  beat(format: StreamFormat): string {
    // While a revision is only partly sent, a bookmark must not include it.
    const upTo = this.#sending === undefined ? this.#watch.upTo : this.#sentUpTo;
    const hasAdvanced = upTo > this.#sentUpTo;
    this.#sentUpTo = upTo;
    if (prefersProgress(this.#exchange)) {
      const latest = this.#exchange.context.replica.revision;
      const elapsedMs = Math.round(performance.now() - this.#beganAtMs);
      return bookmarkText(format, upTo, { latest, elapsedMs });
    }
    if (!hasAdvanced && format === 'events') return '';
    return bookmarkText(format, upTo);
  }

  close(): void {
    this.#exchange.context.resumePoints.delete(this);
    this.#watch.close();
  }
}
