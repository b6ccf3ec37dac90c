/** Decodes and verifies the current items in a view of an engine or a legacy store. */
import { isSystemKey } from '../kv/system-records.ts';
import type { Entry } from '../storage/database/database.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { EngineItems } from '../storage/engine/engine-items.ts';
import { isEngineStream } from '../storage/engine/engine-stream.ts';
import { LegacyItems } from '../upgrade/legacy-store/current-items.ts';
import { META_KEY, parseMeta, type StateMeta, withTimers } from '../storage/state/state-meta.ts';
import type { ItemDecoder } from '../storage/state/state-view.ts';
import type { PageEntry } from '../storage/state/state.ts';

export class ItemStream {
  /** Yields all items. Throws a `StorageError` on damage, or at the end if items were missing. */
  readonly items: AsyncGenerator<readonly PageEntry[], void, undefined>;
  /** Number of client keys read so far. */
  keys = 0;
  readonly #name: string;
  #decoder: ItemDecoder | undefined;
  #meta: StateMeta | undefined;

  /** `parts` must hold the state at `slot`. `name` identifies the source in error messages. */
  constructor(name: string, slot: number, parts: AsyncIterable<readonly Entry[]>) {
    this.#name = name;
    this.items = this.#read(slot, parts);
  }

  /** The state's meta record. Available only after `items` is exhausted. */
  get meta(): StateMeta {
    if (this.#meta === undefined) throw this.#mismatch();
    return this.#meta;
  }

  async *#read(slot: number, parts: AsyncIterable<readonly Entry[]>): ItemStream['items'] {
    for await (const entries of parts)
      yield entries.map((entry) => this.#take(entry)).filter((item) => item !== undefined);
    const { appliedUpTo, contentSum } = this.meta;
    if (appliedUpTo !== slot || contentSum !== this.#decoder?.contentSum) throw this.#mismatch();
  }

  #take(entry: Entry): PageEntry | undefined {
    const [key, value] = entry;
    if (this.#meta !== undefined) throw this.#damaged('records follow its meta record');
    this.#decoder ??= isEngineStream(key) ? new EngineItems() : new LegacyItems();
    if (key.length === META_KEY.length && META_KEY.equals(key)) {
      this.#meta = withTimers(parseMeta(value).meta, this.#decoder.timers);
      return undefined;
    }
    const found = this.#decoder.take(entry);
    if (found !== undefined && !isSystemKey(found.key)) this.keys += 1;
    return found;
  }

  #mismatch(): StorageError {
    return this.#damaged('its content does not match its meta record');
  }

  #damaged(problem: string): StorageError {
    return new StorageError(`damaged ${this.#name}: ${problem}`);
  }
}
