/** Progress displays and operator messages for long-running backup and restore jobs. */

export interface Meter {
  at(done: number): void;
  end(): void;
}

export interface Reporter {
  note(text: string): void;
  /** Starts a progress display. */
  meter(unit: string, total?: number): Meter;
}

/** Yields `items` unchanged, and reports their cumulative size to the progress meter. */
export async function* metered<Item>(
  items: AsyncIterable<Item>,
  meter: Meter,
  sizeOf: (item: Item) => number,
): AsyncGenerator<Item, void, undefined> {
  let done = 0;
  try {
    for await (const item of items) {
      done += sizeOf(item);
      meter.at(done);
      yield item;
    }
  } finally {
    meter.end();
  }
}
