/**
 * Items packed into blocks of memory and found through a hash table of numbers. An item takes about
 * 50 bytes beside its key and value, and gives the garbage collector nothing to do.
 *
 * A record has four numbers (hash, its own length, length of the value, length of the key and
 * flags), the digest, the key and the value.
 *
 * New records go to the end of the current block. If there is no memory for another block, the next
 * one in the circle becomes the current one. What was used since the last round stays in it, and
 * everything else is dropped.
 */
import { randomInt } from 'node:crypto';
import type { Key } from '../../kv/key.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import { type Digest, DIGEST_WORDS } from '../state/content-sum.ts';
import { type Held, heldOf } from './state-layer.ts';

const WORD_BYTES = 4;
/** Positions have 32 bits. */
const MAX_BYTES = 8 * 1024 * 1024 * 1024;
const MAX_BLOCK_BYTES = 256 * 1024;
/** A block is at most this part of the memory. */
const LEAST_BLOCKS = 8;
/** The hash table has one slot for this much memory. */
const BYTES_PER_SLOT = 64;
/** In a fuller table, searches take long. */
const MAX_LOAD = 0.7;
/** Records are rounded up, so that most new values fit into the place of the old one. */
const RECORD_UNIT_BYTES = 16;
/** So many blocks in a row may keep what was used. Then one is cleared, which limits the work. */
const MAX_KEPT_BLOCKS = 8;

/** Positions in a record, in words. The hash is the first. */
const LENGTH_AT = 1;
const VALUE_LENGTH_AT = 2;
const KEY_AT = 3;
const DIGEST_AT = 4;
const HEADER_BYTES = (DIGEST_AT + DIGEST_WORDS) * WORD_BYTES;

/** In place of the value's length: the key does not exist. */
const NO_ITEM = -1;
/** Flags in the same word as the length of the key. */
const SYSTEM = 1 << 28;
const USED = 1 << 29;

const FREE = 0;

interface Block {
  readonly words: Int32Array;
  /** The same memory. */
  readonly bytes: Buffer;
  /** Where the free part begins, in words. */
  end: number;
}

export class PackedItems {
  readonly #blockWords: number;
  readonly #maxBlocks: number;
  readonly #blocks: Block[] = [];
  #current = 0;
  /**
   * `FREE`, or the position of a record: its distance in words from the start of the first block,
   * plus 1. A search begins at the slot given by the hash and ends at a free one.
   */
  readonly #table: Uint32Array;
  #count = 0;
  /** An odd number. If it were known, a client could choose keys that have the same hash. */
  readonly #factor = 2 * randomInt(2 ** 31) + 1;

