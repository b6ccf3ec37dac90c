/**
 * How many streams a client may have open on one connection of HTTP/2. Node builds all streams that
 * have arrived within one turn of the event loop, so only the client can hold them back. Long-lived calls
 * raise the allowance, so that they never keep other calls waiting.
 */
import type { ServerHttp2Session } from 'node:http2';

export const FIRST_STREAMS = 512;

export class StreamAllowance {
  readonly #session: ServerHttp2Session;
  #longLived = 0;
  /** It is never lowered: calls that are on their way would be refused. */
  #allowed = FIRST_STREAMS;
  #isRaising = false;

  constructor(session: ServerHttp2Session) {
    this.#session = session;
  }

  /** Counts a long-lived call until the returned function is called. */
  addLongLived(): () => void {
    this.#longLived += 1;
    this.#raise();
    return () => void (this.#longLived -= 1);
  }

  /** One change at a time: Node ends a session that has too many unanswered ones. */
  #raise(): void {
    if (this.#isRaising || this.#allowed - this.#longLived > FIRST_STREAMS / 2) return;
    this.#isRaising = true;
    setImmediate(() => {
      if (this.#session.destroyed) return;
      this.#allowed = Math.max(this.#allowed, this.#longLived + FIRST_STREAMS);
      this.#session.settings({ maxConcurrentStreams: this.#allowed }, () => {
        this.#isRaising = false;
        this.#raise();
      });
    });
  }
}
