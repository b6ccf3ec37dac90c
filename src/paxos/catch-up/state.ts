/** Which peers are ahead of this replica, and what it has asked of them. */
import type { ReplicaId } from '../ballot.ts';
import type { Slot } from '../command.ts';

/** A running catch-up fetch. Snapshots do not time out by `ticks`: the driver reports failure. */
export interface Fetching {
  readonly from: ReplicaId;
  readonly what: 'slots' | 'snapshot';
  /** Whether the peer was the leader when the fetch started. */
  readonly fromLeader: boolean;
  /** Whether the response has started to arrive. If so, `ticks` counts from its latest bytes. */
  readonly isArriving?: boolean;
  ticks: number;
}

export interface CatchUpState {
  /** The highest `chosenUpTo` reported by each peer. */
  readonly peersChosenUpTo: Map<ReplicaId, Slot>;
  /** Ticks without progress although a slot above `chosenUpTo` is known to be chosen. */
  behindTicks: number;
  fetching: Fetching | undefined;
  /**
   * The trim floor that each peer has reported: its log holds no slot up to and including this one.
   */
  readonly floors: Map<ReplicaId, Slot>;
  /**
   * Peers whose fetches failed during this catch-up, oldest failure first. They are retried only
   * after the other peers.
   */
  failed: readonly ReplicaId[];
  /** Peers that failed to send a snapshot since this replica fell behind. */
  failedSnapshots: readonly ReplicaId[];
  /** The last peer in this catch-up whose response arrived after the fetch had timed out. */
  slowPeer: ReplicaId | undefined;
  /** Whether the next fetch is delayed because the last one returned no slots. */
  isPausing: boolean;
  /** Whether a message from the leader was partly received at the last tick. */
  isLeaderSending: boolean;
}

export function newCatchUp(): CatchUpState {
  return {
    peersChosenUpTo: new Map(),
    behindTicks: 0,
    fetching: undefined,
    floors: new Map(),
    failed: [],
    failedSnapshots: [],
    slowPeer: undefined,
    isPausing: false,
    isLeaderSending: false,
  };
}
