/**
 * An omniscient observer that checks the replicas at every message, every step of a core and every
 * completed write. The invariants have the numbers of docs/internals/testing.md. Each subject has
 * its own file.
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Command, EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import type { LogRecord } from '../../../../src/paxos/effects.ts';
import { levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Membership } from '../../../../src/paxos/membership.ts';
import type { OpenedStorage } from '../../../../src/storage/opened-storage.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../../../src/replica/limits.ts';
import type { ReplicaEvent, StepWatcher } from '../../../../src/replica/ports.ts';
import type { Clock } from '../../../../src/runtime/clock.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { MemoryDatabase } from '../../memory-storage/memory-database.ts';
import { caught, DamagedStateError } from '../../../../src/storage/database/storage-error.ts';
import type { State } from '../../../../src/storage/state/state.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { Plan } from '../plan/plan.ts';
import { ReplicaProbes } from '../probes/replica-probes.ts';
import { StepProbes } from '../probes/core-probes.ts';
import { Probes } from '../probes/probes.ts';
import type { Trace } from '../trace/trace.ts';
import { ChosenLog } from './chosen-log.ts';
import { ClusterTimes } from './cluster-times.ts';
import { Compactions } from './compactions.ts';
import { EngineFiles } from './engine-files.ts';
import { FollowerReads } from './follower-reads.ts';
import { GhostTrace } from './ghost-trace.ts';
import { Epochs } from './epochs.ts';
import { check } from './invariant.ts';
import { Learners } from './learners.ts';
import { Leases } from './read-leases.ts';
import { rankOf } from './ranks.ts';
import { ReplicaStates } from './replica-states.ts';
import { Resources } from './resources.ts';
import { bothOf, StepChecks } from './step-checks.ts';
import { Silence } from './silence.ts';

export interface GhostOptions {
  readonly limits?: ReplicaLimits;
  /** If absent, the engine's files are not checked. */
  readonly engine?: Plan['engine'] | undefined;
  /** What the fastest clock that this world allows would show. */
  readonly fastestMs?: () => number;
  readonly trace?: Trace;
  readonly probes?: Probes;
  /** Called after each slot that a replica has applied. */
  readonly onApplied?: (id: ReplicaId, slot: Slot) => void;
}

export class Ghost {
  /** How often a replica has found its state damaged. */
  damagedStates = 0;
  readonly epochs = new Epochs();
  readonly #learners = new Learners(this.epochs);
  readonly #times: ClusterTimes;
  readonly #states: ReplicaStates;
  readonly #compactions: Compactions;
  readonly #resources: Resources;
  readonly #engineFiles: EngineFiles | undefined;
  readonly #trace: GhostTrace;
  readonly #probes: Probes;
  readonly #onApplied: (id: ReplicaId, slot: Slot) => void;
  readonly #replicaProbes: ReplicaProbes;
  readonly #replicas = new Map<ReplicaId, () => Replica | undefined>();
  /** The chosen log, with the model of the store. */
  readonly log: ChosenLog;
  readonly #silence: Silence;
  readonly leases: Leases;
  readonly #followerReads: FollowerReads;
  #history: string[] = [];
  leaders = 0;
  campaigns = 0;

