/**
 * Decides which followers hear of chosen slots at once, by a commit notification or from the votes.
 * Both cost messages, so they go only to subscribers: followers with a waiting request, watch or
 * lock, or with a read lease. The others learn of commits from the next `accept` or heartbeat.
 * Subscriptions are broadcast in status messages, so they survive a leader change. A lost
 * subscription delays clients, but cannot affect safety.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { answersLeader } from '../../paxos/leadership/election.ts';
import { hasUnannounced } from '../../paxos/leadership/heartbeats.ts';
import { memberOf, namesHolders, readLeaseMsOf } from '../../paxos/membership.ts';
import type { Status } from '../../paxos/messages.ts';
import { isQuorumWith } from '../../paxos/shared-votes/sharing.ts';
import type { Distances } from './distances.ts';
import type { Loop } from '../loop.ts';

/** How long an idle follower stays subscribed to commit notifications, to avoid resubscribing. */
const LINGER_MS = 2_000;

export interface AnnouncementsOptions {
  readonly loop: Loop;
  readonly distances: Distances;
  readonly hasRequests: () => boolean;
  /** Whether a watch or a lock waits. */
  readonly hasWatchers: () => boolean;
  readonly sendStatus: () => void;
}

export class Announcements {
  readonly #options: AnnouncementsOptions;
  /** At the leader: each subscriber, and whether it has watchers. */
  readonly #subscribers = new Map<ReplicaId, boolean>();
  #hasNewSubscriber = false;
  readonly #subscribed = new Lingering();
  readonly #watched = new Lingering();
  /** Until when all distant subscribers learn from votes. */
  #sharesUntilMs = 0;
  /** The slot of the latest batch, and the followers that should learn it from its votes. */
  #latest: { readonly slot: Slot; readonly learners: readonly ReplicaId[] } | undefined;

  constructor(options: AnnouncementsOptions) {
    this.#options = options;
  }

  /** What this replica asks of the leader in its status. */
  get subscription(): Pick<Status, 'subscribed' | 'watched'> {
    if (!this.#subscribed.isOn) return {};
    return this.#watched.isOn ? { subscribed: true, watched: true } : { subscribed: true };
  }

  /** Subscribes for something that has begun to wait. Can be called from outside the loop. */
  subscribe(waiter: 'request' | 'watcher'): void {
    for (const one of waiter === 'watcher'
      ? [this.#subscribed, this.#watched]
      : [this.#subscribed]) {
      one.isRequested = true;
      if (!one.isOn) this.#options.loop.wake();
    }
  }

  hear(from: ReplicaId, { subscribed, watched }: Status): void {
    if (subscribed === undefined) return void this.#subscribers.delete(from);
    this.#hasNewSubscriber ||= !this.#subscribers.has(from);
    this.#subscribers.set(from, watched === true);
  }

  /**
   * The followers that should learn a slot from its votes: `origins`, which have forwarded its
   * commands, and those with watchers. Reads wait for a slot whose votes are shared, and a write
   * waits for the slots before its own. So once a distant follower needs the votes of others, all
   * distant subscribers get all votes.
   */
  learnersFor(origins: readonly ReplicaId[], nowMs: number): readonly ReplicaId[] {
    const { role } = this.#options.loop.core;
    const learners = this.#chooseLearners(origins, nowMs);
    if (role.name === 'leader') this.#latest = { slot: role.nextSlot, learners };
    return learners;
  }

  #chooseLearners(origins: readonly ReplicaId[], nowMs: number): readonly ReplicaId[] {
    const { distances, loop } = this.#options;
    const { core } = loop;
    const isDistant = (id: ReplicaId): boolean => distances.toFollowerMs(id) !== undefined;
    const gains = (id: ReplicaId): boolean => isQuorumWith(core, id) || isDistant(id);
    const learners = origins.filter(gains);
    if (core.limits.leaseGrantMs > 0) return learners;
    // The reads of a leader with a lease cost nothing, unless they wait for a shared slot.
    const servesWatchers = readLeaseMsOf(core.membership, core.self) === 0;
    const others = [...this.#subscribers.keys()].filter(
      (id) => !learners.includes(id) && memberOf(core.membership, id) !== undefined,
    );
    const hasWatchers = (id: ReplicaId): boolean =>
      servesWatchers && this.#subscribers.get(id) === true && answersLeader(core, id);
    learners.push(...others.filter((id) => hasWatchers(id) && gains(id)));
    if (learners.some((id) => !isQuorumWith(core, id))) this.#sharesUntilMs = nowMs + LINGER_MS;
    const waits = (id: ReplicaId): boolean =>
      nowMs < this.#sharesUntilMs || readLeaseMsOf(core.membership, id) > 0;
    learners.push(...others.filter((id) => !learners.includes(id) && waits(id) && isDistant(id)));
    return learners;
  }

  /** Sends commit notifications. Call it after proposing, as an `accept` makes them redundant. */
  run(nowMs: number): void {
    const { loop } = this.#options;
    this.#renew(nowMs);
    if (this.#hasNewSubscriber || (this.#subscribers.size > 0 && hasUnannounced(loop.core))) {
      const to = [...this.#subscribers.keys()].filter((id) => !this.#learnsByItself(id));
      loop.input({ type: 'announce', to });
    }
    this.#hasNewSubscriber = false;
  }

  /** Whether a follower has voted for the last chosen slot, and was sent the only vote it lacks. */
  #learnsByItself(id: ReplicaId): boolean {
    const { core } = this.#options.loop;
    const { role } = core;
    const slot = core.learner.chosenUpTo;
    if (role.name !== 'leader' || role.sharedUpTo !== slot) return false;
    if (this.#latest?.slot !== slot || !this.#latest.learners.includes(id)) return false;
    const hasVoted = role.recentVotes.get(slot)?.has(id) === true;
    return hasVoted && isQuorumWith(core, id) && !namesHolders(core.membership);
  }

  #renew(nowMs: number): void {
    const { hasRequests, hasWatchers, loop, sendStatus } = this.#options;
    const { membership, role, self } = loop.core;
    const isWatched = hasWatchers();
    // A leader's requests need no subscription until it has stepped down.
    const asksLeader = role.name !== 'leader' && hasRequests();
    const isWaiting = isWatched || asksLeader || readLeaseMsOf(membership, self) > 0;
    const hasSubscribed = this.#subscribed.renew(isWaiting, nowMs);
    const wantsVotes = this.#watched.renew(isWatched, nowMs);
    if (hasSubscribed || wantsVotes) sendStatus();
  }
}

/** A wish that stays on for `LINGER_MS` after its last reason. */
class Lingering {
  isRequested = false;
  #untilMs: number | undefined;

  get isOn(): boolean {
    return this.#untilMs !== undefined;
  }

  /** Returns whether this has turned it on. */
  renew(isNeeded: boolean, nowMs: number): boolean {
    const wasOn = this.isOn;
    if (isNeeded || this.isRequested) this.#untilMs = nowMs + LINGER_MS;
    else if (nowMs >= (this.#untilMs ?? Infinity)) this.#untilMs = undefined;
    this.isRequested = false;
    return this.isOn && !wasOn;
  }
}
