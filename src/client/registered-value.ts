/** The value that a registration keeps under its key, and the calls of `set` that wait for it. */
import { bytesOf, toBase64 } from './bytes.ts';
import { LONGEST_TIMER_MS, pause } from './cutoff.ts';
import { Aborted, NotAllowed, SynodError, UnknownOutcome } from './errors.ts';
import type { Item } from './item.ts';

export interface Content {
  readonly body: string | Uint8Array;
  readonly contentType: string | undefined;
  readonly note?: string | undefined;
  /** Counts the calls of `set` up to the one that gave this content. */
  readonly serial: number;
}

export class RegisteredValue {
  /** Why the last attempt to write it failed, if that may pass. */
  obstacle: Error | undefined;
  #latest: Content;
  /** What the store last accepted, and at which revision. */
  #stored: Content;
  #revision = Number.POSITIVE_INFINITY;
  /** The serial that each call waits for. Its controller aborts with `true`, or with an error. */
  readonly #waiters = new Map<AbortController, number>();
  #sets = 0;

  constructor(first: Content) {
    this.#latest = first;
    this.#stored = first;
  }

  get latest(): Content {
    return this.#latest;
  }

  /** Even a value that the key already has is written, so that a delayed older write fails. */
  isIn(item: Item): boolean {
    return this.#latest === this.#stored && hasBody(item, this.#latest);
  }

  /** Resolves once this content or a later one is written. It stays the latest if time runs out. */
  async set(
    content: Omit<Content, 'serial'>,
    timeoutMs: number,
    ...endings: readonly (AbortSignal | undefined)[]
  ): Promise<void> {
    const settled = new AbortController();
    this.#sets += 1;
    this.#latest = { serial: this.#sets, ...content };
    this.#waiters.set(settled, this.#sets);
    await pause(Math.min(timeoutMs, LONGEST_TIMER_MS), settled.signal, ...endings);
    this.#waiters.delete(settled);
    if (settled.signal.reason === true) return;
    settled.signal.throwIfAborted();
    const ended = endings.find((one) => one?.aborted);
    if (ended !== undefined) {
      const detail = 'the call was aborted; the value may still be written';
      throw new Aborted({
        code: 'aborted',
        detail,
        outcome: 'unknown',
        retryable: false,
        cause: ended.reason,
      });
    }
    const cause = this.obstacle;
    const why = cause === undefined ? '' : ` (${cause.message})`;
    const detail = `the value was not confirmed in time${why}; the registration keeps trying to write it`;
    throw new UnknownOutcome({
      code: 'no_answer',
      detail,
      outcome: 'unknown',
      retryable: true,
      cause,
    });
  }

  /**
   * Takes over a change that somebody made under the registration's lease. An older revision comes
   * from a restore, and a first version from a delayed write of ours, so neither counts.
   */
  adopt(item: Item): void {
    if (this.#latest !== this.#stored || item.revision <= this.#revision || item.version === 1)
      return;
    this.#latest = { body: item.bytes, contentType: item.contentType, serial: this.#sets };
    this.written(this.#latest, item.revision);
  }

  written(content: Content, revision: number): void {
    this.obstacle = undefined;
    this.#stored = content;
    this.#revision = revision;
    this.#settle(content, true);
  }

  /** Tells the callers. A value that the store will not take must not keep a lost key away. */
  refused(content: Content, error: Error): void {
    const isTooLarge =
      error instanceof SynodError && (error.status === 413 || error.code === 'quota_exceeded');
    // A caller that has timed out was promised further attempts. One that still waits hears a refusal.
    const isDenied =
      error instanceof NotAllowed && [...this.#waiters.values()].includes(content.serial);
    if ((isTooLarge || isDenied) && content === this.#latest) this.#latest = this.#stored;
    this.#settle(content, error);
  }

  #settle(upTo: Content, result: true | Error): void {
    for (const [settled, serial] of this.#waiters) if (serial <= upTo.serial) settled.abort(result);
  }
}

export function hasBody(item: Item, { body }: Content): boolean {
  return toBase64(item.bytes) === toBase64(bytesOf(body));
}
