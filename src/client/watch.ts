/**
 * A watch that resumes at another replica when its stream ends, after the last event it delivered.
 * Every change arrives exactly once, in order.
 *
 * Only the last event of a revision has an id to resume from. If a stream breaks before that event,
 * the next stream resends the whole revision, and events already delivered are skipped. An event
 * without an id is held back until the next one shows whether it was the last: the id may come with
 * a skipped event, or in a bookmark.
 */
import { KEY, type Kinds, NUMBER } from './arguments.ts';
import { toBase64 } from './bytes.ts';
import { pause } from './cutoff.ts';
import { HistoryGone, SynodError, Unavailable } from './errors.ts';
import { type ServerEvent, serverEventsIn } from './event-stream.ts';
import { Item, itemOrUndefined } from './item.ts';
import { type JsonObject, numberIn } from './json.ts';
import type { KeySpace } from './key-space.ts';
import { type Page, pagesOf } from './listing.ts';
import { type Key, Keyed, keyField } from './names.ts';
import { CALL, FLAG, RANGE } from './options.ts';
import { ALL, READABLE } from './readable-part.ts';
import type { CallOptions, Request, Requests } from './requests.ts';
import type { StreamedResponse } from './responses.ts';
import { get } from './routes/call.ts';
import { KV, rangeQuery } from './routes/kv.ts';

export interface WatchOptions extends CallOptions {
  /** Watches all keys with this prefix. An empty prefix matches every key. */
  readonly prefix?: string | undefined;
  /** The inclusive start of the key range to watch. Can be combined with `prefix` and `end`. */
  readonly start?: string | undefined;
  /** The exclusive end of the key range to watch. */
  readonly end?: string | undefined;
  /** Watches a single key. */
  readonly key?: Key | undefined;
  /** Reports the changes after this revision. By default the watch starts at the current one. */
  readonly since?: number | undefined;
  /**
   * First emits a `put` event for each existing key. If the watch later falls behind compaction, it
   * rereads the keys and reports the differences, instead of throwing `HistoryGone`. It also does so
   * when the token may read more or fewer of them.
   */
  readonly initial?: boolean | undefined;
  /** Adds the key's previous item to each event. */
  readonly prev?: boolean | undefined;
  /** How long the watch keeps trying to connect to a replica. Unlimited by default. */
  readonly timeoutMs?: number | undefined;
}

export class WatchEvent extends Keyed {
  /** The kind of change. `expire` means that the key's TTL or its lease ran out. */
  readonly type: 'put' | 'delete' | 'expire';
  readonly revision: number;
  /** The key's new item; `undefined` if it was deleted. */
  readonly item: Item | undefined;
  /** The key's previous item, if `prev` was requested. */
  readonly prev: Item | undefined;
  /**
   * Whether this event completes its revision, or the keys that `initial` has read. Only then do
   * the events so far add up to a state that the store had.
   */
  isLast = false;

  constructor(type: 'put' | 'delete' | 'expire', json: JsonObject) {
    super(json);
    this.type = type;
    this.revision = numberIn(json, 'revision');
    this.item = type === 'put' ? new Item(json) : undefined;
    this.prev = itemOrUndefined(json['prev'] ?? null);
  }
}

export const WATCH: Kinds<WatchOptions> = {
  key: KEY,
  ...RANGE,
  since: NUMBER,
  initial: FLAG,
  prev: FLAG,
  ...CALL,
};

const AGAIN_MS = 100;

