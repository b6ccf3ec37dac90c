/** Converts a Synod, Consul or etcd export to puts. Data it cannot keep is rejected or reported. */
import { durationMs } from '../../client/duration.ts';
import { isObject, type JsonObject } from '../../client/json.ts';
import { MAX_KEY_BYTES } from '../../kv/key.ts';
import { apiDuration } from '../../client/item.ts';
import {
  checked,
  FIELDS,
  type Format,
  formatOf,
  inside,
  isExactly,
  refusal,
} from './import-formats.ts';
import { jsonIn, type Located } from './import-json.ts';

/** A put action in the JSON format of a transaction. */
export interface ImportedPut {
  readonly op: 'put';
  readonly key64: string;
  readonly value: string;
  readonly encoding: 'utf8' | 'base64';
  readonly contentType?: string;
  readonly ttl?: string;
}

export interface ImportedKey {
  readonly put: ImportedPut;
  readonly place: Located;
}

/** How to import etcd keys that have a lease: skip them, keep them, or set this TTL in ms. */
export type Leased = 'skip' | 'keep' | number;

const ALL_KEYS = 'get all of them with synod export PREFIX, at the cluster that has them';

/** A single-use reader for one export file. */
export class ImportFile {
  readonly #leased: Leased | undefined;
  readonly #notes = new Set<string>();
  /** The first key's export format. All keys must match it, since `value` encodings differ. */
  #first: { readonly format: Format; readonly place: Located } | undefined;
  #leasedKeys = 0;
  #hasValue = false;
  #keys = 0;
  /** Set if the last etcd response in the file says that more keys remain. */
  #unfinished: Located | undefined;
  /** Set if the last page of Synod's API in the file says so. */
  #nextPage: Located | undefined;

  constructor(leased?: Leased) {
    this.#leased = leased;
  }

  /** Warnings for the user. Complete only after all keys have been read. */
  get notes(): readonly string[] {
    return [...this.#notes];
  }

  async *keys(
    source: AsyncIterable<Buffer> | Iterable<Buffer>,
  ): AsyncGenerator<ImportedKey, void, undefined> {
    for await (const value of jsonIn(source)) {
      const { format, list } = this.#unwrap(value);
      const entries = Array.isArray(list.json)
        ? list.json.map((_, at) => inside(list, `${at}`))
        : [list];
      for (const place of entries) {
        const put = this.#putOf(place, format ?? formatOf(place.json));
        if (put !== undefined) yield { put, place };
      }
    }
    this.#finish();
  }

  #unwrap(value: Located): { readonly list: Located; readonly format?: Format } {
    const { json } = value;
    if (!isObject(json) || 'key' in json || 'key64' in json) return { list: value };
    if ('items' in json) {
      const { next, prefixes } = checked(value, FIELDS.page);
      if (Array.isArray(prefixes) && prefixes.length > 0) {
        const problem = 'the list leaves out the keys below its "prefixes"';
        throw refusal(inside(value, 'prefixes'), problem, [ALL_KEYS]);
      }
      this.#nextPage = typeof next === 'string' ? inside(value, 'next') : undefined;
      return { list: inside(value, 'items') };
    }
    if (!('kvs' in json || 'header' in json)) return { list: value };
    const { count, kvs, more } = checked(value, FIELDS.range);
    this.#unfinished = more === true ? inside(value, 'more') : undefined;
    if (Array.isArray(kvs)) return { list: inside(value, 'kvs'), format: 'etcd' };
    if (Number(count ?? 0) === 0) return { list: { ...value, json: [] } };
    throw refusal(value, 'etcd only counted the keys', ['export them without --count-only']);
  }

