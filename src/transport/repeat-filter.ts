/**
 * Recognizes the long messages that the core sends again for lack of a response. While a slow link
 * still carries the first copy, another one only delays what follows, which is then repeated too.
 */
import { isSame } from '../paxos/ballot.ts';
import type { Accept } from '../paxos/messages.ts';
import type { PeerMessage } from './messages/messages.ts';

export class RepeatFilter {
  #highestAccept: Pick<Accept, 'ballot' | 'epoch' | 'slot'> | undefined;
  #promise = { name: '', parts: new Set<number>() };

  /** Call it for each message to one peer. */
  isRepeat(message: PeerMessage): boolean {
    if (message.type === 'accept') {
      const { ballot, epoch, slot } = message;
      const last = this.#highestAccept;
      if (last?.epoch === epoch && isSame(last.ballot, ballot) && slot <= last.slot) return true;
      this.#highestAccept = { ballot, epoch, slot };
    } else if (message.type === 'promise') {
      const name = `${message.epoch} ${message.ballot.round}`;
      if (this.#promise.name !== name) this.#promise = { name, parts: new Set() };
      if (this.#promise.parts.has(message.part)) return true;
      this.#promise.parts.add(message.part);
    }
    return false;
  }
}
