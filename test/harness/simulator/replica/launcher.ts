/** Restarts a process that ended by itself. The wait doubles with each failure. */
import type { VirtualTime } from '../time/virtual-time.ts';

/** The wait doubles at most this often. */
const MOST = 5;
/** How long a process that rejoins may take to shut down, like a server. */
export const CLOSE_MS = 1_000;

export class Launcher {
  readonly #time: VirtualTime;
  readonly #waitMs: number;
  readonly #start: () => void;
  #failures = 0;

  constructor(time: VirtualTime, waitMs: number, start: () => void) {
    this.#time = time;
    this.#waitMs = waitMs;
    this.#start = start;
  }

  /** The process has ended. */
  failed(): void {
    this.#time.after(this.#waitMs * 2 ** Math.min(this.#failures, MOST), this.#start);
    this.#failures += 1;
  }

  worked(): void {
    this.#failures = 0;
  }
}