export class Watch implements AsyncIterable<WatchEvent> {
  readonly #requests: Requests;
  readonly #options: WatchOptions;
  readonly #space: KeySpace;
  /** With `initial`: the revision of each existing key, as last reported or held back. */
  readonly #known: Map<string, number> | undefined;
  /** The keys already delivered for the latest revision, to skip duplicates after a reconnect. */
  readonly #given = new Set<string>();
  #givenRevision = 0;
  /** With `initial`: the part of the range that the token could read when it was listed. */
  #readable: string | null = null;
  /** The newest event, while it is unknown whether it is the last of its revision. */
  #held: WatchEvent | undefined;
  #revision: number | undefined;
  #hasBegun = false;
  #onReady: (failure?: Promise<never>) => void = () => undefined;
  readonly #ready = new Promise<void>((resolve) => {
    this.#onReady = resolve;
  });
  #isIterated = false;
  /** The start revision, pinned if `ready` is accessed before iteration begins. */
  #pinned: Promise<number | undefined> | undefined;

  /** Creates a watch. `known` is an item that the caller already has, so `initial` can skip it. */
  constructor(requests: Requests, options: WatchOptions, space: KeySpace, known?: Item) {
    const { end, key, prefix, since, start } = options;
    if ((key === undefined) === ((prefix ?? start ?? end) === undefined)) {
      throw new TypeError(
        'a watch needs either `prefix` or `key`, or a range with `start` or `end`',
      );
    }
    if (String(options.initial) === 'true') {
      if (since !== undefined) throw new TypeError('watch: give either `initial` or `since`');
      this.#known = new Map(known && [[toBase64(known.keyBytes), known.revision]]);
    }
    this.#requests = requests;
    this.#options = space.part(options);
    this.#space = space;
    this.#revision = since;
  }

  /**
   * The revision up to which all changes have been delivered. Pass it as `since` to resume later.
   * `undefined` until the watch has started.
   */
  get revision(): number | undefined {
    return this.#revision;
  }

  /**
   * Resolves once the watch is established, so no later change can be missed. With `initial`, a
   * running iterator has received the existing keys by then. Rejects if the watch closes first.
   *
   * @example
   * const watch = store.watch({ key: 'greeting' });
   * await watch.ready;
   * await store.put('greeting', 'hello');
   * for await (const { item } of watch) {
   *   console.log(item?.text); // hello
   *   break;
   * }
   */
  get ready(): Promise<void> {
    if (!this.#isIterated && this.#pinned === undefined) {
      this.#pinned = this.#pin();
      this.#pinned.catch((error: unknown) => this.#fail(error));
    }
    return this.#ready;
  }

  /** Opens a stream just to fix the start revision, and closes it: the caller may never iterate. */
  async #pin(): Promise<number | undefined> {
    for await (const { id } of this.#serverEvents()) {
      const revision = this.#revision ?? (id === undefined ? undefined : Number(id));
      if (revision === undefined) continue;
      if (this.#known === undefined) this.#revision = revision;
      if (!this.#isIterated) this.#onReady();
      return revision;
    }
    this.#fail(new Error('the client was closed'));
    return undefined;
  }

  /** Rejects `ready`, marking the rejection as handled since the iterator throws the same error. */
  #fail(reason: unknown): void {
    const failed = Promise.reject(reason);
    for (const promise of [failed, this.#ready]) promise.catch(() => undefined);
    this.#onReady(failed);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    let failure: unknown = new Error('the watch ended before it was ready');
    const pinned = this.#isIterated ? undefined : this.#pinned;
    this.#isIterated = true;
    try {
      const at = pinned && (await pinned);
      yield* this.#known === undefined ? this.#changes() : this.#state(this.#known, at);
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      this.#fail(failure);
    }
  }

  async *#state(
    known: Map<string, number>,
    pinned: number | undefined,
  ): AsyncGenerator<WatchEvent, void, undefined> {
    for (let at = pinned; ; at = undefined) {
      try {
        if (this.#revision === undefined) {
          this.#revision = yield* this.#differences(known, at);
          yield* this.#release(true);
        }
        yield* this.#changes();
        return;
      } catch (error) {
        if (error instanceof SynodError && this.#requests.isClosed) return;
        if (!(error instanceof HistoryGone)) throw error;
        this.#revision = undefined;
      }
      await pause(AGAIN_MS, this.#options.signal);
    }
  }

  /** Rereads the watched keys and yields how they differ from `known`. Returns the revision. */
  async *#differences(
    known: Map<string, number>,
    at: number | undefined,
  ): AsyncGenerator<WatchEvent, number, undefined> {
    if (at === 0) return 0;
    const gone = new Set(known.keys());
    let revision = 0;
    for await (const page of pagesOf((cursor) => this.#read(cursor, at))) {
      revision = at ?? page.revision;
      for (const json of page.items) {
        const event = new WatchEvent('put', this.#space.relative(json));
        const name = toBase64(event.keyBytes);
        gone.delete(name);
        if (known.get(name) === event.revision) continue;
        yield* this.#hold(event, false);
      }
    }
    for (const key64 of gone) {
      yield* this.#hold(new WatchEvent('delete', { key64, revision }), false);
    }
    this.#given.clear();
    return revision;
  }

  async #read(cursor: string | undefined, revision: number | undefined): Promise<Page<unknown>> {
    const { end, key, prefix, signal, start, timeoutMs = Number.POSITIVE_INFINITY } = this.#options;
    const call = { revision, signal, timeoutMs };
    if (key === undefined) {
      const list = KV.range({ prefix, start, end }, { ...call, cursor });
      const response = await this.#requests.ask(list);
      if (cursor === undefined) this.#readable = response.header(READABLE);
      this.#expectSamePart(response.header(READABLE));
      return list.parse(response);
    }
    try {
      const response = await this.#requests.ask(KV.get(key, call));
      return { revision: response.revision, items: [response.json()], next: null };
    } catch (error) {
      const isAbsent = error instanceof SynodError && error.code === 'key_not_found';
      if (!isAbsent || error.revision === undefined) throw error;
      return { revision: error.revision, items: [], next: null };
    }
  }

  /** Changes under other rights do not continue the listed state, just as if history were lost. */
  #expectSamePart(readable: string | null): void {
    if (readable !== null && readable !== (this.#readable ?? readable)) throw historyGone({});
  }

  async *#changes(): AsyncGenerator<WatchEvent, void, undefined> {
    for await (const sent of this.#serverEvents()) {
      const event = watchEventOf(sent, this.#space);
      if (event !== undefined && this.#isNew(event)) {
        yield* this.#hold(event, event.revision !== this.#held?.revision);
      }
      if (sent.id !== undefined) this.#revision = Number(sent.id);
      // Signal readiness only once the revision is known, or a reconnect could skip changes.
      if (this.#revision === undefined) continue;
      this.#onReady();
      if (this.#revision >= this.#givenRevision) yield* this.#release(true);
    }
  }

  /** Holds `event` back, and returns the event that was held before it, if any. */
  #hold(event: WatchEvent, beginsRevision: boolean): readonly WatchEvent[] {
    const before = this.#release(beginsRevision);
    this.#held = event;
    if (event.item === undefined) this.#known?.delete(toBase64(event.keyBytes));
    else this.#known?.set(toBase64(event.keyBytes), event.revision);
    return before;
  }

  #release(isLast: boolean): readonly WatchEvent[] {
    const event = this.#held;
    if (event === undefined) return [];
    this.#held = undefined;
    event.isLast = isLast;
    return [event];
  }

  /** Yields server events across reconnects. Each stream begins with the id to resume from. */
  async *#serverEvents(): AsyncGenerator<ServerEvent, void, undefined> {
    while (!this.#requests.isClosed) {
      const response = await this.#open();
      if (response === undefined) return;
      try {
        const readable = response.header(READABLE);
        for await (const sent of serverEventsIn(response)) {
          // Throwing from inside the loop closes the stream.
          this.#expectSamePart(readable);
          yield sent;
        }
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
      }
      // Fail over and pause, because a replica that is shutting down closes streams immediately.
      this.#requests.leave(response.endpoint);
      await pause(AGAIN_MS, this.#options.signal);
    }
  }

  /** Opens a watch stream. Returns `undefined` if the client was closed meanwhile. */
  async #open(): Promise<StreamedResponse | undefined> {
    const { timeoutMs = Number.POSITIVE_INFINITY } = this.#options;
    const request = watchRequest({ ...this.#options, since: this.#revision, timeoutMs });
    // With `progress`, a replica also ends the stream when the token may read more.
    const prefer = (this.#readable ?? ALL) === ALL ? undefined : 'progress';
    try {
      const opened = await this.#requests.open({
        ...request,
        isResumable: true,
        followsToken: true,
        headers: { accept: 'text/event-stream', prefer },
      });
      this.#hasBegun = true;
      return opened;
    } catch (error) {
      if (this.#requests.isClosed) return undefined;
      // The store was restored from a backup that is older than what this watch has seen.
      const isRestored = error instanceof SynodError && error.code === 'future_revision';
      throw this.#hasBegun && isRestored ? new HistoryGone(error) : error;
    }
  }

  #isNew(event: WatchEvent): boolean {
    if (event.revision !== this.#givenRevision) this.#given.clear();
    this.#givenRevision = event.revision;
    const id = idOf(event);
    if (this.#given.has(id)) return false;
    this.#given.add(id);
    return true;
  }
}

/** Returns the change in a server event, if it has one. Throws `HistoryGone` for a `reset`. */
export function watchEventOf(
  { data, event }: ServerEvent,
  space: KeySpace,
): WatchEvent | undefined {
  if (event === 'reset') throw historyGone(JSON.parse(data));
  if (event !== 'put' && event !== 'delete' && event !== 'expire') return undefined;
  return new WatchEvent(event, space.relative(JSON.parse(data)));
}

/** Identifies a key, also a binary one: no text key has half a surrogate pair. */
export function idOf(keyed: Keyed): string {
  return keyed.key.includes('\uFFFD') ? `\uD800${toBase64(keyed.keyBytes)}` : keyed.key;
}

export function watchRequest(options: WatchOptions): Request {
  const { key, prev, since } = options;
  const keys = key === undefined ? rangeQuery(options) : keyField(key);
  return get('/v1/watch', options, { ...keys, prev, since });
}

function historyGone(problem: JsonObject): HistoryGone {
  const detail =
    'the history that this watch needs is no longer kept, or the store was restored: read the ' +
    'current state, and watch from its revision';
  const outcome = 'not_applied';
  return new HistoryGone({ code: 'compacted', detail, outcome, retryable: false, problem });
}
