/**
 * The snapshots of a replica: those that it sends to peers that are too far behind for its log, and
 * the one that it fetches itself, because it is too far behind or has no usable state.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import { type Membership, memberOf } from '../../paxos/membership.ts';
import type { EngineOptions } from '../../storage/engine/open-engine.ts';
import { StagingLock } from '../../storage/state/staging-lock.ts';
import type { StateMeta } from '../../storage/state/state-meta.ts';
import type { State } from '../../storage/state/state.ts';
import type { Network, SnapshotResponse, SnapshotRequest } from '../../transport/network.ts';
import type { SnapshotTransfer } from '../api.ts';
import type { SendingFact } from '../replica-events.ts';
import type { ReplicaLimits } from '../../replica/limits.ts';
import type { DiskSpace, ReplicaEvent } from '../../replica/ports.ts';
import type { MembershipStore } from '../../repair/ports.ts';
import type { Clock, Scheduler } from '../../runtime/clock.ts';
import { SnapshotReceiver, type StagingArea } from './snapshot-receiver.ts';
import { SnapshotSender } from './snapshot-sender.ts';

export interface SnapshotsOptions {
  readonly self: ReplicaId;
  readonly directory: Pick<MembershipStore, 'incarnation'>;
  readonly network: Network;
  readonly staging: StagingArea;
  readonly stagedEngine?: EngineOptions | undefined;
  readonly diskSpace: Pick<DiskSpace, 'isExhausted'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: ReplicaLimits;
  /** Generates a snapshot id: 32 hexadecimal digits. */
  readonly drawId: () => string;
  /** Times a state read to detect a hung disk. Call the returned function when it completes. */
  readonly watchDisk: () => () => void;
  readonly observe: (event: ReplicaEvent) => void;
  /** Called when a peer requests a chunk of the snapshot taken at `slot`. */
  readonly onSent: (to: ReplicaId, slot: Slot) => void;
  /** Called when a peer requests the first chunk of a snapshot, and when it gets the last. */
  readonly onSending: (fact: SendingFact, to: ReplicaId, slot: Slot) => void;
  readonly onFatal: (error: Error) => void;
  /**
   * Called when a snapshot is fully downloaded. Returns false if it is of no use. Otherwise
   * the snapshot replaces the replica's state, and `begin` is called again.
   */
  readonly onComplete: (meta: StateMeta) => boolean;
}

/** A search among the peers for a snapshot at a slot higher than `above`. */
interface Rebuild {
  readonly above: Slot;
  /** Former members, asked after the current ones: a removed replica still has its state. */
  readonly former: readonly ReplicaId[];
  /** Called after each pass in which no peer had a recent enough state. */
  readonly onNoneFound: () => void;
  next: number;
  againAtMs: number;
}

/** Approximate snapshot overhead per entry, on top of its key and value. */
const ENTRY_BYTES = 60;