  #putOf(place: Located, format: Format): ImportedPut | undefined {
    const json = checked(place, FIELDS[format]);
    this.#first ??= { format, place };
    if (format !== this.#first.format) {
      const first = `the one in line ${this.#first.place.line()} as ${this.#first.format} does`;
      throw refusal(place, `this key is written as ${format} exports it, but ${first}`, [
        'import each format from a file of its own; every key of Consul needs its "flags"',
      ]);
    }
    if (format === 'Consul') return this.#fromConsul(json, place);
    return format === 'etcd' ? this.#fromEtcd(json, place) : fromSynod(json, place);
  }

  /** Stores Consul's flags in the content type, as a copy from a running Consul does. */
  #fromConsul(json: JsonObject, place: Located): ImportedPut {
    if (!('value' in json)) throw refusal(place, '"value" is missing');
    for (const name of ['namespace', 'partition']) {
      const text = textOf(json[name]);
      if (text !== '' && text !== 'default') this.#notes.add(`the ${name} "${text}" is not kept`);
    }
    const flags = textOf(json['flags']);
    const contentType = `application/octet-stream; flags=${flags}`;
    const put = decoded(Buffer.from(textOf(json['key'])), json, place);
    return Number(flags) === 0 ? put : { ...put, contentType };
  }

  #fromEtcd(json: JsonObject, place: Located): ImportedPut | undefined {
    const put = decoded(Buffer.from(textOf(json['key']), 'base64'), json, place);
    this.#keys += 1;
    this.#hasValue ||= 'value' in json;
    if (Number(json['lease'] ?? 0) === 0) return put;
    this.#leasedKeys += 1;
    if (typeof this.#leased === 'number') return { ...put, ttl: apiDuration(this.#leased) };
    if (this.#leased !== undefined) return this.#leased === 'keep' ? put : undefined;
    const problem = `this key ends with lease ${textOf(json['lease'])} of etcd, but the file does not say when`;
    throw refusal(inside(place, 'lease'), problem, [
      'give such keys a time to live:   --leased 60s',
      'leave them out, or keep them for ever:  --leased skip, --leased keep',
      'or copy them with their leases:  --from-etcd URL',
    ]);
  }

  #finish(): void {
    if (this.#unfinished !== undefined) {
      throw refusal(this.#unfinished, 'etcd has more keys than the file', [
        'export them without --limit; to import only these, remove "more"',
      ]);
    }
    if (this.#nextPage !== undefined) {
      throw refusal(this.#nextPage, 'the list has more keys than the file', [
        ALL_KEYS,
        'to import only these, remove "next"',
      ]);
    }
    // Detect a `--keys-only` export. One key is not enough evidence: etcd omits empty values.
    if (this.#first !== undefined && this.#keys > 1 && !this.#hasValue) {
      throw refusal(this.#first.place, 'no key has a value, as after "etcdctl get --keys-only"', [
        'export them without it; if all values are empty, add "value":"" to one key',
      ]);
    }
    if (this.#keys === 1 && !this.#hasValue)
      this.#notes.add('the key has no value, so it is empty');
    if (this.#leased === 'skip') this.#notes.add(`left out for their leases: ${this.#leasedKeys}`);
    else if (this.#leased !== undefined && this.#leasedKeys === 0) {
      this.#notes.add('--leased has no effect: no key has an etcd lease');
    }
  }
}

function fromSynod(json: JsonObject, place: Located): ImportedPut {
  const { contentType, encoding, key, key64, lease, ttl, value } = json;
  if (typeof key === 'string' && typeof key64 === 'string') {
    throw refusal(place, '"key" and "key64" both name the key: keep one');
  }
  if (typeof value !== 'string') throw refusal(place, '"value" must be a string');
  if (encoding === 'base64' && !isExactly(value, 'base64')) {
    throw refusal(inside(place, 'value'), '"value" must be base64, as "encoding" says');
  }
  if (textOf(lease) !== '' && typeof ttl !== 'string') {
    throw refusal(inside(place, 'lease'), 'a lease is not imported: give the key a "ttl" instead');
  }
  const name =
    typeof key64 === 'string' ? Buffer.from(key64, 'base64url') : Buffer.from(textOf(key));
  return {
    op: 'put',
    key64: key64Of(name, place),
    value,
    encoding: encoding === 'base64' ? encoding : 'utf8',
    ...(typeof contentType === 'string' && { contentType }),
    ...(typeof ttl === 'string' && { ttl: apiDuration(Math.max(1, durationMs(ttl))) }),
  };
}

function decoded(key: Buffer, { value }: JsonObject, place: Located): ImportedPut {
  return { op: 'put', key64: key64Of(key, place), value: textOf(value), encoding: 'base64' };
}

function key64Of(key: Buffer, place: Located): string {
  if (key.length === 0) throw refusal(place, '"key" must be a string that is not empty');
  if (key.length <= MAX_KEY_BYTES) return key.toString('base64url');
  throw refusal(place, `the key has ${key.length} bytes; at most ${MAX_KEY_BYTES} are allowed`);
}

/** Converts a validated field (string, number or absent) to a string. */
function textOf(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'bigint') return String(value);
  return typeof value === 'string' ? value : '';
}
