/**
 * The loop that owns the Paxos core. In each turn it handles the events that have arrived, steps
 * the core, and starts one synced write for everything that must become durable. Messages that
 * depend on the write leave when it is done. Events that arrive during a write form the next batch.
 * The loop awaits nothing: whatever takes time comes back as an event. A large command is copied at
 * each stage of a turn, so then the stages run in separate turns of the event loop.
 *
 * The core's effects are executed only here, in the order in which the core returned them.
 */
import type { RoleCause } from '../paxos/leadership/role-causes.ts';
import { toError } from '../runtime/errors.ts';
import type { Alarm } from '../paxos/alarms.ts';
import type { Ballot, ReplicaId } from '../paxos/ballot.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { step } from '../paxos/core.ts';
import { startNextEpoch } from '../paxos/reconfiguration/epochs.ts';
import type { CoreState } from '../paxos/core-state.ts';
import type { Effect, Input, LogRecord, RoleName } from '../paxos/effects.ts';
import { unreachable } from '../runtime/assert.ts';
import type { Membership } from '../paxos/membership.ts';
import type { Message } from '../paxos/messages.ts';
import type { Network } from '../transport/network.ts';
import { ChosenFetcher } from './log/chosen-fetcher.ts';
import type { Forks } from '../repair/forks.ts';
import { GroupCommit, type LogAppender } from './log/group-commit.ts';
import type { StepWatchers } from './traces/step-watchers.ts';
import type { Meter } from './ports.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';

export interface RoleChange {
  readonly role: RoleName;
  readonly ballot: Ballot;
  readonly leader: ReplicaId | undefined;
  readonly why: string;
  readonly reasonCode: RoleCause;
}

export interface LoopHandlers {
  readonly onChosen: (slot: Slot, command: Command) => void;
  readonly onRole: (change: RoleChange) => void;
  readonly onReadIndexed: (nonce: number, readIndex: Slot) => void;
  readonly onReadRefused: (nonce: number) => void;
  /** Called after the next epoch's core is created, before its first effects are executed. */
  readonly onEpochEnded: (slot: Slot, membership: Membership) => void;
  /** Called with the new membership before a stop (reconfiguration) command is logged. */
  readonly onStop: (membership: Membership) => void;
  readonly onAlarm: (alarm: Alarm) => void;
  /** Called once the loop has handled its queued events, to apply chosen slots. */
  readonly onEventsEnd: () => void;
  /** Called after `onEventsEnd`, to propose and forward writes and to start reads. */
  readonly onTurnEnd: () => void;
  /** Called when a log write fails, just before `onFatal`. */
  readonly onWriteFailed: (error: Error) => void;
  /** Called on a bug or a disk failure. The process must then exit. */
  readonly onFatal: (error: Error) => void;
}

/** Fetches a peer's state at a slot above `above`, and restarts the replica on it. */
export type FetchSnapshot = (from: ReplicaId, above: Slot, failed: () => void) => void;

export interface LoopOptions {
  readonly core: CoreState;
  readonly log: LogAppender;
  readonly network: Network;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly forks: Pick<Forks, 'learnable'>;
  readonly catchUpBytes: number;
  /** Fetches a peer's snapshot. Success stops this loop; otherwise `failed` is called once. */
  readonly fetchSnapshot: FetchSnapshot;
  readonly handlers: LoopHandlers;
  readonly stepWatchers: StepWatchers;
  readonly meter?: Meter | undefined;
}

/** Command size at which the loop yields between stages. Smaller ones cannot delay a heartbeat. */
const LONG_BYTES = 512 * 1024;

/** The stages of one turn of the replica loop, in order. */
const STAGES = ['events', 'vote', 'apply', 'turnEnd', 'write'] as const;

export class Loop {
  readonly commit: GroupCommit;
  readonly #options: LoopOptions;
  readonly #fetcher: ChosenFetcher;
  #core: CoreState;
  #events: (() => void)[] = [];
  readonly #onIdle: ((error: Error | undefined) => void)[] = [];
  #isScheduled = false;
  #isStopped = false;
  /** The stage at which the loop resumes after yielding, as an index into `STAGES`. */
  #nextStage = 0;
  #hasHandledLong = false;
  #willWriteLong = false;

