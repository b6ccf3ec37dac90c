/**
 * Decides which followers hear of chosen slots at once, by a commit notification or from the votes.
 * Both cost messages, so they go only to subscribers: followers with a waiting request, watch or
 * lock, or with a read lease. The others learn of commits from the next `accept` or heartbeat.
 * Subscriptions are broadcast in status messages, so they survive a leader change. A lost
 * subscription delays clients, but cannot affect safety.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { ANNOUNCEMENTS, levelOf } from '../paxos/cluster-level.ts';
import { hasUnannounced } from '../paxos/leadership/heartbeats.ts';
import { memberOf, readLeaseMsOf } from '../paxos/membership.ts';
import type { Status } from '../paxos/messages.ts';
import { isQuorumWith } from '../paxos/shared-votes/sharing.ts';
import type { Distances } from './distances.ts';
import type { Loop } from './loop.ts';

/** How long an idle follower stays subscribed to commit notifications, to avoid resubscribing. */
const LINGER_MS = 2_000;

export interface AnnouncementsOptions {
  readonly loop: Loop;
  readonly distances: Distances;
  readonly hasWaiters: () => boolean;
  readonly sendStatus: () => void;
}

export class Announcements {
  readonly #options: AnnouncementsOptions;
  readonly #subscribers = new Set<ReplicaId>();
  #hasNewSubscriber = false;
  #isRequested = false;
  #subscribedUntilMs: number | undefined;
  /** Until when all distant subscribers learn from votes. */
  #sharesUntilMs = 0;

  constructor(options: AnnouncementsOptions) {
    this.#options = options;
  }

  get isSubscribed(): boolean {
    return this.#subscribedUntilMs !== undefined;
  }

  /** Subscribes to commit notifications. Can be called from outside the replica loop. */
  subscribe(): void {
    this.#isRequested = true;
    if (!this.isSubscribed) this.#options.loop.wake();
  }

  hear(from: ReplicaId, { subscribed }: Status): void {
    if (subscribed === undefined) return void this.#subscribers.delete(from);
    this.#hasNewSubscriber ||= !this.#subscribers.has(from);
    this.#subscribers.add(from);
  }

  /**
   * The followers that should learn a slot from its votes. `origins` have forwarded its commands.
   * Reads wait for a slot whose votes are shared, and a write waits for the slots before its own.
   * So once a distant follower needs the votes of others, all distant subscribers get all votes.
   */
  learnersFor(origins: readonly ReplicaId[], nowMs: number): readonly ReplicaId[] {
    const { distances, loop } = this.#options;
    const { core } = loop;
    const isDistant = (id: ReplicaId): boolean => distances.toFollowerMs(id) !== undefined;
    const learners = origins.filter((id) => isQuorumWith(core, id) || isDistant(id));
    if (core.limits.leaseGrantMs > 0) return learners;
    if (learners.some((id) => !isQuorumWith(core, id))) this.#sharesUntilMs = nowMs + LINGER_MS;
    for (const id of this.#subscribers) {
      const member = memberOf(core.membership, id);
      if (member === undefined || learners.includes(id)) continue;
      const waits = nowMs < this.#sharesUntilMs || member.readLeaseMs !== undefined;
      if (waits && isDistant(id)) learners.push(id);
    }
    return learners;
  }

  /** Sends commit notifications. Call it after proposing, as an `accept` makes them redundant. */
  run(nowMs: number): void {
    const { loop } = this.#options;
    if (levelOf(loop.core.membership) < ANNOUNCEMENTS) return;
    this.#renew(nowMs);
    if (this.#hasNewSubscriber || (this.#subscribers.size > 0 && hasUnannounced(loop.core))) {
      loop.input({ type: 'announce', to: [...this.#subscribers] });
    }
    this.#hasNewSubscriber = false;
  }

  #renew(nowMs: number): void {
    const { hasWaiters, loop, sendStatus } = this.#options;
    const { membership, self } = loop.core;
    const untilMs = this.#subscribedUntilMs;
    if (this.#isRequested || hasWaiters() || readLeaseMsOf(membership, self) > 0) {
      this.#isRequested = false;
      this.#subscribedUntilMs = nowMs + LINGER_MS;
      if (untilMs === undefined) sendStatus();
    } else if (untilMs !== undefined && untilMs <= nowMs) {
      this.#subscribedUntilMs = undefined;
    }
  }
}
