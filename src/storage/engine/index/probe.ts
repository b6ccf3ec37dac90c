/**
 * Index pages store each key with a leading tag byte: 0 for a client key, 1 for a system key.
 * Comparing tagged keys bytewise therefore gives the key order. The tag takes no space per key,
 * since it is part of a page's common prefix.
 */
import { type Key, MAX_KEY_BYTES } from '../../../kv/key.ts';
import { assert } from '../../../runtime/assert.ts';
import type { Cell } from './cells.ts';
import { EntryCodec, MAX_ENTRY_BYTES } from './entry-codec.ts';
import type { IndexEntry } from './index-entry.ts';

/** Maximum length of a key in the index. Leaves room for system keys that embed a client key. */
export const MAX_TAGGED_BYTES = MAX_KEY_BYTES + 64;

const MAX_BYTE = 0xff;
/** Up to this many bytes, a JavaScript loop is faster than a native `Buffer` call. */
export const SHORT_BYTES = 40;

/** Converts a tagged key or key prefix back to its plain form. */
export function untagged(tagged: string): Key {
  const tag = tagged.charCodeAt(0);
  return tag === 0 ? tagged.slice(1) : String.fromCharCode(MAX_BYTE + tag) + tagged.slice(1);
}

/** A reusable buffer: a tagged key to search for, followed by the entry to store under it. */
export class Probe {
  readonly bytes = Buffer.allocUnsafe(MAX_TAGGED_BYTES + 1 + MAX_ENTRY_BYTES);
  readonly view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
  keyEnd = 0;
  end = 0;
  readonly #codec = new EntryCodec(this.view);

  /** Sets the search key. Truncates an overlong range bound without changing how it sorts. */
  setKey(key: Key): this {
    const { bytes } = this;
    const tag = key.length === 0 ? 0 : Math.max(0, key.charCodeAt(0) - MAX_BYTE);
    const from = tag === 0 ? 1 : 0;
    const length = Math.min(key.length, MAX_TAGGED_BYTES + 1 - from);
    if (length > SHORT_BYTES) bytes.write(key, from, length, 'latin1');
    else for (let i = 0; i < length; i += 1) bytes[from + i] = key.charCodeAt(i);
    bytes[0] = Math.min(tag, MAX_BYTE);
    this.keyEnd = from + length;
    this.end = this.keyEnd;
    return this;
  }

  setTagged(tagged: string): this {
    this.keyEnd = this.bytes.write(tagged, 'latin1');
    this.end = this.keyEnd;
    return this;
  }

  setEntry(entry: IndexEntry): void {
    assert(this.keyEnd <= MAX_TAGGED_BYTES, 'a key is too long for the index');
    this.end = this.#codec.write(this.keyEnd, entry);
  }

  toCell(): Cell {
    const { bytes, end, keyEnd } = this;
    return {
      key: bytes.toString('latin1', 0, keyEnd),
      entry: bytes.toString('latin1', keyEnd, end),
    };
  }
}
