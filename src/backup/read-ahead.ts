/** Overlaps requests for many small objects, whose latency would otherwise add up. */

const AT_ONCE = 16;

/**
 * Starts `work` for the next few items, and yields each item with its promise, in order. After a
 * large result it reads only one item ahead, to save memory.
 */
export async function* readAhead<Item, Result>(
  items: AsyncIterable<Item>,
  work: (item: Item) => Promise<Result>,
  isLarge: (result: Result) => boolean = () => false,
): AsyncIterable<readonly [Item, Promise<Result>]> {
  const started: (readonly [Item, Promise<Result>])[] = [];
  let atOnce = 2;
  for await (const item of items) {
    const result = work(item);
    // Avoid an unhandled rejection: the caller awaits this promise later, or perhaps never.
    result
      .then((one) => (atOnce = isLarge(one) ? 2 : Math.min(AT_ONCE, atOnce + 1)))
      .catch(() => undefined);
    started.push([item, result]);
    yield* started.splice(0, started.length + 1 - atOnce);
  }
  yield* started;
}
