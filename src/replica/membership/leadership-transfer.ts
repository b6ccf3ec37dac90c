/** Handles a request to transfer the leadership, at any replica. */
import { notice, refusal } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import { isVoter } from '../../paxos/membership.ts';
import type { Network } from '../../transport/network.ts';
import type { Loop, RoleChange } from '../loop.ts';
import type { TransferOutcome } from '../outcomes.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { ElectionCheck } from './election-check.ts';

export interface TransferRequest {
  readonly to: ReplicaId;
  readonly deadlineMs: number;
  /** Set by a leader that shuts down. It has nothing to lose, and no time to test the voters. */
  readonly isLeaving?: boolean;
  readonly done: (outcome: TransferOutcome) => void;
}

interface PendingTransfer extends TransferRequest {
  readonly deadlineAtMs: number;
}

export class LeadershipTransfer {
  readonly #loop: Loop;
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #electionCheck: ElectionCheck;
  #pending: PendingTransfer[] = [];

  constructor(loop: Loop, network: Network, clock: Clock, electionCheck: ElectionCheck) {
    this.#electionCheck = electionCheck;
    this.#loop = loop;
    this.#clock = clock;
    this.#network = network;
  }

  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  /** Starts a transfer from any replica. Calls `done` when `to` leads or the deadline passes. */
  start(request: TransferRequest): void {
    if (this.#loop.isStopped) {
      request.done({ type: 'notApplied', reason: 'closing' });
      return;
    }
    const pending = { ...request, deadlineAtMs: this.#clock.nowMs() + request.deadlineMs };
    this.#pending.push(pending);
    this.#loop.post(() => this.#begin(pending));
  }

  #begin(transfer: PendingTransfer): void {
    const { core } = this.#loop;
    const { membership, self } = core;
    const { to } = transfer;
    const leader = leaderOf(core);
    const obstacle = this.#electionCheck.refusal;
    if (!isVoter(membership, to)) {
      const reason = `replica ${to} is not a voter of this cluster`;
      this.#endOne(transfer, refusal(notice('not_a_voter', { replica: to }, reason)));
    } else if (leader === to) {
      this.#endOne(transfer, { type: 'transferred', leader: to });
    } else if (leader === undefined) {
      this.#endOne(transfer, { type: 'notApplied', reason: 'noLeader' });
    } else if (obstacle !== undefined) {
      this.#endOne(transfer, refusal(obstacle));
    } else if (leader === self) {
      const handOver = (): void => this.#loop.input({ type: 'transfer', to });
      if (transfer.isLeaving === true) handOver();
      else this.#electionCheck.whenElectable(handOver);
    } else {
      this.#askLeader(leader, to);
    }
  }

  #askLeader(leader: ReplicaId, to: ReplicaId): void {
    const { epoch } = this.#loop.core.membership;
    const { heard } = this.#loop.core.election;
    this.#network.send(leader, { type: 'handOver', epoch, ballot: heard, to });
  }

  onRole({ role, leader }: RoleChange): void {
    const leading = role === 'leader' ? this.#loop.core.self : leader;
    this.#end(
      (transfer) => transfer.to === leading,
      ({ to }) => ({ type: 'transferred', leader: to }),
    );
  }

  tick(nowMs: number): void {
    this.#end(
      (transfer) => transfer.deadlineAtMs <= nowMs,
      ({ to }) =>
        refusal(this.#electionCheck.refusal ?? notice('transfer_timed_out', { replica: to })),
    );
  }

  /** Fails all pending leadership transfers when the replica shuts down. */
  close(): void {
    this.#end(
      () => true,
      () => ({ type: 'notApplied', reason: 'closing' }),
    );
  }

  #endOne(transfer: PendingTransfer, outcome: TransferOutcome): void {
    this.#end(
      (other) => other === transfer,
      () => outcome,
    );
  }

  #end(
    isEnded: (transfer: PendingTransfer) => boolean,
    outcome: (transfer: PendingTransfer) => TransferOutcome,
  ): void {
    if (this.#pending.length === 0) return;
    const ended = this.#pending.filter(isEnded);
    this.#pending = this.#pending.filter((transfer) => !isEnded(transfer));
    for (const transfer of ended) transfer.done(outcome(transfer));
  }
}
