/**
 * The replica's view of its peers. There are two implementations: HTTP between processes
 * (http-network.ts), and a simulated network for tests.
 *
 * Messages may be lost, repeated or delayed at any time, even on a working link. `send` only
 * guarantees that it never blocks and that its queue is limited.
 */
import type { Allocate } from '../runtime/scratch.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { EpochProposal, Slot } from '../paxos/command.ts';
import type { Epoch } from '../paxos/membership.ts';
import type { Lineage } from '../storage/state/lineage.ts';
import type { PeerMessage } from './messages/messages.ts';
import type { MembershipOutcome, MembershipRequest, Probed } from './membership-request.ts';

export interface ChosenRequest {
  readonly epoch: Epoch;
  readonly from: Slot;
  /** Maximum total size of the returned commands. The first is returned even if it is larger. */
  readonly maxBytes: number;
}

export type ChosenResponse =
  /** Consecutive chosen slots, starting at the requested slot and ending by `chosenUpTo`. */
  | {
      readonly type: 'chosenSlots';
      readonly chosenUpTo: Slot;
      readonly proposals: readonly EpochProposal[];
      /** The timeline that these slots belong to. Absent until a slot has been hashed. */
      readonly lineage?: Lineage;
    }
  /** The log is trimmed up to `floor`, so slot `from` is no longer there. */
  | { readonly type: 'trimmed'; readonly floor: Slot };

/** Asks for the next chunk of a peer's state. */
export interface SnapshotRequest {
  readonly epoch: Epoch;
  /** The requested snapshot must be newer than this log slot. */
  readonly above: Slot;
  /** The id of the snapshot being fetched, or empty to request a new snapshot. */
  readonly id: string;
  /** Number of the chunk, from 0, and the last key of the previous chunk (empty for the first). */
  readonly index: number;
  readonly after: Uint8Array;
  /** Maximum total size of the returned records. The first is returned even if it is larger. */
  readonly maxBytes: number;
  /** Never sent. A fetch stream sets it, as it is done with a chunk before it asks for the next. */
  readonly allocate?: Allocate;
}

/** Records of the state at `slot`, in the format of storage/state/snapshot-chunk.ts. */
export interface SnapshotPart {
  readonly type: 'snapshotChunk';
  readonly id: string;
  readonly slot: Slot;
  readonly index: number;
  readonly records: Uint8Array;
  /** Covers the previous chunk's digest and this chunk's records. In hexadecimal. */
  readonly digest: string;
  /** Totals of the whole snapshot. Only in the last chunk. */
  readonly totals: { readonly records: number; readonly bytes: number } | undefined;
  /** An estimate of `totals.bytes`, for showing the progress. Absent while the sender counts. */
  readonly expectedBytes?: number;
}

export type SnapshotResponse =
  | SnapshotPart
  /** The sender no longer has the requested snapshot or chunk, so the transfer must restart. */
  | { readonly type: 'snapshotGone' }
  /** The sender's state is no newer than the requested slot. */
  | { readonly type: 'snapshotBehind'; readonly appliedUpTo: Slot };

/**
 * The number of durable writes in the sender's and the receiver's log, as far as the sender knows.
 * Attached to every message, so that a replica can detect that it has lost the tail of its log.
 */
export interface KnownWrites {
  /** Number of durable writes in the sender's log. 0 while it has none. */
  readonly sequence: number;
  /** The highest durable write count that the sender has seen for the receiver's log, or 0. */
  readonly witnessed: number;
  /** Absent while the sender has no lineage. */
  readonly history?: TimelineReport | undefined;
}

/** Which timeline the sender's log holds (repair/forks.ts). */
export interface TimelineReport {
  readonly lineage: Lineage;
  /** Whether the receiver has another timeline, and a majority of the voters has the sender's. */
  readonly hasMajority: boolean;
}

