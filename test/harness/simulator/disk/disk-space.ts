/**
 * What a replica measures of its simulated disk. That is unlimited unless `limit` gives it a size.
 * `fill` makes it count as full whatever it holds.
 */
import type { CapacityLevel } from '../../../../src/paxos/messages.ts';
import type { DiskSpace } from '../../../../src/replica/ports.ts';
import { capacityLevelOf, type Watermarks } from '../../../../src/storage/watermarks.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

export class SimulatedDiskSpace implements DiskSpace {
  readonly #time: VirtualTime;
  readonly #onFull: () => void;
  readonly #disk: SimulatedDisk;
  #fullUntilMs = Number.NEGATIVE_INFINITY;
  #marks: Watermarks = { softBytes: 1, hardBytes: 1 };
  #level: CapacityLevel = 'ok';

  constructor(time: VirtualTime, disk: SimulatedDisk, onFull: () => void) {
    this.#time = time;
    this.#disk = disk;
    this.#onFull = onFull;
  }

  get level(): CapacityLevel {
    this.#level = capacityLevelOf(this.freeBytes, this.#level, this.#marks);
    return this.#isFilled ? 'full' : this.#level;
  }

  get freeBytes(): number {
    return this.#disk.freeBytes;
  }

  get spareBytes(): number {
    return this.#isFilled ? 0 : Math.max(0, this.freeBytes - (9 / 8) * this.#marks.hardBytes);
  }

  get headroomBytes(): number {
    return this.#marks.hardBytes;
  }

  get isExhausted(): boolean {
    return this.freeBytes < this.#marks.hardBytes / 2;
  }

  get #isFilled(): boolean {
    return this.#time.nowMs() < this.#fullUntilMs;
  }

  limit(capacityBytes: number, hardBytes: number): void {
    this.#disk.capacityBytes = capacityBytes;
    this.#marks = { softBytes: 2 * hardBytes, hardBytes };
  }

  /** Whether it stays nearly full until it is cleared. */
  get staysFull(): boolean {
    return this.#fullUntilMs === Number.POSITIVE_INFINITY;
  }

  /** Infinite: until it is cleared. */
  fill(forMs: number): void {
    this.#onFull();
    this.#fullUntilMs = this.#time.nowMs() + forMs;
  }

  clear(): void {
    this.#fullUntilMs = Number.NEGATIVE_INFINITY;
  }
}
