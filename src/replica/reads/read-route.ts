/**
 * Decides how a read gets its read index. A distant follower collects its own quorum. If that takes
 * too long, it also asks the leader, which may reach voters that the follower does not.
 */
import { canCollectRead } from '../../paxos/reads/quorum-reads.ts';
import type { Distances } from '../peers/distances.ts';
import type { Loop } from '../loop.ts';

/** How long a follower waits for its own quorum, in round trips to the leader. */
const PATIENCE = 1.5;
/** After a follower has waited in vain, this many confirmations ask the leader at once as well. */
const CAUTIOUS_CONFIRMATIONS = 16;

export class ReadRoute {
  readonly #loop: Pick<Loop, 'core' | 'input'>;
  readonly #distances: Distances;
  readonly #tickMs: number;
  #collecting: { readonly nonce: number; readonly untilMs: number } | undefined;
  #cautiousConfirmations = 0;

  constructor(loop: Pick<Loop, 'core' | 'input'>, distances: Distances, tickMs: number) {
    this.#loop = loop;
    this.#distances = distances;
    this.#tickMs = tickMs;
  }

  ask(nonce: number, nowMs: number): void {
    const loop = this.#loop;
    this.#collecting = undefined;
    const tripMs = canCollectRead(loop.core) ? this.#distances.roundTripMs(loop.core) : undefined;
    if (tripMs === undefined) return loop.input({ type: 'read', nonce });
    loop.input({ type: 'collectRead', nonce });
    if (this.#cautiousConfirmations > 0) {
      this.#cautiousConfirmations -= 1;
      loop.input({ type: 'read', nonce });
    } else {
      this.#collecting = { nonce, untilMs: nowMs + PATIENCE * tripMs + this.#tickMs };
    }
  }

  tick(nowMs: number): void {
    if (this.#collecting === undefined || nowMs < this.#collecting.untilMs) return;
    const { nonce } = this.#collecting;
    this.#collecting = undefined;
    if (this.#loop.core.reads.quorumRead?.nonce !== nonce) return;
    this.#cautiousConfirmations = CAUTIOUS_CONFIRMATIONS;
    this.#loop.input({ type: 'read', nonce });
  }
}
