/**
 * I9: a replica that may have forgotten votes does not vote. That applies to one incarnation: a
 * replacement under the same id, with a new data directory, has nothing to remember.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { type Incarnation, memberOf } from '../../../../src/paxos/membership.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { Epochs } from './epochs.ts';
import { violate } from './invariant.ts';

export class Silence {
  readonly #epochs: Epochs;
  /** The incarnation that the latest membership named at that time. Undefined if it named none. */
  readonly #silent = new Map<ReplicaId, Incarnation | undefined>();

  constructor(epochs: Epochs) {
    this.#epochs = epochs;
  }

  begins(id: ReplicaId): void {
    const membership = this.#epochs.membershipOf();
    const named = membership === undefined ? undefined : memberOf(membership, id);
    this.#silent.set(id, named?.incarnation);
  }

  sent(from: ReplicaId, message: PeerMessage): void {
    if (!this.#silent.has(from) || !isVote(message)) return;
    const silent = this.#silent.get(from);
    const isOfCore = message.type !== 'forward' && 'epoch' in message;
    const membership = isOfCore ? this.#epochs.membershipOf(message.epoch) : undefined;
    const named = membership === undefined ? undefined : memberOf(membership, from)?.incarnation;
    if (silent !== undefined && named !== undefined && named !== silent) return;
    violate(
      'I9: a replica that may have forgotten votes does not vote',
      `${message.type} by replica ${from}`,
    );
  }
}

/** The messages of acceptors and leaders, and those that ask for votes. */
function isVote(message: PeerMessage): boolean {
  switch (message.type) {
    case 'prepare':
    case 'promise':
    case 'accept':
    case 'accepted':
    case 'leaderConfirmed':
    case 'readConfirmed':
    case 'heartbeat':
      return true;
    case 'readIndex':
      return message.promised !== undefined;
    case 'campaignChecked':
      return message.granted;
    default:
      return false;
  }
}
