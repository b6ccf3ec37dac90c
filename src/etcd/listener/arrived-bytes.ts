/** A FIFO buffer of received bytes. It copies only to join chunks. */
const NO_BYTES: Buffer = Buffer.alloc(0);
const ROOM_FACTOR = 4;

export class ArrivedBytes {
  /** Holds the data from `#start` up to `#end`, possibly followed by spare capacity. */
  #buffer = NO_BYTES;
  #start = 0;
  #end = 0;
  #expectedBytes = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  add(chunk: Buffer): void {
    const { length } = this;
    if (length === 0) return this.#use(chunk, chunk.length);
    if (this.#end + chunk.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(this.#roomFor(length + chunk.length));
      this.#use(larger, this.#buffer.copy(larger, 0, this.#start, this.#end));
    }
    this.#end += chunk.copy(this.#buffer, this.#end);
  }

  /** Hints that the next `take` will need this many bytes. */
  expect(bytes: number): void {
    this.#expectedBytes = bytes;
  }

  /** Returns the byte at offset `at`, which must be less than `length`. */
  byteAt(at: number): number {
    return this.#buffer[this.#start + at] ?? 0;
  }

  uint32At(at: number): number {
    return this.#buffer.readUInt32BE(this.#start + at);
  }

  /** Consumes `count` bytes, and returns a stable view of them without the first `skipped`. */
  take(count: number, skipped = 0): Buffer {
    const taken = this.#buffer.subarray(this.#start + skipped, this.#start + count);
    this.#start += count;
    this.#expectedBytes = 0;
    if (this.length === 0) this.clear();
    return taken;
  }

  clear(): void {
    this.#use(NO_BYTES, 0);
  }

  /**
   * Picks the next buffer size. It grows with the bytes actually received, since a client may
   * declare a longer message than it sends. Each size is a fraction of the declared length, chosen
   * so that a resize copies at most a quarter of the message.
   */
  #roomFor(bytes: number): number {
    if (bytes > this.#expectedBytes) return this.length + bytes;
    let room = this.#expectedBytes;
    while (room >= ROOM_FACTOR * bytes) room = Math.ceil(room / ROOM_FACTOR);
    return room;
  }

  #use(buffer: Buffer, length: number): void {
    this.#buffer = buffer;
    this.#start = 0;
    this.#end = length;
  }
}
