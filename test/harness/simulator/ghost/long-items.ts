/**
 * Checks the second records of long items (storage/state/long-items.ts): each item that has a head has
 * one, whether it is current or history, and there is none without a head.
 */
import { asBuffer } from '../../../../src/storage/database/bytes.ts';
import type { SortedByteMap } from '../../memory-storage/sorted-byte-map.ts';
import {
  isWholeOf,
  LONG_ITEM_RANGE,
  longItemKey,
  revisionInHead,
} from '../../../../src/storage/legacy-store/long-items.ts';
import {
  currentKey,
  END_OF_SYSTEM,
  FIRST_ITEM_KEY,
  hasHead,
  itemPlaceOf,
} from '../../../../src/storage/legacy-store/state-records.ts';

/** What is wrong with the content of a state's database, or `undefined`. It must not be damaged. */
export function problemInLongItems(content: SortedByteMap): string | undefined {
  const needed = new Set<string>();
  for (const entry of content.range(FIRST_ITEM_KEY, END_OF_SYSTEM, false)) {
    if (!hasHead(entry)) continue;
    const [recordKey, head] = entry;
    const { key } = itemPlaceOf(recordKey);
    const revision = revisionInHead(head);
    const wholeKey = longItemKey(currentKey(key), revision);
    const whole = content.get(wholeKey);
    const name = `item ${JSON.stringify(key)} of revision ${revision}`;
    if (whole === undefined) return `${name} has only one record`;
    if (!isWholeOf(whole, head)) return `the records of ${name} differ`;
    needed.add(hexOf(wholeKey));
  }
  for (const [wholeKey] of content.range(LONG_ITEM_RANGE.gte, LONG_ITEM_RANGE.lt, false)) {
    if (!needed.has(hexOf(wholeKey))) return `nothing refers to record ${hexOf(wholeKey)}`;
  }
  return undefined;
}

function hexOf(recordKey: Uint8Array): string {
  return asBuffer(recordKey).toString('hex');
}
