/**
 * The network between processes: a peer port that accepts streams from peers, and a link to each
 * peer for our own stream. Two replicas therefore have two streams between them, one in each
 * direction (docs/internals/wire-format.md).
 */
import { Scratch } from '../config/scratch.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { HEARTBEAT_LANES, levelOf } from '../paxos/cluster-level.ts';
import { type Incarnation, MAX_MEMBERS, type Membership } from '../paxos/membership.ts';
import { AddressBook, type FindAddresses } from './address-book.ts';
import { HeartbeatLane } from './heartbeat-lane.ts';
import { CHOSEN } from './messages/chosen-messages.ts';
import { PeerDirectory, type Peer, type Self } from './peer-directory.ts';
import { MessageSigner, type VerifiedMessage } from './message-signer.ts';
import { DEFAULT_LIMITS, type TransportLimits } from './limits.ts';
import type { RefusedSender, Sender } from './incoming-stream.ts';
import { isLoopback } from '../config/loopback.ts';
import type { PeerMessage, StreamMessage } from './messages/messages.ts';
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
import { MEMBERSHIP } from './messages/membership-messages.ts';
import type { MembershipOutcome, MembershipRequest, Probed } from './membership-request.ts';
import { NameLookup, withFamily } from './name-lookup.ts';
import { keysFor, PeerKeys, type PeerSecrets } from './peer-keys.ts';
import { PeerLink } from './peer-link.ts';
import { PeerWarnings, type PeerWarning } from './peer-warnings.ts';
import { PeerServer } from './peer-server.ts';
import {
  ETCD_URL,
  type EtcdUrl,
  MIGRATION_CAPACITY,
  type MigrationCapacity,
  OWN_REPORT,
  PROBE,
} from './messages/probe-messages.ts';
import type { Report } from './messages/report-schema.ts';
import { RequestClient } from './request-client.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import type { OnTlsFailure } from '../certificates/tls-failures.ts';
import { isPeerUrl } from '../config/member-url.ts';
import { RefusalCounters, type RefusalReason } from './refusal.ts';
import { HEARTBEATS_PATH } from './routes.ts';
import { SNAPSHOT } from './messages/snapshot-messages.ts';
import type { Timers } from './timers.ts';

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
  readonly migrationCapacity?: () => MigrationCapacity;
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
  /** How much the adaptive leader timeout currently exceeds its minimum. */
  readonly extraMs?: () => number;
  /** Overrides the default host name resolver. */
  readonly findAddresses?: FindAddresses;
}

/** Opens the peer network. Resolves once the port is listening; peers connect in the background. */
export async function openHttpNetwork(options: HttpNetworkOptions): Promise<HttpNetwork> {
  const { host, port } = options.listen;
  if (options.secret === undefined && !isLoopback(host)) {
    throw new Error(
      `the peers have no secret, so the peer port may only listen on loopback, not on ${host}. ` +
        'Configure the same secret for all replicas.',
    );
  }
  const network = new HttpNetwork(options);
  await network.listen(host, port);
  network.setPeers(options.peers);
  return network;
}

export class HttpNetwork implements Network {
  readonly #options: HttpNetworkOptions;
  readonly #limits: TransportLimits;
  readonly #directory: PeerDirectory;
  readonly #addresses: AddressBook;
  readonly #keys: PeerKeys;
  readonly #signer: MessageSigner;
  readonly #counters = new RefusalCounters();
  readonly #warnings: PeerWarnings;
  readonly #server: PeerServer;
  readonly #chosenClient: RequestClient<ChosenRequest, ChosenResponse>;
  readonly #snapshotClient: RequestClient<SnapshotRequest, SnapshotResponse>;
  readonly #probeClient: RequestClient<undefined, Probed>;
  readonly #membershipClient: RequestClient<MembershipRequest, MembershipOutcome>;
  readonly #etcdUrlClient: RequestClient<undefined, EtcdUrl>;
  readonly #migrationCapacityClient: RequestClient<undefined, MigrationCapacity>;
  readonly #reportClient: RequestClient<undefined, Report>;
  readonly #links = new Map<ReplicaId, PeerLink>();
  readonly #lanes = new Map<ReplicaId, HeartbeatLane>();
  /** Peers whose incoming stream has been reported to the replica as connected. */
  readonly #linkedFrom = new Map<ReplicaId, Incarnation>();
  /** Holds the bodies of large messages until all links have sent them. */
  #scratch = new Scratch();
  #port = 0;
  #isClosed = false;

