/**
 * A host's side towards its peers. It passes their messages to the replica, and does what needs no
 * replica: it founds or joins the cluster, rejoins it, and finds an epoch that it has missed.
 */
import { type Notice, refusal } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { leaderOf } from '../paxos/core-state.ts';
import type { Membership } from '../paxos/membership.ts';
import { LOST_MS, MissedEpochs, type RunningReplica } from '../repair/missed-epochs.ts';
import { OwnAddress } from '../repair/own-address.ts';
import { Readmission } from '../repair/readmission.ts';
import type { Replica } from '../replica/replica.ts';
import { assert } from '../runtime/assert.ts';
import { runOrFail } from '../runtime/errors.ts';
import { lineageFor } from '../storage/state/lineage.ts';
import type {
  MembershipOutcome,
  MembershipRequest,
  Probed,
} from '../transport/membership-request.ts';
import {
  type BootstrapMessage,
  isBootstrap,
  type PeerMessage,
} from '../transport/messages/messages.ts';
import {
  type ChosenRequest,
  type ChosenResponse,
  type KnownWrites,
  type NetworkHandlers,
  NO_KNOWN_WRITES,
  type SnapshotRequest,
  type SnapshotResponse,
  type TimelineReport,
} from '../transport/network.ts';
import { Bootstrap } from './bootstrap.ts';
import { drawHex, type HostOptions } from './host-options.ts';
import type { Lifecycle } from './lifecycle.ts';
import { isInDoubt, leaderKnownBy } from './status.ts';

/** Retry interval for the messages that bootstrap or rejoin a cluster. */
const BOOTSTRAP_MS = 200;

export class PeerHandlers implements NetworkHandlers {
  readonly #options: HostOptions;
  readonly #lifecycle: Lifecycle;
  readonly #bootstrap: Bootstrap;
  readonly #readmission: Readmission;
  readonly #missedEpochs: MissedEpochs;
  readonly #address: OwnAddress;
  #stopTicks: (() => void) | undefined;
  #isStarted = false;
  #hasBegun = false;
  #isClosed = false;

