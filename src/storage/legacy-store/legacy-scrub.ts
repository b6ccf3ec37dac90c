/**
 * Scrubs a legacy store: recomputes the state checksum from all current items and compares it with
 * the stored one. Unlike per-record checksums, this also detects missing records.
 */
import type { Entry } from '../database/database.ts';
import { caught, DamagedStateError } from '../database/storage-error.ts';
import { ContentSum } from '../state/content-sum.ts';
import { META_KEY, parseMeta } from '../state/state-meta.ts';
import type { StateView } from '../state/state-view.ts';
import type { ScrubPass, ScrubPiece } from '../state/state.ts';
import { isCurrentItem } from './state-records.ts';
import type { SizeCount } from './state-size.ts';

/** What is read at once is also verified at once, in one turn of the event loop. */
const TURN_BYTES = 64 * 1024;

export class LegacyScrub implements ScrubPass {
  readonly #view: StateView;
  /** Counts the keys. Present only in the first scrub pass. */
  readonly #count: SizeCount | undefined;
  readonly #sum = new ContentSum();
  #after: Uint8Array | undefined;

  constructor(view: StateView, count: SizeCount | undefined) {
    this.#view = view;
    this.#count = count;
  }

  read(maxBytes: number, done: (error: Error | undefined, piece: ScrubPiece) => void): void {
    this.#view.read(this.#after, Math.min(maxBytes, TURN_BYTES), (error, { entries }) => {
      const piece = error ?? caught(() => this.#add(entries));
      if (piece instanceof Error) done(piece, { bytes: 0, isLast: false });
      else done(undefined, piece);
    });
  }

  close(): void {
    this.#view.close();
  }

  /** Adds already verified records to the running state checksum, which detects missing ones. */
  #add(entries: readonly Entry[]): ScrubPiece {
    let bytes = 0;
    for (const [key, value] of entries) {
      if (META_KEY.equals(key)) {
        this.#end(value);
        return { bytes, isLast: true };
      }
      this.#after = key;
      bytes += key.length + value.length;
      if (!isCurrentItem(key)) continue;
      this.#sum.add(key, value);
      this.#count?.add(key, value);
    }
    if (entries.length > 0) return { bytes, isLast: false };
    throw new DamagedStateError("the state's meta record", 'it is missing');
  }

  #end(storedMeta: Uint8Array): void {
    const { contentSum } = parseMeta(storedMeta).meta;
    if (contentSum === this.#sum.hex) return this.#count?.end();
    throw new DamagedStateError(
      'the state',
      'its records do not match the stored checksum; some are missing or changed',
    );
  }
}
