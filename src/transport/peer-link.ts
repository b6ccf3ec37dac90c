/**
 * Keeps a stream open to one peer, reconnecting with exponential backoff and jitter. The backoff
 * resets once the link has stayed up for a while.
 */
import type { Buffer } from 'node:buffer';
import type { PeerMessage } from './messages/messages.ts';
import { RepeatFilter } from './repeat-filter.ts';
import { OutgoingStream, type OutgoingStreamOptions } from './outgoing-stream.ts';

export interface PeerLinkOptions extends Omit<
  OutgoingStreamOptions,
  'hello' | 'onLinked' | 'onEnd'
> {
  /** Builds the `hello` line for each new stream. Its content differs before and after genesis. */
  readonly makeHello: () => Buffer;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly onChange: (linked: boolean, why: string) => void;
}

export class PeerLink {
  readonly #options: PeerLinkOptions;
  #stream: OutgoingStream | undefined;
  #failures = 0;
  #repeats = new RepeatFilter();
  #closed: (() => void) | undefined;
  #cancelTimer: () => void = () => {};

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#connect();
  }

  get peerUrl(): string {
    return this.#options.peerUrl;
  }

  get isLinked(): boolean {
    return this.#stream?.isLinked ?? false;
  }

  get hasUnsent(): boolean {
    return this.#stream?.hasUnsent ?? false;
  }

  /** Whether an earlier copy of this message may still be in flight. Call it before each send. */
  isCarrying(message: PeerMessage): boolean {
    return this.#repeats.isRepeat(message) && this.#stream?.isBackedUp === true;
  }

  send(line: readonly Buffer[]): boolean {
    return this.#stream?.send(line) ?? false;
  }

  flush(): void {
    this.#stream?.flush();
  }

  /** Skips the backoff and reconnects now, because the peer is known to be up. */
  hurry(): void {
    if (this.#stream !== undefined || this.#closed !== undefined) return;
    this.#cancelTimer();
    this.#connect();
  }

  /** Closes the link for good. `done` is called when the stream is gone. */
  close(done: () => void): void {
    this.#closed = done;
    this.#cancelTimer();
    if (this.#stream === undefined) done();
    else this.#stream.close();
  }

  /** A stream that lacked the peer's challenge is followed by one more without backoff. */
  #connect(isSecond = false): void {
    const { makeHello, onChange, ...shared } = this.#options;
    const { limits, timers } = shared;
    this.#repeats = new RepeatFilter();
    let wasLinked = false;
    let isChallenged = false;
    this.#stream = new OutgoingStream({
      ...shared,
      hello: makeHello(),
      onRefused: (reason) => {
        isChallenged = reason === 'wrongChallenge';
        shared.onRefused(reason);
      },
      onLinked: () => {
        wasLinked = true;
        this.#cancelTimer = timers.after(limits.maxBackOffMs, () => {
          this.#failures = 0;
        });
        onChange(true, 'the peer accepted our stream');
      },
      onEnd: (why) => {
        this.#stream = undefined;
        this.#cancelTimer();
        if (this.#closed !== undefined) return this.#closed();
        if (isChallenged && !isSecond) return this.#connect(true);
        this.#planConnect();
        if (wasLinked || this.#failures === 1) onChange(false, why);
      },
    });
  }

  #planConnect(): void {
    const { limits, timers, random } = this.#options;
    const longestMs = Math.min(limits.maxBackOffMs, limits.minBackOffMs * 2 ** this.#failures);
    this.#failures += 1;
    this.#cancelTimer = timers.after(longestMs * (0.5 + random() / 2), () => this.#connect());
  }
}
