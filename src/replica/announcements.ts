/**
 * Decides which followers get immediate commit notifications. Each costs a message, so they go only
 * to subscribers: followers with a waiting request, watch or lock. The others learn of commits from
 * the next `accept` or heartbeat. Subscriptions are broadcast in status messages, so they survive a
 * leader change. A lost subscription delays clients, but cannot affect safety.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { ANNOUNCEMENTS, levelOf } from '../paxos/cluster-level.ts';
import { hasUnannounced } from '../paxos/heartbeats.ts';
import type { Status } from '../paxos/messages.ts';
import type { Loop } from './loop.ts';

/** How long an idle follower stays subscribed to commit notifications, to avoid resubscribing. */
const LINGER_MS = 2_000;

export interface AnnouncementsOptions {
  readonly loop: Loop;
  readonly hasWaiters: () => boolean;
  readonly sendStatus: () => void;
}

export class Announcements {
  readonly #options: AnnouncementsOptions;
  readonly #subscribers = new Set<ReplicaId>();
  #hasNewSubscriber = false;
  #isRequested = false;
  #subscribedUntilMs: number | undefined;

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
    const { hasWaiters, sendStatus } = this.#options;
    const untilMs = this.#subscribedUntilMs;
    if (this.#isRequested || hasWaiters()) {
      this.#isRequested = false;
      this.#subscribedUntilMs = nowMs + LINGER_MS;
      if (untilMs === undefined) sendStatus();
    } else if (untilMs !== undefined && untilMs <= nowMs) {
      this.#subscribedUntilMs = undefined;
    }
  }
}
