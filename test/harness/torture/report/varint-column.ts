/**
 * A column of whole numbers from 0, with seven bits per byte, the lowest first. Small ones take one
 * byte.
 */
const FIRST_BYTES = 1024;

export class VarintColumn {
  #bytes = new Uint8Array(FIRST_BYTES);
  #length = 0;

  add(value: number): void {
    let rest = value;
    while (rest >= 0x80) {
      this.#push((rest % 0x80) + 0x80);
      rest = Math.floor(rest / 0x80);
    }
    this.#push(rest);
  }

  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  #push(byte: number): void {
    if (this.#length === this.#bytes.length) {
      const longer = new Uint8Array(2 * this.#length);
      longer.set(this.#bytes);
      this.#bytes = longer;
    }
    this.#bytes[this.#length] = byte;
    this.#length += 1;
  }
}