  constructor(options: HostOptions, lifecycle: Lifecycle) {
    this.#options = options;
    this.#lifecycle = lifecycle;
    this.#bootstrap = new Bootstrap({
      ...options,
      membership: () => this.#lifecycle.membership,
      runStep: (step) => this.#runStep(step),
      drawClusterId: () => drawHex(options.drawInteger, 32),
      onGenesis: (membership) => this.#begin(membership, true),
      onRefused: (reason) => options.observe(refusal(reason)),
    });
    this.#address = new OwnAddress(options);
    this.#readmission = new Readmission({
      ...options,
      isReached: () => this.#address.isReached,
      membership: () => this.#lifecycle.membership ?? options.directory.latest,
      leader: () => leaderKnownBy(this.#replica)?.id,
    });
    this.#missedEpochs = new MissedEpochs({
      ...options,
      isRebuilding: () => this.#lifecycle.snapshots.isRebuilding,
      onMembership: (membership) => {
        this.#lifecycle.snapshots.setMembership(membership);
        options.onMembership(membership);
      },
      running: () => this.#running,
      onLeftBehind: (membership, verdict) => {
        if (verdict?.type !== 'prevails') return this.#lifecycle.continueFrom(membership);
        options.directory.noteMembership(membership);
        verdict.giveWay();
      },
    });
  }

  /** Starts the host from its stored genesis record, or begins bootstrap if there is none. */
  start(): void {
    assert(!this.#isStarted, 'a host must be started only once');
    this.#isStarted = true;
    if (this.#isClosed) return;
    const { scheduler, chores = scheduler } = this.#options;
    this.#stopTicks = chores.every(BOOTSTRAP_MS, () => {
      runOrFail(this.#options, () => this.#lifecycle.oldDirectory.tick());
      this.#runStep(() => {
        this.#address.tick();
        this.#bootstrap.tick();
        this.#readmission.tick();
        this.#missedEpochs.tick();
      });
    });
    const { genesis } = this.#options.directory;
    if (genesis !== undefined) this.#begin(genesis, false);
    this.#runStep(() => this.#bootstrap.tick());
  }

  /**
   * Runs `step` only between `start` and `close`, and not while an old directory must be left alone.
   * Peers resend any message that this drops.
   */
  #runStep(step: () => void): void {
    const mayRun = this.#isStarted && this.#lifecycle.oldDirectory.waitsFor === undefined;
    if (mayRun && !this.#isClosed) runOrFail(this.#options, step);
  }

  close(): void {
    this.#isClosed = true;
    this.#stopTicks?.();
  }

  /** Why this replica is in no cluster yet, if it is not. */
  get waitsFor(): Notice | undefined {
    return this.#bootstrap.waitsFor;
  }

  get warning(): Notice | undefined {
    return this.#readmission.warning;
  }

  get #replica(): Replica | undefined {
    return this.#lifecycle.replica;
  }

  /** Handles a peer's message, even during shutdown, so that voting and the handover continue. */
  onMessage(from: ReplicaId, message: PeerMessage, knownWrites: KnownWrites): void {
    this.#address.isReached = true;
    if (!isBootstrap(message)) return this.#replica?.onMessage(from, message, knownWrites);
    if (message.type === 'genesis') this.#lifecycle.oldDirectory.hear(message.membership);
    const forks = this.#replica?.repair.forks;
    // A suspect with a damaged log only introduces itself, but its state counts in a fork.
    if (message.type === 'introduce') forks?.admits(from, knownWrites.history, message);
    else if (forks?.isRival(from) === true) return;
    this.#runStep(() => this.#receiveBootstrap(from, message, knownWrites.history));
  }

  #receiveBootstrap(from: ReplicaId, message: BootstrapMessage, history?: TimelineReport): void {
    if (message.type !== 'genesis') return this.#bootstrap.receive(from, message);
    const { membership } = message;
    const { core, repair } = this.#replica ?? {};
    const isOurs = membership.clusterId === core?.membership.clusterId;
    const verdict = repair?.forks.judgeEpoch(from, membership.epoch, isOurs ? history : undefined);
    if (verdict?.type === 'ignored') return;
    const isTaken =
      this.#readmission.takes(membership) || this.#missedEpochs.takes(membership, verdict);
    if (!isTaken) this.#bootstrap.receive(from, message);
  }

  isLost(): boolean {
    const { oldDirectory, snapshots } = this.#lifecycle;
    if (snapshots.isRebuilding || oldDirectory.awaitsQuorum) return true;
    return (this.#running?.leaderlessMs ?? 0) >= LOST_MS;
  }

  get #running(): RunningReplica | undefined {
    if (this.#replica === undefined) return undefined;
    const { core, peers, suspicion } = this.#replica;
    return {
      membership: core.membership,
      chosenUpTo: core.learner.chosenUpTo,
      isHeard: (id) => peers.isReachable(id),
      leaderlessMs: suspicion ? 0 : peers.leaderlessMs(core, this.#options.clock.nowMs()),
    };
  }

  knownWritesFor(peer: ReplicaId, messageType: string): KnownWrites {
    const replica = this.#replica;
    if (replica !== undefined) {
      const known = replica.repair.lostWrites.knownWritesFor(peer);
      return messageType === 'genesis'
        ? { ...known, history: replica.repair.forks.epochReportFor(peer) }
        : known;
    }
    const lineage = this.#lifecycle.offeredLineage;
    const history = lineage && { lineage: lineageFor(lineage, 0), hasMajority: false };
    return { ...NO_KNOWN_WRITES, history };
  }

  onLink(): void {
    if (this.#replica === undefined) this.#runStep(() => this.#bootstrap.tick());
  }

  onLinkClosed(peer: ReplicaId): void {
    this.#replica?.onLinkClosed(peer);
  }

  /** Serves chosen slots to replica `by`, which is catching up. */
  serveChosen(
    request: ChosenRequest,
    done: (answer: ChosenResponse | undefined) => void,
    by?: ReplicaId,
  ): void {
    if (this.#replica === undefined) done(undefined);
    else this.#replica.serveChosen(request, done, by);
  }

  serveSnapshot(
    from: ReplicaId,
    request: SnapshotRequest,
    done: (answer: SnapshotResponse | undefined) => void,
  ): void {
    const replica = this.#replica;
    if (this.#isClosed || (replica !== undefined && !mayServeSnapshot(replica, from))) {
      return done(undefined);
    }
    // A snapshot is read from the disk. If that is too old for the peer, its next request succeeds.
    if (request.id === '') replica?.flusher.expedite(replica.store.appliedUpTo);
    this.#lifecycle.snapshots.serve(from, request, done);
  }

  keepSnapshot(from: ReplicaId): void {
    this.#lifecycle.snapshots.keep(from);
  }

  serveProbe(): Probed | undefined {
    if (!this.#lifecycle.oldDirectory.answersProbes) return undefined;
    this.#address.isProbed = true;
    const { directory, diskSpace, version, wallMs } = this.#options;
    // A replica with outdated data answers as the empty one that it will be after its readmission.
    const { isOutdated } = this.#readmission;
    const incarnation = isOutdated ? directory.nextIncarnation() : directory.incarnation;
    const clusterId = isOutdated ? '' : (directory.genesis?.clusterId ?? '');
    return { incarnation, version, clusterId, disk: diskSpace.level, wallMs: wallMs() };
  }

  serveMembershipRequest(
    request: MembershipRequest,
    done: (outcome: MembershipOutcome) => void,
  ): void {
    if (this.#replica === undefined) return done({ type: 'notApplied', reason: 'notReady' });
    this.#replica.members.membershipRequests.execute(request, done);
  }

  #begin(genesis: Membership, isNew: boolean): void {
    assert(this.#isStarted && !this.#hasBegun, 'a host must begin only once, after start()');
    this.#hasBegun = true;
    const { observe, onMembership } = this.#options;
    onMembership(genesis);
    const members = genesis.members.map(({ id }) => id);
    if (isNew) observe({ type: 'genesis', clusterId: genesis.clusterId, members });
    this.#lifecycle.begin(genesis);
  }
}

/**
 * A replica whose state may have diverged serves no snapshots, unless it is the leader: if no
 * majority agrees on a state, the others converge by copying the leader's.
 */
function mayServeSnapshot(replica: Replica, peer: ReplicaId): boolean {
  const { core } = replica;
  return replica.knowsLevel(peer) && (!isInDoubt(replica) || leaderOf(core) === core.self);
}