  constructor(options: LoopOptions) {
    this.#options = options;
    this.#core = options.core;
    this.commit = new GroupCommit(options.log, options.meter);
    this.#fetcher = new ChosenFetcher({
      network: options.network,
      forks: options.forks,
      catchUpBytes: options.catchUpBytes,
      commit: this.commit,
      isStopped: () => this.#isStopped,
      post: (input) => this.post(() => this.input(input())),
    });
  }

  /** The core of the current epoch. Each epoch has a new one. */
  get core(): CoreState {
    return this.#core;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Drops all events, including those of operations that finish later. */
  stop(): void {
    this.#isStopped = true;
    this.#events = [];
  }

  /** Queues an event for the next turn of the replica loop. */
  post(event: () => void): void {
    if (this.#isStopped) return;
    this.#events.push(event);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.scheduler.defer(() => this.#turn());
  }

  /** Schedules the core's start-up effects for the first turn of the replica loop. */
  begin(effects: readonly Effect[]): void {
    for (const watcher of this.#options.stepWatchers.all) watcher.started(this.core, effects);
    this.post(() => this.execute(effects));
  }

  /** Schedules a turn of the replica loop, unless one is already scheduled. */
  wake(): void {
    if (!this.#isScheduled) this.post(() => undefined);
  }

  /** Records the size of a command just processed. After a large one, the loop yields. */
  noteCommand(bytes: number): void {
    if (bytes >= LONG_BYTES) this.#hasHandledLong = true;
  }

  /** Steps the core at once. Call it only within a turn of the replica loop. */
  input(input: Input): void {
    const { clock, stepWatchers } = this.#options;
    for (const watcher of stepWatchers.all) watcher.before(this.core, input);
    const effects = step(this.core, clock.nowMs(), input);
    for (const watcher of stepWatchers.all) watcher.after(this.core, input, effects);
    this.execute(effects);
  }

  /** Marks this replica as suspect, so it stops voting. Call it only from the replica loop. */
  suspect(): void {
    this.commit.dropHeld();
    this.input({ type: 'suspect' });
  }

  /** Executes the effects in order. */
  execute(effects: readonly Effect[]): void {
    for (const effect of effects) this.#executeOne(effect);
  }

  #turn(): void {
    this.#isScheduled = false;
    if (this.#isStopped) return;
    const first = this.#nextStage;
    this.#nextStage = 0;
    try {
      for (let stage = first; stage < STAGES.length; stage += 1) {
        if (this.isStopped || (stage > first && this.#pausesBefore(stage))) return;
        this.#runStage(STAGES[stage]);
      }
      // All stages have run, so there is no more need to yield for a large command.
      this.#hasHandledLong = false;
      // The loop resumed after a yield, so run it again for events that arrived meanwhile.
      if (first > 0) this.wake();
    } catch (error) {
      this.fail(toError(error));
    }
  }

  #runStage(stage: (typeof STAGES)[number] | undefined): void {
    const { handlers } = this.#options;
    if (stage === 'events') this.#handleEvents();
    else if (stage === 'apply') handlers.onEventsEnd();
    else if (stage === 'turnEnd') handlers.onTurnEnd();
    else if (stage === 'write') this.#startWrite();
    // Followers write their log early, to vote sooner. A leader waits to include new proposals.
    else if (stage === 'vote' && this.core.role.name !== 'leader') this.#startWrite();
  }

  #handleEvents(): void {
    const events = this.#events;
    this.#events = [];
    for (const event of events) {
      if (this.#isStopped) return;
      event();
    }
  }

  #pausesBefore(stage: number): boolean {
    if (!this.#hasHandledLong) return false;
    this.#hasHandledLong = false;
    this.#nextStage = stage;
    this.wake();
    return true;
  }

  /**
   * Calls `run` once no log write is in progress, passing the error if the awaited write failed.
   */
  whenIdle(run: (error: Error | undefined) => void): void {
    if (this.commit.isBusy) this.#onIdle.push(run);
    else run(undefined);
  }

  /** Stops the loop for good, so that no message that depends on the failed step is sent. */
  fail(error: Error): void {
    if (this.#isStopped) return;
    this.stop();
    this.#options.handlers.onFatal(error);
  }

  #startWrite(): void {
    if (!this.commit.isDue) return;
    // The followers' votes take longer than the leader's own, so its `accept`s leave first.
    if (this.core.role.name === 'leader') this.#options.network.flush?.();
    if (this.#willWriteLong) {
      this.#hasHandledLong = true;
      this.#willWriteLong = false;
    }
    const { chosenUpTo } = this.core.learner;
    const nowMs = this.#options.clock.nowMs();
    this.commit.start({ nowMs, chosenUpTo }, (error) => {
      if (error === undefined) {
        this.wake();
      } else {
        this.#options.handlers.onWriteFailed(error);
        this.fail(error);
      }
      for (const run of this.#onIdle.splice(0)) run(error);
    });
  }

  #executeOne(effect: Effect): void {
    const { handlers } = this.#options;
    switch (effect.type) {
      case 'write':
        return this.#write(effect.record);
      case 'send':
        return this.#send(effect);
      case 'chosen':
        return handlers.onChosen(effect.slot, effect.command);
      case 'fetch':
        return this.#fetchChosen(effect.to, effect.from);
      case 'fetchSnapshot':
        return this.#fetchSnapshot(effect.to, effect.above);
      case 'roleChanged':
        return handlers.onRole(effect);
      case 'readIndexed':
        return handlers.onReadIndexed(effect.nonce, effect.readIndex);
      case 'readRefused':
        return handlers.onReadRefused(effect.nonce);
      case 'epochEnded':
        return this.#startNextEpoch(effect.slot, effect.membership);
      case 'alarm':
        return handlers.onAlarm(effect);
      default:
        return unreachable(effect);
    }
  }

  #write(record: LogRecord): void {
    const command = record.type === 'accepted' ? record.command : undefined;
    if (command?.type === 'stop') this.#options.handlers.onStop(command.membership);
    if (command?.type === 'batch' && command.bytes.length >= LONG_BYTES) {
      this.#hasHandledLong = true;
      this.#willWriteLong = true;
    }
    this.commit.add(record);
  }

  /** Replaces the Paxos core for a new epoch. All effects of the old core have run by now. */
  #startNextEpoch(slot: Slot, membership: Membership): void {
    const { clock, handlers, stepWatchers } = this.#options;
    const { core, effects } = startNextEpoch(this.#core, clock.nowMs());
    this.#core = core;
    handlers.onEpochEnded(slot, membership);
    for (const watcher of stepWatchers.all) watcher.started(core, effects);
    this.execute(effects);
  }

  /** Sends once write `after` is durable. A message to this replica itself becomes an event. */
  #send(effect: Extract<Effect, { type: 'send' }>): void {
    const { to, message, after } = effect;
    const { network } = this.#options;
    const { self } = this.core;
    const release = (): void => {
      if (this.#isStopped) return;
      if (to === self) this.post(() => this.input({ type: 'message', from: self, message }));
      else if (network.send(to, message)) this.#sent(to, message);
    };
    const { type } = message;
    // Peers retry, and a disk may hang for hours, so queue only the latest response to each peer.
    const replacesEarlier = type === 'leaderConfirmed' || type === 'rejected';
    this.commit.hold(after, release, replacesEarlier ? `${type} ${to}` : undefined);
  }

  #sent(to: ReplicaId, message: Message): void {
    for (const watcher of this.#options.stepWatchers.all) watcher.sent?.(this.core, to, message);
  }

  #fetchChosen(to: ReplicaId, from: Slot): void {
    const { membership, writes } = this.core;
    this.#fetcher.request(to, { epoch: membership.epoch, from }, writes);
  }

  #fetchSnapshot(to: ReplicaId, above: Slot): void {
    this.#options.fetchSnapshot(to, above, () => {
      this.post(() => this.input({ type: 'snapshotFailed', from: to }));
    });
  }
}
