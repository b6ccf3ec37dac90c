/**
 * Finds the end of each HTTP response on a connection. Understands responses with a
 * `Content-Length`, chunked ones, and those without a body (204, 304), which is enough for Synod
 * and etcd.
 */
const END_OF_HEAD = '\r\n\r\n';
const END_OF_CHUNKS = '0\r\n\r\n';

export class ResponseReader {
  readonly #onResponse: (status: number) => void;
  #kept: Buffer | undefined;
  #status = 0;
  /**
   * Bytes of the body that are missing; -1 for a chunked body, `undefined` while the head is
   * incomplete.
   */
  #missing: number | undefined;

  constructor(onResponse: (status: number) => void) {
    this.#onResponse = onResponse;
  }

  /** Keeps no reference to `bytes`. */
  take(bytes: Buffer): void {
    let rest = this.#kept === undefined ? bytes : Buffer.concat([this.#kept, bytes]);
    this.#kept = undefined;
    while (rest.length > 0) {
      const after = this.#step(rest);
      if (after === undefined) {
        this.#kept = Buffer.from(rest);
        return;
      }
      rest = after;
    }
  }

  /** Returns what follows the next head or body, or `undefined` if that is incomplete. */
  #step(bytes: Buffer): Buffer | undefined {
    if (this.#missing === undefined) return this.#head(bytes);
    if (this.#missing === -1) return this.#chunks(bytes);
    if (bytes.length < this.#missing) {
      this.#missing -= bytes.length;
      return bytes.subarray(bytes.length);
    }
    const after = bytes.subarray(this.#missing);
    this.#end();
    return after;
  }

  #head(bytes: Buffer): Buffer | undefined {
    const end = bytes.indexOf(END_OF_HEAD);
    if (end === -1) return undefined;
    const head = bytes.toString('latin1', 0, end);
    this.#status = Number(head.slice(9, 12));
    const length = /\r\ncontent-length: *([0-9]+)/i.exec(head);
    const chunked = /\r\ntransfer-encoding: *chunked/i.test(head);
    this.#missing = chunked ? -1 : Number(length?.[1] ?? 0);
    const after = bytes.subarray(end + END_OF_HEAD.length);
    if (this.#missing === 0) this.#end();
    return after;
  }

  #chunks(bytes: Buffer): Buffer | undefined {
    let at = 0;
    for (;;) {
      const lineEnd = bytes.indexOf('\r\n', at);
      if (lineEnd === -1) return undefined;
      const size = Number.parseInt(bytes.toString('latin1', at, lineEnd), 16);
      const next = size === 0 ? at + END_OF_CHUNKS.length : lineEnd + 2 + size + 2;
      if (bytes.length < next) return undefined;
      at = next;
      if (size === 0) break;
    }
    this.#end();
    return bytes.subarray(at);
  }

  #end(): void {
    this.#missing = undefined;
    this.#onResponse(this.#status);
  }
}
