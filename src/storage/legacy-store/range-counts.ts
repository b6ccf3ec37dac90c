/**
 * Counts the keys of a range by scanning it. A paginated list asks for the remaining count with
 * each page, so the last count of each list is cached, and only the previous page is rescanned.
 */
import type { KeyRange } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { CountDone } from '../state/state.ts';
import { readItems } from './item-reader.ts';
import type { StateSource } from './state-layer.ts';

const REMEMBERED_LISTS = 256;

export class RangeCounts {
  readonly #source: () => StateSource;
  /** The last count of each list, keyed by revision and range end, in LRU order. */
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
