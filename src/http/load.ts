/** Tracks the client port's responses. Clients that do not read theirs are disconnected. */
import type { ServerResponse } from 'node:http';
import type { MemoryBudget, Share } from '../api/admission/memory-budget.ts';
import type { Clock } from '../runtime/clock.ts';
import type { HttpLimits } from './limits.ts';

/**
 * Charges unsent responses to the memory budget. A client is disconnected if it takes longer than
 * `sendMs` to read a response, or sooner under memory pressure. A completely idle connection is
 * closed after `idleSocketMs`.
 */
export class UnsentResponses {
  readonly #limits: HttpLimits;
  readonly #clock: Clock;
  readonly #memory: MemoryBudget;
  readonly #shares = new WeakMap<ServerResponse, Share>();
  /** The deadline for the client to read each response, in the order they were written. */
  readonly #untilMs = new Map<Share, number>();

  constructor(limits: HttpLimits, clock: Clock, memory: MemoryBudget) {
    this.#limits = limits;
    this.#clock = clock;
    this.#memory = memory;
  }

  get bytes(): number {
    let bytes = 0;
    for (const { unsentBytes } of this.#untilMs.keys()) bytes += unsentBytes;
    return bytes;
  }

  /** The memory reserved for a response. Created on first use, freed when the response closes. */
  shareOf(response: ServerResponse): Share {
    const known = this.#shares.get(response);
    if (known !== undefined) return known;
    const share = this.#memory.open(response.req.socket, () => response.destroy());
    const close = (): void => {
      this.#untilMs.delete(share);
      share.close();
    };
    this.#shares.set(response, share);
    if (response.destroyed) close();
    else response.once('close', close);
    return share;
  }

  /**
   * Charges an ended response to the memory budget until it is sent. Most responses are already in
   * the kernel's buffer by then, and are not tracked.
   */
  watch(response: ServerResponse, bytes: number): void {
    if (response.writableFinished || response.destroyed || isWithKernel(response)) return;
    this.hold(response, bytes);
    this.shareOf(response).release();
  }

  /**
   * Charges a chunk of a streamed response to the memory budget until `release` is called. Each
   * response has at most one chunk outstanding.
   */
  hold(response: ServerResponse, bytes: number): void {
    const share = this.shareOf(response);
    if (!share.isClosed) this.#untilMs.set(share, this.#clock.nowMs() + this.#limits.sendMs);
    share.send(bytes);
  }

  release(response: ServerResponse): void {
    const share = this.#shares.get(response);
    if (share !== undefined && this.#untilMs.delete(share)) share.sent(share.unsentBytes);
  }

  /** Disconnects clients that have taken too long. Call it about once a second. */
  sweep(): void {
    const nowMs = this.#clock.nowMs();
    for (const [share, untilMs] of this.#untilMs) {
      if (untilMs > nowMs) return;
      this.#untilMs.delete(share);
      share.cut('sendMs');
    }
  }
}

function isWithKernel(response: ServerResponse): boolean {
  return response.socket !== null && response.socket.writableLength === 0;
}

const STATUSES = 600;

/** Counts responses by status. It runs for every response, so it must be cheap. */
export class ResponseCounts {
  readonly #counts = new Float64Array(STATUSES);

  add(status: number): void {
    this.#counts[status] = (this.#counts[status] ?? 0) + 1;
  }

  get all(): readonly (readonly [status: number, count: number])[] {
    return [...this.#counts.entries()].filter(([, count]) => count > 0);
  }
}
