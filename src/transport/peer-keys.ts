/**
 * Holds the keys that sign messages between replicas, and selects the key for each peer.
 *
 * During a secret rotation, the replicas start accepting the new secret one by one, alongside the
 * previous one. Messages to each peer are signed with a secret that it can verify:
 *
 * - Until the peer has sent a message, we use the previous secret, which all replicas have.
 * - After that, we use the newest secret that the peer has used.
 * - We also send a `hello` signed with our newest secret on each new stream, and on all streams
 *   when our secrets change. The peer switches to that secret if it has it, or else drops the line.
 * - If the peer rejects a new stream because of the secret, we try the newest one next, and keep
 *   alternating.
 *
 * So two replicas use the new secret as soon as both have it, and the previous one is no longer
 * used once every replica has the new one.
 */
import type { Buffer } from 'node:buffer';
import type { KeyObject } from 'node:crypto';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Allocate } from '../runtime/scratch.ts';
import type { BodyMacs } from './body-macs.ts';
import { type Envelope, macKey, verifyFrame } from './signed-frame.ts';
import type { RefusalReason } from './refusal.ts';

export interface PeerSecrets {
  /** The cluster secret, at least `MIN_SECRET_BYTES` long. Optional only on a loopback host. */
  readonly secret: Buffer | undefined;
  /** The previous secret, which is still accepted during a rotation. */
  readonly previousSecret?: Buffer | undefined;
  /** Secrets older than `previousSecret`, which a peer may still use. */
  readonly olderSecrets?: readonly Buffer[];
}

export interface AcceptedKeys {
  readonly newest: KeyObject;
  readonly previous?: KeyObject | undefined;
  /** Keys for the secrets older than the previous one. */
  readonly beforeThat?: readonly KeyObject[];
}

export function keysFor({ olderSecrets = [], previousSecret, secret }: PeerSecrets): AcceptedKeys {
  return {
    newest: macKey(secret),
    previous: previousSecret === undefined ? undefined : macKey(previousSecret),
    beforeThat: olderSecrets.map(macKey),
  };
}

export class PeerKeys {
  /** The MAC keys that peers may sign with, newest first. */
  #accepted: readonly KeyObject[] = [];
  #newest: KeyObject;
  #previous: KeyObject | undefined;
  /** The keys of the previous secret and of all older ones. */
  #outdated: readonly KeyObject[] = [];
  readonly #usedBy = new Map<ReplicaId, KeyObject>();
  /** Peers to which we have confirmed the newest secret. Prevents an endless `hello` exchange. */
  readonly #answered = new Set<ReplicaId>();

  constructor(keys: AcceptedKeys) {
    this.#newest = keys.newest;
    this.change(keys);
  }

  change({ beforeThat = [], newest, previous }: AcceptedKeys): void {
    this.#newest = newest;
    this.#previous = previous;
    this.#answered.clear();
    this.#outdated = previous === undefined ? [] : [previous, ...beforeThat];
    this.#accepted = [newest, ...this.#outdated];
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

  /** Peers that are known to still use an older secret. */
  get behind(): readonly ReplicaId[] {
    return [...this.#usedBy].filter(([, key]) => this.#outdated.includes(key)).map(([id]) => id);
  }

  /** Whether this peer has used the newest secret. */
  isUpToDate(peer: ReplicaId): boolean {
    return this.#usedBy.get(peer) === this.#newest;
  }

  /**
   * Whether to reply to a peer's `hello` with our own, to confirm that we have the newest secret
   * too. Two followers exchange no other messages. Returns true once per peer and rotation.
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
    allocate?: Allocate,
  ): { readonly frame: Envelope; readonly key: KeyObject } | RefusalReason {
    for (const key of this.#accepted) {
      const frame = verifyFrame(key, line, bodyMacs, allocate);
      if (typeof frame !== 'string') return { frame, key };
      if (frame !== 'badMac') return frame;
    }
    return 'badMac';
  }

  /**
   * Records the key that a peer signed with. Only a hello can switch back to an older key: any
   * other message may have been in flight since before the peer learned the newer one.
   */
  noteUse(peer: ReplicaId, key: KeyObject, isHello: boolean): void {
    const used = this.#usedBy.get(peer);
    if (used === key) return;
    const isNewer =
      used === undefined || this.#accepted.indexOf(key) < this.#accepted.indexOf(used);
    if (isHello || isNewer) this.#usedBy.set(peer, key);
  }
}
