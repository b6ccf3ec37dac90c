/**
 * Splits a connection's bytes into frames. The reader exposes one frame at a time in its own
 * fields, and copies a frame only if it spans several chunks.
 */
import {
  ConnectionError,
  FLAG,
  FRAME_BYTES,
  FRAME_HEAD_BYTES,
  NO_BYTES,
  PREFACE,
} from './frames.ts';

/** Chunk-to-payload size ratio at which a payload is copied, so that the chunk can be freed. */
const SHARED_FACTOR = 8;

export class FrameReader {
  type = 0;
  flags = 0;
  streamId = 0;
  /** Length of the whole payload, including padding. */
  length = 0;
  /** The payload is in `bytes`, from `start` up to `end`. */
  bytes = NO_BYTES;
  start = 0;
  end = 0;
  #chunk = NO_BYTES;
  #at = 0;
  #prefaceBytes = 0;
  /** Reassembly buffer for a frame that spans chunks: first its header, then the whole frame. */
  #divided = NO_BYTES;
  #dividedBytes = 0;

  add(chunk: Buffer): void {
    const isRead = this.#at === this.#chunk.length;
    this.#chunk = isRead ? chunk : Buffer.concat([this.#chunk.subarray(this.#at), chunk]);
    this.#at = 0;
  }

  /** Advances to the next frame. Returns false if it has not fully arrived yet. */
  next(): boolean {
    if (this.#prefaceBytes < PREFACE.length) this.#readPreface();
    const chunk = this.#chunk;
    const at = this.#at;
    if (this.#dividedBytes > 0 || at + FRAME_HEAD_BYTES > chunk.length) return this.#collect();
    const end = at + frameBytesAt(chunk, at);
    if (end > chunk.length) return this.#collect();
    this.#at = end;
    return this.#show(chunk, at, end);
  }

  has(flag: number): boolean {
    return (this.flags & flag) !== 0;
  }

  /** Reads a 31-bit integer from the payload, ignoring the reserved top bit. */
  uint31At(at: number): number {
    return this.bytes.readInt32BE(this.start + at) & 0x7f_ff_ff_ff;
  }

  /** Strips the padding and the first `skippedBytes` from the payload (RFC 9113, 6.1, 6.2). */
  unpad(skippedBytes: number): void {
    const isPadded = this.has(FLAG.padded);
    if (this.length < skippedBytes + Number(isPadded)) {
      throw new ConnectionError('frameSize', 'a frame is too short for its flags');
    }
    if (isPadded) this.end -= this.bytes.readUInt8(this.start++);
    this.start += skippedBytes;
    if (this.start > this.end) {
      throw new ConnectionError('protocol', 'the padding is longer than its frame');
    }
  }

  /** Returns the payload in a buffer that the caller may keep. */
  payload(): Buffer {
    const { bytes, end, start } = this;
    if (start === end) return NO_BYTES;
    if (SHARED_FACTOR * (end - start) >= bytes.length) return bytes.subarray(start, end);
    const copy = Buffer.allocUnsafe(end - start);
    bytes.copy(copy, 0, start, end);
    return copy;
  }

  #readPreface(): void {
    while (this.#prefaceBytes < PREFACE.length && this.#at < this.#chunk.length) {
      if (this.#chunk[this.#at++] === PREFACE[this.#prefaceBytes++]) continue;
      throw new ConnectionError('protocol', 'invalid HTTP/2 connection preface');
    }
  }

  #collect(): boolean {
    while (this.#at < this.#chunk.length) {
      if (this.#dividedBytes === 0) this.#divided = Buffer.allocUnsafe(FRAME_HEAD_BYTES);
      const divided = this.#divided;
      const copied = this.#chunk.copy(divided, this.#dividedBytes, this.#at);
      this.#at += copied;
      this.#dividedBytes += copied;
      if (this.#dividedBytes < divided.length) break;
      const frameBytes = frameBytesAt(divided, 0);
      if (frameBytes === divided.length) {
        this.#divided = NO_BYTES;
        this.#dividedBytes = 0;
        return this.#show(divided, 0, frameBytes);
      }
      this.#divided = Buffer.allocUnsafe(frameBytes);
      this.#divided.set(divided);
    }
    this.bytes = this.#chunk = NO_BYTES;
    this.#at = 0;
    return false;
  }

  #show(bytes: Buffer, at: number, end: number): true {
    this.type = bytes[at + 3] ?? 0;
    this.flags = bytes[at + 4] ?? 0;
    this.bytes = bytes;
    this.start = at + FRAME_HEAD_BYTES;
    this.end = end;
    this.length = end - this.start;
    this.streamId = this.uint31At(-4);
    return true;
  }
}

function frameBytesAt(bytes: Buffer, at: number): number {
  const length = bytes.readInt32BE(at) >>> 8;
  if (length <= FRAME_BYTES) return FRAME_HEAD_BYTES + length;
  throw new ConnectionError('frameSize', `a frame has ${length} bytes, more than ${FRAME_BYTES}`);
}
