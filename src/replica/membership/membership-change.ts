/** Ends the current epoch at the leader, so that the next one has another membership. */
import { notice, type Refusal, refusal } from '../../notices/notice.ts';
import { canStop } from '../../paxos/reconfiguration/epochs.ts';
import { isSameMembership, type Membership, successorProblem } from '../../paxos/membership.ts';
import type { MembershipNotDone } from '../../transport/membership-request.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Loop, RoleChange } from '../loop.ts';

export type ChangeOutcome =
  /** The membership change succeeded: its stop (reconfiguration) command was chosen. */
  | { readonly type: 'changed' }
  | Refusal
  | { readonly type: 'notApplied'; readonly reason: MembershipNotDone }
  /** The outcome is unknown: the membership change may have been chosen, or may yet be. */
  | { readonly type: 'unknown'; readonly reason: 'deadline' | 'steppedDown' };

export interface ChangeRequest {
  readonly membership: Membership;
  readonly deadlineMs: number;
  readonly done: (outcome: ChangeOutcome) => void;
}

interface PendingChange extends ChangeRequest {
  readonly deadlineAtMs: number;
}

/**
 * Runs membership changes one at a time. Queued changes are usually refused when their turn comes,
 * because they were planned for the previous membership.
 */
export class MembershipChange {
  readonly #loop: Loop;
  readonly #clock: Clock;
  #waiting: PendingChange[] = [];
  /** The membership change that has been proposed and awaits its outcome. */
  #current: PendingChange | undefined;

  constructor(loop: Loop, clock: Clock) {
    this.#loop = loop;
    this.#clock = clock;
  }

  /** Whether no change is waiting or in progress. */
  get isIdle(): boolean {
    return this.#current === undefined && this.#waiting.length === 0;
  }

  /** Queues a membership change. Its `done` is called once. */
  start(request: ChangeRequest): void {
    if (this.#loop.isStopped) {
      request.done({ type: 'notApplied', reason: 'closing' });
      return;
    }
    this.#waiting.push({ ...request, deadlineAtMs: this.#clock.nowMs() + request.deadlineMs });
    this.#loop.wake();
  }

  /** Starts the next membership change if the leader is ready. Call it as each loop turn ends. */
  run(): void {
    const { core } = this.#loop;
    for (let change = this.#waiting[0]; change !== undefined; change = this.#waiting[0]) {
      const problem = successorProblem(core.membership, change.membership);
      if (problem !== undefined) {
        const isOvertaken = change.membership.epoch <= core.membership.epoch;
        const reason = isOvertaken
          ? notice('change_overtaken', {}, problem)
          : notice('membership_invalid', { detail: problem }, problem);
        this.#drop(refusal(reason));
      } else if (core.role.name !== 'leader') {
        this.#drop({ type: 'notApplied', reason: 'noLeader' });
      } else {
        if (!canStop(core)) return;
        this.#waiting.shift();
        this.#current = change;
        this.#loop.input({ type: 'stop', membership: change.membership });
        return;
      }
    }
  }

  #drop(outcome: ChangeOutcome): void {
    this.#waiting.shift()?.done(outcome);
  }

  onEpochEnded(membership: Membership): void {
    const change = this.#current;
    if (change === undefined) return;
    const isOurs = isSameMembership(membership, change.membership);
    if (isOurs) this.#end({ type: 'changed' });
    else this.#end(refusal(notice('change_overtaken')));
  }

  /** On stepping down, reports the membership change as `unknown`: a new leader may finish it. */
  onRole({ role }: RoleChange): void {
    if (role !== 'leader') this.#end({ type: 'unknown', reason: 'steppedDown' });
  }

  tick(nowMs: number): void {
    const late = this.#waiting.filter(({ deadlineAtMs }) => deadlineAtMs <= nowMs);
    this.#waiting = this.#waiting.filter((change) => !late.includes(change));
    for (const { done } of late) done({ type: 'notApplied', reason: 'deadline' });
    const current = this.#current;
    if (current === undefined || current.deadlineAtMs > nowMs) return;
    this.#end({ type: 'unknown', reason: 'deadline' });
  }

  /** Fails pending changes at shutdown. The outcome of the change in progress is `unknown`. */
  close(): void {
    this.#end({ type: 'unknown', reason: 'steppedDown' });
    for (const { done } of this.#waiting.splice(0)) done({ type: 'notApplied', reason: 'closing' });
  }

  #end(outcome: ChangeOutcome): void {
    const change = this.#current;
    this.#current = undefined;
    change?.done(outcome);
  }
}
