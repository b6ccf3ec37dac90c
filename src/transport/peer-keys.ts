/**
 * The keys with which messages between replicas are signed, and which of them each peer gets.
 *
 * While an operator changes the secret of the cluster, one replica after the other accepts the new
 * secret beside the previous one. Each peer gets messages that it can verify:
 *
 *   - A peer that has not been heard yet gets the previous secret, which all replicas know.
 *   - From then on it gets the newest secret that it has used itself.
 *   - On each new stream a replica also says `hello` with its newest secret, and on all of them when
 *     its secrets change. A peer that does not know this secret drops the line. One that does uses
 *     it from then on.
 *   - A peer that refuses a new stream because of the secret gets the newest one at the next
 *     attempt, and so on in turns.
 *
 * So two replicas use the new secret as soon as both know it, and the previous one is no longer
 * used once every replica has the new one.
 */
import type { Buffer } from 'node:buffer';
import type { KeyObject } from 'node:crypto';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { BodyMacs } from './body-macs.ts';
import { type Envelope, macKey, olderMacKeys, verifyFrame } from './signed-frame.ts';
import type { RefusalReason } from './refusal.ts';

export interface PeerSecrets {
  /** At least `MIN_SECRET_BYTES` long. May only be `undefined` on a loopback host. */
  readonly secret: Buffer | undefined;
  /** Accepted too. */
  readonly previousSecret?: Buffer | undefined;
  /** Secrets before that one, which a peer may still use. */
  readonly olderSecrets?: readonly Buffer[];
}

export interface AcceptedKeys {
  readonly newest: KeyObject;
  readonly previous?: KeyObject | undefined;
  /** Of the secrets before the previous one. */
  readonly beforeThat?: readonly KeyObject[];
  /** Other forms of all of these, which only replicas of older versions use. */
  readonly older?: readonly KeyObject[];
}

export function keysFor({ olderSecrets = [], previousSecret, secret }: PeerSecrets): AcceptedKeys {
  return {
    newest: macKey(secret),
    previous: previousSecret === undefined ? undefined : macKey(previousSecret),
    beforeThat: olderSecrets.map(macKey),
    older: [secret, previousSecret, ...olderSecrets].flatMap(olderMacKeys),
  };
}

export class PeerKeys {
  /** All that are accepted, the newest first. */
  #accepted: readonly KeyObject[] = [];
  #newest: KeyObject;
  #previous: KeyObject | undefined;
  /** `#previous` and those before it. */
  #outdated: readonly KeyObject[] = [];
  readonly #usedBy = new Map<ReplicaId, KeyObject>();
  /** Peers that have answered each other's newest secret, so that this ends. */
  readonly #answered = new Set<ReplicaId>();

  constructor(keys: AcceptedKeys) {
    this.#newest = keys.newest;
    this.change(keys);
  }

  change({ beforeThat = [], newest, older = [], previous }: AcceptedKeys): void {
    this.#newest = newest;
    this.#previous = previous;
    this.#answered.clear();
    this.#outdated = previous === undefined ? [] : [previous, ...beforeThat];
    this.#accepted = [newest, ...this.#outdated, ...older];
    for (const [peer, used] of this.#usedBy) {
      const same = this.#accepted.find((key) => key.equals(used));
      if (same === undefined) this.#usedBy.delete(peer);
      else this.#usedBy.set(peer, same);
    }
  }

  get newest(): KeyObject {
    return this.#newest;
  }

  /** Whether a second secret is accepted. */
  get isChanging(): boolean {
    return this.#previous !== undefined;
  }

  for(peer: ReplicaId): KeyObject {
    return this.#usedBy.get(peer) ?? this.#previous ?? this.#newest;
  }

  /** Peers that are known to use another secret than the newest. */
  get behind(): readonly ReplicaId[] {
    return [...this.#usedBy].filter(([, key]) => this.#outdated.includes(key)).map(([id]) => id);
  }

  /** Whether this peer has used the newest secret. */
  isUpToDate(peer: ReplicaId): boolean {
    return this.#usedBy.get(peer) === this.#newest;
  }

  /**
   * Whether to answer a `hello` of this peer with our own: the peer has just shown that it knows the
   * newest secret, and two followers have nothing else to say to each other. True once after each
   * change.
   */
  mustAnswer(peer: ReplicaId): boolean {
    if (!this.isChanging || !this.isUpToDate(peer)) return false;
    if (this.#answered.has(peer)) return false;
    this.#answered.add(peer);
    return true;
  }

  verify(
    line: Buffer,
    bodyMacs: BodyMacs,
  ): { readonly frame: Envelope; readonly key: KeyObject } | RefusalReason {
    for (const key of this.#accepted) {
      const frame = verifyFrame(key, line, bodyMacs);
      if (typeof frame !== 'string') return { frame, key };
      if (frame !== 'badMac') return frame;
    }
    return 'badMac';
  }

  /**
   * `isHello`: the peer says which secret it wants to use. Any other message may have been on its
   * way since before the peer knew a newer one.
   */
  noteUse(peer: ReplicaId, key: KeyObject, isHello: boolean): void {
    const used = this.#usedBy.get(peer);
    if (used === key) return;
    const isNewer =
      used === undefined || this.#accepted.indexOf(key) < this.#accepted.indexOf(used);
    if (isHello || isNewer) this.#usedBy.set(peer, key);
  }
}
