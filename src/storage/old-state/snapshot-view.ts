/**
 * A view of a copy that nobody writes to, with its whole history. It reads from a snapshot of the
 * database. A running replica reads by revision instead (revision-view.ts).
 */
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { Database, DatabaseView } from '../database/database.ts';
import { bytesAfter } from '../database/scans.ts';
import { caught, StorageError } from '../database/storage-error.ts';
import { META_KEY, readMeta, type StateIdentity, type StateMeta } from '../state/state-meta.ts';
import type { PartDone, StateView } from '../state/state-view.ts';
import { checkStateRecord, END_OF_STATE, FIRST_OF_STATE } from './state-records.ts';
import { wholeReads } from './whole-items.ts';

/** Maximum number of records in a part, in addition to its size limit. */
const PART_RECORDS = 4096;

class SnapshotView implements StateView {
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly revision: number;
  readonly #view: DatabaseView;

  constructor(view: DatabaseView, { appliedUpTo, membership, revision }: StateMeta) {
    this.#view = view;
    this.slot = appliedUpTo;
    this.epoch = membership?.epoch ?? 1;
    this.revision = revision;
  }

  read(after: Uint8Array | undefined, maxBytes: number, done: PartDone): void {
    const gte = after === undefined ? FIRST_OF_STATE : bytesAfter(after);
    const range = { gte, lt: END_OF_STATE, limit: PART_RECORDS, maxBytes };
    wholeReads(this.#view).scan(range, (error, entries, more) => {
      const [last] = entries.at(-1) ?? [];
      const isLast = last !== undefined && META_KEY.equals(last);
      const records = isLast ? entries.slice(0, -1) : entries;
      const damage = caught(() => records.forEach((entry) => checkStateRecord(entry)));
      const problem = error ?? (damage instanceof StorageError ? damage : undefined);
      done(problem, { entries, more: more && !isLast });
    });
  }

  close(): void {
    this.#view.close();
  }
}

/** `undefined` if nothing was written yet. Throws a `StorageError`. */
export function openStateView(database: Database, identity: StateIdentity): StateView | undefined {
  const view = database.openView();
  const stored = view.get(META_KEY);
  if (stored !== undefined) return new SnapshotView(view, readMeta(identity, stored));
  view.close();
  return undefined;
}
