/**
 * Detects the core's retransmissions of large messages. While a slow link still carries the first
 * copy, a second one only delays later messages, which are then retransmitted too.
 */
import { isSame } from '../paxos/ballot.ts';
import type { Accept } from '../paxos/messages.ts';
import type { PeerMessage } from './messages/messages.ts';

export class RepeatFilter {
  #highestAccept: Pick<Accept, 'ballot' | 'epoch' | 'slot'> | undefined;
  #promise = { name: '', parts: new Set<number>() };

  /** Whether the message is a retransmission. Call it for every message sent to the peer. */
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