export class Snapshots {
  readonly #options: SnapshotsOptions;
  readonly #lock = new StagingLock();
  #membership: Membership | undefined;
  /** The epoch in which this replica joined. It cannot start from a state of an earlier epoch. */
  #joinedIn = 1;
  #sender: SnapshotSender | undefined;
  #receiver: SnapshotReceiver | undefined;
  #rebuild: Rebuild | undefined;
  /** The peer that failed to send the last snapshot. */
  #failed: ReplicaId | undefined;
  #stopTicks: (() => void) | undefined;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  /** Starts serving snapshots of the opened store to peers. */
  begin(membership: Membership, store: State): void {
    const { clock, drawId, limits, onFatal, onSending, onSent, watchDisk } = this.#options;
    this.#membership = membership;
    this.#joinedIn = membership.epoch;
    this.#sender = new SnapshotSender({
      openView: (watchScan) => store.openView(watchScan),
      expectedBytes: () => expectedBytesOf(store),
      watchDisk,
      clock,
      limits: limits.snapshots,
      drawId,
      onSent,
      onSending,
      onFatal,
    });
  }

  /** Serves a snapshot chunk, unless the peer is in a later epoch and so could not use it. */
  serve(
    from: ReplicaId,
    request: SnapshotRequest,
    done: (answer: SnapshotResponse | undefined) => void,
  ): void {
    if (this.#sender === undefined || request.epoch > (this.#membership?.epoch ?? 0)) {
      return done(undefined);
    }
    this.#sender.serve(from, request, done);
    this.#keepTicking();
  }

  /** Keeps a peer's snapshot open while the peer is still downloading it. */
  keep(to: ReplicaId): void {
    this.#sender?.keep(to);
  }

  setMembership(membership: Membership): void {
    this.#membership = membership;
  }

  /** Downloads a peer's snapshot, cancelling any earlier download. Calls `failed` if it cannot. */
  pull(from: ReplicaId, above: Slot, failed: () => void): void {
    const { clock, limits, network, observe, onComplete, onFatal, self, staging } = this.#options;
    const membership = this.#membership;
    if (membership === undefined) return failed();
    const { incarnation } = this.#options.directory;
    this.#receiver?.stop();
    const { clusterId } = membership;
    const end = (): void => {
      this.#receiver = undefined;
      failed();
    };
    const receiver = new SnapshotReceiver({
      from,
      mayContinue: (id) => memberOf(membership, id) !== undefined && id !== this.#failed,
      above,
      epoch: this.#joinedIn,
      identity: { clusterId, replicaId: self, incarnation },
      lock: this.#lock,
      network,
      area: staging,
      engine: this.#options.stagedEngine,
      diskSpace: this.#options.diskSpace,
      clock,
      limits: limits.snapshots,
      onFact: (fact, slot) => observe({ type: 'snapshot', fact, from: receiver.from, slot }),
      onComplete: (meta) => {
        if (!onComplete(meta)) return end();
        const slot = meta.appliedUpTo;
        this.#receiver = undefined;
        observe({ type: 'snapshot', fact: 'installed', from: receiver.from, slot });
      },
      onFailed: () => {
        observe({ type: 'snapshot', fact: 'failed', from, slot: 0 });
        this.#failed = from;
        end();
      },
      onFatal,
    });
    this.#receiver = receiver;
    receiver.start();
    this.#keepTicking();
  }

  /**
   * Fetches a snapshot at a slot above `above`, trying each current member and each member of
   * `before` in turn. Calls `onNoneFound` after each unsuccessful pass.
   */
  rebuild(
    above: Slot,
    before: Pick<Membership, 'members'>,
    onNoneFound = (): void => undefined,
  ): void {
    const former = before.members.map(({ id }) => id);
    this.#rebuild = { above, former, onNoneFound, next: 0, againAtMs: 0 };
    this.#keepTicking();
  }

  get isRebuilding(): boolean {
    return this.#rebuild !== undefined;
  }

  get transfers(): readonly SnapshotTransfer[] {
    const sent = (this.#sender?.progress ?? []).map(({ to, ...progress }): SnapshotTransfer => ({
      direction: 'to',
      peer: to,
      ...progress,
    }));
    if (this.#receiver === undefined) return sent;
    const { from, progress } = this.#receiver;
    return [...sent, { direction: 'from', peer: from, ...progress }];
  }

  /** Stops sending and fetching snapshots until `begin` is called again. */
  stop(): void {
    this.#sender?.close();
    this.#sender = undefined;
    this.#receiver?.stop();
    this.#receiver = undefined;
    this.#rebuild = undefined;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  #keepTicking(): void {
    const { limits, scheduler } = this.#options;
    this.#stopTicks ??= scheduler.every(limits.tickMs, () => this.#tick());
  }

  #tick(): void {
    this.#sender?.tick();
    this.#receiver?.tick();
    this.#pullToRebuild();
    const isBusy = this.#sender?.hasOpenSnapshots === true || this.#receiver !== undefined;
    if (isBusy || this.#rebuild !== undefined) return;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  #pullToRebuild(): void {
    const rebuild = this.#rebuild;
    const { clock, limits, self } = this.#options;
    if (rebuild === undefined || this.#receiver !== undefined) return;
    if (clock.nowMs() < rebuild.againAtMs) return;
    const members = (this.#membership?.members ?? []).map(({ id }) => id);
    const peers = [...new Set([...members, ...rebuild.former])].filter((id) => id !== self);
    const peer = peers[rebuild.next % Math.max(1, peers.length)];
    rebuild.next += 1;
    if (peer === undefined) return;
    this.pull(peer, rebuild.above, () => {
      rebuild.againAtMs = clock.nowMs() + limits.snapshots.retryMs;
      if (rebuild.next % peers.length === 0) rebuild.onNoneFound();
    });
  }
}

function expectedBytesOf({ historyBytes, size }: State): number | undefined {
  return size && size.bytes + size.keys * ENTRY_BYTES + historyBytes;
}
