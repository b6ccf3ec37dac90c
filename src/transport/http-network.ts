/**
 * The network between processes: a peer port that accepts streams from peers, and a link to each
 * peer for our own stream. Two replicas therefore have two streams between them, one in each
 * direction (docs/internals/wire-format.md).
 *
 * This file joins the three parts: outgoing-links.ts, incoming-links.ts and outgoing-requests.ts.
 */
import { type Notice, notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Membership } from '../paxos/membership.ts';
import { AddressBook, type FindAddresses } from './address-book.ts';
import { PeerDirectory, type Peer, type Self } from './peer-directory.ts';
import { MessageSigner } from './message-signer.ts';
import { DEFAULT_LIMITS, type TransportLimits } from './limits.ts';
import { isLoopback } from '../config/loopback.ts';
import type { PeerMessage } from './messages/messages.ts';
import type {
  Addressed,
  ChosenResponse,
  ChosenRequest,
  Fetched,
  Network,
  NetworkHandlers,
  OnProgress,
  SnapshotResponse,
  SnapshotRequest,
} from './network.ts';
import type { MembershipOutcome, MembershipRequest, Probed } from './membership-request.ts';
import { NameLookup } from './name-lookup.ts';
import { keysFor, PeerKeys, type PeerSecrets } from './peer-keys.ts';
import { PeerWarnings, type PeerWarning } from './peer-warnings.ts';
import { PeerServer } from './peer-server.ts';
import type { EtcdUrl } from './messages/probe-messages.ts';
import type { Report } from './messages/report-schema.ts';
import type { RequestClientOptions } from './request-client.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import type { OnTlsFailure } from '../certificates/tls-failures.ts';
import { RefusalCounters, type RefusalReason } from './refusal.ts';
import { ReplayGuard } from './replay-guard.ts';
import type { Timers } from './timers.ts';
import { OutgoingLinks } from './outgoing-links.ts';
import { OutgoingRequests } from './outgoing-requests.ts';
import { IncomingLinks } from './incoming-links.ts';

/** A peer stream going up or down, for logging. `to` means outgoing, and `from` incoming. */
export interface LinkChange {
  readonly peer: ReplicaId;
  readonly direction: 'to' | 'from';
  readonly linked: boolean;
  readonly why: string;
}

export interface HttpNetworkOptions extends PeerSecrets {
  readonly self: Self;
  /** If absent, the peer port speaks no TLS, and this replica has no certificate for its peers. */
  readonly tls?: PortTls | undefined;
  /** Port 0 picks a free port; read it from `port`. */
  readonly listen: { readonly host: string; readonly port: number };
  /** The peers to use until the cluster has its first membership. May include this replica. */
  readonly peers: readonly Peer[];
  readonly handlers: NetworkHandlers;
  /** Returns the etcd URL that this replica advertises to peers. Absent without an etcd port. */
  readonly etcdUrl?: (() => EtcdUrl) | undefined;
  readonly report?: () => Report | undefined;
  readonly onLinkChange: (change: LinkChange) => void;
  /** Called when a warning about an incompatible peer starts, repeats or clears. */
  readonly onPeerWarning: (news: PeerWarning) => void;
  /** Called for TLS failures on the peer port that no peer warning covers. */
  readonly onTlsFailure?: OnTlsFailure;
  readonly onLimit?: (limit: 'peerConnections' | 'tlsHandshakes') => void;
  readonly timers: Timers;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly limits?: Partial<TransportLimits>;
  /** How much the adaptive leader timeout exceeds its minimum. Not called before `open`. */
  readonly extraMs?: () => number;
  /** Overrides the default host name resolver. */
  readonly findAddresses?: FindAddresses;
}

export class HttpNetwork implements Network {
  readonly #options: HttpNetworkOptions;
  readonly #directory: PeerDirectory;
  readonly #addresses: AddressBook;
  readonly #keys: PeerKeys;
  readonly #counters = new RefusalCounters();
  readonly #warnings: PeerWarnings;
  readonly #server: PeerServer;
  readonly #outgoing: OutgoingLinks;
  readonly #incoming: IncomingLinks;
  readonly #requests: OutgoingRequests;
  #port = 0;
  #isClosed = false;

