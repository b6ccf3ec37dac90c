/**
 * Decides which followers hear of chosen slots at once. An announcement costs a message, so it goes
 * only to subscribers: followers where a request, a watch or a lock waits. The others learn from the
 * next `accept` or heartbeat. A subscription is part of the status that all peers get, so it
 * survives a change of leader. Losing one delays clients, but cannot affect safety.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { ANNOUNCEMENTS, levelOf } from '../paxos/cluster-level.ts';
import { hasUnannounced } from '../paxos/heartbeats.ts';
import type { Status } from '../paxos/messages.ts';
import type { Loop } from './loop.ts';

/** A subscription outlasts its last waiter by this long, so that the next one finds it in place. */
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

  /** Subscribes for a waiter that arrives outside a turn of the replica loop. */
  subscribe(): void {
    this.#isRequested = true;
    if (!this.isSubscribed) this.#options.loop.wake();
  }

  hear(from: ReplicaId, { subscribed }: Status): void {
    if (subscribed === undefined) return void this.#subscribers.delete(from);
    this.#hasNewSubscriber ||= !this.#subscribers.has(from);
    this.#subscribers.add(from);
  }

  /** Call it at the end of each turn, after proposing: an `accept` saves the announcement. */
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
