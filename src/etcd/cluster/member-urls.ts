/**
 * Caches the URL of each member's etcd port. The URL is a local setting, not part of the
 * membership, so it is fetched over the peer port, and again whenever the member reconnects.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import { ETCD_OPERATIONS } from '../../paxos/cluster-level.ts';
import type { EtcdUrl } from '../../transport/messages/probe-messages.ts';
import type { EtcdReplica } from '../port-context.ts';

export interface UrlOptions {
  readonly replica: Pick<EtcdReplica, 'replicaId' | 'status'>;
  readonly ownUrl: () => string;
  /** Asks a peer for its etcd URL. `done` gets `undefined` if the peer does not respond. */
  readonly askPeer: (peer: ReplicaId, done: (response: EtcdUrl | undefined) => void) => void;
}

/** How long a client waits for a peer that does not answer. */
const WAIT_MS = 500;

export class MemberUrls {
  readonly #options: UrlOptions;
  /** The last URL that each peer reported. Kept while the peer is down. */
  readonly #urls = new Map<ReplicaId, string | null>();
  /** Peers that have answered since they last connected. */
  readonly #current = new Set<ReplicaId>();
  readonly #asked = new Map<ReplicaId, Promise<void>>();

  constructor(options: UrlOptions) {
    this.#options = options;
  }

  /** A member's etcd URLs. Empty if it has no etcd port or has not responded since we started. */
  urlsOf(member: ReplicaId): readonly string[] {
    const { ownUrl, replica } = this.#options;
    const url = member === replica.replicaId ? ownUrl() : (this.#urls.get(member) ?? null);
    return url === null ? [] : [url];
  }

  /** Marks a reconnected peer's URL as stale: it may have restarted with other settings. */
  onLink(peer: ReplicaId): void {
    this.#current.delete(peer);
    this.#asked.delete(peer);
  }

  /** Asks peers whose URL is unknown or stale, and waits at most `WAIT_MS` for them. */
  async refresh(): Promise<void> {
    const { level, members, replicaId } = this.#options.replica.status();
    // At lower cluster levels, a peer may run a version that does not support this request.
    if (level < ETCD_OPERATIONS) return;
    const responses = members
      .filter(({ id, reachable }) => reachable && id !== replicaId && !this.#current.has(id))
      .map(({ id }) => this.#asked.get(id) ?? this.#ask(id));
    if (responses.length === 0) return;
    const waited = new Promise((resolve) => setTimeout(resolve, WAIT_MS).unref());
    await Promise.race([Promise.all(responses), waited]);
  }

  #ask(peer: ReplicaId): Promise<void> {
    const answered = new Promise<EtcdUrl | undefined>((resolve) =>
      this.#options.askPeer(peer, resolve),
    );
    const asked: Promise<void> = answered.then((response) => this.#note(peer, asked, response));
    this.#asked.set(peer, asked);
    return asked;
  }

  #note(peer: ReplicaId, asked: Promise<void>, response: EtcdUrl | undefined): void {
    if (this.#asked.get(peer) !== asked) return;
    this.#asked.delete(peer);
    if (response === undefined) return;
    this.#urls.set(peer, response.url);
    this.#current.add(peer);
  }
}
