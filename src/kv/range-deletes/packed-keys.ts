/**
 * A long list of byte strings in little memory, outside V8's heap. It uses front coding: each string
 * is stored as the length of the prefix that it shares with its predecessor, and the rest.
 */
import { missing } from '../../runtime/assert.ts';
import { ByteReader, written } from '../bytes.ts';

const BLOCK_KEYS = 256;

export class PackedKeys implements Iterable<string> {
  readonly #blocks: Uint8Array[] = [];
  #unpacked: string[] = [];

  get length(): number {
    return this.#blocks.length * BLOCK_KEYS + this.#unpacked.length;
  }

  push(key: string): void {
    this.#unpacked.push(key);
    if (this.#unpacked.length < BLOCK_KEYS) return;
    this.#blocks.push(pack(this.#unpacked));
    this.#unpacked = [];
  }

  *[Symbol.iterator](): Generator<string> {
    for (const block of this.#blocks) {
      const reader = new ByteReader(block, 'packed keys');
      for (let key = ''; reader.remaining > 0;) {
        key = key.slice(0, reader.readCount()) + reader.readString(block.length);
        yield key;
      }
    }
    yield* this.#unpacked;
  }
}

function pack(keys: readonly string[]): Uint8Array {
  const shared = keys.map((key, at) => sharedLength(key, keys[at - 1] ?? ''));
  return written((sink) => {
    for (const [at, key] of keys.entries()) {
      sink.writeCount(shared[at] ?? missing('the length of a shared prefix'));
      sink.writeString(key.slice(shared[at]));
    }
  });
}

function sharedLength(a: string, b: string): number {
  const max = Math.min(a.length, b.length);
  let length = 0;
  while (length < max && a.charCodeAt(length) === b.charCodeAt(length)) length += 1;
  return length;
}
