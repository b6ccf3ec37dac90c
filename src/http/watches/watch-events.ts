/**
 * Serializes watch events. The result is cached, and shared by all watches that send the same
 * changes.
 */
import type { WatchResult } from '../../host/watches/watches.ts';
import { jsonKeyField } from '../request/key-encoding.ts';
import type { TtlOf } from '../leases/time-left.ts';
import { eventText, type StreamFormat } from '../response/event-format.ts';
import { jsonItem } from '../keys/item-json.ts';

export type Change = Extract<WatchResult, { type: 'changes' }>['changes'][number];

interface TextOptions {
  readonly format: StreamFormat;
  readonly withPrev: boolean;
  /** The index range of the changes to serialize: `from` is inclusive, `to` is exclusive. */
  readonly from: number;
  readonly to: number;
  /** Whether more changes of this batch's last revision follow in a later batch. */
  readonly isPartial?: boolean;
}

function eventOf({ isExpired, item }: Change): 'put' | 'delete' | 'expire' {
  if (item !== undefined) return 'put';
  return isExpired ? 'expire' : 'delete';
}

/**
 * The JSON of at most this many changes is cached. V8 sweeps a `WeakMap` while the process stands
 * still, and a delete of a million keys would make that pause long enough for an election.
 */
export const SHARED_CHANGES = 4096;

function emptyCache(): { readonly texts: WeakMap<Change, string>; added: number } {
  return { texts: new WeakMap(), added: 0 };
}

export class WatchEventTexts {
  readonly #ttl: TtlOf;
  readonly #json = { plain: emptyCache(), withPrev: emptyCache() };
  readonly #bytes = new WeakMap<readonly Change[], Map<string, Buffer>>();

  constructor(ttl: TtlOf) {
    this.#ttl = ttl;
  }

  /** Whether this batch of changes is in the cache, because a watch has started sending it. */
  has(changes: readonly Change[]): boolean {
    return this.#bytes.has(changes);
  }

  /** Serializes a batch of changes as watch events. Only a revision's last event gets an id. */
  bytes(changes: readonly Change[], options: TextOptions): Buffer {
    const texts = this.#bytes.get(changes) ?? new Map<string, Buffer>();
    this.#bytes.set(changes, texts);
    const { format, from, to, withPrev } = options;
    const shape = `${format} ${withPrev} ${from}`;
    const known = texts.get(shape);
    if (known !== undefined) return known;
    const events = changes.slice(from, to).map((change, at) => {
      const isLast =
        options.isPartial !== true && changes[from + at + 1]?.revision !== change.revision;
      const json = this.#jsonOf(change, withPrev);
      return eventText(format, eventOf(change), json, isLast ? change.revision : undefined);
    });
    const bytes = Buffer.from(events.join(''));
    texts.set(shape, bytes);
    return bytes;
  }

  #jsonOf(change: Change, withPrev: boolean): string {
    const form = withPrev ? 'withPrev' : 'plain';
    const known = this.#json[form].texts.get(change);
    if (known !== undefined) return known;
    if (this.#json[form].added === SHARED_CHANGES) this.#json[form] = emptyCache();
    const text = jsonOf(change, withPrev, this.#ttl);
    this.#json[form].texts.set(change, text);
    this.#json[form].added += 1;
    return text;
  }
}

function jsonOf(change: Change, withPrev: boolean, ttl: TtlOf): string {
  const { before, item, key, revision } = change;
  const event = eventOf(change);
  const prev = withPrev
    ? `,"prev":${before === undefined ? 'null' : jsonItem(key, before, ttl)}`
    : '';
  if (item === undefined) {
    return `{"event":"${event}","revision":${revision},${jsonKeyField(key)}${prev}}`;
  }
  return `{"event":"${event}",${jsonItem(key, item, ttl).slice(1, -1)}${prev}}`;
}
