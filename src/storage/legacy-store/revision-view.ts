/**
 * The state at one slot, together with its history, read by revision. Items that are superseded
 * later become history, which the store keeps while such a view is open. So no database snapshot is
 * held between two reads.
 *
 * A LevelDB snapshot would be simpler, but the bundled LevelDB is buggy (google/leveldb, issue
 * 320). If SSTables are compacted while a snapshot is open, `get` may later find an older value of
 * a key before the newer one.
 */
import type { Key } from '../../kv/key.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Entry } from '../database/database.ts';
import { bytesAfter, type ReadableDatabase } from '../database/scans.ts';
import {
  META_KEY,
  readMeta,
  type StateIdentity,
  type StateMeta,
  writeMeta,
} from '../state/state-meta.ts';
import {
  checkStateRecord,
  CURRENT,
  currentKey,
  decodeValue,
  END_OF_SYSTEM,
  FIRST_OF_STATE,
  itemPlaceOf,
  revisionOfList,
} from './state-records.ts';
import type { PartDone, StateView } from '../state/state-view.ts';
import { caught, DamagedStateError, StorageError } from '../database/storage-error.ts';

/** Maximum records and bytes per database scan. */
const STEP_RECORDS = 1024;
const STEP_BYTES = 1024 * 1024;
/**
 * Minimum bytes per scan, even if the result is nearly full. There may be many records to skip,
 * which would otherwise take many tiny scans.
 */
const MIN_STEP_BYTES = 16 * 1024;

export interface RevisionViewParts {
  readonly database: ReadableDatabase;
  readonly identity: StateIdentity;
  /** The metadata of the state that this view reads. */
  readonly meta: StateMeta;
  /** Called once the view is closed, to unpin its history. */
  readonly onClosed: () => void;
}

/** The entries accumulated by one `read` call. */
interface Part {
  readonly entries: Entry[];
  bytes: number;
  readonly maxBytes: number;
  /** The last key resolved at the view's revision. Its remaining, newer versions are skipped. */
  found: Key | undefined;
}

export class RevisionView implements StateView {
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly revision: number;
  readonly #parts: RevisionViewParts;
  /** Number of reads in progress, which need the history. */
  #reads = 0;
  #state: 'open' | 'closing' | 'closed' = 'open';

  constructor(parts: RevisionViewParts) {
    const { appliedUpTo, membership, revision } = parts.meta;
    this.#parts = parts;
    this.slot = appliedUpTo;
    this.epoch = membership?.epoch ?? 1;
    this.revision = revision;
  }

  read(after: Uint8Array | undefined, maxBytes: number, done: PartDone): void {
    // A peer may request another chunk after the final record; return an empty one.
    if (after !== undefined && META_KEY.equals(after)) return done(undefined, NOTHING);
    const gte = after === undefined ? FIRST_OF_STATE : bytesAfter(after);
    this.#reads += 1;
    this.#step(gte, { entries: [], bytes: 0, maxBytes, found: undefined }, (error, part) => {
      this.#reads -= 1;
      this.#releaseIfIdle();
      done(error, part);
    });
  }

  /** Unpins the history once the reads in progress have finished. */
  close(): void {
    if (this.#state === 'open') this.#state = 'closing';
    this.#releaseIfIdle();
  }

  #releaseIfIdle(): void {
    if (this.#state !== 'closing' || this.#reads > 0) return;
    this.#state = 'closed';
    this.#parts.onClosed();
  }

  #step(gte: Uint8Array, part: Part, done: PartDone): void {
    // Limit the scan to the space left in the result, since any excess would have to be reread.
    const maxBytes = Math.min(STEP_BYTES, Math.max(MIN_STEP_BYTES, part.maxBytes - part.bytes));
    const range = { gte, lt: END_OF_SYSTEM, limit: STEP_RECORDS, maxBytes };
    this.#parts.database.scan(range, (error, entries, more) => {
      if (error !== undefined) return done(error, NOTHING);
      const isFull = caught(() => entries.some((entry) => !this.#take(entry, part)));
      if (isFull instanceof StorageError) return done(isFull, NOTHING);
      const [last] = entries.at(-1) ?? [];
      if (isFull) done(undefined, { entries: part.entries, more: true });
      else if (more && last !== undefined) this.#step(nextAfter(last, part), part, done);
      else this.#end(part.entries, done);
    });
  }

  /**
   * Adds a record to the result if it is in the view. Returns false when full; throws on damage.
   */
  #take([recordKey, value]: Entry, part: Part): boolean {
    const { oldestRevision } = this.#parts.meta;
    const listed = revisionOfList(recordKey);
    if (listed !== undefined) {
      checkStateRecord([recordKey, value]);
      const isOfView = listed > oldestRevision && listed <= this.revision;
      return !isOfView || add(part, recordKey, value);
    }
    const { key, supersededAt } = itemPlaceOf(recordKey);
    if (supersededAt <= oldestRevision || part.found === key) return true;
    checkStateRecord([recordKey, value]);
    if (supersededAt <= this.revision) return add(part, recordKey, value);
    // Include the item only if it already existed at the view's revision.
    const isThere = decodeValue(value).revision <= this.revision;
    if (isThere && !add(part, currentKey(key), value)) return false;
    part.found = key;
    return true;
  }

  /** Ends the view with its meta record, after verifying the one stored in the database. */
  #end(entries: Entry[], done: PartDone): void {
    const { database, identity, meta } = this.#parts;
    const problem = caught(() => {
      const stored = database.get(META_KEY);
      if (stored === undefined)
        throw new DamagedStateError("the state's meta record", 'it is missing');
      readMeta(identity, stored);
    });
    if (problem instanceof Error) return done(problem, NOTHING);
    const { key, value } = writeMeta(identity, meta);
    if (value !== undefined) entries.push([key, value]);
    done(undefined, { entries, more: false });
  }
}

const NOTHING = { entries: [], more: false };

function add(part: Part, recordKey: Uint8Array, value: Uint8Array): boolean {
  const bytes = part.bytes + recordKey.length + value.length;
  if (bytes > part.maxBytes && part.entries.length > 0) return false;
  part.entries.push([recordKey, value]);
  part.bytes = bytes;
  return true;
}

/** The key at which the next scan starts. Skips versions that are newer than this view. */
function nextAfter(last: Uint8Array, { found }: Part): Uint8Array {
  if (found === undefined || revisionOfList(last) !== undefined) return bytesAfter(last);
  const { key, supersededAt } = itemPlaceOf(last);
  const isYounger = key === found && supersededAt !== CURRENT;
  return bytesAfter(isYounger ? currentKey(key) : last);
}
