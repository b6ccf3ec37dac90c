/** The fields that the exports of Synod, Consul and etcd have, and what each may contain. */
import { durationMs } from '../../client/duration.ts';
import { isObject, type JsonObject } from '../../client/json.ts';
import { nearestOf } from '../../config/nearest-name.ts';
import { isMediaType } from '../../http/request/headers.ts';
import { MAX_TTL_MS } from '../../kv/lifetime.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import type { Located } from './import-json.ts';

type Rule = readonly [holds: (value: unknown) => boolean, expected: string];
type Fields = Readonly<Record<string, Rule>>;

const CONTENT_TYPE_BYTES = 256;
const LONE_SURROGATE = /\p{Surrogate}/u;

const ANY: Rule = [() => true, ''];
const LIST: Rule = [Array.isArray, 'a list'];
const TEXT = text((one) => !LONE_SURROGATE.test(one), 'a valid Unicode string');
const BASE64 = text((one) => isExactly(one, 'base64'), 'a string in base64');
/** An integer. etcd's gateway writes integers as strings, and those above 2^53 are `bigint`. */
const WHOLE: Rule = [
  (one) =>
    typeof one === 'bigint' ||
    Number.isSafeInteger(one) ||
    (typeof one === 'string' && /^-?\d+$/.test(one)),
  'a whole number',
];
/**
 * Validates a TTL. `0ms` is allowed, because a key exported just as it expired has that TTL. Other
 * spellings of zero are rejected, since they probably mean "never expires".
 */
const TTL = text(
  (one) => one === '0ms' || (durationMs(one) > 0 && durationMs(one) <= MAX_TTL_MS),
  'a string with a unit, such as "600s", above 0 and at most ten years',
);

export const FIELDS = {
  Synod: {
    key: TEXT,
    key64: text((one) => isExactly(one, 'base64url'), 'a string in base64url, without padding'),
    value: TEXT,
    encoding: text((one) => one === 'utf8' || one === 'base64', 'utf8 or base64'),
    contentType: text(
      (one) => isMediaType(one) && one.length <= CONTENT_TYPE_BYTES,
      `a media type such as "text/plain", of at most ${CONTENT_TYPE_BYTES} bytes`,
    ),
    ttl: TTL,
    lease: WHOLE,
    createRevision: WHOLE,
    revision: WHOLE,
    version: WHOLE,
  },
  Consul: { key: TEXT, flags: WHOLE, value: BASE64, namespace: TEXT, partition: TEXT },
  etcd: {
    key: BASE64,
    value: BASE64,
    lease: WHOLE,
    create_revision: WHOLE,
    mod_revision: WHOLE,
    version: WHOLE,
  },
  /** The range response that wraps etcd's keys. */
  range: {
    header: ANY,
    kvs: LIST,
    more: [(one) => typeof one === 'boolean', 'true or false'],
    count: WHOLE,
  },
  /** A page of a listing from Synod's API. */
  page: { items: LIST, revision: WHOLE, prefixes: LIST, next: TEXT, count: WHOLE },
} as const satisfies Readonly<Record<string, Fields>>;

export type Format = 'Synod' | 'Consul' | 'etcd';

/** Detects the export format from the fields that each tool always writes. */
export function formatOf(json: unknown): Format {
  if (!isObject(json)) return 'Synod';
  if ('flags' in json) return 'Consul';
  return 'mod_revision' in json || 'create_revision' in json ? 'etcd' : 'Synod';
}

/** Validates an object, and throws on an unknown or invalid field. `null` counts as absent. */
export function checked(place: Located, fields: Fields): JsonObject {
  const { json } = place;
  if (!isObject(json)) throw refusal(place, 'expected an object with "key" and "value"');
  for (const [name, value] of Object.entries(json)) {
    const rule = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (rule === undefined) {
      const known = Object.keys(fields);
      const hints = [`remove it; the fields here are ${known.join(', ')}`];
      if ('Key' in json) hints.push('for keys of Consul, use "consul kv export" or --from-consul');
      throw refusal(inside(place, name), `unknown field "${name}"${nearestOf(name, known)}`, hints);
    }
    const [holds, expected] = rule;
    if (value !== null && !holds(value)) {
      throw refusal(inside(place, name), `"${name}" must be ${expected}`);
    }
  }
  return json;
}

export function inside({ json, line }: Located, name: string): Located {
  const value: unknown =
    typeof json === 'object' && json !== null ? Reflect.get(json, name) : undefined;
  return { json: value, line: (...path) => line(name, ...path) };
}

export function refusal(
  place: Located,
  problem: string,
  hints: readonly string[] = [],
): CommandError {
  return new CommandError(EXIT.failed, `line ${place.line()}: ${problem}`, hints);
}

/** Validates base64 by a round trip, because Node's decoder silently skips invalid characters. */
export function isExactly(coded: string, encoding: 'base64' | 'base64url'): boolean {
  return Buffer.from(coded, encoding).toString(encoding) === coded;
}

function text(holds: (value: string) => boolean, expected: string): Rule {
  return [(value) => typeof value === 'string' && holds(value), expected];
}
