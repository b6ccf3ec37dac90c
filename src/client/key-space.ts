/** Namespacing: adds a prefix to keys in requests, and strips it from keys in responses. */
import { bytesOf, fromBase64, toBase64Url } from './bytes.ts';
import { isObject, type JsonObject, objectOf } from './json.ts';
import type { Range } from './listing.ts';
import { EMPTY_NAME, type Key } from './names.ts';

const RAW_FIELDS = ['key64', 'prefix64', 'start64', 'end64'];

/** With an empty prefix, every method returns its input unchanged. */
export class KeySpace {
  readonly prefix: string;

  constructor(prefix = '') {
    this.prefix = prefix;
  }

  /** Prefixes a lock name or a string key. */
  name(name: string): string {
    if (this.prefix === '') return name;
    if (name === '') throw new TypeError(EMPTY_NAME);
    return `${this.prefix}${name}`;
  }

  key(key: Key): Key {
    if (typeof key === 'string') return this.name(key);
    if (this.prefix === '') return key;
    if (key.length === 0) throw new TypeError(EMPTY_NAME);
    const prefix = bytesOf(this.prefix);
    const whole = new Uint8Array(prefix.length + key.length);
    whole.set(prefix);
    whole.set(key, prefix.length);
    return whole;
  }

  range<Given extends Range>(range: Given): Given {
    if (this.prefix === '') return range;
    const { end, prefix = '', start } = range;
    return {
      ...range,
      prefix: `${this.prefix}${prefix}`,
      ...(start !== undefined && { start: `${this.prefix}${start}` }),
      ...(end !== undefined && { end: `${this.prefix}${end}` }),
    };
  }

  /** Prefixes the key or range of a watch, guard or action. */
  part<Given extends Range & { readonly key?: Key | undefined }>(part: Given): Given {
    if (this.prefix === '') return part;
    const raw = RAW_FIELDS.find((name) => name in part);
    if (raw !== undefined) throw new TypeError(`${raw} cannot be used in a namespace`);
    return part.key === undefined ? this.range(part) : { ...part, key: this.key(part.key) };
  }

  /**
   * Throws if a delete covers the whole namespace without `all: true`. The server cannot check
   * this, because it sees a namespace as an ordinary prefix. Returns the `all` flag to send.
   */
  confirmAll(call: string, { end, prefix, start }: Range, all?: boolean): boolean | undefined {
    if (this.prefix === '') return all;
    const isNarrowed = Boolean(`${prefix ?? ''}${start ?? ''}`);
    const isUpToEnd = end !== undefined && prefix === undefined && start === undefined;
    if (isNarrowed || isUpToEnd || String(all) === 'true') return undefined;
    throw new TypeError(`${call}: this deletes every key of the namespace, so it needs all: true`);
  }

  /** Strips the namespace prefix from every key in a JSON response. */
  relative(json: unknown): JsonObject {
    return objectOf(this.prefix === '' ? json : this.#relative(json));
  }

  /** Strips the namespace prefix from a listing entry, which is a key string or an object. */
  entry(json: unknown): unknown {
    if (this.prefix === '') return json;
    return typeof json === 'string' ? json.slice(this.prefix.length) : this.#relative(json);
  }

  #relative(json: unknown): unknown {
    if (Array.isArray(json)) return json.map((entry) => this.entry(entry));
    if (!isObject(json)) return json;
    const fields = Object.entries(json).map(([name, value]) => {
      if (name === 'key') return [name, this.entry(value)];
      if (name !== 'key64') return [name, this.#relative(value)];
      return [name, toBase64Url(fromBase64(String(value)).subarray(bytesOf(this.prefix).length))];
    });
    return Object.fromEntries(fields);
  }
}
