/**
 * How many client keys a state has, and their size. No record on the disk says so. They are counted
 * once, while the first scrub reads the state anyway, and then follow each change.
 */
import type { Key } from '../../kv/key.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import type { Size } from '../state/state.ts';
import { itemPlaceOf } from './state-records.ts';

/** The added fields include system records, such as stored responses, which a migration copies too. */
export interface LegacySize extends Size {
  records: number;
  keyBytes: number;
  valueBytes: number;
}

const FIELDS = ['keys', 'bytes', 'records', 'keyBytes', 'valueBytes'] as const;

export function emptySize(): LegacySize {
  return { keys: 0, bytes: 0, records: 0, keyBytes: 0, valueBytes: 0 };
}

/** `records`: 1 if the key is created, -1 if it is deleted. `valueBytes`: the growth of its item. */
export function addRecords(size: LegacySize, key: Key, records: number, valueBytes: number): void {
  size.records += records;
  size.keyBytes += records * key.length;
  size.valueBytes += valueBytes;
  if (isSystemKey(key)) return;
  size.keys += records;
  size.bytes += records * key.length + valueBytes;
}

/** Takes the current items of the durable state as it was when the count began. */
export interface SizeCount {
  add(recordKey: Uint8Array, value: Uint8Array): void;
  end(): void;
}

export class StateSize {
  /** When the state was opened; `undefined` until it is counted. */
  #opened: LegacySize | undefined;
  /** The growth of the durable state since then. */
  #flushed = emptySize();

  constructor({ isEmpty }: { readonly isEmpty: boolean }) {
    this.#opened = isEmpty ? this.#flushed : undefined;
  }

  /** With the growth that is not durable yet. */
  with(growth: readonly LegacySize[]): LegacySize | undefined {
    return this.#opened === undefined ? undefined : sumOf([this.#opened, this.#flushed, ...growth]);
  }

  flushed(growth: readonly LegacySize[]): void {
    this.#flushed = sumOf([this.#flushed, ...growth]);
  }

  /** `undefined` if the size is known already. */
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
