/** The free space of a simulated disk: enough, or for a while nearly none. */
import type { RoomLevel } from '../../../../src/paxos/messages.ts';
import type { DiskSpace } from '../../../../src/replica/ports.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

export class SimulatedDiskSpace implements DiskSpace {
  readonly #time: VirtualTime;
  readonly #onFull: () => void;
  #fullUntilMs = Number.NEGATIVE_INFINITY;

  constructor(time: VirtualTime, onFull: () => void) {
    this.#time = time;
    this.#onFull = onFull;
  }

  get level(): RoomLevel {
    return this.#time.nowMs() < this.#fullUntilMs ? 'full' : 'ok';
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
