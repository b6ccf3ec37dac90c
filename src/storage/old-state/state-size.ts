/**
 * How many client keys a state has, and their size. No record on the disk says so. They are counted
 * once, while the first scrub reads the state anyway, and then follow each change.
 */
import { isSystemKey } from '../../kv/system-records.ts';
import type { Size } from '../state/state.ts';
import { itemPlaceOf } from './state-records.ts';

export interface OldSize extends Size {
  /** The part of `bytes` that the keys take. */
  keyBytes: number;
}

/** Takes the current items of the durable state as it was when the count began. */
export interface SizeCount {
  add(recordKey: Uint8Array, value: Uint8Array): void;
  end(): void;
}

export class StateSize {
  /** When the state was opened; `undefined` until it is counted. */
  #opened: OldSize | undefined;
  /** The growth of the durable state since then. */
  #flushed: OldSize = { keys: 0, bytes: 0, keyBytes: 0 };

  constructor({ isEmpty }: { readonly isEmpty: boolean }) {
    this.#opened = isEmpty ? this.#flushed : undefined;
  }

  /** With the growth that is not durable yet. */
  with(growth: readonly OldSize[]): OldSize | undefined {
    return this.#opened === undefined ? undefined : sumOf([this.#opened, this.#flushed, ...growth]);
  }

  flushed(growth: readonly OldSize[]): void {
    this.#flushed = sumOf([this.#flushed, ...growth]);
  }

  /** `undefined` if the size is known already. */
  beginCount(): SizeCount | undefined {
    if (this.#opened !== undefined) return undefined;
    const { bytes, keyBytes, keys } = this.#flushed;
    const size = { keys: -keys, bytes: -bytes, keyBytes: -keyBytes };
    return {
      add(recordKey, value) {
        const { key } = itemPlaceOf(recordKey);
        if (isSystemKey(key)) return;
        size.keys += 1;
        size.keyBytes += key.length;
        size.bytes += key.length + value.length;
      },
      end: () => {
        this.#opened = size;
      },
    };
  }
}

function sumOf(sizes: readonly OldSize[]): OldSize {
  const sum = { keys: 0, bytes: 0, keyBytes: 0 };
  for (const { bytes, keyBytes, keys } of sizes) {
    sum.keys += keys;
    sum.keyBytes += keyBytes;
    sum.bytes += bytes;
  }
  return sum;
}
