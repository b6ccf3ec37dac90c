/** The visible part of the run, which is the same in all charts. */
export interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

const SHORTEST_US = 50;

export class View {
  readonly wholeUs: number;
  #span: Span;

  constructor(wholeUs: number) {
    this.wholeUs = Math.max(wholeUs, SHORTEST_US);
    this.#span = { fromUs: 0, toUs: this.wholeUs };
  }

  get span(): Span {
    return this.#span;
  }

  get lengthUs(): number {
    return this.#span.toUs - this.#span.fromUs;
  }

  get isWhole(): boolean {
    return this.lengthUs >= this.wholeUs;
  }

  /** Keeps the span within the run, and long enough to distinguish operations. */
  show({ fromUs, toUs }: Span): void {
    const length = Math.min(Math.max(toUs - fromUs, SHORTEST_US), this.wholeUs);
    const middle = (fromUs + toUs) / 2;
    const from = Math.min(Math.max(middle - length / 2, 0), this.wholeUs - length);
    this.#span = { fromUs: from, toUs: from + length };
  }

  reset(): void {
    this.#span = { fromUs: 0, toUs: this.wholeUs };
  }

  /** Zooms around the time `aroundUs`, which keeps its position. A `factor` above 1 shows more. */
  zoom(factor: number, aroundUs: number): void {
    const length = Math.min(Math.max(this.lengthUs * factor, SHORTEST_US), this.wholeUs);
    const share = (aroundUs - this.#span.fromUs) / this.lengthUs;
    const from = aroundUs - share * length;
    this.show({ fromUs: from, toUs: from + length });
  }

  pan(us: number): void {
    const { fromUs, toUs } = this.#span;
    this.show({ fromUs: fromUs + us, toUs: toUs + us });
  }
}
