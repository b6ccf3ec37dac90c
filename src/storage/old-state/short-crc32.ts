/**
 * CRC-32 of a few bytes. It gives what zlib's `crc32` gives, but for the key of a record a call of
 * that function takes longer than the calculation.
 */

const POLYNOMIAL = 0xedb88320;

/** What each value of a byte adds. */
const TABLE = new Int32Array(256).map((_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit += 1) {
    rest = (rest & 1) === 0 ? rest >>> 1 : (rest >>> 1) ^ POLYNOMIAL;
  }
  return rest;
});

/** Covers the bytes before `end`. */
export function shortCrc32(bytes: Uint8Array, end: number): number {
  let crc = -1;
  for (let at = 0; at < end; at += 1) {
    crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  }
  return ~crc >>> 0;
}