  constructor(limit: number) {
    const maxBytes = Math.min(limit, MAX_BYTES);
    const slots = 2 ** Math.floor(Math.log2(Math.max(1, maxBytes / BYTES_PER_SLOT)));
    this.#table = new Uint32Array(slots);
    const left = Math.max(0, maxBytes - this.#table.byteLength);
    this.#blockWords = Math.floor(Math.min(MAX_BLOCK_BYTES, left / LEAST_BLOCKS) / WORD_BYTES);
    this.#maxBlocks = Math.floor(left / (this.#blockWords * WORD_BYTES));
  }

  /** Memory use. Never above the limit, unless that is too small for any item. */
  get bytes(): number {
    return this.#table.byteLength + this.#blocks.length * this.#blockWords * WORD_BYTES;
  }

  get(key: Key): Held | undefined {
    const position = this.#table[this.#find(key, this.#hash(key))] ?? FREE;
    const block = this.#blockOf(position);
    if (block === undefined) return undefined;
    const { bytes, words } = block;
    const at = this.#startOf(position);
    words[at + KEY_AT] = wordAt(words, at + KEY_AT) | USED;
    const length = wordAt(words, at + VALUE_LENGTH_AT);
    if (length === NO_ITEM) return heldOf(undefined);
    const from = at * WORD_BYTES + HEADER_BYTES + key.length;
    const value = Buffer.allocUnsafe(length);
    bytes.copy(value, 0, from, from + length);
    return heldOf(value, digestAt(words, at + DIGEST_AT));
  }

  put(key: Key, held: Held): void {
    const hash = this.#hash(key);
    const length = lengthOf(key, held.stored);
    const slot = this.#find(key, hash);
    let position = this.#table[slot] ?? FREE;
    const isKnown = position !== FREE;
    if (isKnown && !this.#fits(position, length)) {
      this.#remove(slot);
      position = FREE;
    }
    if (position === FREE) position = this.#add(key, hash, length);
    if (position !== FREE) this.#fill(position, key, held, isKnown);
  }

  #fill(position: number, key: Key, { digest, stored: value }: Held, isUsed: boolean): void {
    const block = this.#blockOf(position);
    if (block === undefined) return;
    const { bytes, words } = block;
    const at = this.#startOf(position);
    words[at + KEY_AT] = keyWordOf(key) | (isUsed ? USED : 0);
    words[at + VALUE_LENGTH_AT] = value?.length ?? NO_ITEM;
    for (let word = 0; word < DIGEST_WORDS; word += 1) {
      words[at + DIGEST_AT + word] = digest?.[word] ?? 0;
    }
    if (value !== undefined) bytes.set(value, at * WORD_BYTES + HEADER_BYTES + key.length);
  }

  /** Makes a record with a hash and a key. Returns `FREE` if it is too long for a block. */
  #add(key: Key, hash: number, length: number): number {
    if (length > this.#blockWords) return FREE;
    const block = this.#blockWithRoom(length);
    const at = block.end;
    block.end += length;
    block.words[at] = hash;
    block.words[at + LENGTH_AT] = length;
    block.words[at + KEY_AT] = keyWordOf(key);
    const from = at * WORD_BYTES + HEADER_BYTES;
    for (let i = 0; i < key.length; i += 1) block.bytes[from + i] = key.charCodeAt(i);
    const position = this.#current * this.#blockWords + at + 1;
    // Other records may have moved in the table.
    this.#table[this.#find(key, hash)] = position;
    this.#count += 1;
    return position;
  }

  #blockWithRoom(length: number): Block {
    for (let kept = 0; ; kept += 1) {
      const isFull = this.#count + 1 > this.#table.length * MAX_LOAD;
      const block = this.#blocks[this.#current];
      const hasRoom = block !== undefined && block.end + length <= this.#blockWords;
      if (hasRoom && !isFull) return block;
      if (this.#blocks.length < this.#maxBlocks && !isFull) this.#addBlock();
      else this.#tidyNextBlock(kept < MAX_KEPT_BLOCKS);
    }
  }

  #addBlock(): void {
    const words = new Int32Array(this.#blockWords);
    this.#current = this.#blocks.length;
    this.#blocks.push({ words, bytes: Buffer.from(words.buffer), end: 0 });
  }

