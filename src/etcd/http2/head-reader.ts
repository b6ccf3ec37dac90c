/** Joins HEADERS and CONTINUATION frames and decodes the block. The last block is cached. */
import { type Head, headOf } from './fields.ts';
import type { FrameReader } from './frame-reader.ts';
import { ConnectionError, FLAG, FRAME, NO_BYTES } from './frames.ts';
import { HpackDecoder } from './hpack.ts';
import { HTTP2_LIMITS } from './limits.ts';

const PRIORITY_BYTES = 5;
/** Maximum size of a cached header block. */
const REPEATED_BYTES = 512;

export class HeadReader {
  /** Stream id and END_STREAM flag of the last HEADERS frame. */
  streamId = 0;
  endsStream = false;
  readonly #decoder = new HpackDecoder();
  readonly #maxBytes: number;
  #fragments: Buffer[] | undefined;
  #fragmentBytes = 0;
  /** The last block and its decoded form, cached only if it left the HPACK table unchanged. */
  #lastBlock = NO_BYTES;
  #lastHead: Head | undefined;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Whether a header block is incomplete, so that every frame must be passed to `read` (RFC 9113,
   * 4.3).
   */
  get isInBlock(): boolean {
    return this.#fragments !== undefined;
  }

  /** Consumes a HEADERS or CONTINUATION frame. Returns the header block once it is complete. */
  read(frame: FrameReader): Head | undefined {
    if (this.#fragments !== undefined) return this.#continue(frame, this.#fragments);
    this.streamId = frame.streamId;
    this.endsStream = frame.has(FLAG.endStream);
    frame.unpad(frame.has(FLAG.priority) ? PRIORITY_BYTES : 0);
    if (frame.has(FLAG.endHeaders)) {
      return this.#repeated(frame) ?? this.#decode(frame.bytes.subarray(frame.start, frame.end));
    }
    this.#fragments = [frame.payload()];
    this.#fragmentBytes = frame.end - frame.start;
    return undefined;
  }

  #continue(frame: FrameReader, fragments: Buffer[]): Head | undefined {
    const { blockBytes, blockFrames } = HTTP2_LIMITS;
    if (frame.type !== FRAME.continuation || frame.streamId !== this.streamId) {
      throw new ConnectionError('protocol', 'a header block is interrupted by another frame');
    }
    this.#fragmentBytes += frame.length;
    if (fragments.push(frame.payload()) > blockFrames || this.#fragmentBytes > blockBytes) {
      const why = `a header block has more than ${blockBytes} bytes or ${blockFrames} frames`;
      throw new ConnectionError('enhanceYourCalm', why);
    }
    if (!frame.has(FLAG.endHeaders)) return undefined;
    this.#fragments = undefined;
    return this.#decode(Buffer.concat(fragments));
  }

  #repeated({ bytes, end, start }: FrameReader): Head | undefined {
    const last = this.#lastBlock;
    if (this.#lastHead === undefined || last.length !== end - start) return undefined;
    for (let at = 0; at < last.length; at += 1)
      if (last[at] !== bytes[start + at]) return undefined;
    return this.#lastHead;
  }

  #decode(block: Buffer): Head {
    const { version } = this.#decoder;
    const head = headOf(this.#decoder.decode(block), this.#maxBytes);
    const mayRepeat = this.#decoder.version === version && block.length <= REPEATED_BYTES;
    this.#lastHead = mayRepeat ? head : undefined;
    if (mayRepeat) this.#lastBlock = Buffer.from(block);
    return head;
  }
}
