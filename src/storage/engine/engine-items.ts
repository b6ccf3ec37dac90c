/** Decodes the items in an engine snapshot without history, such as a backup (engine-stream.ts). */
import { NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import { asBuffer } from '../database/bytes.ts';
import type { Entry } from '../database/database.ts';
import { DamagedStateError } from '../database/storage-error.ts';
import type { ItemDecoder } from '../state/state-view.ts';
import type { PageEntry } from '../state/state.ts';
import { withEncoded } from '../state/timer-bytes.ts';
import { EMPTY_SUM } from './contents.ts';
import { importEntry } from './engine-stream.ts';

const SUM_BITS = 64;

export class EngineItems implements ItemDecoder {
  timers = NO_TIMERS;
  #sum = 0n;

  get contentSum(): string {
    return this.#sum.toString(16).padStart(EMPTY_SUM.length, '0');
  }

  take(entry: Entry): PageEntry | undefined {
    let found: PageEntry | undefined;
    importEntry(
      {
        importItem: (key, item) => void (found = { key, item }),
        importTimers: (bytes) => void (this.timers = withEncoded(this.timers, bytes)),
        importChange,
      },
      entry,
    );
    if (found === undefined) return undefined;
    // Add the item's digest, which is the first 8 bytes of the entry, to the state checksum.
    this.#sum = BigInt.asUintN(SUM_BITS, this.#sum + asBuffer(entry[1]).readBigUInt64LE());
    return found;
  }
}

function importChange(): never {
  throw new DamagedStateError('a record of the state', 'expected an item, found a change');
}
