/**
 * Finds out which voters can vote right now. Heartbeats show neither a voter that has just failed,
 * nor an idle disk that hangs. So the leader proposes an empty command, and sees who accepts it.
 */
import type { Expire } from '../../kv/leases/lease-operations.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Leader } from '../../paxos/core-state.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { Clock } from '../../runtime/clock.ts';

/** Shorter than an operator waits for a response, so that what was refused does not happen later. */
const ROLL_CALL_MS = 3_000;
/** A lost `accept` is not repeated once its slot is chosen, so another command follows. */
const REPEAT_MS = 500;

export interface RollCallsOptions {
  readonly loop: Loop;
  readonly clock: Clock;
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

export interface RollCall {
  readonly role: Leader;
  readonly isEnough: (voted: ReadonlySet<ReplicaId>) => boolean;
  /** Gets those that have voted, once they are enough or time is up; nothing if the role ends. */
  readonly done: (voted: ReadonlySet<ReplicaId> | undefined) => void;
}

interface OpenCall extends RollCall {
  /** The first slot that was proposed after the call began. */
  readonly from: Slot;
  readonly untilMs: number;
}

export class RollCalls {
  readonly #options: RollCallsOptions;
  readonly #open = new Set<OpenCall>();
  #proposeAtMs = 0;

  constructor(options: RollCallsOptions) {
    this.#options = options;
  }

  start(call: RollCall): { cancel(): void } {
    const nowMs = this.#options.clock.nowMs();
    const open = { from: call.role.nextSlot, untilMs: nowMs + ROLL_CALL_MS, ...call };
    this.#open.add(open);
    this.#proposeAtMs = nowMs;
    return { cancel: () => this.#open.delete(open) };
  }

  tick(nowMs: number): void {
    const { loop, write } = this.#options;
    for (const call of this.#open) {
      const voted = loop.core.role === call.role ? votersSince(call) : undefined;
      if (voted === undefined || call.isEnough(voted) || nowMs >= call.untilMs) {
        this.#open.delete(call);
        call.done(voted);
      } else if (nowMs >= this.#proposeAtMs) {
        this.#proposeAtMs = nowMs + REPEAT_MS;
        const nothing: Expire = { type: 'expire', ballot: call.role.ballot, leases: [], keys: [] };
        write(nothing, { deadlineMs: REPEAT_MS }, () => undefined);
      }
    }
  }
}

function votersSince({ from, role }: OpenCall): ReadonlySet<ReplicaId> {
  const voters = new Set<ReplicaId>();
  for (const [slot, votes] of role.recentVotes) {
    if (slot >= from) for (const id of votes) voters.add(id);
  }
  return voters;
}
