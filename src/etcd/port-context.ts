/** What all calls on the etcd port share. */
import type { Metrics } from '../api/metrics/metrics.ts';
import type { ReplicaApi } from '../host/api.ts';
import type { BriefStatus } from '../host/status.ts';
import type { AccessControl } from '../api/access/access-control.ts';
import type { Audit } from '../api/access/audit.ts';
import type { Capacity } from '../api/capacity.ts';
import type { Intake } from '../api/intake.ts';
import { PlaceKeeper } from '../api/place-keeper.ts';
import type { Clock } from '../api/deadline.ts';
import type { KeySource } from '../storage/state/key-reader.ts';
import type { Failure } from './failures.ts';
import { type EtcdLimits, LEADERLESS_TIMEOUTS } from './limits.ts';
import type { Sent } from './protocol/messages.ts';

export interface EtcdReplica extends ReplicaApi {
  briefStatus(): BriefStatus | undefined;
  /** The same object as `store`; `undefined` while no replica is running. */
  keySource(): KeySource | undefined;
}

export interface PortOptions {
  readonly replica: EtcdReplica;
  readonly limits: EtcdLimits;
  readonly clock: Clock;
  /** Those of the client port, so that a token has one rate on both. */
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly capacity: Capacity;
  readonly intake: Intake;
  readonly metrics: Metrics;
}

/** A stream, or a call that waits for other clients. */
export interface LastingCall {
  readonly needsLeader: boolean;
  readonly isOverdue: boolean;
  hasLostAccess(): boolean;
  fail(failure: Failure): void;
}

/** So many hex digits of the cluster's id fit into a number. */
const CLUSTER_ID_DIGITS = 13;

export class PortContext {
  readonly replica: EtcdReplica;
  readonly limits: EtcdLimits;
  readonly clock: Clock;
  readonly access: AccessControl;
  readonly audit: Audit;
  readonly capacity: Capacity;
  readonly intake: Intake;
  readonly metrics: Metrics;
  readonly places: PlaceKeeper;
  readonly lasting = new Set<LastingCall>();
  /** Calls in flight that are not lasting. */
  requests = 0;
  isClosing = false;
  /** Or when the port was opened. */
  leaderSeenAtMs: number;
  hasSeenLeader: boolean;
  #clusterId = '';
  #clusterNumber = 1;
  #term = 1;

  constructor({ access, audit, capacity, clock, intake, limits, metrics, replica }: PortOptions) {
    this.replica = replica;
    this.limits = limits;
    this.clock = clock;
    this.access = access;
    this.audit = audit;
    this.capacity = capacity;
    this.intake = intake;
    this.metrics = metrics;
    this.places = new PlaceKeeper(replica, capacity.turns);
    this.leaderSeenAtMs = clock.nowMs();
    this.hasSeenLeader = replica.leader() !== undefined;
  }

  /** Whether the replica has had no leader for longer than an election takes. */
  get isLongLeaderless(): boolean {
    const extraMs = LEADERLESS_TIMEOUTS * (this.replica.briefStatus()?.extraTimeoutMs ?? 0);
    return this.clock.nowMs() - this.leaderSeenAtMs >= this.limits.leaderlessMs + extraMs;
  }

  /** The highest round of a leader that this replica has followed. It never goes back. */
  get term(): number {
    this.#follow();
    return this.#term;
  }

  /** The header of an answer. To etcd's clients, an empty store has revision 1. */
  header(revision: number = this.replica.store.revision): Sent<'ResponseHeader'> {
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
