/** The disk budget for segment cleaning and checkpoints, which use space before they free any. */
import { type DiskCapacity, UNLIMITED_DISK } from '../state/space-reclaimer.ts';

/** Disk space reserved for the acceptor's log and key deletions; at most half of what is free. */
const UNTOUCHED_BYTES = 32 * 1024 * 1024;

export class DiskBudget {
  disk: DiskCapacity = UNLIMITED_DISK;
  readonly #unwrittenBytes: () => number;

  /** `unwrittenBytes`: size of the records that are appended but not on the disk yet. */
  constructor(unwrittenBytes: () => number) {
    this.#unwrittenBytes = unwrittenBytes;
  }

  /** Bytes that maintenance can write without the disk being reported as full. */
  get spareBytes(): number {
    return Math.min(this.maxBytes, this.disk.spareBytes - this.#unwrittenBytes());
  }

  /** Maximum disk space that maintenance may use temporarily. */
  get maxBytes(): number {
    const freeBytes = this.disk.freeBytes - this.#unwrittenBytes();
    return Math.max(freeBytes / 2, freeBytes - UNTOUCHED_BYTES);
  }
}
