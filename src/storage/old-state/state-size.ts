/**
 * How many client keys a state has, and their size. No record on the disk says so. They are counted
 * once, while the first scrub reads the state anyway, and then follow each change.
 */
import { isSystemKey } from '../../kv/system-records.ts';
import type { Size } from '../state/state.ts';
import { itemPlaceOf } from './state-records.ts';

/** Takes the current items of the durable state as it was when the count began. */
export interface SizeCount {
  add(recordKey: Uint8Array, value: Uint8Array): void;
  end(): void;
}

export class StateSize {
  /** When the state was opened; `undefined` until it is counted. */
  #opened: Size | undefined;
  /** The growth of the durable state since then. */
  #flushed: Size = { keys: 0, bytes: 0 };

  constructor({ isEmpty }: { readonly isEmpty: boolean }) {
    this.#opened = isEmpty ? this.#flushed : undefined;
  }

  /** With the growth that is not durable yet. */
  with(growth: readonly Size[]): Size | undefined {
    return this.#opened === undefined ? undefined : sumOf([this.#opened, this.#flushed, ...growth]);
  }

  flushed(growth: readonly Size[]): void {
    this.#flushed = sumOf([this.#flushed, ...growth]);
  }

  /** `undefined` if the size is known already. */
  beginCount(): SizeCount | undefined {
    if (this.#opened !== undefined) return undefined;
    const size = { keys: -this.#flushed.keys, bytes: -this.#flushed.bytes };
    return {
      add(recordKey, value) {
        const { key } = itemPlaceOf(recordKey);
        if (isSystemKey(key)) return;
        size.keys += 1;
        size.bytes += key.length + value.length;
      },
      end: () => {
        this.#opened = size;
      },
    };
  }
}

function sumOf(sizes: readonly Size[]): Size {
  const sum = { keys: 0, bytes: 0 };
  for (const { bytes, keys } of sizes) {
    sum.keys += keys;
    sum.bytes += bytes;
  }
  return sum;
}
