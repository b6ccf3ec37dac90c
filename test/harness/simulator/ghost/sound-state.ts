/**
 * I32: runs the product's check of a whole state. All replicas have the same state after a slot
 * (I12), so it follows whichever applies the slot first.
 */
import type { Item } from '../../../../src/kv/item.ts';
import { isInRange } from '../../../../src/kv/key-range.ts';
import { checkState } from '../../../../src/kv/soundness/state-check.ts';
import type { StateChange } from '../../../../src/storage/state/state.ts';
import { violate } from './invariant.ts';

/** Each write pays for checking this many records, so a large state is checked less often. */
const RECORDS_PER_WRITE = 4;

export class SoundState {
  readonly #items = new Map<string, Item>();
  #slot = 0;
  #credit = 0;

  apply({ revisions, slot, timeMs, timers }: StateChange): void {
    if (slot <= this.#slot) return;
    this.#slot = slot;
    const items = this.#items;
    for (const { writes } of revisions) {
      for (const { item, key } of writes) {
        if (item === undefined) items.delete(key);
        else items.set(key, item);
        this.#credit += RECORDS_PER_WRITE;
      }
    }
    const revision = revisions.at(-1)?.revision;
    if (revision === undefined || this.#credit < items.size) return;
    this.#credit = 0;
    const keys = [...items.keys()];
    const [flaw] = checkState({
      revision,
      timeMs,
      timers,
      item: (key) => items.get(key),
      keys: (range) => keys.filter((key) => isInRange(key, range)),
    }).flaws;
    if (flaw !== undefined)
      violate('I32: the records of a state agree with each other', `${flaw.problem}, slot ${slot}`);
  }
}
