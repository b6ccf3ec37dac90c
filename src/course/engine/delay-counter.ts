/**
 * Counts message delays, as if each message took one and nothing else took time. However the user
 * orders the deliveries, a replica is as far as the longest chain of messages that has reached it.
 */
export class DelayCounter {
  readonly #counts = new Map<string, number>();

  of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  /** A request begins after everything so far, so earlier chains do not lengthen its own. */
  begin(name: string): number {
    this.#counts.set(name, Math.max(0, ...this.#counts.values()));
    return this.of(name);
  }

  /** `sentAt` is the sender's count when the message left. */
  arrive(name: string, sentAt: number): void {
    this.#counts.set(name, Math.max(this.of(name), sentAt + 1));
  }
}
