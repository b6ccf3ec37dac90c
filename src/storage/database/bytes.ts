/** Fixed-width integers in big-endian order, so that bytes sort the way the numbers do. */

const TWO_TO_32 = 2 ** 32;

export const UINT32_BYTES = 4;
export const UINT64_BYTES = 8;

/** Writes an integer from 0 to 2^53 - 1 as 8 big-endian bytes. */
export function writeUint64(bytes: Buffer, value: number, at: number): number {
  bytes.writeUInt32BE(Math.floor(value / TWO_TO_32), at);
  return bytes.writeUInt32BE(value % TWO_TO_32, at + UINT32_BYTES);
}

export function readUint64(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * TWO_TO_32 + bytes.readUInt32BE(at + UINT32_BYTES);
}

/** Up to this length, a loop is faster than a call of Node's `write`. */
const SHORT_BYTES = 64;

/** Writes a string as Latin-1, one byte per character. Returns the next write position. */
export function writeByteString(bytes: Buffer, text: string, at: number): number {
  if (text.length > SHORT_BYTES) return at + bytes.write(text, at, 'latin1');
  for (let i = 0; i < text.length; i += 1) bytes[at + i] = text.charCodeAt(i);
  return at + text.length;
}

/** Wraps the bytes in a `Buffer` without copying them. */
export function asBuffer(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
