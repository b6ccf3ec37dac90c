/** The streams that this replica opens: a link and a heartbeat lane to each peer. */
import { Scratch } from '../runtime/scratch.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Accepted } from '../paxos/messages.ts';
import type { AddressBook } from './address-book.ts';
import { HeartbeatLane } from './heartbeat-lane.ts';
import type { PeerDirectory, Peer } from './peer-directory.ts';
import type { MessageSigner } from './message-signer.ts';
import type { TransportLimits } from './limits.ts';
import type { PeerMessage } from './messages/messages.ts';
import type { PeerKeys } from './peer-keys.ts';
import { PeerLink } from './peer-link.ts';
import type { PeerWarnings } from './peer-warnings.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import type { RefusalCounters } from './refusal.ts';
import { HEARTBEATS_PATH } from './routes.ts';
import type { Timers } from './timers.ts';

export interface OutgoingLinksOptions {
  readonly directory: PeerDirectory;
  readonly keys: PeerKeys;
  readonly signer: MessageSigner;
  readonly counters: RefusalCounters;
  readonly warnings: PeerWarnings;
  readonly limits: TransportLimits;
  readonly lookup: AddressBook['lookup'];
  readonly timers: Timers;
  readonly random: () => number;
  readonly tls: PortTls | undefined;
  readonly onChange: (peer: ReplicaId, linked: boolean, why: string) => void;
  /** Called when a link is closed because its peer has left the directory. */
  readonly onRemoved: (peer: ReplicaId) => void;
}

export class OutgoingLinks {
  readonly #options: OutgoingLinksOptions;
  readonly #links = new Map<ReplicaId, PeerLink>();
  readonly #lanes = new Map<ReplicaId, HeartbeatLane>();
  /** Holds the bodies of large messages until all links have sent them. */
  #scratch = new Scratch();

  constructor(options: OutgoingLinksOptions) {
    this.#options = options;
  }

  isLinked(to: ReplicaId): boolean {
    return this.#links.get(to)?.isLinked ?? false;
  }

  send(to: ReplicaId, message: PeerMessage): boolean {
    const link = this.#links.get(to);
    if (link === undefined || !link.isLinked) return false;
    if (link.isCarrying(message)) return true;
    const line = this.#options.signer.signIfFits(to, message);
    if (line === undefined) {
      this.#options.counters.count('lineTooLong');
      return false;
    }
    const isCopied = this.#lanes.get(to)?.accompany(message, line) === true;
    return link.send(line) || isCopied;
  }

  flush(): void {
    for (const link of this.#links.values()) link.flush();
  }

  hearVote(from: ReplicaId, vote: Accepted): void {
    this.#lanes.get(from)?.hearVote(vote);
  }

  /** Memory for the body of a large message. It is reused once all links have sent theirs. */
  allocate(bytes: number): Buffer {
    if (![...this.#links.values()].some((link) => link.hasUnsent)) this.#scratch.reset();
    return this.#scratch.take(bytes);
  }

  /** Skips the backoff of the streams to a peer that has proved to be up. */
  hurry(to: ReplicaId): void {
    this.#links.get(to)?.hurry();
    this.#lanes.get(to)?.hurry();
  }

  /** Sends what is queued, for up to `drainMs`, and closes all streams. */
  async close(): Promise<void> {
    const links = [...this.#links.values(), ...this.#lanes.values()];
    this.#links.clear();
    this.#lanes.clear();
    await Promise.all(links.map((link) => new Promise<void>((resolve) => link.close(resolve))));
  }

  /** Opens and closes links until they match the peer directory. */
  reconcile(): void {
    const { peers } = this.#options.directory;
    for (const [id, link] of this.#links) {
      if (peers.get(id)?.peerUrl === link.peerUrl) continue;
      this.#links.delete(id);
      // A closing link still sends what it has queued.
      this.#scratch = new Scratch();
      link.close(() => {});
      this.#lanes.get(id)?.close(() => {});
      this.#lanes.delete(id);
      if (!peers.has(id)) this.#options.onRemoved(id);
    }
    for (const peer of peers.values()) {
      if (this.#links.has(peer.id)) continue;
      this.#links.set(peer.id, this.#openLink(peer));
      this.#lanes.set(peer.id, new HeartbeatLane(() => this.#openLane(peer)));
    }
  }

  showNewestSecret(to: ReplicaId): void {
    this.#links.get(to)?.send([this.#options.signer.signNewestHello(to)]);
  }

  #openLink({ id, peerUrl }: Peer): PeerLink {
    const { limits, lookup, random, signer, timers, tls } = this.#options;
    const who = `replica ${id} at ${peerUrl}`;
    let showsNewest = false;
    return new PeerLink({
      peerUrl,
      makeHello: () =>
        showsNewest ? signer.signNewestHello(id) : signer.sign(id, { type: 'hello' }),
      limits,
      timers,
      lookup,
      random,
      tls,
      onChallenge: (header) => signer.challenges.note(id, header),
      onRefused: (reason) => {
        // Alternate between secrets: either side may have missed a rotation.
        if (reason === 'badMac') showsNewest = !showsNewest;
        this.#options.warnings.note(who, reason);
      },
      onTrouble: (what) => this.#options.warnings.say(who, what),
      onChange: (linked, why) => {
        if (linked && this.#options.keys.isChanging) this.showNewestSecret(id);
        this.#options.onChange(id, linked, why);
      },
    });
  }

  /** Opens a peer's heartbeat stream. Errors are ignored, as the main stream reports them too. */
  #openLane({ id, peerUrl }: Peer): PeerLink {
    const { limits, lookup, random, signer, timers, tls } = this.#options;
    return new PeerLink({
      peerUrl,
      path: HEARTBEATS_PATH,
      makeHello: () => signer.sign(id, { type: 'hello' }),
      limits,
      timers,
      lookup,
      random,
      tls,
      onRefused: () => {},
      onTrouble: () => {},
      onChange: () => {},
    });
  }
}