export const NO_KNOWN_WRITES: KnownWrites = { sequence: 0, witnessed: 0 };

/** Receives a response, or `undefined` on failure. `hasNext` is true if another is buffered. */
export type Fetched<Response> = (response: Response | undefined, hasNext?: boolean) => void;

/** Called as parts of a response arrive. Return false to abort the fetch without calling `done`. */
export type OnProgress = () => boolean;

export interface Network {
  /**
   * Sends a message, best effort. Returns false, having sent nothing, if there is no link or the
   * peer's queue is full. True does not guarantee delivery. An object that is sent to several peers
   * in a row is encoded only once.
   */
  send(to: ReplicaId, message: PeerMessage): boolean;
  /** Writes what `send` has queued now, and not when the caller has returned to the event loop. */
  flush?(): void;
  /**
   * Fetches chosen slots on a separate connection, with an idle timeout but no overall timeout. The
   * network may read ahead of a caller that requests consecutive slots.
   */
  fetchChosen(
    to: ReplicaId,
    request: ChosenRequest,
    done: Fetched<ChosenResponse>,
    onProgress?: OnProgress,
  ): void;
  /** Like `fetchChosen`, for one chunk of a snapshot. Its bytes are valid until the next call. */
  fetchSnapshot(
    to: ReplicaId,
    request: SnapshotRequest,
    done: Fetched<SnapshotResponse>,
    onProgress?: OnProgress,
  ): void;
  /** Asks the replica at this address who it is. It need not be a peer. */
  probe(to: Addressed, done: (response: Probed | undefined) => void): void;
  /** Passes an operator's request to the leader. `undefined` if the outcome is not known. */
  sendMembershipRequest(
    to: ReplicaId,
    request: MembershipRequest,
    done: (outcome: MembershipOutcome | undefined) => void,
  ): void;
  /** Whether the peer has accepted our stream, as far as we know. */
  isLinked(to: ReplicaId): boolean;
  /** Whether a message from the peer has partly arrived. Absent if messages arrive as a whole. */
  isReceiving?(from: ReplicaId): boolean;
}

/** A replica and its address. */
export interface Addressed {
  readonly id: ReplicaId;
  readonly peerUrl: string;
}

export interface NetworkHandlers {
  /**
   * The message's format, limits, MAC, sender and destination were verified. The replica decides
   * whether it is valid in the current state.
   */
  onMessage(from: ReplicaId, message: PeerMessage, knownWrites: KnownWrites): void;
  /** Returns the write counts to attach to a message. Called for each one sent to this peer. */
  knownWritesFor(peer: ReplicaId, messageType: string): KnownWrites;
  /**
   * Whether the replica has been without a leader for a long time, or has lost its state. If so, it
   * accepts a newer membership even from non-members.
   */
  isLost(): boolean;
  /** Called when a peer opens a stream to us. */
  onLink(peer: ReplicaId): void;
  /** Called when a peer's stream to us ends and no newer one has replaced it. */
  onLinkClosed(peer: ReplicaId): void;
  /** Serves chosen slots to replica `by`. Calls `done` with `undefined` if it cannot right now. */
  serveChosen(
    request: ChosenRequest,
    done: (response: ChosenResponse | undefined) => void,
    by: ReplicaId,
  ): void;
  /** Like `serveChosen`, for a snapshot chunk. Each peer has at most one snapshot at a time. */
  serveSnapshot(
    from: ReplicaId,
    request: SnapshotRequest,
    done: (response: SnapshotResponse | undefined) => void,
  ): void;
  /** Called while a peer is still downloading chunks, to keep its snapshot from expiring. */
  keepSnapshot?(from: ReplicaId): void;
  /** Responds to a probe from any replica with the cluster's secret. `undefined` if not ready. */
  serveProbe(): Probed | undefined;
  serveMembershipRequest(
    request: MembershipRequest,
    done: (outcome: MembershipOutcome) => void,
  ): void;
}
