/**
 * A block of a LevelDB SSTable. Its entries are sorted by key, and each stores only the part of its
 * key that differs from the one before.
 */
import { ByteReader, FormatError } from './byte-reader.ts';

export interface BlockEntry {
  /**
   * LevelDB's internal key: the user's key, then the sequence number and type of the write in 8
   * bytes.
   */
  readonly key: Buffer;
  readonly value: Buffer;
}

const WORD_BYTES = 4;
const KEY_TRAILER_BYTES = 8;
const MAX_TYPE = 1;

/** The entries in stored order. Throws a `FormatError` if LevelDB could not read the block. */
export function entriesOf(block: Buffer): readonly BlockEntry[] {
  const { restarts, end } = restartsOf(block);
  const reader = new ByteReader(block, 0, end);
  const entries: BlockEntry[] = [];
  let last: Buffer = Buffer.alloc(0);
  while (!reader.isAtEnd) {
    const isRestart = restarts.delete(reader.at);
    const shared = reader.varint();
    const length = reader.varint();
    const valueLength = reader.varint();
    if (shared > last.length || (isRestart && shared > 0))
      throw new FormatError('an entry that shares too many bytes with the one before');
    const key = Buffer.concat([last.subarray(0, shared), reader.take(length)]);
    entries.push({ key, value: reader.take(valueLength) });
    last = key;
  }
  if (restarts.size > 0 && entries.length > 0)
    throw new FormatError('a restart point where no entry begins');
  return entries;
}

function restartsOf(block: Buffer): { restarts: Set<number>; end: number } {
  if (block.length < WORD_BYTES) throw new FormatError('a block without restart points');
  const count = block.readUInt32LE(block.length - WORD_BYTES);
  const end = block.length - WORD_BYTES * (count + 1);
  if (count === 0 || end < 0) throw new FormatError(`a block with ${count} restart points`);
  const restarts = new Set<number>();
  for (let at = end; at < block.length - WORD_BYTES; at += WORD_BYTES) {
    restarts.add(block.readUInt32LE(at));
  }
  if (restarts.size !== count || block.readUInt32LE(end) !== 0) {
    throw new FormatError('restart points that repeat or do not begin at 0');
  }
  return { restarts, end };
}

/** Whether these are valid internal keys in ascending order. */
export function areInOrder(keys: readonly Buffer[]): boolean {
  return keys.every((key, at) => {
    const before = keys[at - 1];
    return isKey(key) && (before === undefined || compareKeys(before, key) < 0);
  });
}

function isKey(key: Buffer): boolean {
  return (
    key.length >= KEY_TRAILER_BYTES && key.readUInt8(key.length - KEY_TRAILER_BYTES) <= MAX_TYPE
  );
}

/** For equal user keys, the later write comes first. */
function compareKeys(a: Buffer, b: Buffer): number {
  const [endA, endB] = [a.length - KEY_TRAILER_BYTES, b.length - KEY_TRAILER_BYTES];
  const order = a.compare(b, 0, endB, 0, endA);
  if (order !== 0) return order;
  const [writeA, writeB] = [a.readBigUInt64LE(endA), b.readBigUInt64LE(endB)];
  if (writeA === writeB) return 0;
  return writeA > writeB ? -1 : 1;
}
