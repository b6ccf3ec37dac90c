/** Tracks the leader changes that a replica sees: how many there were, and the cause of each. */
import { hasCode } from '../../notices/notice.ts';
import { formatBallot, type ReplicaId } from '../../paxos/ballot.ts';
import type { ReplicaEvent } from '../../replica/ports.ts';
import type { RoleEvent } from '../../host/replica-events.ts';
import type { PeerMessage } from '../../transport/messages/messages.ts';
import { Spans } from './spans.ts';

export interface Elected {
  readonly leader: ReplicaId;
  readonly ballot: string;
  /** The previous leader; `undefined` for the first leader since startup. */
  readonly before: ReplicaId | undefined;
  /** Why the previous leader was lost, as far as this replica can tell. */
  readonly cause: string;
  readonly leaderlessMs: number;
}

const HANDED_OVER = 'the leader handed over';
const OVERTAKEN = 'another replica campaigned, because it did not hear the leader';

export class Elections {
  /** Number of elections seen since startup, not counting the first. */
  count = 0;
  /** When this replica last found a leader after it had none. */
  foundAtMs = Number.NEGATIVE_INFINITY;
  readonly #leaderless = new Spans();
  #last: { readonly leader: ReplicaId; readonly ballot: string } | undefined;
  #lost: { readonly atMs: number; readonly why: string } | undefined;
  /** The ballot of a leader that is known to be handing over leadership. */
  #handedOver: string | undefined;

  constructor(startMs: number) {
    this.#lost = { atMs: startMs, why: 'this replica has started' };
  }

  /** Watches for handover messages, the only sign that a leader change is intentional. */
  hear(message: PeerMessage): void {
    if (message.type === 'takeOver') this.#handedOver = formatBallot(message.ballot);
    else if (message.type === 'prepare' && message.succeeds !== undefined)
      this.#handedOver = formatBallot(message.succeeds);
  }

  /** Returns the election that has ended with this event, if any. */
  observe(event: ReplicaEvent, nowMs: number): Elected | undefined {
    if (event.type === 'epoch') {
      this.#lost ??= { atMs: nowMs, why: `epoch ${event.epoch} began` };
      // Forget the last leader's ballot, because ballot numbers restart in each epoch.
      if (this.#last !== undefined) this.#last = { ...this.#last, ballot: '' };
    }
    if (event.type !== 'role') return undefined;
    // During a handover, the campaigning successor still reports the old leader as the leader.
    if (event.leader === event.ballot.leader) return this.#found(event.leader, event, nowMs);
    this.#lost ??= { atMs: nowMs, why: this.#whyLost(event) };
    return undefined;
  }

  leaderlessMsSince(sinceMs: number, nowMs: number): number {
    if (this.#lost !== undefined) this.#leaderless.add(this.#lost.atMs, nowMs);
    return this.#leaderless.msSince(sinceMs);
  }

  #found(leader: ReplicaId, event: RoleEvent, nowMs: number): Elected | undefined {
    const ballot = formatBallot(event.ballot);
    const last = this.#last;
    const { atMs, why } = this.#lost ?? { atMs: nowMs, why: this.#whyLost(event) };
    this.#leaderless.add(atMs, nowMs);
    this.foundAtMs = nowMs;
    this.#last = { leader, ballot };
    this.#lost = undefined;
    this.#handedOver = undefined;
    if (last?.ballot === ballot) return undefined;
    if (last !== undefined) this.count += 1;
    const leaderlessMs = Math.round(nowMs - atMs);
    return { leader, ballot, before: last?.leader, cause: why, leaderlessMs };
  }

  #whyLost({ reasonCode, why }: RoleEvent): string {
    if (hasCode(reasonCode, 'leader_silent', 'leader_disconnected', 'campaign_timed_out'))
      return why;
    if (!hasCode(reasonCode, 'leader_heard', 'campaign_started', 'overtaken', 'higher_promise'))
      return `this replica stepped down: ${why}`;
    return this.#handedOver === this.#last?.ballot ? HANDED_OVER : OVERTAKEN;
  }
}
