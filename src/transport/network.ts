/**
 * The replica's view of its peers. There are two implementations: HTTP between processes
 * (http-network.ts), and a simulated network for tests.
 *
 * Messages may be lost, repeated or delayed at any time, even on a working link. `send` only
 * guarantees that it never blocks and that its queue is limited.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import type { EpochProposal, Slot } from '../paxos/command.ts';
import type { Epoch } from '../paxos/membership.ts';
import type { PeerMessage } from './messages/messages.ts';
import type { MembershipOutcome, MembershipRequest, Probed } from './membership-request.ts';

export interface ChosenRequest {
  readonly epoch: Epoch;
  readonly from: Slot;
  /**
   * Limits the size of the commands. At least one proposal is returned if there is any, however
   * long.
   */
  readonly maxBytes: number;
}

export type ChosenResponse =
  /** Consecutive slots from the request's `from` on, none above `chosenUpTo`. */
  | {
      readonly type: 'chosenSlots';
      readonly chosenUpTo: Slot;
      readonly proposals: readonly EpochProposal[];
    }
  /** The log is trimmed up to `floor`, so slot `from` is no longer there. */
  | { readonly type: 'trimmed'; readonly floor: Slot };

/** Asks for the next chunk of a peer's state. */
export interface SnapshotRequest {
  readonly epoch: Epoch;
  /** The snapshot must be of a slot higher than this one. */
  readonly above: Slot;
  /** The snapshot that is being fetched. Empty to start a new one. */
  readonly id: string;
  /** Number of the chunk, from 0, and the last key of the previous chunk (empty for the first). */
  readonly index: number;
  readonly after: Uint8Array;
  /** Limits the size of the records. At least one is returned, however long. */
  readonly maxBytes: number;
}

/** Records of the state at `slot`, in the format of storage/state/snapshot-chunk.ts. */
export interface SnapshotPart {
  readonly type: 'snapshotChunk';
  readonly id: string;
  readonly slot: Slot;
  readonly index: number;
  readonly records: Uint8Array;
  /** SHA-256 over the previous chunk's digest and this chunk's records. 64 hexadecimal digits. */
  readonly digest: string;
  /** Totals of the whole snapshot. Only in the last chunk. */
  readonly totals: { readonly records: number; readonly bytes: number } | undefined;
  /** An estimate of `totals.bytes`, for showing the progress. Sent from level 5 on. */
  readonly expectedBytes?: number;
}

export type SnapshotResponse =
  | SnapshotPart
  /** The sender no longer has this snapshot or this chunk. Start a new one. */
  | { readonly type: 'snapshotGone' }
  /** The sender's state is not above the requested slot. */
  | { readonly type: 'snapshotBehind'; readonly appliedUpTo: Slot };

/**
 * Sent with every message: how long the logs at both ends are known to be, counted in durable
 * writes. This is how a replica learns that it lost the end of its log.
 */
export interface KnownWrites {
  /** Number of durable writes in the sender's log. 0 while it has none. */
  readonly sequence: number;
  /** The highest such number that the sender has ever heard of the receiver's log. 0 if none. */
  readonly witnessed: number;
}

export const NO_KNOWN_WRITES: KnownWrites = { sequence: 0, witnessed: 0 };

/** Fetch callback. Gets `undefined` on failure. `hasNext`: the next response has arrived too. */
export type Fetched<Response> = (response: Response | undefined, hasNext?: boolean) => void;

/** A part of the response has arrived. Returning false aborts the fetch, without a call of `done`. */
export type OnProgress = () => boolean;

export interface Network {
  /**
   * False: there is no link or the peer's queue is full, and nothing was sent. True: the message
   * may have been sent, completely or in part, or may still be. If the same object is sent to
   * several peers in a row, it is encoded once.
   */
  send(to: ReplicaId, message: PeerMessage): boolean;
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
  /** Like `fetchChosen`, but fetches one chunk of a snapshot. */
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
   * The message's format, limits, MAC, sender and destination were verified. Whether it makes sense
   * now is for the replica to decide.
   */
  onMessage(from: ReplicaId, message: PeerMessage, knownWrites: KnownWrites): void;
  /** Returns the write counts to attach to a message. Called for each one sent to this peer. */
  knownWritesFor(peer: ReplicaId): KnownWrites;
  /**
   * Whether no leader has been known for a long time, or the replica has lost its state. Replicas
   * that are not members may then show us a later membership.
   */
  isLost(): boolean;
  /** The peer opened a stream to us. */
  onLink(peer: ReplicaId): void;
  /** The peer's stream to us ended, and there is no newer one. */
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
  /** The peer is still receiving chunks that were served, so its snapshot is not idle. */
  keepSnapshot?(from: ReplicaId): void;
  /** Responds to a probe from any replica with the cluster's secret. `undefined` if not ready. */
  serveProbe(): Probed | undefined;
  serveMembershipRequest(
    request: MembershipRequest,
    done: (outcome: MembershipOutcome) => void,
  ): void;
}
