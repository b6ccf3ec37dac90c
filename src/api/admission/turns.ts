/**
 * Time-slices long work across event loop turns. All requests share one time slice per turn, so a
 * thousand large responses delay a heartbeat no more than a single one does.
 */

/** Work that yields wherever it may be interrupted, which should be every millisecond or sooner. */
export type Steps<Result> = Generator<unknown, Result, void>;

const TURN_MS = 5;
/** Bytes of large values that may be read in one event loop turn. */
const TURN_BYTES = 4 * 1024 * 1024;
const STEP_ITEMS = 256;

export class Turns {
  readonly #making = new Set<() => void>();
  readonly #sending = new Set<() => void>();
  #isSendingFirst = false;
  /** When this event loop turn's time slice began. */
  #beganAtMs: number | undefined;
  #bytes = 0;
  #isScheduled = false;

  /** Whether this event loop turn's time slice is used up. The turn's first call starts it. */
  isSpent(): boolean {
    const nowMs = performance.now();
    this.#beganAtMs ??= nowMs;
    this.#schedule();
    return nowMs - this.#beganAtMs >= TURN_MS;
  }

  /** Whether this event loop turn's byte budget allows reading another value of unknown size. */
  get mayRead(): boolean {
    return this.#bytes < TURN_BYTES;
  }

  noteRead(bytes: number): void {
    this.#bytes += bytes;
    this.#schedule();
  }

  /** Queues one step of long work for a later event loop turn, in FIFO order. */
  later(step: () => void): void {
    this.#making.add(() => step());
    this.#schedule();
  }

  /** Queues sending a finished response. A separate queue keeps it from waiting behind new work. */
  sendLater(step: () => void): void {
    this.#sending.add(() => step());
    this.#schedule();
  }

  /** Runs `step` now if this event loop turn has time left, and otherwise queues it. */
  soon(step: () => void): void {
    if (this.isSpent()) this.later(step);
    else step();
  }

  /** Runs `steps` in time slices. Work that never yields completes synchronously. */
  run<Result>(steps: Steps<Result>, done: (result: Result) => void): void {
    const fromMs = performance.now();
    do {
      const step = steps.next();
      if (step.done === true) return done(step.value);
      this.#beganAtMs ??= fromMs;
    } while (!this.isSpent());
    this.later(() => this.run(steps, done));
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#nextTurn());
  }

  #nextTurn(): void {
    this.#isScheduled = false;
    this.#beganAtMs = undefined;
    this.#bytes = 0;
    this.#isSendingFirst = !this.#isSendingFirst;
    const queues = [this.#making, this.#sending];
    for (const queue of this.#isSendingFirst ? queues.toReversed() : queues) this.#work(queue);
  }

  #work(queue: Set<() => void>): void {
    // Steps that are queued during this loop wait for the next event loop turn.
    let left = queue.size;
    for (const step of queue) {
      if (left === 0 || this.isSpent() || !this.mayRead) return;
      left -= 1;
      queue.delete(step);
      step();
    }
  }
}

/** Maps a list in interruptible steps, dropping the elements that `convert` maps to `undefined`. */
export function* mapInSteps<From, To>(
  list: readonly From[],
  convert: (one: From) => To | undefined,
): Steps<To[]> {
  const converted: To[] = [];
  let count = 0;
  for (const one of list) {
    const result = convert(one);
    if (result !== undefined) converted.push(result);
    count += 1;
    if (count % STEP_ITEMS === 0) yield;
  }
  return converted;
}
