/** Tracks what a salvage could not read, and whether that may hide a change of access control. */
import type { Key } from '../../kv/key.ts';
import { LAST_BACKUP_KEY } from '../../kv/last-backup.ts';
import { excludesAccessChange } from '../../kv/soundness/record-kinds.ts';
import { CHANGE, type StoredRecord } from './record.ts';
import type { Segment } from './segments.ts';

export class SalvageLoss {
  /** Keys whose newest record is damaged. */
  readonly keys = new Set<Key>();
  hasCheckpoint = true;
  /** The offset of the first unreadable bytes that may hide a change of access control. */
  blindFrom = Infinity;
  /** The last revision that may be such a change, or 0. */
  blindUpTo = 0;
  /** Whether such a change may be one that an earlier recovery took from the old cluster's log. */
  predatesCluster = false;
  #hasChanges = false;
  #lastKnown = 0;
  #gapFrom: number | undefined;

  /** Notes records whose keys are unknown. */
  gapAt(offset: number): void {
    this.#gapFrom ??= offset;
  }

  /** Notes the next intact record. */
  found({ key, revision, role }: StoredRecord, segment: Segment): void {
    this.keys.delete(key);
    if ((role & CHANGE) !== 0) {
      this.#hasChanges = true;
      if (excludesAccessChange(key)) this.known(revision);
    } else if (!this.#hasChanges && segment.offset === 0) {
      // These are imported items, which replace nothing.
      this.#gapFrom = undefined;
    } else if (key === LAST_BACKUP_KEY) {
      // The first state of a new cluster ends with this record (directory/new-cluster.ts).
      this.predatesCluster = this.#gapFrom !== undefined || this.blindUpTo > 0;
    }
  }

  /** Notes a revision that is no change of access control. */
  known(revision: number): void {
    if (this.#gapFrom !== undefined && revision > this.#lastKnown + 1) {
      this.blindFrom = Math.min(this.blindFrom, this.#gapFrom);
      this.blindUpTo = revision - 1;
    }
    this.#gapFrom = undefined;
    this.#lastKnown = revision;
  }
}
