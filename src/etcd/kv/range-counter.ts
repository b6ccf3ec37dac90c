/** The counts of ranges, for a replica whose state may be replaced. */
import type { KeyRange } from '../../kv/key-range.ts';
import type { EtcdReplica } from '../port-context.ts';
import { type CountDone, KeyCounts } from './key-counts.ts';

/** For so many lists at once, the count of the next page is kept. */
const REMEMBERED = 256;

export class RangeCounter {
  readonly #replica: Pick<EtcdReplica, 'keySource'>;
  /** Oldest first. */
  readonly #remembered = new Map<string, number>();
  #counts: KeyCounts | undefined;

  constructor(replica: Pick<EtcdReplica, 'keySource'>) {
    this.#replica = replica;
  }

  count(range: KeyRange, revision: number, done: CountDone): void {
    const counts = this.#current();
    if (counts === undefined) done(undefined);
    else counts.count(range, revision, done);
  }

  remember(range: KeyRange, revision: number, count: number): void {
    this.#remembered.set(countIdOf(range, revision), count);
    if (this.#remembered.size <= REMEMBERED) return;
    const [oldest = ''] = this.#remembered.keys();
    this.#remembered.delete(oldest);
  }

  /** Forgets the count, because a list asks for each page once. */
  recall(range: KeyRange, revision: number): number | undefined {
    const id = countIdOf(range, revision);
    const count = this.#remembered.get(id);
    this.#remembered.delete(id);
    return count;
  }

  /** Call it several times a second. */
  tidy(): void {
    this.#current()?.tidy();
  }

  close(): void {
    this.#counts?.close();
  }

  #current(): KeyCounts | undefined {
    const source = this.#replica.keySource();
    if (source === this.#counts?.source) return this.#counts;
    this.#counts?.close();
    this.#counts = source === undefined ? undefined : new KeyCounts(source);
    return this.#counts;
  }
}

/** No key has the character between the parts. */
function countIdOf({ end = '', start }: KeyRange, revision: number): string {
  return `${revision}\u0100${start}\u0100${end}`;
}
