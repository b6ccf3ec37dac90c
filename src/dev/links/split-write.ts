/** Writes a message byte by byte, to test that the receiver handles a split at any offset. */
import { Buffer } from 'node:buffer';
import type { ClientRequest, OutgoingMessage } from 'node:http';
import { keepChunksApart } from '../../runtime/http-chunks.ts';

/** Only this many leading bytes of a message are sent one by one, because doing so is slow. */
const MAX_SPLIT_BYTES = 1_024;
const CHUNK_OF_ONE = '1\r\n?\r\n';
const AT_BYTE = CHUNK_OF_ONE.indexOf('?');

/**
 * Sends each byte as its own HTTP chunk. All chunks go out in one socket write, since a thousand
 * writes would block the event loop for milliseconds. Returns false if the caller should wait for
 * `drain`.
 */
export function writeSplit(out: ClientRequest, bytes: Buffer): boolean {
  const { socket } = out;
  if (socket === null || socket.connecting || !out.chunkedEncoding) return writeSlowly(out, bytes);
  return socket.write(chunksOf(bytes));
}

/** Sends and ends an HTTP body with one write per byte, since it might not use chunked encoding. */
export function endSplit(out: OutgoingMessage, bytes: Buffer): void {
  const pieces = piecesOf(bytes).values();
  const next = (): void => {
    const { value, done } = pieces.next();
    if (out.destroyed) return;
    if (done === true) return void out.end();
    out.write(value);
    setImmediate(next);
  };
  next();
}

function writeSlowly(out: ClientRequest, bytes: Buffer): boolean {
  let takesMore = true;
  keepChunksApart(out);
  for (const piece of piecesOf(bytes)) takesMore = out.write(piece);
  return takesMore;
}

function piecesOf(bytes: Buffer): readonly Buffer[] {
  const count = Math.min(bytes.length, MAX_SPLIT_BYTES);
  const pieces = Array.from({ length: count }, (_, at) => bytes.subarray(at, at + 1));
  return count === bytes.length ? pieces : [...pieces, bytes.subarray(count)];
}

/** Applies HTTP chunked encoding, with one byte per chunk up to `MAX_SPLIT_BYTES`. */
function chunksOf(bytes: Buffer): Buffer {
  const front = bytes.subarray(0, MAX_SPLIT_BYTES);
  const chunks = Buffer.from(CHUNK_OF_ONE.repeat(front.length), 'latin1');
  for (const [at, byte] of front.entries()) chunks[at * CHUNK_OF_ONE.length + AT_BYTE] = byte;
  const rest = bytes.subarray(front.length);
  if (rest.length === 0) return chunks;
  const head = Buffer.from(`${rest.length.toString(16)}\r\n`, 'latin1');
  return Buffer.concat([chunks, head, rest, Buffer.from('\r\n', 'latin1')]);
}
