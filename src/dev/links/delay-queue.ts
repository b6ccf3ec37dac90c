/** A queue that holds delayed messages until they are due. */

/** Maximum bytes and messages queued on one link, across all of its queues. */
const MAX_QUEUED_BYTES = 32 * 1024 * 1024;
const MAX_QUEUED_MESSAGES = 16_384;

/** Tracks the bytes and messages queued on a link, to enforce its limits. */
export class QueueSpace {
  #bytes = 0;
  #messages = 0;

  /** Reserves queue space for a message. Returns false if the link is full. */
  take(bytes: number): boolean {
    if (this.#messages >= MAX_QUEUED_MESSAGES) return false;
    if (this.#bytes + bytes > MAX_QUEUED_BYTES) return false;
    this.#bytes += bytes;
    this.#messages += 1;
    return true;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
    this.#messages -= 1;
  }
}

export interface QueuedMessage {
  readonly bytes: number;
  /** When to send the message, on the `performance.now()` clock. */
  readonly dueMs: number;
  readonly send: () => void;
}

export class DelayQueue {
  readonly #space: QueueSpace;
  /** The queued messages, sorted by due time. */
  #messages: QueuedMessage[] = [];
  #timer: NodeJS.Timeout | undefined;
  #whenEmpty: (() => void) | undefined;

  constructor(space: QueueSpace) {
    this.#space = space;
  }

  /** When the last queued message is due; 0 if the queue is empty. */
  get lastDueMs(): number {
    return this.#messages.at(-1)?.dueMs ?? 0;
  }

  /** Queues a message, or sends it at once if it is due. Returns false if the link is full. */
  add(message: QueuedMessage): boolean {
    if (this.#messages.length === 0 && message.dueMs <= performance.now()) {
      message.send();
      return true;
    }
    if (!this.#space.take(message.bytes)) return false;
    let at = this.#messages.length;
    while (at > 0 && (this.#messages[at - 1]?.dueMs ?? 0) > message.dueMs) at -= 1;
    this.#messages.splice(at, 0, message);
    if (at === 0) this.#sendDue();
    return true;
  }

  /** Calls `action` once the queue is empty, which may be now. */
  onceEmpty(action: () => void): void {
    if (this.#messages.length === 0) action();
    else this.#whenEmpty = action;
  }

  /** Sends all messages now, in their order. */
  flush(): void {
    this.#sendUntil(Infinity);
  }

  /** Discards all messages, and returns how many there were. */
  drop(): number {
    clearTimeout(this.#timer);
    this.#whenEmpty = undefined;
    const dropped = this.#messages;
    this.#messages = [];
    for (const { bytes } of dropped) this.#space.release(bytes);
    return dropped.length;
  }

  #sendDue(): void {
    this.#sendUntil(performance.now());
  }

  #sendUntil(timeMs: number): void {
    clearTimeout(this.#timer);
    for (;;) {
      const [next] = this.#messages;
      if (next === undefined) break;
      if (next.dueMs > timeMs) return this.#setTimer(next.dueMs);
      this.#messages.shift();
      this.#space.release(next.bytes);
      next.send();
    }
    const whenEmpty = this.#whenEmpty;
    this.#whenEmpty = undefined;
    whenEmpty?.();
  }

  #setTimer(dueMs: number): void {
    clearTimeout(this.#timer);
    const waitMs = Math.ceil(Math.max(0, dueMs - performance.now()));
    this.#timer = setTimeout(() => this.#sendDue(), waitMs);
  }
}
