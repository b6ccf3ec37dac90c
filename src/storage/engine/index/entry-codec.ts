/**
 * Binary encoding of a key index entry, as stored in B+tree pages and checkpoints:
 *
 *   flags (1 byte)  revision  digest (8 bytes)  offset  valueBytes  length - valueBytes
 *   createRevision  version  [lease or expiry]  per skip link: offset  length  revision  level
 *
 * The top 4 bits of `flags` count the skip links to the key's older records. Numbers are varints
 * (LEB128). Unlike the decoders in src/kv, this codec works in place and does not validate input.
 */
import type { Lifetime } from '../../../kv/lifetime.ts';
import { assert } from '../../../runtime/assert.ts';
import { type IndexEntry, type Jump, MAX_JUMPS } from './index-entry.ts';

const DELETED = 1;
const REBORN = 2;
const LEASE = 4;
const UNTIL = 8;
const JUMPS_SHIFT = 4;

const MORE = 0x80;
const MAX_INT = 0x7f_ff_ff_ff;
const MAX_NUMBER_BYTES = 8;
const HALF_DIGEST_BYTES = 4;

export const MAX_ENTRY_BYTES = 1 + 2 * HALF_DIGEST_BYTES + (7 + 4 * MAX_JUMPS) * MAX_NUMBER_BYTES;

const NO_JUMPS: readonly Jump[] = [];

/** Encodes and decodes index entries at any position in one buffer. */
export class EntryCodec {
  readonly #view: DataView;
  #at = 0;

  constructor(view: DataView) {
    this.#view = view;
  }

  isDeleted(at: number): boolean {
    return (this.#view.getUint8(at) & DELETED) !== 0;
  }

  revision(at: number): number {
    this.#at = at + 1;
    return this.#readNumber();
  }

  read(at: number): IndexEntry {
    const flags = this.#view.getUint8(at);
    const revision = this.revision(at);
    const digestLow = this.#view.getInt32(this.#at, true);
    const digestHigh = this.#view.getInt32(this.#at + HALF_DIGEST_BYTES, true);
    this.#at += 2 * HALF_DIGEST_BYTES;
    const offset = this.#readNumber();
    const valueBytes = this.#readNumber();
    return {
      offset,
      length: valueBytes + this.#readNumber(),
      valueBytes,
      revision,
      createRevision: this.#readNumber(),
      version: this.#readNumber(),
      digestLow,
      digestHigh,
      isDeleted: (flags & DELETED) !== 0,
      isReborn: (flags & REBORN) !== 0,
      lifetime: this.#readLifetime(flags),
      jumps: flags >> JUMPS_SHIFT === 0 ? NO_JUMPS : this.#readJumps(flags >> JUMPS_SHIFT),
    };
  }

  /** Encodes an entry at `at`, and returns the position just past it. */
  write(at: number, entry: IndexEntry): number {
    const { jumps, lifetime } = entry;
    assert(jumps.length <= MAX_JUMPS, 'an index entry has too many skip links');
    this.#view.setUint8(at, flagsOf(entry));
    this.#at = at + 1;
    this.#writeNumber(entry.revision);
    this.#view.setInt32(this.#at, entry.digestLow, true);
    this.#view.setInt32(this.#at + HALF_DIGEST_BYTES, entry.digestHigh, true);
    this.#at += 2 * HALF_DIGEST_BYTES;
    this.#writeNumber(entry.offset);
    this.#writeNumber(entry.valueBytes);
    this.#writeNumber(entry.length - entry.valueBytes);
    this.#writeNumber(entry.createRevision);
    this.#writeNumber(entry.version);
    if (lifetime !== undefined) {
      this.#writeNumber(lifetime.type === 'lease' ? lifetime.lease : lifetime.untilMs);
    }
    for (const jump of jumps) {
      this.#writeNumber(jump.offset);
      this.#writeNumber(jump.length);
      this.#writeNumber(jump.revision);
      this.#writeNumber(jump.level);
    }
    return this.#at;
  }

  #readLifetime(flags: number): Lifetime | undefined {
    if ((flags & LEASE) !== 0) return { type: 'lease', lease: this.#readNumber() };
    return (flags & UNTIL) === 0 ? undefined : { type: 'until', untilMs: this.#readNumber() };
  }

  #readJumps(count: number): readonly Jump[] {
    const jumps: Jump[] = [];
    while (jumps.length < count) {
      jumps.push({
        offset: this.#readNumber(),
        length: this.#readNumber(),
        revision: this.#readNumber(),
        level: this.#readNumber(),
      });
    }
    return jumps;
  }

  #readNumber(): number {
    const view = this.#view;
    let at = this.#at;
    let byte = view.getUint8(at++);
    let number = byte & ~MORE;
    // Decode the first 28 bits as a small integer, which V8 stores without a heap allocation.
    for (let shift = 7; byte >= MORE && shift < 28; shift += 7) {
      byte = view.getUint8(at++);
      number |= (byte & ~MORE) << shift;
    }
    for (let scale = MORE ** 4; byte >= MORE; scale *= MORE) {
      byte = view.getUint8(at++);
      number += (byte & ~MORE) * scale;
    }
    this.#at = at;
    return number;
  }

  #writeNumber(number: number): void {
    assert(Number.isSafeInteger(number) && number >= 0, 'an index entry has an invalid number');
    const view = this.#view;
    let at = this.#at;
    let large = number;
    for (; large > MAX_INT; large = Math.floor(large / MORE)) view.setUint8(at++, large | MORE);
    let rest = large | 0;
    for (; rest >= MORE; rest >>= 7) view.setUint8(at++, rest | MORE);
    view.setUint8(at, rest);
    this.#at = at + 1;
  }
}

function flagsOf({ isDeleted, isReborn, jumps, lifetime }: IndexEntry): number {
  const flags = (isDeleted ? DELETED : 0) | (isReborn ? REBORN : 0) | (jumps.length << JUMPS_SHIFT);
  if (lifetime === undefined) return flags;
  return flags | (lifetime.type === 'lease' ? LEASE : UNTIL);
}