  constructor(options: HttpNetworkOptions) {
    this.#options = options;
    const { findAddresses, handlers, random, timers, tls } = options;
    const limits = limitsOf(options, () => (this.#port === 0 ? 0 : (options.extraMs?.() ?? 0)));
    const directory = new PeerDirectory(
      options.self,
      (peer, type) => handlers.knownWritesFor(peer, type),
      () => handlers.isLost(),
    );
    const keys = new PeerKeys(keysFor(options));
    const signer = new MessageSigner(keys, directory, limits.lineBytes, (bytes) =>
      this.#outgoing.allocate(bytes),
    );
    const addresses = new AddressBook({ find: findAddresses ?? new NameLookup().find, timers });
    const warnings = new PeerWarnings(timers, options.onPeerWarning);
    const { lookup } = addresses;
    const shared = { signer, counters: this.#counters, limits, timers, lookup, tls };
    this.#directory = directory;
    this.#keys = keys;
    this.#addresses = addresses;
    this.#warnings = warnings;
    this.#requests = new OutgoingRequests(directory, shared);
    this.#outgoing = new OutgoingLinks({
      ...shared,
      directory,
      keys,
      warnings,
      random,
      onChange: (peer, linked, why) => this.#reportChange(peer, 'to', linked, why),
      onRemoved: (peer) => this.#server.drop(peer),
    });
    this.#incoming = new IncomingLinks({
      directory,
      keys,
      addresses,
      warnings,
      handlers,
      outgoing: this.#outgoing,
      onChange: (peer, linked, why) => this.#reportChange(peer, 'from', linked, why),
    });
    this.#server = this.#createServer(shared);
  }

  #createServer(shared: RequestClientOptions): PeerServer {
    const options = this.#options;
    return new PeerServer({
      ...shared,
      replays: new ReplayGuard(),
      onRefused: (reason, from) => this.#incoming.onRefused(reason, from),
      onTlsRefused: (why, address) => {
        if (!this.#isClosed) this.#warnings.say(`a peer at ${address}`, why);
      },
      tls: options.tls,
      onTlsFailure: options.onTlsFailure,
      onLimit: options.onLimit,
      onReceived: (received) => this.#incoming.onReceived(received),
      onLink: (sender) => this.#incoming.onLink(sender, true),
      onLinkClosed: (sender) => this.#incoming.onLink(sender, false),
      serveChosen: (request, done, by) =>
        this.#isClosed ? done(undefined) : options.handlers.serveChosen(request, done, by),
      serveSnapshot: (from, request, done) =>
        this.#isClosed ? done(undefined) : options.handlers.serveSnapshot(from, request, done),
      keepSnapshot: (from) => this.#isClosed || options.handlers.keepSnapshot?.(from),
      serveProbe: () => (this.#isClosed ? undefined : options.handlers.serveProbe()),
      serveEtcdUrl: () => options.etcdUrl?.() ?? { url: null },
      serveReport: () => options.report?.(),
      serveMembershipRequest: (request, done) =>
        this.#isClosed
          ? done({ type: 'notApplied', reason: 'closing' })
          : options.handlers.serveMembershipRequest(request, done),
    });
  }

  /** Resolves once the port is listening. Peers connect in the background. */
  async open(): Promise<void> {
    const { listen, peers, secret } = this.#options;
    if (secret === undefined && !isLoopback(listen.host)) {
      throw new Error(
        `the peers have no secret, so the peer port may only listen on loopback, not on ${listen.host}. ` +
          'Configure the same secret for all replicas.',
      );
    }
    this.#port = await this.#server.listen(listen.host, listen.port);
    this.setPeers(peers);
  }

  /** The port number that the peer server listens on. */
  get port(): number {
    return this.#port;
  }

  /** How many requests and messages were refused, by reason. */
  get refusals(): Readonly<Partial<Record<RefusalReason, number>>> {
    return this.#counters.read();
  }

  /** For the operator: peers that cannot work with this replica, and what to do about it. */
  warnings(): readonly Notice[] {
    const behind = this.#keys.behind.filter((peer) => this.#otherMembers.includes(peer));
    if (behind.length === 0) return this.#warnings.all;
    const who = behind.length === 1 ? 'replica' : 'replicas';
    const text =
      `${who} ${behind.join(', ')} still ${behind.length === 1 ? 'uses' : 'use'} the previous ` +
      'secret of the cluster: set the new one there too';
    return [notice('peer_old_secret', { replicas: behind }, text), ...this.#warnings.all];
  }

  /** Applies changed cluster secrets without interrupting any link. */
  setSecrets(secrets: PeerSecrets): void {
    this.#keys.change(keysFor(secrets));
    for (const peer of this.#directory.peers.keys()) this.#outgoing.showNewestSecret(peer);
  }

  /** Whether every other member has used the newest secret. */
  get isSecretEverywhere(): boolean {
    return this.#otherMembers.every((peer) => this.#keys.isUpToDate(peer));
  }

  /** Ids of the other members. Removed replicas are excluded, as they never get a new secret. */
  get #otherMembers(): readonly ReplicaId[] {
    const { membership, peers, self } = this.#directory;
    if (membership === undefined) return [...peers.keys()];
    return membership.members.map(({ id }) => id).filter((id) => id !== self.replicaId);
  }

  /** Updates the peer links. Call it once the genesis is durable, and on each membership change. */
  setMembership(membership: Membership): void {
    this.#directory.setMembership(membership);
    if (!this.#isClosed) this.#outgoing.reconcile();
  }

  /** Sets the peer addresses from the configuration, for use before genesis. */
  setPeers(peers: readonly Peer[]): void {
    this.#directory.setPeers(peers);
    if (!this.#isClosed) this.#outgoing.reconcile();
  }

  isLinked(to: ReplicaId): boolean {
    return this.#outgoing.isLinked(to);
  }

  isReceiving(from: ReplicaId): boolean {
    return this.#server.isReceiving(from);
  }

  send(to: ReplicaId, message: PeerMessage): boolean {
    return this.#outgoing.send(to, message);
  }

  flush(): void {
    this.#outgoing.flush();
  }

  fetchChosen(
    to: ReplicaId,
    request: ChosenRequest,
    done: Fetched<ChosenResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#requests.fetchChosen(to, request, done, onProgress);
  }

  fetchSnapshot(
    to: ReplicaId,
    request: SnapshotRequest,
    done: Fetched<SnapshotResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#requests.fetchSnapshot(to, request, done, onProgress);
  }

  probe(to: Addressed, done: (response: Probed | undefined) => void): void {
    this.#requests.probe(to, done);
  }

  sendMembershipRequest(
    to: ReplicaId,
    request: MembershipRequest,
    done: (outcome: MembershipOutcome | undefined) => void,
  ): void {
    this.#requests.sendMembershipRequest(to, request, done);
  }

  fetchEtcdUrl(to: ReplicaId, done: (response: EtcdUrl | undefined) => void): void {
    this.#requests.fetchEtcdUrl(to, done);
  }

  fetchReport(to: ReplicaId, done: (response: Report | undefined) => void): void {
    this.#requests.fetchReport(to, done);
  }

  /**
   * Stops calling handlers, flushes queued messages for up to `drainMs`, then closes every
   * connection, listener and timer.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#incoming.close();
    this.#requests.close();
    await this.#outgoing.close();
    await this.#server.close();
    this.#addresses.close();
    this.#warnings.close();
  }

  #reportChange(peer: ReplicaId, direction: 'to' | 'from', linked: boolean, why: string): void {
    if (!this.#isClosed) this.#options.onLinkChange({ peer, direction, linked, why });
  }
}

function limitsOf(options: HttpNetworkOptions, extraMs: () => number): TransportLimits {
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  return {
    ...limits,
    // Extend the idle timeout along with the adaptive leader timeout, because closing the
    // leader's stream sooner would trigger an election.
    get silentPeriods() {
      return limits.silentPeriods + Math.floor(extraMs() / limits.keepAliveMs);
    },
  };
}
