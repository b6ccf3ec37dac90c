/**
 * Hands leadership to a voter with a higher priority, once that voter has been healthy and caught
 * up for a while. Only a leader acts on priorities, so they never delay an election.
 *
 * A voter may look healthy from here and still fail as a leader, for example if it reaches no other
 * replica. So each handover to a voter doubles the wait before the next one.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { memberOf } from '../../paxos/membership.ts';
import type { Loop } from '../loop.ts';
import type { MemberStatus, Peers } from '../peers/peers.ts';
import type { ElectionCheck } from './election-check.ts';
import { bestSuccessor, isFitToLead } from './successor-rules.ts';
import type { MembershipChange } from './membership-change.ts';

/** Longer than a graceful shutdown, so that a leader that stops does not get leadership back. */
export const STEADY_MS = 12_000;
const MAX_STEADY_MS = 32 * STEADY_MS;
/** After this time without a handover to a voter, its backoff starts over. */
const FORGIVEN_MS = 2 * MAX_STEADY_MS;
/** A voter is caught up if it has applied what was chosen this many status intervals ago. */
const LAG_STATUSES = 10;

export interface PreferredLeaderOptions {
  readonly loop: Loop;
  readonly peers: Peers;
  readonly electionCheck: ElectionCheck;
  readonly change: MembershipChange;
}

export class PreferredLeader {
  readonly #options: PreferredLeaderOptions;
  readonly #backoffs = new Map<ReplicaId, { readonly atMs: number; readonly waitMs: number }>();
  /** The healthy voters that outrank this leader. */
  #healthySinceMs = new Map<ReplicaId, number>();
  /** The end of the chosen log at each of the last status intervals, oldest first. */
  #chosen: readonly Slot[] = [];

  constructor(options: PreferredLeaderOptions) {
    this.#options = options;
  }

  /** Call it once per status interval. */
  tick(nowMs: number): void {
    const { change, electionCheck, loop, peers } = this.#options;
    const { core } = loop;
    const own = memberOf(core.membership, core.self)?.priority ?? 0;
    const isOutranked = core.membership.members.some(({ priority = 0 }) => priority > own);
    if (core.role.name !== 'leader' || !isOutranked) return this.#healthySinceMs.clear();
    this.#chosen = [...this.#chosen.slice(-LAG_STATUSES), core.learner.chosenUpTo];
    const isFit = (one: MemberStatus): boolean =>
      isFitToLead(one, this.#chosen[0] ?? 0, peers.slowDiskMsOf(one.id) === 0);
    const healthy = peers.members(core).filter((one) => one.priority > own && isFit(one));
    const sinceMs = (id: ReplicaId): number => this.#healthySinceMs.get(id) ?? nowMs;
    this.#healthySinceMs = new Map(healthy.map(({ id }) => [id, sinceMs(id)]));
    if (core.role.transfer !== undefined || !change.isIdle) return;
    const steady = healthy.filter(({ id }) => nowMs - sinceMs(id) >= this.#waitMs(id, nowMs));
    const top = Math.max(...steady.map(({ priority }) => priority));
    const to = bestSuccessor(
      core,
      steady.filter(({ priority }) => priority === top),
    );
    if (to === undefined || !electionCheck.isIdle) return;
    electionCheck.whenElectable(() => this.#handOver(to, nowMs));
  }

  #handOver(to: ReplicaId, nowMs: number): void {
    const waitMs = Math.min(2 * this.#waitMs(to, nowMs), MAX_STEADY_MS);
    this.#backoffs.set(to, { atMs: nowMs, waitMs });
    this.#healthySinceMs.clear();
    this.#options.loop.input({ type: 'transfer', to });
  }

  #waitMs(id: ReplicaId, nowMs: number): number {
    const last = this.#backoffs.get(id);
    return last !== undefined && nowMs - last.atMs < FORGIVEN_MS ? last.waitMs : STEADY_MS;
  }
}