  constructor(options: GhostOptions = {}) {
    const { limits = DEFAULT_REPLICA_LIMITS, probes = new Probes(), trace } = options;
    this.#probes = probes;
    this.#times = new ClusterTimes(options.fastestMs);
    this.#onApplied = options.onApplied ?? (() => undefined);
    this.#replicaProbes = new ReplicaProbes(probes);
    this.log = new ChosenLog(this.epochs.chosen, limits, probes, () =>
      levelOf(this.epochs.membershipOf(1) ?? {}),
    );
    this.#compactions = new Compactions(probes);
    this.#states = new ReplicaStates(this.log, this.epochs);
    this.#silence = new Silence(this.epochs);
    this.leases = new Leases(this.#replicas, probes);
    this.#followerReads = new FollowerReads(this.#replicas, probes);
    this.#resources = new Resources(limits);
    const { engine } = options;
    this.#engineFiles = engine === undefined ? undefined : new EngineFiles(engine, probes);
    this.#trace = new GhostTrace(trace);
  }

  get chosen(): ReadonlyMap<Slot, Command> {
    return this.epochs.chosen;
  }

  /** The highest slot that any replica has applied. */
  get highestApplied(): Slot {
    return this.#states.highestApplied;
  }

  /** The history below this revision was discarded for space somewhere. Snapshots pass that on. */
  get historyCutAt(): number {
    return this.#engineFiles?.historyCutAt ?? 0;
  }

  /** The latest events, for the report of a failure. */
  get recent(): readonly string[] {
    return this.#history;
  }

  note(line: string): void {
    this.#history.push(line);
    if (this.#history.length > 400) this.#history = this.#history.slice(200);
  }

  membership(membership: Membership): void {
    this.epochs.membership(membership);
  }

  /** A leader that the ghost has not seen has stamped a command with this cluster time. */
  stamped(timeMs: number): void {
    this.#times.stamped(timeMs);
  }

  booted(id: ReplicaId, boot: number): void {
    this.epochs.booted(id);
    this.#replicaProbes.booted(id);
    this.#compactions.booted(id);
    this.note(`boot ${boot} of replica ${id}`);
  }

  event(id: ReplicaId, event: ReplicaEvent): void {
    const isFork = 'reason' in event && /its log differs|has another history/.test(event.reason);
    check(!isFork, 'I1: no replica finds two commands for a slot', JSON.stringify(event));
    check(event.type !== 'alarm', 'I22: no replica raises an alarm', JSON.stringify(event));
    if (event.type === 'role' && event.role === 'leader') this.leaders += 1;
    if (event.type === 'role' && event.role === 'candidate') this.campaigns += 1;
    if (event.type === 'snapshot' && event.fact === 'installed') {
      this.#compactions.installed(id, event.slot, this.#states.appliedUpTo(id));
      if (this.log.resultOf(event.slot)?.isOld) this.#probes.reached('snapshotOfOldEpoch');
    }
    if (event.type === 'damagedState') {
      this.damagedStates += 1;
      this.#compactions.discarded(id);
    }
    this.#replicaProbes.event(event);
    this.#trace.event(id, event);
    this.note(`replica ${id}: ${JSON.stringify(event)}`);
  }

  /** I9: its disk may have forgotten votes, so it must not vote any more. */
  silence(id: ReplicaId): void {
    this.#silence.begins(id);
  }

  /** Whether the promise on its disk is higher than this ballot. */
  hasPromisedAbove(id: ReplicaId, ballot: Ballot): boolean {
    const { latest } = this.epochs;
    return latest > 0 && this.epochs.of(latest).acceptors.promisedBy(id) > rankOf(ballot);
  }

  /** The world has replaced or damaged this disk. */
  forget(id: ReplicaId): void {
    this.silence(id);
    this.startsOver(id);
  }

  /** The replica has an empty disk, and an incarnation that has promised nothing. */
  startsOver(id: ReplicaId): void {
    this.#states.gotNewLog(id);
    for (const { acceptors } of this.epochs.all()) acceptors.forget(id);
    this.#compactions.forget(id);
  }

  /** The world has deleted its state, and nothing else. */
  lostState(id: ReplicaId): void {
    this.#compactions.lostState(id);
  }

  /**
   * The world has damaged a record. The replica may then discard its state, or its log has
   * unreadable records.
   */
  damaged(id: ReplicaId, what: 'log' | 'state'): void {
    if (what === 'state') this.#compactions.damaged(id);
    else this.#states.damagedLog(id);
  }

  /** Observes each step of one replica's core. */
  watcherOf(id: ReplicaId, replica: () => Replica | undefined, clock: Clock): StepWatcher {
    this.#replicas.set(id, replica);
    const [learners, resources, times] = [this.#learners, this.#resources, this.#times];
    const shared = { epochs: this.epochs, learners, resources, times, leases: this.leases };
    const checks = new StepChecks({
      ...shared,
      followerReads: this.#followerReads,
      probes: this.#probes,
      id,
      replica,
      clock,
    });
    return bothOf(checks, new StepProbes(this.#probes));
  }

  /** Observes each completed write of the log, and each applied slot. */
  watchStorage(id: ReplicaId, stateOnDisk: () => Slot, storage: OpenedStorage): void {
    const { log, recovered, store } = storage;
    this.#compactions.opened(id, storage);
    const above = Math.max(store.durablyApplied, recovered.floor);
    if (this.epochs.recovered(id, recovered, above)) this.#probes.reached('restartWithMore');
    if (recovered.chosenUpTo < this.epochs.chosenUpTo) {
      this.#probes.reached('restartBehindOthers');
    }
    if (recovered.epoch > 1) this.#probes.reached('epochBegunAfterRestart');
    this.#replicaProbes.watchStorage(storage);
    for (const proposal of recovered.proposals) {
      this.epochs.found(id, proposal);
      this.#durable(id, proposal);
    }
    this.#learners.started(id, store.appliedUpTo);
    this.#resources.started(id, recovered.proposals.length);
    this.#states.opened(id, store, log);
    const append = log.append.bind(log);
    log.append = (batch, done) => {
      append(batch, (error) => {
        if (error === undefined) {
          this.#compactions.appended(id, batch.records, log.floor, stateOnDisk);
          this.#wrote(id, batch.records);
        }
        done(error);
      });
    };
    const flush = store.flush.bind(store);
    store.flush = (done) => {
      flush((error) => {
        if (error === undefined) this.#compactions.flushed(id, store.durablyApplied);
        done(error);
      });
    };
    const applySteps = store.applySteps.bind(store);
    const applied = (slot: Slot): void => {
      this.#states.afterApply(id, store);
      this.#checkTime(slot);
      this.#trace.applied(id, slot);
      this.#onApplied(id, slot);
    };
    const [states, sums] = [this.#states, this.#engineFiles?.sums];
    store.applySteps = function* (change) {
      states.beforeApply(id, change);
      sums?.applied(change);
      yield* applySteps(change);
      applied(change.slot);
    };
  }

  /** Observes what each flush leaves in the database of this state. */
  watchFiles(id: ReplicaId, store: State, database: MemoryDatabase): void {
    this.#engineFiles?.watch(id, store, database, () => this.hasDamagedState(id));
  }

  /** Below level 4, the stamp of a deposed leader's command can still move the time. */
  #checkTime(slot: Slot): void {
    const result = this.log.resultOf(slot);
    if (result === undefined) return;
    const mayBegin = result.hasMark && result.commands.length > 0;
    this.#times.applied(slot, result.timeMs, mayBegin ? this.chosen.get(slot)?.timeMs : undefined);
  }

  #wrote(id: ReplicaId, records: readonly LogRecord[]): void {
    const epochs = new Set(records.map(({ epoch }) => epoch));
    for (const epoch of epochs) {
      const ofEpoch = records.filter((record) => record.epoch === epoch);
      this.epochs.of(epoch).acceptors.durable(id, ofEpoch);
    }
    for (const record of records) {
      this.#trace.durable(id, record);
      if (record.type === 'accepted') this.#durable(id, record);
    }
  }

  #durable(id: ReplicaId, proposal: EpochProposal): void {
    const { proposals, voters } = this.epochs.of(proposal.epoch);
    const chosen = proposals.durable(id, proposal, voters);
    if (chosen === undefined) return;
    this.#trace.chosen(id, chosen);
    this.epochs.advance();
  }

  /** A process exits because its disk is bad. */
  processEnds(error: Error): void {
    this.#replicaProbes.processEnds(error);
  }

  /**
   * I12: checks everything that the store shows now. Long values come from the disk, so a store that
   * the world has damaged may report that instead. It must never show a wrong item.
   */
  inspect(id: ReplicaId, store: State): void {
    const error = caught(() => this.#states.inspect(id, store));
    if (error instanceof DamagedStateError && this.hasDamagedState(id)) return;
    if (error !== undefined) throw error;
  }

  /** Whether the world has damaged a record of the replica's state. */
  hasDamagedState(id: ReplicaId): boolean {
    return this.#compactions.isDamaged(id);
  }

  /** I11: a peer only receives chosen slots, never a proposal that lost. */
  served(from: ReplicaId, proposals: readonly EpochProposal[]): void {
    this.#learners.served(from, proposals);
  }

  /** Call for every message when it reaches a process. */
  arrived(to: ReplicaId, message: PeerMessage): void {
    this.#replicaProbes.arrives(message, this.#replicas.get(to)?.());
  }

  /** Call for every message when it is sent. */
  sent(from: ReplicaId, _to: ReplicaId, message: PeerMessage): void {
    this.#silence.sent(from, message);
    this.#compactions.sent(from, message);
    if (message.type === 'forwarded') this.#sentOutcome(from, message);
    else if (message.type !== 'forward' && 'epoch' in message) this.#sentInEpoch(from, message);
  }

  #sentInEpoch(from: ReplicaId, message: Message): void {
    const { acceptors, campaigns, proposals } = this.epochs.of(message.epoch);
    switch (message.type) {
      case 'prepare':
        campaigns.sentPrepare(from, message.ballot);
        return acceptors.sentInBallot(from, message.ballot);
      case 'readIndex':
        return this.#learners.asksLeader(from, message.nonce);
      case 'confirmLeader':
        return acceptors.sentInBallot(from, message.ballot);
      case 'takeOver':
        acceptors.sentInBallot(from, message.ballot);
        return this.#learners.announced(from, message.chosenUpTo);
      case 'promise':
        this.#learners.announced(from, message.chosenUpTo);
        return acceptors.sentPromise(from, message);
      case 'accept':
        proposals.attempt(message.slot, message.ballot, message.command);
        acceptors.sentInBallot(from, message.ballot);
        return this.#learners.announced(from, message.chosenUpTo);
      case 'accepted':
        return acceptors.sentAccepted(from, message.slot, message.ballot);
      case 'leaderConfirmed':
        return acceptors.sentConfirmation(from, message);
      case 'announce':
      case 'heartbeat':
        acceptors.sentInBallot(from, message.ballot);
        return this.#learners.announced(from, message.chosenUpTo);
      case 'status':
        return this.#learners.announced(from, message.chosenUpTo);
      case 'readIndexed':
        return this.#learners.announced(from, message.chosenUpTo ?? message.readIndex ?? 0);
      case 'readConfirmed':
        return this.#learners.announced(from, message.bound?.chosenUpTo ?? 0);
      case 'epochEnded':
        this.#probes.reached('epochEndedTold');
        return this.#learners.announced(from, message.slot);
      default:
        return undefined;
    }
  }

  /** I14: a replica that reports a command as applied has applied it. */
  #sentOutcome(from: ReplicaId, { outcome }: Extract<PeerMessage, { type: 'forwarded' }>): void {
    if (outcome.type !== 'applied' || this.#states.appliedUpTo(from) >= outcome.slot) return;
    check(
      false,
      'I14: a command is applied before it is answered',
      `slot ${outcome.slot} at replica ${from}`,
    );
  }
}
