/**
 * Finds out which members can vote right now. Heartbeats show neither one that has just failed,
 * nor an idle disk that hangs. So the leader proposes an empty command, and sees who accepts it.
 */
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { isSame, type ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Leader } from '../../paxos/core-state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Accepted } from '../../paxos/messages.ts';
import { leaderTimeoutTicksOf } from '../../paxos/leadership/timeouts.ts';

/** How long members have to answer, unless two election timeouts are longer. */
const ROLL_CALL_MS = 3_000;
/** A lost `accept` is not repeated once its slot is chosen, so another command follows. */
const REPEAT_MS = 500;

export interface RollCallsOptions {
  readonly loop: Loop;
  readonly clock: Clock;
  readonly tickMs: number;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

export interface RollCall {
  readonly role: Leader;
  readonly deadlineAtMs: number;
  readonly isEnough: (voted: ReadonlySet<ReplicaId>) => boolean;
  /** Gets those that have voted, once they are enough or time is up; nothing if the role ends. */
  readonly done: (voted: ReadonlySet<ReplicaId> | undefined) => void;
}

interface OpenCall extends RollCall {
  /** The first slot that was proposed after the call began. */
  readonly from: Slot;
  readonly untilMs: number;
  readonly voted: Set<ReplicaId>;
}

export class RollCalls {
  readonly #options: RollCallsOptions;
  readonly #open = new Set<OpenCall>();
  #proposeAtMs = 0;

  constructor(options: RollCallsOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  start(call: RollCall): { cancel(): void } {
    const { clock, loop, tickMs } = this.#options;
    const limitMs = Math.max(ROLL_CALL_MS, 2 * leaderTimeoutTicksOf(loop.core) * tickMs);
    const untilMs = Math.min(clock.nowMs() + limitMs, call.deadlineAtMs);
    const open = { from: call.role.nextSlot, untilMs, voted: new Set<ReplicaId>(), ...call };
    this.#open.add(open);
    this.#proposeAtMs = 0;
    loop.wake();
    return { cancel: () => this.#open.delete(open) };
  }

  /** Members without a vote accept proposals too, which the core does not count. */
  hear(id: ReplicaId, { ballot, slot }: Accepted): void {
    for (const { from, role, voted } of this.#open) {
      if (slot >= from && isSame(ballot, role.ballot)) voted.add(id);
    }
  }

  tick(nowMs: number): void {
    const { loop } = this.#options;
    for (const call of this.#open) {
      const voted = loop.core.role === call.role ? votersSince(call) : undefined;
      if (voted === undefined || call.isEnough(voted) || nowMs >= call.untilMs) {
        this.#open.delete(call);
        call.done(voted);
      } else if (nowMs >= this.#proposeAtMs) this.#propose(call, nowMs);
    }
  }

  /** One command at a time: more would only queue up in front of the change. */
  #propose({ role, untilMs }: OpenCall, nowMs: number): void {
    const { clock, write } = this.#options;
    this.#proposeAtMs = Infinity;
    const nothing: Expire = { type: 'expire', ballot: role.ballot, leases: [], keys: [] };
    write(nothing, { deadlineMs: Math.ceil(untilMs - nowMs) }, () => {
      this.#proposeAtMs = Math.min(this.#proposeAtMs, clock.nowMs() + REPEAT_MS);
    });
  }
}

function votersSince({ from, role, voted }: OpenCall): ReadonlySet<ReplicaId> {
  for (const [slot, votes] of role.recentVotes) {
    if (slot >= from) for (const id of votes) voted.add(id);
  }
  return voted;
}
