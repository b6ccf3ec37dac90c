/** State shared by all calls on the etcd port. */
import { QueueOrders } from './locks/queue-order.ts';
import type { ApiContext } from '../api/api-context.ts';
import { ETCD_VERSION } from '../config/etcd-defaults.ts';
import type { ReplicaApi } from '../host/api.ts';
import type { BriefStatus } from '../host/status.ts';
import type { Clock } from '../runtime/clock.ts';
import { InFlight } from '../api/admission/in-flight.ts';
import type { Failure } from './failures.ts';
import { type EtcdLimits, LEADERLESS_TIMEOUTS } from './limits.ts';
import type { Outgoing } from './protocol/messages.ts';
import type { MethodName } from './protocol/methods.ts';

export interface EtcdReplica extends ReplicaApi {
  briefStatus(): BriefStatus | undefined;
}

export interface PortOptions {
  readonly replica: EtcdReplica;
  readonly limits: EtcdLimits;
  readonly clock: Clock;
  readonly api: ApiContext;
  /** The version of etcd that the port reports. */
  readonly version?: string | undefined;
}

/** A long-lived call: a stream, or a call that waits for a lock or an election. */
export interface LongLivedCall {
  readonly method: MethodName;
  readonly needsLeader: boolean;
  readonly endsInOutageFromMs: number;
  readonly isOverdue: boolean;
  hasLostAccess(): boolean;
  fail(failure: Failure): void;
}

/** This many hex digits of the cluster id fit in a safe integer. */
const CLUSTER_ID_DIGITS = 13;

export class PortContext {
  readonly replica: EtcdReplica;
  readonly limits: EtcdLimits;
  readonly clock: Clock;
  readonly api: ApiContext;
  readonly version: string;
  readonly longLived = new Set<LongLivedCall>();
  /** Open streams that can carry nothing more. From half the limit, new streams replace them. */
  readonly spent = new Set<LongLivedCall>();
  readonly inFlight: InFlight;
  readonly queueOrders = new QueueOrders();
  isClosing = false;
  /** Infinite while there is a leader. Until the first one, when the port was opened. */
  #leaderlessSinceMs: number;
  hasSeenLeader: boolean;
  #clusterId = '';
  #clusterNumber = 1;
  #term = 1;

  constructor({ api, clock, limits, replica, version = ETCD_VERSION }: PortOptions) {
    this.version = version;
    this.replica = replica;
    this.limits = limits;
    this.clock = clock;
    this.api = api;
    this.inFlight = new InFlight('etcd', limits, api.onLimit);
    this.#leaderlessSinceMs = clock.nowMs();
    this.hasSeenLeader = replica.leader() !== undefined;
  }

  /**
   * Whether the replica has had no leader for longer than an election takes. That time begins with
   * the first call that finds none, because in a rest the call before it can be long ago.
   */
  isLongLeaderless(): boolean {
    if (this.replica.leader() !== undefined) {
      this.#leaderlessSinceMs = Infinity;
      this.hasSeenLeader = true;
      return false;
    }
    const nowMs = this.clock.nowMs();
    this.#leaderlessSinceMs = Math.min(this.#leaderlessSinceMs, nowMs);
    const extraMs = LEADERLESS_TIMEOUTS * (this.replica.briefStatus()?.extraTimeoutMs ?? 0);
    return nowMs - this.#leaderlessSinceMs >= this.limits.leaderlessMs + extraMs;
  }

  /** The highest leader ballot round seen so far, reported to clients as the Raft term. */
  get term(): number {
    this.#follow();
    return this.#term;
  }

  /** The header of a response. To etcd's clients, an empty store has revision 1. */
  header(revision: number = this.replica.revision): Outgoing<'ResponseHeader'> {
    this.#follow();
    return {
      cluster_id: this.#clusterNumber,
      member_id: this.replica.replicaId,
      revision: Math.max(1, revision),
      raft_term: this.#term,
    };
  }

  #follow(): void {
    const status = this.replica.briefStatus();
    if (status === undefined) return;
    this.#term = Math.max(this.#term, status.leaderRound ?? 0);
    if (status.clusterId === this.#clusterId) return;
    this.#clusterId = status.clusterId;
    this.#clusterNumber = Number.parseInt(status.clusterId.slice(0, CLUSTER_ID_DIGITS), 16) || 1;
  }
}
