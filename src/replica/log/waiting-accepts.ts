/**
 * Keeps an `accept` for which there is no memory until the slots that it announces are applied.
 * Otherwise a follower with a full window would drop each one just before it has room.
 */
import { hasRoomFor } from '../../paxos/acceptor-record.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Accept } from '../../paxos/messages.ts';
import type { Loop } from '../loop.ts';

export class WaitingAccepts {
  readonly #waiting = new Map<Slot, { readonly accept: Accept; readonly retry: () => void }>();

  /** Call it after the core has handled the `accept`. */
  keepIfDropped({ core }: Loop, accept: Accept, retry: () => void): void {
    if (hasRoomFor(core, accept) || core.learner.chosenUpTo < accept.chosenUpTo) return;
    if (this.#waiting.size < core.limits.proposalWindow)
      this.#waiting.set(accept.slot, { accept, retry });
  }

  applied(loop: Loop): void {
    for (const [slot, { accept, retry }] of this.#waiting) {
      if (!hasRoomFor(loop.core, accept)) continue;
      this.#waiting.delete(slot);
      loop.post(retry);
    }
  }
}
