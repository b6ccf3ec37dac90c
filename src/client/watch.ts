/**
 * A watch that continues at another replica when its stream ends, behind the last event that it gave
 * out. Every change arrives once, in order, and none is missing.
 *
 * Only the last event of a revision has an id to continue from. If a stream breaks before it, the next
 * one sends the whole revision again, and the events that were given out already are left out.
 */
import { KEY, type Kinds, NUMBER } from './arguments.ts';
import { pause } from './cutoff.ts';
import { HistoryGone, SynodError, Unavailable } from './errors.ts';
import { type ServerEvent, serverEventsIn } from './event-stream.ts';
import { Item, itemOrUndefined } from './item.ts';
import { type JsonObject, numberIn, objectOf } from './json.ts';
import { type Key, Keyed, keyField } from './names.ts';
import { CALL, FLAG, RANGE } from './options.ts';
import type { CallOptions, Request, Requests } from './requests.ts';
import type { StreamedResponse } from './responses.ts';
import { get } from './routes/call.ts';
import { rangeQuery } from './routes/kv.ts';

export interface WatchOptions extends CallOptions {
  /** Watches all keys that begin with this; every key, if it is empty. */
  readonly prefix?: string | undefined;
  /** Watches the keys from this one on. Can be combined with `prefix` and `end`. */
  readonly start?: string | undefined;
  /** Watches the keys before this one. */
  readonly end?: string | undefined;
  /** Watches a single key. */
  readonly key?: Key | undefined;
  /** Begins with the changes after this revision, instead of those from now on. */
  readonly since?: number | undefined;
  /** Adds to each event what was there before. */
  readonly prev?: boolean | undefined;
  /** How long the watch may be without a replica that serves it; for ever unless given. */
  readonly timeoutMs?: number | undefined;
}

export class WatchEvent extends Keyed {
  /** `expire`: the time of the key, or of its lease, was over. */
  readonly type: 'put' | 'delete' | 'expire';
  readonly revision: number;
  /** What the key is now; `undefined` if it was deleted. */
  readonly item: Item | undefined;
  /** What it was before, if `prev` was asked for. */
  readonly prev: Item | undefined;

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
  prev: FLAG,
  ...CALL,
};

const AGAIN_MS = 100;

export class Watch implements AsyncIterable<WatchEvent> {
  readonly #requests: Requests;
  readonly #options: WatchOptions;
  /** The keys of the events that were given out of the latest revision. */
  readonly #given = new Set<string>();
  #givenRevision = 0;
  #revision: number | undefined;
  #hasBegun = false;

  constructor(requests: Requests, options: WatchOptions) {
    const { end, key, prefix, since, start } = options;
    if ((key === undefined) === ((prefix ?? start ?? end) === undefined)) {
      throw new TypeError(
        'a watch needs either `prefix` or `key`, or a range with `start` or `end`',
      );
    }
    this.#requests = requests;
    this.#options = options;
    this.#revision = since;
  }

  /**
   * Everything up to this revision was given out. Give it as `since` to continue later. `undefined`
   * until the watch has begun.
   */
  get revision(): number | undefined {
    return this.#revision;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    while (!this.#requests.isClosed) {
      const response = await this.#open();
      if (response === undefined) return;
      try {
        for await (const event of serverEventsIn(response)) {
          const found = this.#take(event);
          if (found !== undefined) yield found;
        }
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
      }
      // A replica that shuts down ends each stream at once.
      this.#requests.leave(response.endpoint);
      await pause(AGAIN_MS, this.#options.signal);
    }
  }

  /** `undefined` if the client was closed meanwhile. */
  async #open(): Promise<StreamedResponse | undefined> {
    const { timeoutMs = Number.POSITIVE_INFINITY } = this.#options;
    const request = watchRequest({ ...this.#options, since: this.#revision, timeoutMs });
    try {
      const opened = await this.#requests.open({
        ...request,
        headers: { accept: 'text/event-stream' },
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

  /** `undefined` if there is nothing to give out. */
  #take({ data, event, id }: ServerEvent): WatchEvent | undefined {
    const found =
      event === undefined ? undefined : this.#eventOf(event, objectOf(JSON.parse(data)));
    if (id !== undefined) this.#revision = Number(id);
    return found;
  }

  #eventOf(type: string, json: JsonObject): WatchEvent | undefined {
    if (type === 'reset') throw historyGone(json);
    if (type !== 'put' && type !== 'delete' && type !== 'expire') return undefined;
    const event = new WatchEvent(type, json);
    if (event.revision !== this.#givenRevision) this.#given.clear();
    this.#givenRevision = event.revision;
    const name = JSON.stringify([json['key'], json['key64']]);
    if (this.#given.has(name)) return undefined;
    this.#given.add(name);
    return event;
  }
}

export function watchRequest(options: WatchOptions): Request {
  const { key, prev, since } = options;
  const keys = key === undefined ? rangeQuery(options) : keyField(key);
  return get('/v1/watch', options, { ...keys, prev, since });
}

function historyGone(problem: JsonObject): HistoryGone {
  const detail =
    'the history that this watch needs is no longer kept, or the store was restored: read the ' +
    'present, and watch from its revision on';
  const outcome = 'not_applied';
  return new HistoryGone({ code: 'compacted', detail, outcome, retryable: false, problem });
}
