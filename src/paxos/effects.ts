/**
 * The inputs and effects of the core. The core does nothing itself. It returns effects, and its
 * driver executes them.
 *
 * Writes are numbered from 1 in the order in which the core requests them. The driver makes them
 * durable in that order, often several at a time. A message with `after: w` must not leave before
 * write `w` and all earlier ones are durable. `after: 0` means that it may leave at once.
 */
import type { Alarm } from './alarms.ts';
import type { Ballot, ReplicaId } from './ballot.ts';
import type { Command, EpochProposal, Slot } from './command.ts';
import type { Epoch, Membership } from './membership.ts';
import type { Message } from './messages.ts';
import type { RoleCause } from './leadership/role-causes.ts';

export type Input =
  | { readonly type: 'message'; readonly from: ReplicaId; readonly message: Message }
  /**
   * One unit of logical time. `diskStalled`: a write has been pending for too long to lead.
   * `extraTicks`: how many ticks to add to the minimum timeout (leadership/timeouts.ts); 0 if
   * absent.
   * `missedTicks`: how many ticks the replica was not running. They count toward no timeout.
   * `isPromisePending`: the write of the latest promise is not durable yet.
   * `isLeaderSending`: a message from the leader has partly arrived.
   * `isResting`: no heartbeat is due, and the timers that wait for one stand still.
   */
  | {
      readonly type: 'tick';
      readonly diskStalled: boolean;
      /** How long the log's current write has taken. */
      readonly writingMs?: number;
      readonly extraTicks?: number;
      readonly missedTicks?: number;
      readonly isPromisePending?: boolean;
      readonly isLeaderSending?: boolean;
      readonly isResting?: boolean;
    }
  /** Makes a leader send a heartbeat now. With `restMs`, the next one may take that long. */
  | { readonly type: 'beat'; readonly restMs?: number }
  /**
   * Proposes a batch in the next slot. Only allowed while `canPropose` is true. `awaitedBy` lists
   * the followers that should learn of it from the votes (shared-votes/).
   */
  | {
      readonly type: 'propose';
      readonly bytes: Uint8Array;
      readonly awaitedBy?: readonly ReplicaId[];
    }
  /** Sends these peers a commit notification now, ahead of the next `accept` or heartbeat. */
  | { readonly type: 'announce'; readonly to: readonly ReplicaId[] }
  /** Ends the epoch and names the next membership. Only allowed while `canStop` is true. */
  | { readonly type: 'stop'; readonly membership: Membership }
  /** Asks for a read index. The nonce must be one that this replica never used before. */
  | { readonly type: 'read'; readonly nonce: number }
  /** Like `read`, but a follower asks the voters itself. A `read` may follow with the same nonce. */
  | { readonly type: 'collectRead'; readonly nonce: number }
  /** This replica is shutting down, and gives its read lease back (member-leases/). */
  | { readonly type: 'returnLease' }
  /** The stream from a peer has ended, which hints that the peer is down. */
  | { readonly type: 'linkClosed'; readonly peer: ReplicaId }
  /** Part of a `fetch` response has arrived. Optional; it prevents timeouts on slow links. */
  | { readonly type: 'fetchProgress'; readonly from: ReplicaId }
  /** Chosen slots from a peer, in order; `undefined` if the fetch failed. */
  | {
      readonly type: 'fetched';
      readonly from: ReplicaId;
      readonly proposals: readonly EpochProposal[] | undefined;
      /** The peer's trim floor, if its log no longer holds the requested slots. */
      readonly floor?: Slot | undefined;
    }
  /**
   * The requested snapshot could not be installed. (After a success, the replica starts a new
   * core.)
   */
  | { readonly type: 'snapshotFailed'; readonly from: ReplicaId }
  /** Reports that the log was trimmed up to this slot. Trimmed slots accept no proposals. */
  | { readonly type: 'trimmed'; readonly upTo: Slot }
  /**
   * The store has applied all slots up to this one, so the core may forget their commands. `timeMs`
   * is the time of the store, if it keeps one (leadership/cluster-time.ts).
   */
  | { readonly type: 'applied'; readonly upTo: Slot; readonly timeMs?: number }
  | { readonly type: 'transfer'; readonly to: ReplicaId }
  /** The machine was paused for longer than a read lease tolerates. */
  | { readonly type: 'machinePaused' }
  /** The log may have lost writes at its end, so this replica must not vote any more. */
  | { readonly type: 'suspect' }
  /** Starts an election at once, without a pre-vote. For lessons and the state-space explorer. */
  | { readonly type: 'campaign' };

/** A record that the acceptor must make durable. */
export type LogRecord =
  | { readonly type: 'promised'; readonly epoch: Epoch; readonly ballot: Ballot }
  | {
      readonly type: 'accepted';
      readonly epoch: Epoch;
      readonly slot: Slot;
      readonly ballot: Ballot;
      readonly command: Command;
    };

export type RoleName = 'follower' | 'candidate' | 'leader';

export type Effect =
  | { readonly type: 'write'; readonly record: LogRecord }
  /** A replica also sends its own vote to itself, so that it takes the same path as a peer's. */
  | {
      readonly type: 'send';
      readonly to: ReplicaId;
      readonly message: Message;
      readonly after: number;
    }
  /** The command of this slot is final. Emitted once per slot, in slot order, without gaps. */
  | { readonly type: 'chosen'; readonly slot: Slot; readonly command: Command }
  /** Request chosen slots from a peer. The driver answers with the input `fetched`. */
  | { readonly type: 'fetch'; readonly to: ReplicaId; readonly from: Slot }
  /**
   * No peer that is ahead still has the needed slots in its log. Request a snapshot of the state at
   * a slot above `above`. The driver then starts a new core from it, or reports `snapshotFailed`.
   */
  | { readonly type: 'fetchSnapshot'; readonly to: ReplicaId; readonly above: Slot }
  | {
      readonly type: 'roleChanged';
      readonly role: RoleName;
      readonly ballot: Ballot;
      readonly leader: ReplicaId | undefined;
      readonly why: string;
      readonly reasonCode: RoleCause;
    }
  | {
      readonly type: 'readIndexed';
      readonly nonce: number;
      readonly readIndex: Slot;
      readonly ballot: Ballot;
    }
  /** A read index request failed because no leader served it. Retry with a new nonce. */
  | { readonly type: 'readRefused'; readonly nonce: number }
  /**
   * The epoch ended with the stop command in `slot`. This is the core's last effect: further input
   * goes to the core that `startNextEpoch` creates from this one (reconfiguration/epochs.ts).
   */
  | { readonly type: 'epochEnded'; readonly slot: Slot; readonly membership: Membership }
  /** Reports a protocol violation by a peer. */
  | Alarm;
