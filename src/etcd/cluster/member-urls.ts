/**
 * Caches the URL of each member's etcd port. The URL is a local setting, not part of the
 * membership, so it is fetched over the peer port, and again whenever the member reconnects.
 * The URL of a member that is down comes from this replica's disk, or else from another member.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { MemberStatus } from '../../replica/peers/peers.ts';
import type { EtcdUrl, MemberEtcdUrl } from '../../transport/messages/probe-messages.ts';
import type { EtcdReplica } from '../port-context.ts';
import type { UrlFile } from './url-file.ts';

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
  readonly #file: UrlFile | undefined;
  /** The last URL that each peer reported. Kept while the peer is down. */
  readonly #urls = new Map<ReplicaId, MemberEtcdUrl>();
  /** Peers that have answered since they last connected. */
  readonly #current = new Set<ReplicaId>();
  readonly #asked = new Map<ReplicaId, Promise<void>>();

  constructor(options: UrlOptions, file?: UrlFile) {
    this.#options = options;
    this.#file = file;
    for (const saved of file?.read() ?? []) this.#urls.set(saved.id, saved);
  }

  get known(): readonly MemberEtcdUrl[] {
    return this.#peers.flatMap((peer) => this.#knownOf(peer) ?? []);
  }

  /**
   * A member's etcd URLs. Empty only if it is up and has no etcd port, because `etcdctl endpoint
   * health --cluster` skips a member without a URL. If none is known, the member's client URL
   * stands in: it names the member, and can never pass that check.
   */
  urlsOf(member: MemberStatus): readonly string[] {
    const { ownUrl, replica } = this.#options;
    if (member.id === replica.replicaId) return [ownUrl()];
    const url = this.#knownOf(member)?.url;
    return url === null && member.reachable ? [] : [url ?? member.clientUrl];
  }

  /** Marks a reconnected peer's URL as stale: it may have restarted with other settings. */
  onLink(peer: ReplicaId): void {
    this.#current.delete(peer);
    this.#asked.delete(peer);
  }

  /** Asks peers whose URL is unknown or stale, and waits at most `WAIT_MS` for them. */
  async refresh(): Promise<void> {
    const peers = this.#peers;
    const knowsAll = peers.every((peer) => this.#knownOf(peer) !== undefined);
    const responses = peers
      .filter(({ id, reachable }) => reachable && !(knowsAll && this.#current.has(id)))
      .map(({ id }) => this.#asked.get(id) ?? this.#ask(id));
    if (responses.length === 0) return;
    const waited = new Promise((resolve) => setTimeout(resolve, WAIT_MS).unref());
    await Promise.race([Promise.all(responses), waited]);
  }

  /** Saves what has changed. A replica that is not ready may not have its current members yet. */
  save(): void {
    if (this.#options.replica.status().ready) this.#file?.update(this.known);
  }

  get #peers(): readonly MemberStatus[] {
    const { members, replicaId } = this.#options.replica.status();
    return members.filter(({ id }) => id !== replicaId);
  }

  #knownOf({ clientUrl, id }: MemberStatus): MemberEtcdUrl | undefined {
    const known = this.#urls.get(id);
    return known?.clientUrl === clientUrl ? known : undefined;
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
    for (const member of this.#peers) {
      const { clientUrl, id } = member;
      const told = response.others?.find((one) => one.id === id && one.clientUrl === clientUrl);
      if (id === peer) this.#urls.set(id, { id, clientUrl, url: response.url });
      else if (told !== undefined && this.#knownOf(member) === undefined) this.#urls.set(id, told);
    }
    this.#current.add(peer);
    this.save();
  }
}
