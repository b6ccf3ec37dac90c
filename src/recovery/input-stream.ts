/** Opens a user-supplied input, optionally gzipped: a file, a pipe, or `-` for standard input. */
import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { StorageError } from '../storage/database/storage-error.ts';
import type { ByteStream } from './backup-streams.ts';

/** Paths that mean stdin. Opening them fails if stdin is a socket, as under Node or systemd. */
const STANDARD_INPUT = new Set(['-', '/dev/stdin', '/dev/fd/0']);
const READ_BYTES = 1024 * 1024;
const GZIP = Buffer.of(0x1f, 0x8b);

export function isStandardInput(path: string): boolean {
  return STANDARD_INPUT.has(path);
}

/** Streams a file or stdin without decompressing it. Throws a `StorageError` if reading fails. */
export async function* rawInput(path: string): ByteStream {
  if (isStandardInput(path) && process.stdin.isTTY) {
    throw new StorageError('standard input is a terminal: name a file, or pipe one in');
  }
  const source: Readable = isStandardInput(path)
    ? process.stdin
    : createReadStream(path, { highWaterMark: READ_BYTES });
  try {
    yield* source;
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause)) throw cause;
    throw new StorageError(`cannot read ${nameOf(path)}: ${cause.message}`, { cause });
  } finally {
    source.destroy();
  }
}

/** Streams the input once, decompressing it if it is gzipped. Throws a `StorageError`. */
export async function* inputStream(path: string, source = rawInput(path)): ByteStream {
  try {
    yield* unpacked(source);
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && String(cause.code).startsWith('Z_')))
      throw cause;
    throw new StorageError(
      `${nameOf(path)} is gzipped, and truncated or damaged: ${cause.message}`,
      { cause },
    );
  } finally {
    // Close the input without waiting: zlib's read-ahead may be blocked on a pipe forever.
    source.return().catch(() => undefined);
  }
}

function nameOf(path: string): string {
  return isStandardInput(path) ? 'standard input' : path;
}

/** Decompresses the stream if it has gzip's magic bytes. zlib's error codes begin with `Z_`. */
export async function* unpacked(source: AsyncIterator<Buffer>): ByteStream {
  const { all, start } = await peek(source, GZIP.length);
  // The callback can ignore errors, because iterating over the gunzip stream throws them too.
  yield* start.indexOf(GZIP) === 0 ? pipeline(all, createGunzip(), () => undefined) : all;
}

/** Peeks at a stream's first `bytes` bytes or more. The returned stream still includes them. */
export async function peek(
  source: AsyncIterator<Buffer>,
  bytes: number,
): Promise<{ readonly start: Buffer; readonly all: ByteStream }> {
  let start = Buffer.alloc(0);
  // A pipe may deliver one byte at a time.
  while (start.length < bytes) {
    const next = await source.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* all(): ByteStream {
    if (start.length > 0) yield start;
    yield* { [Symbol.asyncIterator]: () => source };
  }
  return { start, all: all() };
}
