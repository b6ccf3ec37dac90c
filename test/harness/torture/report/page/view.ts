/** What the reader looks at: the span of time that all charts show, and the selected operation. */
import { signal } from '@preact/signals';
import { beginningIn, operationAt, type Operation, type Run } from './run.ts';
import { centered, SHORTEST_US, zoomed, type Span } from './span.ts';

/** The time to show around an operation: a multiple of its duration, with room for some others. */
const AROUND_DURATIONS = 12;
const AROUND_OPERATIONS = 30;

export class View {
  readonly run: Run;
  readonly whole: Span;
  readonly span;
  readonly selected = signal<Operation | undefined>(undefined);

  constructor(run: Run) {
    this.run = run;
    this.whole = { fromUs: 0, toUs: Math.max(run.endUs, SHORTEST_US) };
    this.span = signal(this.whole);
  }

  get lengthUs(): number {
    return this.span.value.toUs - this.span.value.fromUs;
  }

  get middleUs(): number {
    return this.span.value.fromUs + this.lengthUs / 2;
  }

  get isWhole(): boolean {
    return this.lengthUs >= this.whole.toUs;
  }

  center(middleUs: number, lengthUs = this.lengthUs): void {
    this.span.value = centered(this.whole, middleUs, lengthUs);
  }

  pan(us: number): void {
    this.center(this.middleUs + us);
  }

  zoom(factor: number, aroundUs = this.middleUs): void {
    this.span.value = zoomed(this.whole, this.span.value, factor, aroundUs);
  }

  /** Selects an operation, and shows the time around it. */
  zoomTo(operation: Operation): void {
    const { beginUs, endUs } = operation;
    const usualUs = (AROUND_OPERATIONS * this.whole.toUs) / this.run.operations.length;
    this.center((beginUs + endUs) / 2, Math.max((endUs - beginUs) * AROUND_DURATIONS, usualUs));
    this.selected.value = operation;
  }

  /** Selects the next operation of the same process, or with -1 the previous one. */
  step(by: 1 | -1): void {
    this.#move((from) => from.row.operations[from.row.operations.indexOf(from) + by]);
  }

  /** Selects the operation of the next or the previous process at the same time. */
  stepRow(by: 1 | -1): void {
    const { rows } = this.run;
    this.#move((from) => {
      const row = rows[rows.indexOf(from.row) + by];
      return row && operationAt(this.run, from.beginUs, row.process);
    });
  }

  /** Selects the next failed or unknown operation. */
  stepToError(): void {
    const { operations } = this.run;
    const selected = this.selected.value;
    const later =
      selected === undefined
        ? this.#fromSpanOn()
        : operations.slice(operations.indexOf(selected) + 1);
    this.#reveal(later.find(({ outcome }) => outcome !== 'ok'));
  }

  #move(next: (from: Operation) => Operation | undefined): void {
    const selected = this.selected.value;
    this.#reveal(selected === undefined ? this.#fromSpanOn()[0] : next(selected));
  }

  #reveal(operation: Operation | undefined): void {
    if (operation === undefined) return;
    const { fromUs, toUs } = this.span.value;
    if (operation.beginUs < fromUs || operation.beginUs > toUs) this.center(operation.beginUs);
    this.selected.value = operation;
  }

  #fromSpanOn(): readonly Operation[] {
    return beginningIn(this.run.operations, { ...this.span.value, toUs: Infinity });
  }
}
