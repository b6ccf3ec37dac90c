/**
 * Measures the free space of the disk that holds a data directory. Below the soft watermark the
 * level is `low` and the operator is warned. Below the hard one it is `full`, and the cluster
 * accepts no more writes that need space (replica/capacity/disk-pressure.ts).
 *
 * It keeps two reserve files (reserve-file.ts). The one for deletes counts as free space, so deleting
 * it does not change the level. The startup reserve does not, because a running replica cannot
 * use it. That one exists only below the soft watermark.
 */
import { type After, afterExactly } from '../../runtime/loose-timers.ts';
import { toError } from '../../runtime/errors.ts';
import type { CapacityLevel } from '../../paxos/messages.ts';
import { capacityLevelOf, type Watermarks } from '../watermarks.ts';
import { freeSpaceOf } from './free-space.ts';
import { DELETE_RESERVE, ReserveFile, START_RESERVE } from './reserve-file.ts';

export interface DiskMarks extends Watermarks {
  /** Size of the reserve file for deletes. Less than `hardBytes`; 0 disables the reserves. */
  readonly reserveBytes: number;
}

export interface DiskMonitorOptions {
  readonly marks: DiskMarks;
  /** A less exact timer, used while the disk has ample space. */
  readonly afterAbout?: After;
  /** Measures the bytes available to this user. Defaults to the data directory's disk. */
  readonly freeBytes?: () => Promise<number>;
  /** Called if free space cannot be measured. The disk keeps its `ok`, `low` or `full` status. */
  readonly onFailed: (error: Error) => void;
}

/** Bounds of the poll interval, which adapts to how soon the fastest writer could fill the disk. */
const MIN_POLL_MS = 50;
const MAX_POLL_MS = 1_000;
const MAX_WRITTEN_BYTES_PER_MS = 1024 * 1024;
/** Minimum disk headroom: a few LevelDB memtables, since free space can change that abruptly. */
const MIN_HEADROOM_BYTES = 64 * 1024 * 1024;
/** Size of the startup reserve, in multiples of `reserveBytes`. */
const START_RESERVE_FACTOR = 2;

/** Starts a disk monitor, and resolves after its first measurement. */
export async function openDiskMonitor(
  path: string,
  options: DiskMonitorOptions,
): Promise<DiskMonitor> {
  const monitor = new DiskMonitor(path, options);
  await monitor.start();
  return monitor;
}

export class DiskMonitor {
  /** Disk space that the next checkpoint will need. Subtracted from the measured free space. */
  neededBytes = (): number => 0;
  /** Free bytes as `df` reports them. `undefined` until the first successful measurement. */
  measuredBytes: number | undefined;
  readonly #options: DiskMonitorOptions;
  readonly #freeBytes: () => Promise<number>;
  readonly #deleteReserve: ReserveFile;
  readonly #startReserve: ReserveFile;
  #level: CapacityLevel = 'ok';
  #capacityBytes = Number.MAX_SAFE_INTEGER;
  #cancelPoll: (() => void) | undefined;
  #polling: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** Do not construct a monitor directly; use `openDiskMonitor`. */
  constructor(path: string, options: DiskMonitorOptions) {
    this.#deleteReserve = new ReserveFile(path, DELETE_RESERVE);
    this.#startReserve = new ReserveFile(path, START_RESERVE);
    this.#options = options;
    this.#freeBytes = options.freeBytes ?? freeSpaceOf(path);
  }

  get level(): CapacityLevel {
    return this.#level;
  }

  /** Bytes that can be written before free space nears the hard watermark. */
  get spareBytes(): number {
    return Math.max(0, this.#aboveHardBytes);
  }

  /** `spareBytes` once the startup reserve is taken. If negative, that much must be freed first. */
  get lastingSpareBytes(): number {
    const startBytes = START_RESERVE_FACTOR * this.#options.marks.reserveBytes;
    return this.#aboveHardBytes - Math.max(0, startBytes - this.#startReserve.bytes);
  }

  get #aboveHardBytes(): number {
    const { hardBytes } = this.#options.marks;
    return this.#capacityBytes - hardBytes - Math.floor(hardBytes / 8);
  }

  get freeBytes(): number {
    return this.measuredBytes ?? Number.POSITIVE_INFINITY;
  }

  get headroomBytes(): number {
    return Math.max(MIN_HEADROOM_BYTES, this.#options.marks.hardBytes);
  }

  get isExhausted(): boolean {
    return this.freeBytes < this.#options.marks.hardBytes / 2;
  }

  async start(): Promise<void> {
    await this.#deleteReserve.adopt();
    await this.#startReserve.adopt();
    await this.#poll();
    this.#schedule();
  }

  /** Stops polling. The reserve files stay on disk. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelPoll?.();
    await this.#polling;
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const fillMs = this.spareBytes / MAX_WRITTEN_BYTES_PER_MS;
    const pollMs = Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, Math.floor(fillMs)));
    const { afterAbout = afterExactly } = this.#options;
    const after = fillMs >= 2 * MAX_POLL_MS ? afterAbout : afterExactly;
    this.#cancelPoll = after(pollMs, () => {
      this.#polling = this.#poll().then(() => this.#schedule());
    });
  }

  async #poll(): Promise<void> {
    const { marks, onFailed } = this.#options;
    const isClosed = (): boolean => this.#isClosed;
    try {
      const measuredBytes = await this.#freeBytes();
      const startBytes = START_RESERVE_FACTOR * marks.reserveBytes;
      const capacityBytes = measuredBytes + this.#deleteReserve.bytes - this.neededBytes();
      const isLow = capacityLevelOf(Math.max(0, capacityBytes), this.#level, marks) !== 'ok';
      const takes = isLow && measuredBytes >= Math.max(marks.hardBytes, 2 * startBytes);
      const takenBytes = takes ? Math.max(0, startBytes - this.#startReserve.bytes) : 0;
      this.measuredBytes = measuredBytes - takenBytes;
      this.#capacityBytes = Math.max(0, capacityBytes - takenBytes);
      this.#level = capacityLevelOf(this.#capacityBytes, this.#level, marks);
      if (this.#level === 'full') await this.#deleteReserve.release();
      else await this.#deleteReserve.take(marks.reserveBytes, isClosed);
      if (!isLow || startBytes === 0) await this.#startReserve.release();
      else if (takes) await this.#startReserve.take(startBytes, isClosed);
    } catch (error) {
      onFailed(toError(error));
    }
  }
}