  /** Do not call this constructor directly: use `openHttpNetwork`. */
  constructor(options: HttpNetworkOptions) {
    this.#options = options;
    const limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#limits = {
      ...limits,
      // Extend the idle timeout along with the adaptive leader timeout, because closing the
      // leader's stream sooner would trigger an election.
      get silentPeriods() {
        return limits.silentPeriods + Math.floor((options.extraMs?.() ?? 0) / limits.keepAliveMs);
      },
    };
    const { handlers } = options;
    this.#directory = new PeerDirectory(
      options.self,
      (peer) => handlers.knownWritesFor(peer),
      () => handlers.isLost(),
    );
    this.#keys = new PeerKeys(keysFor(options));
    this.#signer = new MessageSigner(
      this.#keys,
      this.#directory,
      this.#limits.lineBytes,
      (bytes) => {
        if (![...this.#links.values()].some((link) => link.hasUnsent)) this.#scratch.reset();
        return this.#scratch.take(bytes);
      },
    );
    const { findAddresses, timers, tls } = options;
    this.#addresses = new AddressBook({ find: findAddresses ?? new NameLookup().find, timers });
    const { lookup } = this.#addresses;
    const shared = {
      signer: this.#signer,
      counters: this.#counters,
      limits: this.#limits,
      timers,
      lookup,
      tls,
    };
    this.#chosenClient = new RequestClient(CHOSEN, shared);
    this.#snapshotClient = new RequestClient(SNAPSHOT, shared);
    const quick = { ...this.#limits, fetchMs: this.#limits.probeMs };
    this.#probeClient = new RequestClient(PROBE, { ...shared, limits: quick });
    this.#membershipClient = new RequestClient(MEMBERSHIP, shared);
    this.#etcdUrlClient = new RequestClient(ETCD_URL, { ...shared, limits: quick });
    this.#migrationCapacityClient = new RequestClient(MIGRATION_CAPACITY, {
      ...shared,
      limits: quick,
    });
    const ofAll = { ...this.#limits, fetchMs: this.#limits.reportMs, fetches: MAX_MEMBERS };
    this.#reportClient = new RequestClient(OWN_REPORT, { ...shared, limits: ofAll });
    this.#warnings = new PeerWarnings(timers, options.onPeerWarning);
    this.#server = new PeerServer({
      ...shared,
      onRefused: (reason, from) => this.#onRefused(reason, from),
      onTlsRefused: (why, address) => {
        if (!this.#isClosed) this.#warnings.say(`a peer at ${address}`, why);
      },
      onTlsFailure: options.onTlsFailure,
      onLimit: options.onLimit,
      onReceived: (received) => this.#onReceived(received),
      onLink: (sender) => this.#onLinkFrom(sender, true),
      onLinkClosed: (sender) => this.#onLinkFrom(sender, false),
      serveChosen: (request, done, by) =>
        this.#isClosed ? done(undefined) : options.handlers.serveChosen(request, done, by),
      serveSnapshot: (from, request, done) =>
        this.#isClosed ? done(undefined) : options.handlers.serveSnapshot(from, request, done),
      keepSnapshot: (from) => this.#isClosed || options.handlers.keepSnapshot?.(from),
      serveProbe: () => (this.#isClosed ? undefined : options.handlers.serveProbe()),
      serveEtcdUrl: () => options.etcdUrl?.() ?? { url: null },
      serveMigrationCapacity: () => options.migrationCapacity?.(),
      serveReport: () => options.report?.(),
      serveMembershipRequest: (request, done) =>
        this.#isClosed
          ? done({ type: 'notApplied', reason: 'closing' })
          : options.handlers.serveMembershipRequest(request, done),
    });
  }

  async listen(host: string, port: number): Promise<void> {
    this.#port = await this.#server.listen(host, port);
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
  warnings(): readonly string[] {
    const behind = this.#keys.behind.filter((peer) => this.#otherMembers.includes(peer));
    if (behind.length === 0) return this.#warnings.messages;
    const who = behind.length === 1 ? 'replica' : 'replicas';
    const text =
      `${who} ${behind.join(', ')} still ${behind.length === 1 ? 'uses' : 'use'} the previous ` +
      'secret of the cluster: set the new one there too';
    return [text, ...this.#warnings.messages];
  }

  /** Applies changed cluster secrets without interrupting any link. */
  setSecrets(secrets: PeerSecrets): void {
    this.#keys.change(keysFor(secrets));
    for (const peer of this.#links.keys()) this.#showNewestSecret(peer);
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
    this.#reconcileLinks();
  }

  /** Sets the peer addresses from the configuration, for use before genesis. */
  setPeers(peers: readonly Peer[]): void {
    this.#directory.setPeers(peers);
    this.#reconcileLinks();
  }

  isLinked(to: ReplicaId): boolean {
    return this.#links.get(to)?.isLinked ?? false;
  }

  isReceiving(from: ReplicaId): boolean {
    return this.#server.isReceiving(from);
  }

  send(to: ReplicaId, message: PeerMessage): boolean {
    const link = this.#links.get(to);
    if (link === undefined || !link.isLinked) return false;
    if (link.isCarrying(message)) return true;
    const line = this.#signer.signIfFits(to, message);
    if (line === undefined) {
      this.#counters.count('lineTooLong');
      return false;
    }
    const hasLanes = levelOf(this.#directory.membership ?? {}) >= HEARTBEAT_LANES;
    const isCopied = hasLanes && this.#lanes.get(to)?.accompany(message, line) === true;
    return link.send(line) || isCopied;
  }

  fetchChosen(
    to: ReplicaId,
    request: ChosenRequest,
    done: Fetched<ChosenResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#catchUp(this.#chosenClient, to, [request, done, onProgress]);
  }

  fetchSnapshot(
    to: ReplicaId,
    request: SnapshotRequest,
    done: Fetched<SnapshotResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#catchUp(this.#snapshotClient, to, [request, done, onProgress]);
  }

  #catchUp<Request, Response>(
    client: RequestClient<Request, Response>,
    to: ReplicaId,
    [request, done, onProgress]: [Request, Fetched<Response>, OnProgress | undefined],
  ): void {
    const peer = this.#directory.peers.get(to);
    if (peer === undefined || this.#isClosed) queueMicrotask(() => done(undefined));
    else if (this.#directory.knowsFetchStreams(to))
      client.fetchStreamed(peer, request, done, onProgress);
    else client.fetch(peer, request, done, onProgress);
  }

  probe(to: Addressed, done: (response: Probed | undefined) => void): void {
    if (this.#isClosed || !isPeerUrl(to.peerUrl)) return queueMicrotask(() => done(undefined));
    return this.#probeClient.fetch(to, undefined, done);
  }

  sendMembershipRequest(
    to: ReplicaId,
    request: MembershipRequest,
    done: (outcome: MembershipOutcome | undefined) => void,
  ): void {
    const peer = this.#directory.peers.get(to);
    if (peer === undefined || this.#isClosed) {
      return queueMicrotask(() => done({ type: 'notApplied', reason: 'noLeader' }));
    }
    return this.#membershipClient.fetch(peer, request, done);
  }

  fetchEtcdUrl(to: ReplicaId, done: (response: EtcdUrl | undefined) => void): void {
    this.#askMember(this.#etcdUrlClient, to, done);
  }

  fetchMigrationCapacity(
    to: ReplicaId,
    done: (response: MigrationCapacity | undefined) => void,
  ): void {
    this.#askMember(this.#migrationCapacityClient, to, done);
  }

  fetchReport(to: ReplicaId, done: (response: Report | undefined) => void): void {
    this.#askMember(this.#reportClient, to, done);
  }

  #askMember<Response>(
    client: RequestClient<undefined, Response>,
    to: ReplicaId,
    done: (response: Response | undefined) => void,
  ): void {
    const peer = this.#directory.peers.get(to);
    const isPossible = peer !== undefined && this.#directory.membership !== undefined;
    if (!isPossible || this.#isClosed) return queueMicrotask(() => done(undefined));
    return client.fetch(peer, undefined, done);
  }

  /**
   * Stops calling handlers, flushes queued messages for up to `drainMs`, then closes every
   * connection, listener and timer.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#chosenClient.close();
    this.#snapshotClient.close();
    this.#probeClient.close();
    this.#membershipClient.close();
    this.#etcdUrlClient.close();
    this.#migrationCapacityClient.close();
    this.#reportClient.close();
    const links = [...this.#links.values(), ...this.#lanes.values()];
    this.#links.clear();
    this.#lanes.clear();
    await Promise.all(links.map((link) => new Promise<void>((resolve) => link.close(resolve))));
    await this.#server.close();
    this.#addresses.close();
    this.#warnings.close();
  }

  #reconcileLinks(): void {
    if (this.#isClosed) return;
    const { peers } = this.#directory;
    for (const [id, link] of this.#links) {
      if (peers.get(id)?.peerUrl === link.peerUrl) continue;
      this.#links.delete(id);
      // A closing link still sends what it has queued.
      this.#scratch = new Scratch();
      link.close(() => {});
      this.#lanes.get(id)?.close(() => {});
      this.#lanes.delete(id);
      if (!peers.has(id)) this.#server.drop(id);
    }
    for (const peer of peers.values()) {
      if (this.#links.has(peer.id)) continue;
      this.#links.set(peer.id, this.#openLink(peer));
      this.#lanes.set(peer.id, new HeartbeatLane(() => this.#openLane(peer)));
    }
  }

  #showNewestSecret(to: ReplicaId): void {
    this.#links.get(to)?.send([this.#signer.signNewestHello(to)]);
  }

  #openLink({ id, peerUrl }: Peer): PeerLink {
    const { timers, random, tls } = this.#options;
    const who = `replica ${id} at ${peerUrl}`;
    let showsNewest = false;
    return new PeerLink({
      peerUrl,
      makeHello: () =>
        showsNewest ? this.#signer.signNewestHello(id) : this.#signer.sign(id, { type: 'hello' }),
      limits: this.#limits,
      timers,
      lookup: this.#addresses.lookup,
      random,
      tls,
      onRefused: (reason) => {
        // Alternate between secrets: either side may have missed a rotation.
        if (reason === 'badMac') showsNewest = !showsNewest;
        this.#warnings.note(who, reason);
      },
      onTrouble: (what) => this.#warnings.say(who, what),
      onChange: (linked, why) => {
        if (linked && this.#keys.isChanging) this.#showNewestSecret(id);
        this.#reportChange(id, 'to', linked, why);
      },
    });
  }

  /** Opens a peer's heartbeat stream. Errors are ignored, as the main stream reports them too. */
  #openLane({ id, peerUrl }: Peer): PeerLink {
    const { timers, random, tls } = this.#options;
    return new PeerLink({
      peerUrl,
      path: HEARTBEATS_PATH,
      makeHello: () => this.#signer.sign(id, { type: 'hello' }),
      limits: this.#limits,
      timers,
      lookup: this.#addresses.lookup,
      random,
      tls,
      onRefused: () => {},
      onTrouble: () => {},
      onChange: () => {},
    });
  }

  /** Handles a peer's stream opening or closing, unless the peer's data directory id is wrong. */
  #onLinkFrom({ id, incarnation, address }: Sender, linked: boolean): void {
    const isExpected = linked
      ? this.#directory.isExpected(id, incarnation)
      : this.#linkedFrom.get(id) === incarnation;
    if (this.#isClosed || !isExpected) return;
    const { handlers } = this.#options;
    this.#reportChange(
      id,
      'from',
      linked,
      linked ? 'the peer opened its stream' : "the peer's stream ended",
    );
    if (linked) {
      this.#noteAddress(id, address);
      this.#linkedFrom.set(id, incarnation);
      this.#links.get(id)?.hurry();
      this.#lanes.get(id)?.hurry();
      handlers.onLink(id);
    } else {
      this.#linkedFrom.delete(id);
      handlers.onLinkClosed(id);
    }
  }

  #onRefused(reason: RefusalReason, { address, id }: RefusedSender): void {
    // Some refusals need no warning: a cluster id mismatch is normal before genesis, and a corrupt
    // message does not mean that its sender is misconfigured.
    const isHarmless =
      reason === 'wrongCluster'
        ? this.#directory.membership === undefined
        : reason === 'wrongDestination' || (reason === 'badMac' && id !== undefined);
    if (isHarmless || this.#isClosed) return;
    this.#warnings.note(`${id === undefined ? 'a peer' : `replica ${id}`} at ${address}`, reason);
  }

  /** Remembers where the peer connects from, in case its name cannot be looked up. */
  #noteAddress(id: ReplicaId, address: string | undefined): void {
    const peer = this.#directory.peers.get(id);
    if (peer === undefined || address === undefined) return;
    this.#addresses.noteHeard(new URL(peer.peerUrl).hostname, withFamily(address));
  }

  #onReceived({ frame, body }: VerifiedMessage<StreamMessage>): void {
    if (this.#isClosed) return;
    this.#directory.noteHeard(frame);
    if (body.type === 'hello') {
      if (this.#keys.mustAnswer(frame.from)) this.#showNewestSecret(frame.from);
      return;
    }
    this.#options.handlers.onMessage(frame.from, body, frame.knownWrites);
  }

  #reportChange(peer: ReplicaId, direction: 'to' | 'from', linked: boolean, why: string): void {
    if (!this.#isClosed) this.#options.onLinkChange({ peer, direction, linked, why });
  }
}
