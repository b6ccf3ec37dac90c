/**
 * Keeps a leader from giving up its ballot while no election could succeed. If phase 1 needs more
 * voters than phase 2, a cluster can write long after it has lost the means to elect.
 */
import type { Notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { answersLeader } from '../../paxos/leadership/election.ts';
import { isHarderToElect, isPhase1Quorum } from '../../paxos/membership.ts';
import type { Loop } from '../loop.ts';
import type { MemberStatus, Peers } from '../peers/peers.ts';
import { reportOf } from './change-rules.ts';
import type { RollCall, RollCalls } from './roll-calls.ts';
import { electionRefusal } from './successor-rules.ts';

export interface ElectionCheckOptions {
  readonly loop: Loop;
  readonly peers: Peers;
  readonly diskSpeed: { readonly isHung: boolean; isMuchSlower(peerMs: number): boolean };
  readonly rollCalls: RollCalls;
}

export class ElectionCheck {
  readonly #options: ElectionCheckOptions;
  #pending: { cancel(): void } | undefined;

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

  /** Calls `handOver` once a phase 1 quorum has voted, or never. Replaces an earlier request. */
  whenElectable(handOver: () => void): void {
    const { loop, rollCalls } = this.#options;
    const { membership, role } = loop.core;
    if (role.name !== 'leader' || !isHarderToElect(membership)) return handOver();
    if (this.refusal !== undefined) return;
    const call: RollCall = {
      role,
      deadlineAtMs: Infinity,
      isEnough: (voted) => isPhase1Quorum(membership, voted),
      done: (voted) => {
        this.#pending = undefined;
        if (voted !== undefined && call.isEnough(voted) && this.refusal === undefined) handOver();
      },
    };
    this.#pending?.cancel();
    this.#pending = rollCalls.start(call);
  }

  get isIdle(): boolean {
    return this.#pending === undefined;
  }
}
