/** Opens a user-supplied input, optionally gzipped: a file, a pipe, or `-` for standard input. */
import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { StorageError } from '../database/storage-error.ts';

/** Names for stdin. They are never opened: that fails if it is a socket (Node, systemd). */
const STANDARD_INPUT = new Set(['-', '/dev/stdin', '/dev/fd/0']);
const GZIP = Buffer.of(0x1f, 0x8b);

export function isStandardInput(path: string): boolean {
  return STANDARD_INPUT.has(path);
}

/** Streams the input once, decompressing it if it is gzipped. Throws a `StorageError`. */
export async function* inputStream(path: string): AsyncGenerator<Buffer, void, undefined> {
  const name = isStandardInput(path) ? 'standard input' : path;
  if (isStandardInput(path) && process.stdin.isTTY) {
    throw new StorageError('standard input is a terminal: name a file, or pipe one in');
  }
  const source: Readable = isStandardInput(path) ? process.stdin : createReadStream(path);
  try {
    yield* unpacked(source[Symbol.asyncIterator]());
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause)) throw cause;
    const problem = String(cause.code).startsWith('Z_')
      ? `${name} is gzipped, and truncated or damaged`
      : `cannot read ${name}`;
    throw new StorageError(`${problem}: ${cause.message}`, { cause });
  } finally {
    source.destroy();
  }
}

/** Decompresses the stream if it has gzip's magic bytes. zlib's error codes begin with `Z_`. */
export async function* unpacked(
  source: AsyncIterator<Buffer>,
): AsyncGenerator<Buffer, void, undefined> {
  let start = Buffer.alloc(0);
  // Keep reading until the gzip magic bytes are complete: a pipe may deliver one byte at a time.
  while (start.length < GZIP.length) {
    const next = await source.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* all(): AsyncGenerator<Buffer, void, undefined> {
    if (start.length > 0) yield start;
    yield* { [Symbol.asyncIterator]: () => source };
  }
  // The callback can ignore errors, because iterating over the gunzip stream throws them too.
  yield* start.indexOf(GZIP) === 0 ? pipeline(all, createGunzip(), () => undefined) : all();
}
