/** Work on long lists that can be interrupted (turns.ts). */
import { compareInOrder, type ListOrder, type Selected } from '../kv/list-selection.ts';
import type { Steps } from './turns.ts';

const STEP_ITEMS = 256;
/** What a comparison costs beside the values that it looks at, and what one step may cost. */
const COMPARISON_BYTES = 64;
const STEP_BYTES = 128 * 1024;

export function* mapInSteps<From, To>(
  list: readonly From[],
  convert: (one: From) => To | undefined,
): Steps<To[]> {
  const converted: To[] = [];
  let count = 0;
  for (const one of list) {
    const result = convert(one);
    if (result !== undefined) converted.push(result);
    count += 1;
    if (count % STEP_ITEMS === 0) yield;
  }
  return converted;
}

/** A merge sort, because the built-in one cannot pause. It reuses `entries`. */
export function* sortInSteps(entries: Selected[], order: ListOrder): Steps<Selected[]> {
  const { length } = entries;
  let [from, to] = [entries, entries.slice()];
  let bytes = 0;
  for (let width = 1; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(length, start + width);
      const end = Math.min(length, middle + width);
      for (let at = start, left = start, right = middle; at < end; at += 1) {
        const a = left < middle ? from[left] : undefined;
        const b = right < end ? from[right] : undefined;
        const isLeft = b === undefined || (a !== undefined && compareInOrder(order, a, b) < 0);
        const next = isLeft ? a : b;
        if (next === undefined) break;
        to[at] = next;
        if (isLeft) left += 1;
        else right += 1;
        bytes += COMPARISON_BYTES + (order.by === 'value' ? next.item.value.length : 0);
        if (bytes < STEP_BYTES) continue;
        bytes = 0;
        yield;
      }
    }
    [from, to] = [to, from];
  }
  return from;
}
