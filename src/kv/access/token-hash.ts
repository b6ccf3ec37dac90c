/** Codec for the hash of a token's secret: hex in memory, 32 bytes in the log and on disk. */
import type { ByteReader, ByteSink } from '../bytes.ts';

const HASH_BYTES = 32;

export function writeTokenHash(sink: ByteSink, hash: string): void {
  if (!/^[0-9a-f]{64}$/.test(hash)) throw new Error('token hash must be 64 hex digits');
  for (let at = 0; at < hash.length; at += 2) {
    sink.writeByte(Number.parseInt(hash.slice(at, at + 2), 16));
  }
}

export function readTokenHash(reader: ByteReader): string {
  const bytes = reader.readBytes(HASH_BYTES);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
