/**
 * How a replica finds out about epochs that began while it was offline. There are two cases.
 *
 * **It needs a snapshot.** It asks the members of its last recorded membership. They may all have
 * been replaced, or have rejoined as new incarnations that ignore its messages. So it also sends
 * `introduce`, like a new replica, and any peer that knows a newer membership that includes it
 * replies with that membership. The reply is used only to find peers: the authoritative membership
 * comes from the snapshot and the log.
 *
 * **It has its state, but its epoch has ended and no member of that epoch is left to say so.**
 * Running replicas therefore send their membership to unresponsive members. If a replica has no
 * leader and keeps receiving a newer membership that includes it, it fetches a snapshot from one of
 * those members. After an ordinary outage this does not happen: the replica learns from its old
 * peers that the epoch has ended, and becomes responsive first.
 *
 * The later epoch may belong to another timeline. Then the rules of repair/forks.ts decide.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { memberOf, type Membership } from '../paxos/membership.ts';
import type { EpochVerdict } from './forks.ts';
import type { MembershipStore } from './ports.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Network } from '../transport/network.ts';

export interface MissedEpochsOptions {
  readonly self: ReplicaId;
  readonly directory: Pick<MembershipStore, 'incarnation' | 'latest'>;
  readonly network: Pick<Network, 'send'>;
  readonly clock: Clock;
  /** Whether this replica must fetch its state from a peer. */
  readonly isRebuilding: () => boolean;
  readonly onMembership: (membership: Membership) => void;
  /** A view of the running replica; `undefined` if none is running yet. */
  readonly running: () => RunningReplica | undefined;
  /** Called when the replica must fetch its state from a member of this later membership. */
  readonly onLeftBehind: (membership: Membership, verdict?: EpochVerdict) => void;
}

export interface RunningReplica {
  readonly membership: Membership;
  readonly chosenUpTo: Slot;
  readonly isHeard: (id: ReplicaId) => boolean;
  /**
   * Time without a known leader, in ms. Always 0 for a replica that may have forgotten votes, since
   * it recovers by rejoining the cluster instead (readmission.ts).
   */
  readonly leaderlessMs: number;
}

/**
 * Time without a leader after which a replica assumes that it missed an epoch. By then, members of
 * its own epoch would have elected a leader or said that the epoch has ended.
 */
export const LOST_MS = 2_000;
/** If no peer sends a newer membership for this long, this replica no longer counts as stuck. */
const SHOWN_AGAIN_MS = 1_000;

/** Tracks how long peers have been sending a newer membership while this replica is stuck. */
interface Shown {
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly chosenUpTo: Slot;
}

export class MissedEpochs {
  readonly #options: MissedEpochsOptions;
  #latest: Membership | undefined;
  /** Timed per verdict, because a claim of a majority must last by itself. */
  readonly #shown = new Map<EpochVerdict['type'] | undefined, Shown>();

  constructor(options: MissedEpochsOptions) {
    this.#options = options;
  }

  /** Resends messages that may have been lost. */
  tick(): void {
    const { directory, isRebuilding, network, self } = this.#options;
    if (!isRebuilding()) {
      this.#latest = undefined;
      this.#show();
      return;
    }
    const message = { type: 'introduce', incarnation: directory.incarnation } as const;
    for (const { id } of this.#known?.members ?? []) if (id !== self) network.send(id, message);
  }

  /** Handles a membership sent by a peer. Returns false to leave it to bootstrap.ts. */
  takes(membership: Membership, verdict?: EpochVerdict): boolean {
    const { directory, isRebuilding, onMembership, self } = this.#options;
    const known = this.#known;
    if (!isRebuilding()) return this.#isShown(membership, verdict);
    if (known === undefined) return false;
    if (membership.clusterId !== known.clusterId || membership.epoch <= known.epoch) return false;
    if (memberOf(membership, self)?.incarnation !== directory.incarnation) return false;
    this.#latest = membership;
    onMembership(membership);
    return true;
  }

  /** Sends our membership to unresponsive members. In the first epoch, bootstrap.ts does that. */
  #show(): void {
    const { network, running, self } = this.#options;
    const { isHeard, membership } = running() ?? {};
    if (membership === undefined || membership.epoch === 1) return;
    for (const { id } of membership.members) {
      if (id !== self && isHeard?.(id) === false) network.send(id, { type: 'genesis', membership });
    }
  }

  /** Handles a membership received by a running replica. Returns true if it is fully handled. */
  #isShown(shown: Membership, verdict?: EpochVerdict): boolean {
    const { directory, onLeftBehind, running, self } = this.#options;
    const own = running();
    if (own === undefined || shown.epoch === 1) return false;
    if (shown.clusterId !== own.membership.clusterId) return false;
    const isNamed = memberOf(shown, self)?.incarnation === directory.incarnation;
    const isLater = shown.epoch > own.membership.epoch;
    if (isLater && isNamed && this.#isLeftBehind(own, verdict)) onLeftBehind(shown, verdict);
    return true;
  }

  #isLeftBehind({ chosenUpTo, leaderlessMs }: RunningReplica, verdict?: EpochVerdict): boolean {
    const nowMs = this.#options.clock.nowMs();
    const before = this.#shown.get(verdict?.type);
    const continues = before?.chosenUpTo === chosenUpTo && nowMs - before.lastMs < SHOWN_AGAIN_MS;
    const sinceMs = continues ? before.sinceMs : nowMs;
    this.#shown.set(verdict?.type, { sinceMs, lastMs: nowMs, chosenUpTo });
    return Math.min(leaderlessMs, nowMs - sinceMs) >= LOST_MS;
  }

  get #known(): Membership | undefined {
    return this.#latest ?? this.#options.directory.latest;
  }
}
