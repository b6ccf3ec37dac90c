/**
 * Replays recovered commands on a state. It uses the same applier as a replica, so each slot has the
 * same effect as it would have had there.
 */
import { toError } from '../runtime/errors.ts';
import { readAccess } from '../kv/access/access-records.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import { readQuotas } from '../kv/quotas/quota-records.ts';
import { UnsoundStateError } from '../kv/soundness/unsound-state.ts';
import type { Command, Slot } from '../paxos/command.ts';
import type { Level } from '../paxos/cluster-level.ts';
import { Applier, commandsToApply, wallMsOf } from '../applier/applier.ts';
import { DEFAULT_REPLICA_LIMITS } from '../replica/limits.ts';
import { flushIfDue } from '../storage/directory/new-state.ts';
import type { State } from '../storage/state/state.ts';
import { RepeatedWrites } from './repeated-writes.ts';
import type { StateClock } from './token-ageing.ts';

const { applyCommands, applyKeys, changedKeys, leases, idempotency, unflushedBytes } =
  DEFAULT_REPLICA_LIMITS;

export function clockOf(command: Command): StateClock | undefined {
  const wallMs = wallMsOf(command);
  return wallMs > 0 ? { wallMs, clusterMs: command.timeMs } : undefined;
}

export class Replay {
  /** Called if a slot cannot be applied because the state is unsound. The slot gets one more try. */
  repair: () => void = () => undefined;
  onAnswer: (answer: CommandAnswer) => void = () => undefined;
  /** The leader's clocks at the last batch that has them. */
  clock: StateClock | undefined;
  readonly #store: State;
  readonly #firstLevel: Level;
  readonly #lastRevision: number | undefined;
  #applier: Applier | undefined;
  #repeated: RepeatedWrites | undefined;
  /** Resolves the promise of the pending `apply` call. */
  #applied: () => void = () => undefined;
  #failed: (error: Error) => void = () => undefined;

  /**
   * `firstLevel` is the cluster level at which the old cluster was created. Commands after
   * `lastRevision` are skipped.
   */
  constructor(store: State, firstLevel: Level, lastRevision?: number) {
    this.#lastRevision = lastRevision;
    this.#store = store;
    this.#firstLevel = firstLevel;
  }

  /** Starts deduplicating writes, as later slots may differ from what the old cluster applied. */
  doubt(): void {
    this.#repeated ??= new RepeatedWrites();
  }

  /** Applies the next slot. Rejects if the state cannot be read or written. */
  async apply(slot: Slot, command: Command): Promise<void> {
    const fresh = this.#repeated?.without(command, this.#store.ballot) ?? command;
    if (commandsToApply(fresh, this.#store.ballot).length > 0)
      this.clock = clockOf(command) ?? this.clock;
    try {
      await this.#run(slot, fresh);
    } catch (error) {
      if (!(error instanceof UnsoundStateError)) throw error;
      // The failed slot has changed nothing: its writes reach the store after its last command.
      this.repair();
      this.resume();
      await this.#run(slot, fresh);
    }
    await flushIfDue(this.#store);
  }

  #run(slot: Slot, command: Command): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#applied = resolve;
      this.#failed = reject;
      this.#applier ??= this.#applierOf(this.#store);
      this.#applier.push(slot, command);
      this.#applier.run();
    });
  }

  /** Recreates the applier. Call it after changing the state other than through `apply`. */
  resume(): void {
    this.#applier = undefined;
  }

  #applierOf(store: State): Applier {
    return new Applier({
      store,
      access: readAccess(store),
      quotas: readQuotas(store),
      firstLevel: this.#firstLevel,
      lastRevision: this.#lastRevision,
      limits: { applyCommands, applyKeys, changedKeys, leases, idempotency, unflushedBytes },
      defer: (resume) => void setImmediate(() => this.#guard(resume)),
      onAnswer: (_id, _slot, answer) => this.onAnswer(answer),
      onApplied: () => this.#applied(),
      onFailed: (error) => this.#failed(error),
      watchDisk: () => () => undefined,
    });
  }

  /** Turns an exception in deferred work, otherwise uncaught, into a rejection of `apply`. */
  #guard(resume: () => void): void {
    try {
      resume();
    } catch (error) {
      this.#failed(toError(error));
    }
  }
}
