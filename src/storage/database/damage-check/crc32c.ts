/**
 * CRC-32C (Castagnoli), the checksum in LevelDB's files. A replica computes it over its tables at
 * every start. It looks up sixteen bytes at a time in a table.
 */
const POLYNOMIAL = 0x82_f6_3b_78;
const BYTE_VALUES = 256;
const BITS = 8;
const STEP_BYTES = 16;
const WORD_BYTES = 4;
/** LevelDB masks checksums so that a checksum over bytes that contain checksums is no weaker. */
const MASK_DELTA = 0xa2_82_ea_d8;
const MASK_SHIFT = 15;
const WORD_BITS = 32;

/** CRC lookup table. Row `n` holds the contribution of a byte followed by `n` more bytes. */
const TABLE = makeTable();

function makeTable(): Uint32Array {
  const table = new Uint32Array(STEP_BYTES * BYTE_VALUES);
  for (let byte = 0; byte < BYTE_VALUES; byte += 1) {
    let value = byte;
    for (let bit = 0; bit < BITS; bit += 1) {
      value = (value & 1) === 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
    }
    table[byte] = value;
  }
  for (let at = BYTE_VALUES; at < table.length; at += 1) {
    const shorter = table[at - BYTE_VALUES] ?? 0;
    table[at] = (table[shorter & 0xff] ?? 0) ^ (shorter >>> BITS);
  }
  return table;
}

/**
 * The checksum of the bytes from `start` up to, not including, `end`, masked as LevelDB stores it:
 * 0 to 2^32 - 1.
 */
export function maskedCrc32c(bytes: Buffer, start: number, end: number): number {
  const sum = crc32c(bytes, start, end);
  const rotated = (sum >>> MASK_SHIFT) | (sum << (WORD_BITS - MASK_SHIFT));
  return (rotated + MASK_DELTA) >>> 0;
}

export function crc32c(bytes: Buffer, start: number, end: number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let sum = ~0;
  let at = start;
  for (; at + STEP_BYTES <= end; at += STEP_BYTES) {
    sum =
      wordSum(sum ^ view.getInt32(at, true), STEP_BYTES - WORD_BYTES) ^
      wordSum(view.getInt32(at + WORD_BYTES, true), STEP_BYTES - 2 * WORD_BYTES) ^
      wordSum(view.getInt32(at + 2 * WORD_BYTES, true), WORD_BYTES) ^
      wordSum(view.getInt32(at + 3 * WORD_BYTES, true), 0);
  }
  for (; at < end; at += 1) {
    sum = (TABLE[(sum ^ view.getUint8(at)) & 0xff] ?? 0) ^ (sum >>> BITS);
  }
  return ~sum >>> 0;
}

/** The CRC contribution of a 4-byte word followed by `after` more bytes of a 16-byte step. */
function wordSum(word: number, after: number): number {
  const row = after * BYTE_VALUES;
  return (
    (TABLE[row + 3 * BYTE_VALUES + (word & 0xff)] ?? 0) ^
    (TABLE[row + 2 * BYTE_VALUES + ((word >>> 8) & 0xff)] ?? 0) ^
    (TABLE[row + BYTE_VALUES + ((word >>> 16) & 0xff)] ?? 0) ^
    (TABLE[row + (word >>> 24)] ?? 0)
  );
}
