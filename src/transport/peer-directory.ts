/**
 * Knows the peers, and decides which messages may be exchanged with them.
 *
 * Before genesis nobody's incarnation is known, and only bootstrap messages are allowed. They stay
 * allowed afterwards, whatever their cluster, so that a founder that lost its data can be told. All
 * other messages need the same cluster and, at both ends, the incarnation that the membership
 * names.
 */
import { assert } from '../paxos/assert.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { BODY_MACS, FETCH_STREAMS, levelOf } from '../paxos/cluster-level.ts';
import { memberOf, type Incarnation, type Member, type Membership } from '../paxos/membership.ts';
import type { Envelope, FrameHeader } from './signed-frame.ts';
import { isBootstrapType, isForAnyIncarnation, PROBE_TYPE } from './messages/messages.ts';
import { NO_KNOWN_WRITES, type KnownWrites } from './network.ts';
import { isPeerUrl } from '../config/member-url.ts';
import type { RefusalReason } from './refusal.ts';

export interface Peer {
  readonly id: ReplicaId;
  /** The URL of the peer's port, for example `http://127.0.0.1:7601`. */
  readonly peerUrl: string;
}

export interface Self {
  readonly replicaId: ReplicaId;
  readonly incarnation: Incarnation;
}

export class PeerDirectory {
  readonly self: Self;
  readonly #knownWritesFor: (peer: ReplicaId) => KnownWrites;
  readonly #isLost: () => boolean;
  #membership: Membership | undefined;
  #peers: ReadonlyMap<ReplicaId, Peer> = new Map();
  /**
   * Members of the previous membership that have left. They may still need to hear that its epoch
   * has ended.
   */
  #former: readonly Member[] = [];
  /**
   * The incarnation that last sent a message under each id. Answers to bootstrap messages go to
   * that one.
   */
  readonly #heardFrom = new Map<ReplicaId, Incarnation>();

  /**
   * `isLost` returns true when no known member responds. Non-members may then send us a newer
   * membership.
   */
  constructor(
    self: Self,
    knownWritesFor: (peer: ReplicaId) => KnownWrites = () => NO_KNOWN_WRITES,
    isLost: () => boolean = () => false,
  ) {
    this.self = self;
    this.#knownWritesFor = knownWritesFor;
    this.#isLost = isLost;
  }

  get peers(): ReadonlyMap<ReplicaId, Peer> {
    return this.#peers;
  }

  get membership(): Membership | undefined {
    return this.#membership;
  }

  setPeers(peers: readonly Peer[]): void {
    for (const { peerUrl } of peers) assert(isPeerUrl(peerUrl), `not a peer URL: ${peerUrl}`);
    const others = peers.filter((peer) => peer.id !== this.self.replicaId);
    this.#peers = new Map(others.map((peer) => [peer.id, peer]));
  }

  setMembership(membership: Membership): void {
    const { members } = membership;
    const before = this.#membership?.members ?? [];
    this.#former = before.filter(({ id }) => !members.some((member) => member.id === id));
    this.#membership = membership;
    this.setPeers([...members, ...this.#former]);
  }

  /** The header of a frame with a message of this type. */
  headerTo(to: ReplicaId, type: string): FrameHeader {
    const cluster = this.#membership?.clusterId ?? '';
    const isEarly = isBootstrapType(type) || type === PROBE_TYPE;
    assert(cluster !== '' || isEarly, `${type} is not said before genesis`);
    return {
      cluster,
      from: this.self.replicaId,
      fromIncarnation: this.self.incarnation,
      to,
      toIncarnation: this.#incarnationTo(to, type),
      knownWrites: this.#knownWritesFor(to),
    };
  }

  /**
   * Whether the receiver of such a message can verify a body with a MAC of its own. Every member of a
   * cluster at that level can, even one that has not heard of the level yet. A replica that has left,
   * or that is only being introduced, may run an older version.
   */
  knowsBodyMacs(to: ReplicaId, type: string): boolean {
    const membership = this.#membership;
    if (membership === undefined || levelOf(membership) < BODY_MACS) return false;
    return !isBootstrapType(type) && type !== PROBE_TYPE && memberOf(membership, to) !== undefined;
  }

  /** Whether the peer serves fetch streams. A replica that has left may run an older version. */
  knowsFetchStreams(peer: ReplicaId): boolean {
    const membership = this.#membership;
    if (membership === undefined || levelOf(membership) < FETCH_STREAMS) return false;
    return memberOf(membership, peer) !== undefined;
  }

  #incarnationTo(to: ReplicaId, type: string): Incarnation {
    if (isForAnyIncarnation(type)) return '';
    const member = this.#incarnationOf(to);
    if (!isBootstrapType(type)) return member ?? '';
    return this.#heardFrom.get(to) ?? member ?? '';
  }

  #incarnationOf(id: ReplicaId): Incarnation | undefined {
    if (this.#membership === undefined) return undefined;
    const member = memberOf(this.#membership, id) ?? this.#former.find((one) => one.id === id);
    return member?.incarnation;
  }

  /** Why a frame with a message of this type is refused, or `undefined` if it is allowed. */
  judge(frame: Envelope, type: string): RefusalReason | undefined {
    if (frame.to !== this.self.replicaId) return 'wrongDestination';
    if (type === PROBE_TYPE) return this.#judgeProbe(frame);
    const cluster = this.#membership?.clusterId;
    const isForeign = cluster !== undefined && frame.cluster !== '' && frame.cluster !== cluster;
    if (!this.#peers.has(frame.from) && !this.#mayShowMembership(frame, type)) {
      return isForeign ? 'wrongCluster' : 'unknownSender';
    }
    if (isForeign && !isBootstrapType(type)) return 'wrongCluster';
    if (frame.toIncarnation !== this.self.incarnation) {
      if (frame.toIncarnation !== '' || !isForAnyIncarnation(type)) return 'wrongIncarnation';
    }
    if (isBootstrapType(type)) return undefined;
    if (cluster === undefined || frame.cluster !== cluster) return 'wrongCluster';
    return frame.fromIncarnation === this.#incarnationOf(frame.from)
      ? undefined
      : 'wrongSenderIncarnation';
  }

  /**
   * A member of a later epoch may show its membership to a replica that was away when that epoch
   * began, or that is in no cluster yet: the members that such a replica knows may all have left.
   */
  #mayShowMembership({ cluster, from }: Envelope, type: string): boolean {
    const isShown = type === 'hello' || type === 'genesis';
    if (!isShown || cluster === '' || from === this.self.replicaId) return false;
    if (this.#membership === undefined) return true;
    return cluster === this.#membership.clusterId && this.#isLost();
  }

  /** A probe may come from any replica. The response says who this one is. */
  #judgeProbe({ toIncarnation }: Envelope): RefusalReason | undefined {
    const isExpected = toIncarnation === '' || toIncarnation === this.self.incarnation;
    return isExpected ? undefined : 'wrongIncarnation';
  }

  /** Whether this incarnation is the member with this id. Before genesis any incarnation may be. */
  isExpected(id: ReplicaId, incarnation: Incarnation): boolean {
    return this.#membership === undefined || this.#incarnationOf(id) === incarnation;
  }

  noteHeard(frame: Envelope): void {
    this.#heardFrom.set(frame.from, frame.fromIncarnation);
  }
}
