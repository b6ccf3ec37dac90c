/**
 * Replays recovered commands on a copy of the best state. It uses the same applier and store as a
 * replica, so each slot has the same effect as it would have had there. The copy still belongs to
 * the old replica; the new cluster is made from it afterwards.
 */
import { toError } from '../config/unknown-values.ts';
import { readAccess } from '../kv/access/access-records.ts';
import { ZERO_BALLOT } from '../paxos/ballot.ts';
import type { Command, Slot } from '../paxos/command.ts';
import type { Level } from '../paxos/cluster-level.ts';
import { Applier } from '../replica/applier.ts';
import { DEFAULT_REPLICA_LIMITS } from '../replica/limits.ts';
import type { Database, DatabaseWrite } from '../storage/database/database.ts';
import { REVISION_GAP, skipNumbers } from '../storage/directory/unused-numbers.ts';
import {
  EMPTY_META,
  META_KEY,
  readMeta,
  type StateIdentity,
  type StateMeta,
  writeMeta,
} from '../storage/state/state-meta.ts';
import type { State } from '../storage/state/state.ts';
import { openStateStore } from '../storage/state/state-recovery.ts';
import { RepeatedWrites } from './repeated-writes.ts';

export interface ReplayOptions {
  readonly database: Database;
  readonly identity: StateIdentity;
  /** The level of the cluster's first epoch. */
  readonly firstLevel: Level;
}

const { applyCommands, applyKeys, changedKeys, flushBytes, leases, idempotency, unflushedBytes } =
  DEFAULT_REPLICA_LIMITS;

export async function openReplay(options: ReplayOptions): Promise<Replay> {
  return new Replay(options, await openStore(options));
}

export class Replay {
  readonly #options: ReplayOptions;
  #store: State;
  #applier: Applier;
  #repeated: RepeatedWrites | undefined;
  /** Resolves the call for the slot that is being applied. */
  #applied: () => void = () => undefined;
  #failed: (error: Error) => void = () => undefined;

  constructor(options: ReplayOptions, store: State) {
    this.#options = options;
    this.#store = store;
    this.#applier = this.#applierOf(store);
  }

  /** From now on, the slots may differ from those that the old cluster applied. */
  doubt(): void {
    this.#repeated ??= new RepeatedWrites();
  }

  /** Applies the next slot. Rejects if the copy cannot be read or written. */
  async apply(slot: Slot, command: Command): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#applied = resolve;
      this.#failed = reject;
      this.#applier.push(slot, this.#repeated?.without(command, this.#store.ballot) ?? command);
      this.#applier.run();
    });
    if (this.#store.pendingBytes >= flushBytes) await this.#flush();
  }

  /**
   * Skips slots from which nothing is recovered. If something in them is lost, revisions and lease
   * ids continue after a gap, so that no new item or lease gets a number that another one had.
   */
  async pass(upTo: Slot, isLost: boolean): Promise<void> {
    const meta = { ...(await this.finish()), appliedUpTo: upTo };
    if (!isLost) return this.#continueFrom(meta);
    const skipped = skipNumbers(this.#options.database, meta, meta.revision + REVISION_GAP);
    await this.#continueFrom(skipped.meta, skipped.write);
  }

  /** Ballots start again in each epoch, also if the stop that began it is lost. */
  async passStop(): Promise<void> {
    await this.#continueFrom({ ...(await this.finish()), ballot: ZERO_BALLOT });
  }

  async #continueFrom(meta: StateMeta, ...writes: DatabaseWrite[]): Promise<void> {
    const { database, identity } = this.#options;
    await new Promise<void>((resolve, reject) => {
      database.write(
        [...writes, writeMeta(identity, meta)],
        { sync: true },
        settle(resolve, reject),
      );
    });
    this.#store = await openStore(this.#options);
    this.#applier = this.#applierOf(this.#store);
  }

  /** Writes everything that was applied to the copy. */
  async finish(): Promise<StateMeta> {
    await this.#flush();
    const { database, identity } = this.#options;
    const stored = database.get(META_KEY);
    return stored === undefined ? EMPTY_META : readMeta(identity, stored);
  }

  #flush(): Promise<void> {
    return new Promise((resolve, reject) => this.#store.flush(settle(resolve, reject)));
  }

  #applierOf(store: State): Applier {
    return new Applier({
      store,
      access: readAccess(store),
      firstLevel: this.#options.firstLevel,
      limits: { applyCommands, applyKeys, changedKeys, leases, idempotency, unflushedBytes },
      defer: (resume) => void setImmediate(() => this.#guard(resume)),
      onAnswer: () => undefined,
      onApplied: () => this.#applied(),
      onFailed: (error) => this.#failed(error),
      watchDisk: () => () => undefined,
    });
  }

  /** Nothing would catch an exception from a later turn of the event loop. */
  #guard(resume: () => void): void {
    try {
      resume();
    } catch (error) {
      this.#failed(toError(error));
    }
  }
}

function openStore({ database, identity }: ReplayOptions): Promise<State> {
  return new Promise((resolve, reject) => {
    openStateStore(database, identity, {}, (error, store) => {
      if (store === undefined) reject(error ?? new Error('the state did not open'));
      else resolve(store);
    });
  });
}

function settle(resolve: () => void, reject: (error: Error) => void) {
  return (error: Error | undefined): void => {
    if (error === undefined) resolve();
    else reject(error);
  };
}
