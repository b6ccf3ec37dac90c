/**
 * Detects a process that runs on a copy of a member's data directory. Both have the same identity
 * and can send messages. But peers send only to the member's address, so the copy receives none.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { memberOf } from '../paxos/membership.ts';
import type { MembershipStore } from './ports.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Network } from '../transport/network.ts';

const PROBE_EVERY_MS = 2_000;

export interface OwnAddressOptions {
  readonly self: ReplicaId;
  readonly directory: Pick<MembershipStore, 'incarnation' | 'latest'>;
  readonly network: Pick<Network, 'probe'>;
  readonly clock: Clock;
  readonly onCopy?: (error: Error) => void;
}

export class OwnAddress {
  /** Whether a peer's message has arrived, proving that this process owns the member's address. */
  isReached = false;
  /** Whether this process has answered an address probe, possibly one that it sent itself. */
  isProbed = false;
  readonly #options: OwnAddressOptions;
  #probeAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: OwnAddressOptions) {
    this.#options = options;
  }

  /**
   * Probes this member's address for another process with the same identity, until a message
   * arrives here. Skipped in a single-member cluster, where a copy is harmless.
   */
  tick(): void {
    const { clock, directory, network, onCopy, self } = this.#options;
    const { incarnation, latest } = directory;
    if (onCopy === undefined || !this.#mayBeCopy() || clock.nowMs() < this.#probeAtMs) return;
    const member = latest && latest.members.length > 1 ? memberOf(latest, self) : undefined;
    if (member === undefined) return;
    this.#probeAtMs = clock.nowMs() + PROBE_EVERY_MS;
    network.probe(member, (probed) => {
      if (probed?.incarnation !== incarnation || !this.#mayBeCopy()) return;
      const problem =
        `this data directory is a copy: replica ${self} already runs at ${member.peerUrl}. To move ` +
        'the replica, stop it before you copy its directory. To clone the data, restore a backup';
      onCopy(new Error(problem));
    });
  }

  #mayBeCopy(): boolean {
    return !this.isReached && !this.isProbed;
  }
}
