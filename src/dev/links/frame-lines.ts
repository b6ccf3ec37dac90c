/**
 * Splits a peer stream into newline-delimited frames (docs/internals/wire-format.md), and inspects
 * or corrupts them.
 */
import { Buffer } from 'node:buffer';
import { MAX_FRAMING_BYTES } from '../../transport/signed-frame.ts';

const NEWLINE = 0x0a;
const NOTHING = Buffer.alloc(0);
/** Maximum line length to treat as a message, slightly above what a replica accepts. */
export const MAX_LINE_BYTES = 9 * 1024 * 1024;
/** How much of a frame to scan: enough for its header and the body's first field. */
const HEAD_BYTES = MAX_FRAMING_BYTES + 64;
const FROM =
  /^\{"mac":"[^"]{64}",(?:"gmac":"[^"]{88}",)?"frame":\{"version":[0-9]+,"cluster":"[0-9a-f]*","from":([0-9]+),/;
const TYPE = /"body":\{"type":"([A-Za-z]+)"/;
const BITS_PER_BYTE = 8;
const BYTE_VALUES = 256;
const MAX_REPLACED_BYTES = 16;

export interface LineHandlers {
  /** Called with each line, including its newline. The callback may retain the buffer. */
  readonly onLine: (line: Buffer) => void;
  /** Receives an oversized line in chunks, to be forwarded so that the replica can reject it. */
  readonly onBytes: (bytes: Buffer) => void;
}

export class LineCutter {
  readonly #handlers: LineHandlers;
  #pieces: Buffer[] = [];
  #pieceBytes = 0;
  #isTooLong = false;

  constructor(handlers: LineHandlers) {
    this.#handlers = handlers;
  }

  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length) {
      const end = chunk.indexOf(NEWLINE, at);
      const next = end === -1 ? chunk.length : end + 1;
      this.#add(chunk.subarray(at, next), end !== -1);
      at = next;
    }
  }

  /** Removes and returns the buffered partial line. */
  rest(): Buffer {
    const [first = NOTHING] = this.#pieces;
    const rest = this.#pieces.length > 1 ? Buffer.concat(this.#pieces) : first;
    this.#pieces = [];
    this.#pieceBytes = 0;
    return rest;
  }

  #add(piece: Buffer, isEnd: boolean): void {
    if (!this.#isTooLong) {
      this.#pieces.push(piece);
      this.#pieceBytes += piece.length;
      this.#isTooLong = this.#pieceBytes > MAX_LINE_BYTES;
      if (this.#isTooLong) this.#handlers.onBytes(this.rest());
      else if (isEnd) this.#handlers.onLine(this.rest());
    } else {
      this.#handlers.onBytes(piece);
    }
    if (isEnd) this.#isTooLong = false;
  }
}

/** Extracts a frame's sender id without a full parse; `undefined` if the line is not a frame. */
export function senderOf(line: Buffer): number | undefined {
  const from = FROM.exec(line.toString('latin1', 0, HEAD_BYTES))?.[1];
  return from === undefined ? undefined : Number(from);
}

/** Extracts a frame's message type without a full parse. Returns an empty string if it has none. */
export function bodyTypeOf(line: Buffer): string {
  return TYPE.exec(line.toString('latin1', 0, HEAD_BYTES))?.[1] ?? '';
}

/**
 * Corrupts a line by truncating it, flipping a bit or replacing bytes. `line` must be non-empty and
 * newline-terminated. The result always differs from it, and is still a single line.
 */
export function damageLine(line: Buffer, random: () => number): Buffer {
  const text = Buffer.from(line.subarray(0, -1));
  const kind = random() * 3;
  if (kind < 1 && text.length > 1) return withNewline(text.subarray(0, 1 + below(text.length - 1)));
  if (kind < 2) flipBit(text);
  else replaceBytes(text);
  return withNewline(text);

  function below(limit: number): number {
    return Math.floor(random() * limit);
  }

  function flipBit(bytes: Buffer): void {
    const at = below(bytes.length);
    const bit = below(BITS_PER_BYTE);
    const flipped = (bytes[at] ?? 0) ^ (1 << bit);
    bytes[at] = flipped === NEWLINE ? flipped ^ (1 << ((bit + 1) % BITS_PER_BYTE)) : flipped;
  }

  function replaceBytes(bytes: Buffer): void {
    const first = below(bytes.length);
    const count = 1 + below(Math.min(MAX_REPLACED_BYTES, bytes.length - first));
    for (let at = first; at < first + count; at += 1) bytes[at] = otherThan(bytes[at] ?? 0);
  }

  function otherThan(byte: number): number {
    const other = (byte + 1 + below(BYTE_VALUES - 1)) % BYTE_VALUES;
    if (other !== NEWLINE) return other;
    return byte === NEWLINE + 1 ? NEWLINE + 2 : NEWLINE + 1;
  }
}

function withNewline(text: Buffer): Buffer {
  return Buffer.concat([text, Buffer.of(NEWLINE)]);
}
