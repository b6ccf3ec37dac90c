/** What repairs remember in the data directory, and what they tell the operator. */
import type { Notice, Reasoned } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Level } from '../paxos/cluster-level.ts';
import type { Incarnation, Membership } from '../paxos/membership.ts';
import type { DivergenceMark } from '../storage/directory/directory-files.ts';

export type RepairEvent =
  | ({ readonly type: 'alarm'; readonly from: ReplicaId } & Reasoned)
  | ({ readonly type: 'refused' } & Reasoned)
  /** This replica's state has diverged from the majority's. Reported again after its restart. */
  | ({ readonly type: 'diverged' } & Reasoned)
  /** The replica may have forgotten votes. Reported again at each start. */
  | ({ readonly type: 'suspect' } & Reasoned)
  /** The cluster has readmitted this suspect replica, which now restarts with an empty disk. */
  | { readonly type: 'letIn'; readonly epoch: number }
  /** The leader has refused to readmit this suspect replica, which keeps asking. */
  | ({ readonly type: 'notLetIn' } & Reasoned)
  /** The state on the disk is damaged. It is moved aside, and a peer's state replaces it. */
  | ({ readonly type: 'damagedState' } & Reasoned);

/** The part of the data directory that remembers memberships. */
export interface MembershipStore {
  readonly incarnation: Incarnation;
  /** The latest recorded membership, or else the genesis. Used only to find peers to contact. */
  readonly latest: Membership | undefined;
  /** Records the latest known membership. Throws if the disk fails. */
  noteMembership(membership: Membership): void;
  /**
   * Durably records the cluster level. Call it before writing any data of that level, so that a
   * version that does not support it refuses to open the directory instead of reporting its log or
   * state as damaged. Throws if the disk fails.
   */
  noteLevel(level: Level): void;
}

/** The part of the data directory that records that the log may have lost votes. */
export interface SuspicionStore {
  /** Why this replica may have forgotten votes; `undefined` if there is no sign of that. */
  readonly suspicion: Notice | undefined;
  /** Durably marks the replica as suspect. The first reason is kept. Throws if the disk fails. */
  storeSuspicion(reason: Notice): void;
}

/** The part of the data directory that readmission needs. */
export interface ReadmissionStore {
  readonly incarnation: Incarnation;
  readonly suspicion: Notice | undefined;
  /** The new identity to rejoin under. Generated once and persisted. Throws if the disk fails. */
  nextIncarnation(): Incarnation;
  /** Makes the next readmission keep the data for good. Returns the folder for it. May throw. */
  markOutdated(): string;
  /** Persists the readmission, so the replica restarts under its new identity. May throw. */
  storeReadmission(membership: Membership): void;
}

/** The part of the data directory that records that this replica diverged from the cluster. */
export interface DivergenceStore {
  /** While this is set, the state must not be served. */
  readonly marked: DivergenceMark | undefined;
  /** The folder in which the diverged data is kept until an operator removes it. */
  readonly keptIn: string | undefined;
  /** Durably records the divergence; `unmark` durably clears it. Both throw if the disk fails. */
  mark(mark: DivergenceMark): void;
  unmark(): void;
  /** Moves diverged data aside for an operator, leaving an empty state. Safe to repeat. */
  setAside(done: (error: Error | undefined) => void): void;
}
