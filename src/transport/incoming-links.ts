/** The streams that peers open: passes their messages to the replica, and reports their state. */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Incarnation } from '../paxos/membership.ts';
import type { AddressBook } from './address-book.ts';
import type { PeerDirectory } from './peer-directory.ts';
import type { VerifiedMessage } from './message-signer.ts';
import type { RefusedSender, Sender } from './incoming-stream.ts';
import type { StreamMessage } from './messages/messages.ts';
import type { NetworkHandlers } from './network.ts';
import { withFamily } from './name-lookup.ts';
import type { PeerKeys } from './peer-keys.ts';
import type { PeerWarnings } from './peer-warnings.ts';
import type { RefusalReason } from './refusal.ts';
import type { OutgoingLinks } from './outgoing-links.ts';

export interface IncomingLinksOptions {
  readonly directory: PeerDirectory;
  readonly keys: PeerKeys;
  readonly addresses: AddressBook;
  readonly warnings: PeerWarnings;
  readonly outgoing: Pick<OutgoingLinks, 'hearVote' | 'hurry' | 'showNewestSecret'>;
  readonly handlers: Pick<NetworkHandlers, 'onLink' | 'onLinkClosed' | 'onMessage'>;
  readonly onChange: (peer: ReplicaId, linked: boolean, why: string) => void;
}

export class IncomingLinks {
  readonly #options: IncomingLinksOptions;
  /** Peers whose incoming stream has been reported to the replica as connected. */
  readonly #linkedFrom = new Map<ReplicaId, Incarnation>();
  #isClosed = false;

  constructor(options: IncomingLinksOptions) {
    this.#options = options;
  }

  /** Ignores whatever still arrives. */
  close(): void {
    this.#isClosed = true;
  }

  /** Handles a peer's stream opening or closing, unless the peer's data directory id is wrong. */
  onLink({ id, incarnation, address }: Sender, linked: boolean): void {
    const isExpected = linked
      ? this.#options.directory.isExpected(id, incarnation)
      : this.#linkedFrom.get(id) === incarnation;
    if (this.#isClosed || !isExpected) return;
    const { handlers, onChange, outgoing } = this.#options;
    onChange(id, linked, linked ? 'the peer opened its stream' : "the peer's stream ended");
    if (linked) {
      this.#noteAddress(id, address);
      this.#linkedFrom.set(id, incarnation);
      outgoing.hurry(id);
      handlers.onLink(id);
    } else {
      this.#linkedFrom.delete(id);
      handlers.onLinkClosed(id);
    }
  }

  onRefused(reason: RefusalReason, { address, id }: RefusedSender): void {
    // Some refusals need no warning: a cluster id mismatch is normal before genesis, and a corrupt
    // message does not mean that its sender is misconfigured.
    const isHarmless =
      reason === 'wrongCluster'
        ? this.#options.directory.membership === undefined
        : reason === 'wrongDestination' || (reason === 'badMac' && id !== undefined);
    if (isHarmless || this.#isClosed) return;
    this.#options.warnings.note(
      `${id === undefined ? 'a peer' : `replica ${id}`} at ${address}`,
      reason,
    );
  }

  /** Remembers where the peer connects from, in case its name cannot be looked up. */
  #noteAddress(id: ReplicaId, address: string | undefined): void {
    const peer = this.#options.directory.peers.get(id);
    if (peer === undefined || address === undefined) return;
    this.#options.addresses.noteHeard(new URL(peer.peerUrl).hostname, withFamily(address));
  }

  onReceived({ frame, body }: VerifiedMessage<StreamMessage>): void {
    if (this.#isClosed) return;
    this.#options.directory.noteHeard(frame);
    if (body.type === 'hello') {
      if (this.#options.keys.mustAnswer(frame.from))
        this.#options.outgoing.showNewestSecret(frame.from);
      return;
    }
    if (body.type === 'accepted') this.#options.outgoing.hearVote(frame.from, body);
    this.#options.handlers.onMessage(frame.from, body, frame.knownWrites);
  }
}
