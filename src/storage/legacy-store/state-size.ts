/**
 * Tracks the number and size of a legacy store's client keys, which are not stored on disk. They
 * are counted once, during the first scrub, and then updated with each change.
 */
import type { Key } from '../../kv/key.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import type { Size } from '../state/state.ts';
import { itemPlaceOf } from './state-records.ts';

/** `Size` plus totals that include system records, which a migration also copies. */
export interface LegacySize extends Size {
  records: number;
  keyBytes: number;
  valueBytes: number;
}

const FIELDS = ['keys', 'bytes', 'records', 'keyBytes', 'valueBytes'] as const;

export function emptySize(): LegacySize {
  return { keys: 0, bytes: 0, records: 0, keyBytes: 0, valueBytes: 0 };
}

/** Updates size totals. `records` is 1 for a create, -1 for a delete; `valueBytes` is a delta. */
export function addRecords(size: LegacySize, key: Key, records: number, valueBytes: number): void {
  size.records += records;
  size.keyBytes += records * key.length;
  size.valueBytes += valueBytes;
  if (isSystemKey(key)) return;
  size.keys += records;
  size.bytes += records * key.length + valueBytes;
}

/** Accumulates the key count and size of the durable state, as of when counting began. */
export interface SizeCount {
  add(recordKey: Uint8Array, value: Uint8Array): void;
  end(): void;
}

export class StateSize {
  /** The size of the state when it was opened, or `undefined` until it is counted. */
  #opened: LegacySize | undefined;
  /** Growth of the durable state since it was opened. */
  #flushed = emptySize();

  constructor({ isEmpty }: { readonly isEmpty: boolean }) {
    this.#opened = isEmpty ? this.#flushed : undefined;
  }

  /** The size of the state including the given unflushed growth. */
  with(growth: readonly LegacySize[]): LegacySize | undefined {
    return this.#opened === undefined ? undefined : sumOf([this.#opened, this.#flushed, ...growth]);
  }

  flushed(growth: readonly LegacySize[]): void {
    this.#flushed = sumOf([this.#flushed, ...growth]);
  }

  /** Starts counting the keys. Returns `undefined` if the size is already known. */
  beginCount(): SizeCount | undefined {
    if (this.#opened !== undefined) return undefined;
    const size = emptySize();
    for (const field of FIELDS) size[field] -= this.#flushed[field];
    return {
      add(recordKey, value) {
        addRecords(size, itemPlaceOf(recordKey).key, 1, value.length);
      },
      end: () => {
        this.#opened = size;
      },
    };
  }
}

function sumOf(sizes: readonly LegacySize[]): LegacySize {
  const sum = emptySize();
  for (const size of sizes) for (const field of FIELDS) sum[field] += size[field];
  return sum;
}
