/**
 * The records that the store keeps about quotas, under system keys (system-records.ts):
 *
 *   'P'          the list of their prefixes (name-lists.ts)
 *   'Q' prefix   [maxKeys]  [maxBytes]  keys  bytes   (a flag before each limit says if it is there)
 *
 * Usage is written in the same revision as the keys that it counts, so every snapshot and backup
 * has the usage of exactly its own keys.
 */
import type { View, Write } from '../apply-context.ts';
import { ByteReader, type ByteSink, written } from '../bytes.ts';
import type { Item } from '../item.ts';
import type { Key } from '../key.ts';
import { namesIn, QUOTA_LIST } from '../name-lists.ts';
import { UnsoundStateError } from '../soundness/unsound-state.ts';
import { systemItem, systemKey } from '../system-records.ts';
import {
  MAX_QUOTA_PREFIX_BYTES,
  type Quota,
  type QuotaLimits,
  type QuotaOperation,
  type Quotas,
  type Usage,
} from './quota.ts';

type Items = Pick<View, 'item'>;

const QUOTAS = systemKey('Q');
/** What an operation does; a unit is the limit that it keeps. The index is the code in the log. */
const VARIANTS = ['quotaDelete', 'quotaSet', 'keys', 'bytes'] as const;

export function quotaKey(prefix: Key): Key {
  return QUOTAS + prefix;
}

/** The prefix of the quota that is stored under this key; `undefined` for any other key. */
export function prefixOfQuotaKey(key: Key): Key | undefined {
  return key.startsWith(QUOTAS) ? key.slice(QUOTAS.length) : undefined;
}

/** Loads all quotas from the store. Storage errors propagate. */
export function readQuotas(store: Items): Quotas {
  const quotas = new Map<Key, Quota>();
  for (const prefix of namesIn(store, QUOTA_LIST)) {
    const item = store.item(quotaKey(prefix));
    if (item === undefined) throw new UnsoundStateError('a listed quota has no record');
    quotas.set(prefix, decodeQuota(prefix, item));
  }
  return quotas;
}

export function quotaWrite(
  view: Items,
  quota: Omit<Quota, keyof Usage>,
  usage: Usage,
  revision: number,
): Write {
  const key = quotaKey(quota.prefix);
  if (usage.keys < 0 || usage.bytes < 0)
    throw new UnsoundStateError('a quota counts less than its prefix has');
  return { key, item: systemItem(view.item(key), encodeQuota(quota, usage), revision) };
}

export function encodeQuota(limits: QuotaLimits, usage: Usage): Uint8Array {
  return written((sink) => {
    writeLimits(sink, limits);
    sink.writeCount(usage.keys);
    sink.writeCount(usage.bytes);
  });
}

export function decodeQuota(prefix: Key, { value }: Item): Quota {
  const reader = new ByteReader(value, 'quota');
  const [maxKeys, maxBytes] = [readLimit(reader), readLimit(reader)];
  const quota = { prefix, maxKeys, maxBytes, keys: reader.readCount(), bytes: reader.readCount() };
  reader.finish();
  return quota;
}

/** An operation in the log: its variant, the prefix, and the limits to set. */
export function writeQuotaOperation(sink: ByteSink, operation: QuotaOperation): void {
  const { prefix, type } = operation;
  if (prefix.length > MAX_QUOTA_PREFIX_BYTES) {
    throw new Error(`quota prefix too long: ${prefix.length} bytes`);
  }
  sink.writeByte(VARIANTS.indexOf(type === 'quotaSet' ? (operation.keeps ?? type) : type));
  sink.writeString(prefix);
  if (type === 'quotaSet') writeLimits(sink, operation);
}

export function readQuotaOperation(reader: ByteReader): QuotaOperation {
  const variant = VARIANTS[reader.readByte()] ?? reader.refuse('unknown quota operation');
  const prefix = reader.readString(MAX_QUOTA_PREFIX_BYTES);
  if (variant === 'quotaDelete') return { type: 'quotaDelete', prefix };
  return {
    type: 'quotaSet',
    prefix,
    maxKeys: readLimit(reader),
    maxBytes: readLimit(reader),
    ...(variant !== 'quotaSet' && { keeps: variant }),
  };
}

export function writeLimits(sink: ByteSink, { maxBytes, maxKeys }: QuotaLimits): void {
  for (const limit of [maxKeys, maxBytes]) {
    sink.writeByte(limit === undefined ? 0 : 1);
    if (limit !== undefined) sink.writeCount(limit);
  }
}

function readLimit(reader: ByteReader): number | undefined {
  return reader.readFlag() ? reader.readCount() : undefined;
}
