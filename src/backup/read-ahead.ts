/** Overlaps requests for many small objects, whose latency would otherwise add up. */

const AT_ONCE = 8;

/** Starts `work` for the next few items, and yields each item with its promise, in order. */
export async function* readAhead<Item, Result>(
  items: AsyncIterable<Item>,
  work: (item: Item) => Promise<Result>,
): AsyncIterable<readonly [Item, Promise<Result>]> {
  const started: (readonly [Item, Promise<Result>])[] = [];
  for await (const item of items) {
    const result = work(item);
    // The caller sees a failure when it reaches the item, which it may never do.
    result.catch(() => undefined);
    started.push([item, result]);
    if (started.length === AT_ONCE) yield* started.splice(0, 1);
  }
  yield* started;
}
