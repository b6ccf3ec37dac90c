/**
 * A total that is changed by calls which take time and may have unknown outcomes. Gives the bounds
 * for a value that is read meanwhile: it includes everything acknowledged before the read began,
 * and may include anything that began before the read ended and did not fail.
 */
export interface Sum {
  readonly gained: number;
  /** Always 0 or negative. */
  readonly spent: number;
}

export interface Bounds {
  readonly low: number;
  readonly high: number;
}

export class Sums {
  #begunGained = 0;
  #begunSpent = 0;
  #doneGained = 0;
  #doneSpent = 0;

  /** Records the start of a call that does not fail. */
  begin(amount: number): void {
    if (amount > 0) this.#begunGained += amount;
    else this.#begunSpent += amount;
  }

  /** Records that the call was acknowledged. */
  end(amount: number): void {
    if (amount > 0) this.#doneGained += amount;
    else this.#doneSpent += amount;
  }

  /** Call this when the read begins. */
  done(): Sum {
    return { gained: this.#doneGained, spent: this.#doneSpent };
  }

  /** Call this when the read ends. */
  bounds(done: Sum): Bounds {
    return { low: done.gained + this.#begunSpent, high: this.#begunGained + done.spent };
  }
}
