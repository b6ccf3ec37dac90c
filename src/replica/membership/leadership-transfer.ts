/** Leadership transfer: picks the best successor, and handles an operator's transfer request. */
import { notice, refusal } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { type CoreState, leaderOf } from '../../paxos/core-state.ts';
import { isVoter } from '../../paxos/membership.ts';
import type { Network } from '../../transport/network.ts';
import type { Loop, RoleChange } from '../loop.ts';
import type { TransferOutcome } from '../outcomes.ts';
import type { MemberStatus, Peers } from '../peers/peers.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { ElectionCheck } from './election-check.ts';

/**
 * Picks the best successor among the reachable voters that pass `isCandidate`. In this
 * order, it prefers voters that need no snapshot, that accepted the last chosen slot (so their
 * disk is responsive), that have free disk space, that have a high priority and are not far
 * behind, and that have applied the most slots.
 */
export function bestSuccessor(
  core: CoreState,
  peers: Peers,
  isCandidate: (member: MemberStatus) => boolean,
): ReplicaId | undefined {
  if (core.role.name !== 'leader') return undefined;
  const able = peers
    .members(core)
    .filter(({ id, role, reachable }) => id !== core.self && role === 'voter' && reachable)
    .filter(isCandidate);
  const rank = ({ lag, priority }: MemberStatus): number =>
    lag <= core.limits.openSlots ? priority : 0;
  const order = (a: MemberStatus, b: MemberStatus): number =>
    Number(needsSnapshot(core, a)) - Number(needsSnapshot(core, b)) ||
    Number(hasVoted(core, b)) - Number(hasVoted(core, a)) ||
    Number(b.disk !== 'full') - Number(a.disk !== 'full') ||
    rank(b) - rank(a) ||
    b.appliedUpTo - a.appliedUpTo;
  return able.toSorted(order)[0]?.id;
}

/** Whether this leader has received the member's vote for the last chosen slot. */
export function hasVoted({ learner, role }: CoreState, { id }: MemberStatus): boolean {
  return role.name === 'leader' && role.recentVotes.get(learner.chosenUpTo)?.has(id) === true;
}

/** Whether the member is behind the trimmed log. It still votes, but does not campaign. */
export function needsSnapshot({ acceptor }: CoreState, { chosenUpTo }: MemberStatus): boolean {
  return chosenUpTo < acceptor.floor;
}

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
