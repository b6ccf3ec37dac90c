/**
 * Rate-limits frames that are cheap to send and advance no request (RFC 9113, 10.5). Normal traffic
 * includes some, such as a PING and two WINDOW_UPDATEs per DATA frame, so the allowance grows with
 * requests and responses.
 *
 * A flood of stream resets may just be a client cancelling many calls, so the connection is
 * throttled rather than closed.
 */
import { ConnectionError } from './frames.ts';
import { HTTP2_LIMITS } from './limits.ts';

const FRAMES_FOR_WORK = 4;

export class FloodGuard {
  #idleFrames: number = HTTP2_LIMITS.idleFrames;
  #resets = 0;

  /** Whether too many streams were reset, so that reading must pause until `renew` is called. */
  get mustWait(): boolean {
    return this.#resets >= HTTP2_LIMITS.resets;
  }

  /** Raises the frame allowance after real work: opening a stream or sending a response frame. */
  noteWork(): void {
    this.#idleFrames += FRAMES_FOR_WORK;
  }

  noteIdle(name: string, weight = 1): void {
    this.#idleFrames -= weight;
    if (this.#idleFrames >= 0) return;
    const why = `too many frames that carry no request; the last was ${name}`;
    throw new ConnectionError('enhanceYourCalm', why);
  }

  noteReset(): void {
    this.#resets += 1;
  }

  renew(): void {
    this.#idleFrames = Math.max(this.#idleFrames, HTTP2_LIMITS.idleFrames);
    this.#resets = 0;
  }
}
