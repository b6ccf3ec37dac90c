/** An item: a key with its value and metadata. */
import { durationMs } from './duration.ts';
import type { Authorship } from './authorship.ts';
import { bytesOf, fromBase64, sourceOf, textOf } from './bytes.ts';
import { isObject, type JsonObject, listIn, numberIn, objectOf, textIn } from './json.ts';
import { type Key, Keyed, keyField } from './names.ts';
import type { BufferedResponse } from './responses.ts';

/** A longer value may be binary, so it becomes text only on demand. */
const DECODED_BYTES = 16 * 1024;

export class Item extends Keyed {
  /** The value as text. If it is not UTF-8, use `bytes`. */
  readonly text: string;
  readonly contentType: string;
  /** The revision of the store that last changed the key. */
  readonly revision: number;
  readonly createRevision: number;
  /** How many times the key was written since it was created. */
  readonly version: number;
  /** The key's remaining time to live; `undefined` if it does not expire. */
  readonly ttlMs: number | undefined;
  /** The id of the key's lease, if it has one. */
  readonly lease: string | undefined;
  readonly #bytes: Uint8Array | undefined;

  /** `json` is an item in the API's format. `bytes` is its raw value, if known. */
  constructor(json: JsonObject, bytes = decoded(json)) {
    super(json);
    this.#bytes = bytes;
    if (bytes === undefined) this.text = textIn(json, 'value');
    else if (json['encoding'] !== 'base64' && bytes.length <= DECODED_BYTES)
      this.text = textOf(bytes);
    else {
      this.text = '';
      Object.defineProperty(this, 'text', textOnDemand(bytes));
    }
    this.contentType = textIn(json, 'contentType');
    this.revision = numberIn(json, 'revision');
    this.createRevision = numberIn(json, 'createRevision');
    this.version = numberIn(json, 'version');
    this.ttlMs = json['ttl'] === undefined ? undefined : durationMs(textIn(json, 'ttl'));
    this.lease = json['lease'] === undefined ? undefined : textIn(json, 'lease');
  }

  get bytes(): Uint8Array {
    if (this.#bytes === undefined) return bytesOf(this.text);
    // The readers of a mirror share its frozen items, and bytes cannot be frozen.
    return Object.isFrozen(this) ? this.#bytes.slice() : this.#bytes;
  }

  /**
   * Parses the value as JSON, after any byte order mark. The type `T` is not checked at run time.
   *
   * @example
   * await store.putJson('users/7', { name: 'anna' });
   * const item = await store.get('users/7');
   * console.log(item?.json<{ name: string }>().name); // anna
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- as `fetch` libraries do
  json<T = unknown>(): T {
    return JSON.parse(sourceOf(this.bytes));
  }
}

/** Decoding bytes that are not UTF-8 is slow, and few programs want the result. */
function textOnDemand(bytes: Uint8Array): PropertyDescriptor {
  let text: string | undefined;
  return { get: () => (text ??= textOf(bytes)) };
}

function decoded(json: JsonObject): Uint8Array | undefined {
  return json['encoding'] === 'base64' ? fromBase64(textIn(json, 'value')) : undefined;
}

/** Parses an item from JSON, mapping `null` to `undefined`. */
export function itemOrUndefined(json: unknown): Item | undefined {
  return json === null ? undefined : new Item(objectOf(json));
}

/** The items returned by a range delete; empty unless `prev` was requested. */
export function deletedItemsIn(json: JsonObject): readonly Item[] {
  if (json['prev'] === undefined) return [];
  return listIn(json, 'prev').map((item) => new Item(objectOf(item)));
}

/** A key's state at one revision. `item` is `undefined` if that revision deleted the key. */
export interface HistoryEntry extends Authorship {
  readonly revision: number;
  readonly item: Item | undefined;
}

export function historyEntryOf(json: unknown): HistoryEntry {
  const entry = objectOf(json);
  const item = entry['deleted'] === true ? undefined : new Item(entry);
  const { author, note }: Authorship = entry;
  return {
    revision: numberIn(entry, 'revision'),
    item,
    ...(author && { author }),
    ...(note && { note }),
  };
}

/**
 * Builds an item from the body and headers of a raw value read. Returns `undefined` if a proxy has
 * dropped or replaced the ETag. One that compresses may only have marked it as weak.
 */
export function itemOf(key: Key, response: BufferedResponse): Item | undefined {
  const header = (name: string): string | undefined => response.header(name) ?? undefined;
  const [, changed] = /^(?:W\/)?"([0-9]+)"$/.exec(header('etag') ?? '') ?? [];
  if (changed === undefined) return undefined;
  const json = {
    ...keyField(key),
    contentType: header('content-type'),
    revision: Number(changed),
    createRevision: Number(header('synod-create-revision')),
    version: Number(header('synod-version')),
    ttl: header('synod-ttl'),
    lease: header('synod-lease'),
  };
  return new Item(json, response.body);
}

/** Parses an entry of a key listing: a string, or an object if the key is not UTF-8. */
export function keyedOf(json: unknown): Keyed {
  return new Keyed(isObject(json) ? json : { key: json });
}

const MS_PER_S = 1000;

/** Rounds a computed duration, because the API takes whole milliseconds. */
export function wholeMs(ms: number, round = Math.ceil): number {
  // Convert `ms` first, because an untyped caller may pass a bigint.
  return round(Number(`${ms}`));
}

/** Formats a duration in whole ms, or in whole seconds if that takes more than nine digits. */
export function apiDuration(ms: number, round = Math.ceil): string {
  const whole = wholeMs(ms, round);
  return whole < 1e9 ? `${whole}ms` : `${round(whole / MS_PER_S)}s`;
}
