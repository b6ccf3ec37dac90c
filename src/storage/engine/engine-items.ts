/** Decodes the items in an engine snapshot without history, such as a backup (engine-stream.ts). */
import { NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import { asBuffer, UINT32_BYTES } from '../database/bytes.ts';
import type { Entry } from '../database/database.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import type { ItemDecoder } from '../state/state-view.ts';
import type { PageEntry } from '../state/state.ts';
import { withEncoded } from '../state/timer-bytes.ts';
import { addTo, hexOf } from './contents.ts';
import { importEntry, type Importer } from './engine-stream.ts';

export class EngineItems implements ItemDecoder {
  timers = NO_TIMERS;
  readonly #sum = new Uint32Array(2);
  #found: PageEntry | undefined;
  readonly #importer: Importer = {
    importItem: (key, item) => void (this.#found = { key, item }),
    importTimers: (bytes) => void (this.timers = withEncoded(this.timers, bytes)),
    importChange,
  };

  get contentSum(): string {
    return hexOf(this.#sum);
  }

  take(entry: Entry): PageEntry | undefined {
    importEntry(this.#importer, entry);
    const found = this.#found;
    if (found === undefined) return undefined;
    this.#found = undefined;
    // Add the item's digest, which is the first 8 bytes of the entry, to the state checksum.
    const digest = asBuffer(entry[1]);
    addTo(this.#sum, digest.readUInt32LE(0), digest.readUInt32LE(UINT32_BYTES));
    return found;
  }
}

function importChange(): never {
  throw new DamagedStateError('a record of the state', 'expected an item, found a change');
}