  /** Moves the records that stay to the start of the block. */
  #tidyNextBlock(keepsUsed: boolean): void {
    this.#current = (this.#current + 1) % this.#blocks.length;
    const block = this.#blocks[this.#current];
    if (block === undefined) return;
    const { words } = block;
    const first = this.#current * this.#blockWords + 1;
    let [at, end] = [0, 0];
    while (at < block.end) {
      const length = wordAt(words, at + LENGTH_AT);
      const slot = this.#slotOf(first + at, wordAt(words, at));
      const key = wordAt(words, at + KEY_AT);
      if (slot !== undefined && keepsUsed && (key & USED) !== 0) {
        words[at + KEY_AT] = key & ~USED;
        words.copyWithin(end, at, at + length);
        this.#table[slot] = first + end;
        end += length;
      } else if (slot !== undefined) {
        this.#remove(slot);
      }
      at += length;
    }
    block.end = end;
  }

  /** The slot of this key, or the free one where it would be. */
  #find(key: Key, hash: number): number {
    const last = this.#table.length - 1;
    let slot = hash & last;
    for (;;) {
      const position = this.#table[slot] ?? FREE;
      if (position === FREE || this.#isOf(position, key, hash)) return slot;
      slot = (slot + 1) & last;
    }
  }

  /** The slot with this position, or `undefined` if the record was replaced by another one. */
  #slotOf(position: number, hash: number): number | undefined {
    const last = this.#table.length - 1;
    for (let slot = hash & last; ; slot = (slot + 1) & last) {
      const found = this.#table[slot] ?? FREE;
      if (found === position) return slot;
      if (found === FREE) return undefined;
    }
  }

  /** Fills the slot with a later record whose search would otherwise end there, and so on. */
  #remove(slot: number): void {
    const last = this.#table.length - 1;
    let free = slot;
    for (let at = (slot + 1) & last; ; at = (at + 1) & last) {
      const position = this.#table[at] ?? FREE;
      if (position === FREE) break;
      const start = this.#hashAt(position) & last;
      if (((at - start) & last) < ((at - free) & last)) continue;
      this.#table[free] = position;
      free = at;
    }
    this.#table[free] = FREE;
    this.#count -= 1;
  }

  #isOf(position: number, key: Key, hash: number): boolean {
    const block = this.#blockOf(position);
    const at = this.#startOf(position);
    if (block === undefined || block.words[at] !== hash) return false;
    if ((wordAt(block.words, at + KEY_AT) & ~USED) !== keyWordOf(key)) return false;
    const from = at * WORD_BYTES + HEADER_BYTES;
    for (let i = 0; i < key.length; i += 1) {
      if (block.bytes[from + i] !== (key.charCodeAt(i) & 0xff)) return false;
    }
    return true;
  }

  /** Whether a record of this length can replace the one at the position without much waste. */
  #fits(position: number, length: number): boolean {
    const block = this.#blockOf(position);
    const room = block === undefined ? 0 : wordAt(block.words, this.#startOf(position) + LENGTH_AT);
    return room >= length && room <= 2 * length;
  }

  #hashAt(position: number): number {
    const block = this.#blockOf(position);
    return block === undefined ? 0 : wordAt(block.words, this.#startOf(position));
  }

  #blockOf(position: number): Block | undefined {
    return this.#blocks[Math.floor((position - 1) / this.#blockWords)];
  }

  #startOf(position: number): number {
    return (position - 1) % this.#blockWords;
  }

  /** The last two lines mix the high bits, which depend on the whole key, into the low ones. */
  #hash(key: Key): number {
    let hash = key.length;
    for (let i = 0; i < key.length; i += 1) {
      hash = Math.imul(hash ^ key.charCodeAt(i), this.#factor);
    }
    hash = Math.imul(hash ^ (hash >>> 15), this.#factor);
    return hash ^ (hash >>> 15);
  }
}

/** In words. */
function lengthOf(key: Key, value: Uint8Array | undefined): number {
  const bytes = HEADER_BYTES + key.length + (value?.length ?? 0);
  return Math.ceil(bytes / RECORD_UNIT_BYTES) * (RECORD_UNIT_BYTES / WORD_BYTES);
}

/** The first character of a system key is not a byte, so it is noted here. */
function keyWordOf(key: Key): number {
  return key.length | (isSystemKey(key) ? SYSTEM : 0);
}

function digestAt(words: Int32Array, at: number): Digest | undefined {
  const a = wordAt(words, at);
  const b = wordAt(words, at + 1);
  const c = wordAt(words, at + 2);
  const d = wordAt(words, at + 3);
  return (a | b | c | d) === 0 ? undefined : [a, b, c, d];
}

function wordAt(words: Int32Array, at: number): number {
  return words[at] ?? 0;
}
