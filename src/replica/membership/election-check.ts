/**
 * Keeps a leader from giving up its ballot while no election could succeed. If phase 1 needs more
 * voters than phase 2, a cluster can write long after it has lost the means to elect.
 *
 * Heartbeats show neither a voter that has just failed, nor an idle disk that hangs. So such a
 * leader proposes an empty command, and hands over only when a phase 1 quorum has voted for it.
 */
import type { Expire } from '../../kv/leases/lease-operations.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Leader } from '../../paxos/core-state.ts';
import { answersLeader } from '../../paxos/leadership/election.ts';
import { isHarderToElect, isPhase1Quorum } from '../../paxos/membership.ts';
import type { QuorumReport } from '../../transport/membership-request.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';
import type { MemberStatus, Peers } from '../peers.ts';
import type { Clock } from '../ports.ts';
import { reportOf } from './change-report.ts';

/** Shorter than an operator waits for a transfer, so that a refused one does not happen later. */
const CHECK_MS = 3_000;
/** A lost `accept` is not repeated once its slot is chosen, so another command follows. */
const REPEAT_MS = 500;

export interface ElectionCheckOptions {
  readonly loop: Loop;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly diskSpeed: { readonly isHung: boolean; isMuchSlower(peerMs: number): boolean };
  readonly write: (expire: Expire, options: WriteOptions, done: () => void) => void;
}

interface PendingHandover {
  readonly role: Leader;
  /** The first slot that was proposed after the request. */
  readonly from: Slot;
  readonly untilMs: number;
  readonly handOver: () => void;
  proposeAtMs: number;
}

export class ElectionCheck {
  readonly #options: ElectionCheckOptions;
  #pending: PendingHandover | undefined;

  constructor(options: ElectionCheckOptions) {
    this.#options = options;
  }

  /** The members whose disks keep them from voting. They still answer heartbeats and probes. */
  get stalled(): readonly ReplicaId[] {
    const { diskSpeed, loop, peers } = this.#options;
    const { membership, self } = loop.core;
    const isStalled = (id: ReplicaId): boolean =>
      id === self ? diskSpeed.isHung : diskSpeed.isMuchSlower(peers.slowDiskMsOf(id) ?? 0);
    return membership.members.map(({ id }) => id).filter(isStalled);
  }

  /** The members, of which only those count as reachable that could promise a ballot. */
  get electors(): readonly MemberStatus[] {
    const { loop, peers } = this.#options;
    const { stalled } = this;
    const canPromise = (id: ReplicaId): boolean =>
      answersLeader(loop.core, id) && !stalled.includes(id);
    return peers
      .members(loop.core)
      .map((one) => (canPromise(one.id) ? one : { ...one, reachable: false }));
  }

  /** Why a handover is known to fail, if it is. */
  get refusal(): Notice | undefined {
    return electionRefusal(reportOf(this.#options.loop.core.membership, this.electors));
  }

  /** Calls `handOver` once an election can succeed, or never. Replaces an earlier request. */
  whenElectable(handOver: () => void): void {
    const { clock, loop } = this.#options;
    const { membership, role } = loop.core;
    if (role.name !== 'leader' || !isHarderToElect(membership)) return handOver();
    if (this.refusal !== undefined) return;
    const nowMs = clock.nowMs();
    const untilMs = nowMs + CHECK_MS;
    this.#pending = { role, from: role.nextSlot, untilMs, handOver, proposeAtMs: nowMs };
  }

  get isIdle(): boolean {
    return this.#pending === undefined;
  }

  tick(nowMs: number): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    const { loop, write } = this.#options;
    if (loop.core.role !== pending.role || nowMs >= pending.untilMs) {
      this.#pending = undefined;
    } else if (isPhase1Quorum(loop.core.membership, votersSince(pending))) {
      this.#pending = undefined;
      if (this.refusal === undefined) pending.handOver();
    } else if (nowMs >= pending.proposeAtMs) {
      pending.proposeAtMs = nowMs + REPEAT_MS;
      const nothing: Expire = { type: 'expire', ballot: pending.role.ballot, leases: [], keys: [] };
      write(nothing, { deadlineMs: REPEAT_MS }, () => undefined);
    }
  }
}

function votersSince({ from, role }: PendingHandover): ReadonlySet<ReplicaId> {
  const voters = new Set<ReplicaId>();
  for (const [slot, votes] of role.recentVotes) {
    if (slot >= from) for (const id of votes) voters.add(id);
  }
  return voters;
}

/** Why a handover would leave a working cluster without a leader, if it would. */
export function electionRefusal(report: QuorumReport): Notice | undefined {
  const { quorums, reachable } = report;
  if (!isHarderToElect(report) || reachable.length >= quorums.phase1) return undefined;
  return notice('election_impossible', { needed: quorums.phase1, able: reachable.length });
}
