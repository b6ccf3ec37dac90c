/**
 * Counts the keys of a range by scanning it. A paginated query needs the number of remaining keys
 * for every page, so its last count is cached and the previous page's keys are subtracted from it.
 */
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { CountDone } from '../state/state.ts';
import { readItems } from './item-reader.ts';
import type { StateSource } from './state-layer.ts';

const REMEMBERED_LISTS = 256;

export class RangeCounts {
  readonly #source: () => StateSource;
  /** LRU cache of each paginated query's last key count, keyed by revision and range end. */
  readonly #last = new Map<string, { readonly start: Key; readonly count: number }>();

  constructor(source: () => StateSource) {
    this.#source = source;
  }

  count({ end, start }: KeyRange, revision: number, done: CountDone): void {
    if (end !== undefined && end <= start) return done(undefined, 0);
    const id = `${revision} ${end ?? ''}`;
    const last = this.#last.get(id);
    const known = last !== undefined && last.start <= start ? last : undefined;
    const range = known === undefined ? { start, end } : { start: known.start, end: start };
    let read = 0;
    const take = (): boolean => (read += 1) > 0;
    readItems(this.#source, { ...range, revision }, Infinity, take, (error, outcome) => {
      if (error !== undefined || outcome === 'compacted') return done(error, 'compacted');
      const count = known === undefined ? read : known.count - read;
      this.#last.delete(id);
      this.#last.set(id, { start, count });
      const [oldest = ''] = this.#last.keys();
      if (this.#last.size > REMEMBERED_LISTS) this.#last.delete(oldest);
      done(undefined, count);
    });
  }
}
