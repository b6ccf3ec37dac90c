/**
 * Applies chosen slots to the store, in slot order, each slot atomically. Conditions are evaluated
 * here, never when a command is proposed. The result depends only on the store, the slot and the
 * bytes of its commands, so every replica reaches the same state.
 *
 * A command may delete a million keys, which takes seconds. So a slot is applied in steps, a
 * limited number of keys per event-loop turn, to leave time for heartbeats and reads. No change of
 * the slot is visible until the last step, and the next slot waits until then.
 */
import type { StoredLineage } from '../storage/state/lineage.ts';
import type { KeysQuery, StateChange } from '../storage/state/state.ts';
import { isForbidden, limitedLeaseUser } from '../kv/access/access-check.ts';
import { isAccessOperation } from '../kv/access/access-codec.ts';
import { accessAfter, type AccessState } from '../kv/access/access-records.ts';
import { type LeaseUser, usesForeignLease } from '../kv/access/foreign-leases.ts';
import type { CommandAnswer } from '../kv/answer.ts';
import { type CommandLimits, commandSteps, plainOperation } from '../kv/apply-command.ts';
import { applyToKey } from '../kv/apply.ts';
import {
  type Applying,
  type RangeRead,
  type ValueRead,
  type View,
  type Write,
} from '../kv/apply-context.ts';
import { authorshipOf, claimOf } from '../kv/authorship.ts';
import { ballotOfBatch, decodeBatch, wallMsOfBatch } from '../kv/batch-codec.ts';
import { decodeCommand } from '../kv/command-codec.ts';
import type { CommandId } from '../kv/command-id.ts';
import { valueLength } from '../kv/item.ts';
import type { Key } from '../kv/key.ts';
import type { ClientCommand } from '../kv/operation.ts';
import { KEY_BYTES, type Pausable, runToEnd } from '../kv/pausable.ts';
import { charged } from '../kv/quotas/apply-quotas.ts';
import { QuotaTable } from '../kv/quotas/quota-table.ts';
import type { Quotas } from '../kv/quotas/quota.ts';
import { areInMemory, NO_KEYS, STEPS_AHEAD, usedByAction, usesOldType } from '../kv/used-values.ts';
import { assert } from '../runtime/assert.ts';
import { type Ballot, isHigher } from '../paxos/ballot.ts';
import type { Command, Slot } from '../paxos/command.ts';
import { rulesAt, type SlotRules } from '../levels/applying-table.ts';
import { type Level, levelOf } from '../paxos/cluster-level.ts';
import type { Membership } from '../paxos/membership.ts';
import { SlotWork, type StoreBeforeSlot } from './slot-work.ts';
import { ballotAfter, timeAfter } from './stamp.ts';

/** The part of the state store that the applier uses. */
export interface AppliedStore extends StoreBeforeSlot {
  readonly ballot: Ballot;
  readonly timeMs: number;
  readonly pendingBytes: number;
  /** The epoch of the next slot. `membership` is undefined until an applied slot sets one. */
  readonly epoch: { readonly membership: Membership | undefined };
  load(keys: readonly Key[], done: (error: Error | undefined) => void): void;
  keys(query: KeysQuery, done: (error: Error | undefined, keys: readonly Key[]) => void): void;
  /** Applies a slot's changes in steps. They become visible at the last step. */
  applySteps(change: StateChange): Pausable<void>;
}

export interface ApplierOptions {
  readonly store: AppliedStore;
  /** The access control state, as loaded from the store. */
  readonly access: AccessState;
  /** The quotas, as loaded from the store. */
  readonly quotas: Quotas;
  /** The cluster level of the first epoch. Later epochs store theirs in the state. */
  readonly firstLevel: Level;
  readonly limits: CommandLimits & {
    readonly applyCommands: number;
    readonly applyKeys: number;
    readonly unflushedBytes: number;
  };
  /** For a restore: commands after this revision are skipped, even in the middle of a slot. */
  readonly lastRevision?: number | undefined;
  /** Runs `resume` in a later turn of the replica loop. */
  readonly defer: (resume: () => void) => void;
  readonly onAnswer: (id: CommandId, slot: Slot, answer: CommandAnswer) => void;
  /** Called after a slot is applied, with the system keys that it wrote (excluding deletes). */
  readonly onApplied: (slot: Slot, system: readonly Key[]) => void;
  readonly onFailed: (error: Error) => void;
  /** Starts timing a wait for the disk. Call the returned function when the wait ends. */
  readonly watchDisk: () => () => void;
}

interface Chosen {
  readonly slot: Slot;
  readonly command: Command;
  readonly lineage: StoredLineage | undefined;
}

/** A key range that must be read from the store before applying can continue. */
interface Reading extends RangeRead {
  keys: readonly Key[];
}

/**
 * A yield point while applying a slot: before a command, after processing keys (given as a byte
 * count, as in kv/pausable.ts), or to wait for a range or values to be read.
 */
type Pause = 'command' | number | Reading | ValueRead;

/** Size above which a transaction or role is slow to decode or authorize, so the applier yields. */
const LONG_BYTES = 64 * 1024;
/** Without pages, a change rewrites the list of all tokens or users, so yield above this many. */
const MANY_TOKENS = 256;
/** Fixed cost of each incrementally applied command, charged to the event-loop turn's budget. */
const COMMAND_BYTES = 4 * KEY_BYTES;
/** Maximum bytes of values to prefetch. More could evict the first ones from the cache. */
const LOAD_BYTES = 1024 * 1024;

export class Applier {
  readonly #options: ApplierOptions;
  #chosen: Chosen[] = [];
  /** The remaining steps of the slot that is being applied. */
  #steps: Generator<Pause, void, void> | undefined;
  #isWaiting = false;
  /** Keys processed in this event-loop turn. A large value counts as several keys. */
  #keys = 0;
  /** Whether applying is paused until the state has been flushed. */
  #isHeld = false;
  /** Stops the hung-disk timer that runs while applying waits for a flush. */
  #unwatch: (() => void) | undefined;
  #access: AccessState;
  readonly #quotas: QuotaTable;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#access = options.access;
    this.#quotas = new QuotaTable(options.quotas);
  }

  /** Access control state after the last applied slot. Each change creates a new object. */
  get access(): AccessState {
    return this.#access;
  }

  /** The quotas and their usage after the last applied slot. */
  get quotas(): Quotas {
    return this.#quotas.published;
  }

  /** How many chosen slots are not applied yet. */
  get backlog(): number {
    return this.#chosen.length + (this.#steps === undefined ? 0 : 1);
  }

  push(slot: Slot, command: Command, lineage?: StoredLineage): void {
    this.#chosen.push({ slot, command, lineage });
  }

  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
  }

  /** Applies chosen slots until none is left or this event-loop turn's budget is spent. */
  run(): void {
    if (this.backlog > 0) this.#run(0);
  }

  /** Applies slots until it must yield. `commands` counts those started in this event-loop turn. */
  #run(commands: number): void {
    const { applyCommands } = this.#options.limits;
    let begun = commands;
    this.#keys = 0;
    while (!this.#isWaiting) {
      this.#steps ??= this.#begin();
      const pause = this.#steps?.next();
      if (pause === undefined) return;
      if (pause.done === true) {
        this.#steps = undefined;
      } else if (typeof pause.value === 'object') {
        if ('range' in pause.value) this.#read(pause.value);
        else this.#load(pause.value);
      } else if (pause.value === 'command') {
        begun += 1;
        if (begun > applyCommands) this.#defer(1);
      } else if (!this.#goesOn(pause.value)) {
        this.#defer(0);
      }
    }
  }

  /** Charges one key to this event-loop turn's budget. Returns false if the applier must yield. */
  #goesOn(bytes: number): boolean {
    const keys = this.#keys + 1 + bytes / KEY_BYTES;
    if (keys >= this.#options.limits.applyKeys) return false;
    this.#keys = keys;
    return true;
  }

  #begin(): Generator<Pause, void, void> | undefined {
    if (this.#mustWait()) return undefined;
    const chosen = this.#chosen.shift();
    return chosen === undefined ? undefined : this.#apply(chosen);
  }

  /**
   * Whether applying must wait for a state flush. The wait is timed to detect a hung disk: while
   * nothing is applied, nothing is proposed or written, so no other operation would reveal it.
   */
  #mustWait(): boolean {
    const { limits, store, watchDisk } = this.#options;
    const isFull = this.#isHeld || store.pendingBytes >= limits.unflushedBytes;
    if (!isFull) {
      this.#unwatch?.();
      this.#unwatch = undefined;
    }
    if (isFull && this.#chosen.length > 0) this.#unwatch ??= watchDisk();
    return isFull;
  }

  #defer(commands: number): void {
    this.#isWaiting = true;
    this.#options.defer(() => this.#resume(commands));
  }

  #resume(commands: number): void {
    this.#isWaiting = false;
    this.#run(commands);
  }

  #read(reading: Reading): void {
    const { store, onFailed, watchDisk } = this.#options;
    const { limit, range } = reading;
    this.#isWaiting = true;
    store.keys({ ...range, limit, watchScan: watchDisk }, (error, keys) => {
      if (error !== undefined) {
        onFailed(error);
        return;
      }
      reading.keys = keys;
      this.#options.defer(() => this.#resume(0));
    });
  }

  #load({ keys }: ValueRead): void {
    const { defer, onFailed, store, watchDisk } = this.#options;
    let bytes = 0;
    const last = keys.findIndex((key) => {
      bytes += valueLength(store.itemToReplace(key));
      return bytes >= LOAD_BYTES;
    });
    const unwatch = watchDisk();
    this.#isWaiting = true;
    store.load(last < 0 ? keys : keys.slice(0, last + 1), (error) => {
      unwatch();
      if (error === undefined) defer(() => this.#resume(0));
      else onFailed(error);
    });
  }

  *#apply(chosen: Chosen): Generator<Pause, void, void> {
    const { store, onAnswer, onApplied } = this.#options;
    const { slot, command, lineage } = chosen;
    const rules = this.#rules;
    const work = new SlotWork(timeAfter(store, command, rules), store, this.#access, this.#quotas);
    const commands = commandsToApply(command, store.ballot);
    for (const bytes of commands) {
      if (work.revision === this.#options.lastRevision) break;
      yield 'command';
      work.isLastCommand = work.answers.length === commands.length - 1;
      const decoded = decodeCommand(bytes);
      const isLong = decoded.operation.type === 'transaction' && bytes.length > LONG_BYTES;
      if (isLong) yield Infinity;
      const sender = limitedLeaseUser(work.access, decoded);
      if (
        isForbidden(work.access, decoded, work.timeMs) ||
        (sender && (yield* this.#usesForeignLease(work, sender, decoded)))
      ) {
        const answer = { type: 'forbidden', revision: work.revision } as const;
        work.answers.push({ id: decoded.id, answer });
        continue;
      }
      if (isLong && decoded.by !== undefined) yield Infinity;
      if (rules.authors) work.authorship = authorshipOf(decoded);
      let readBytes = applyPlain(work, decoded, rules);
      if (readBytes === undefined && !areInMemory(work, keyWithType(work, decoded))) {
        yield typesAhead(work, commands);
        readBytes = applyPlain(work, decoded, rules);
      }
      if (readBytes === undefined) yield* this.#applyCommand(work, decoded, rules);
      yield readBytes ?? COMMAND_BYTES;
    }
    const { isCompaction, noted, revisions, timeMs, timers } = work;
    const ballot = ballotAfter(store.ballot, command, rules);
    const next = command.type === 'stop' ? { membership: command.membership } : {};
    const wallMs = wallMsOf(command);
    const change = {
      slot,
      timeMs,
      wallMs,
      revisions,
      noted,
      timers,
      isCompaction,
      ballot,
      lineage,
      ...next,
    };
    const isWhole = work.answers.length === commands.length;
    assert(
      isWhole || work.revision === this.#options.lastRevision,
      'I14: each command has one answer',
    );
    yield* store.applySteps(change);
    assert(store.revision === work.revision, 'I14: the store has the revision that is answered');
    this.#access = work.access;
    this.#quotas.publish();
    for (const { id, answer } of work.answers) onAnswer(id, slot, answer);
    onApplied(slot, work.system);
  }

  /** The rules by which the next slot is applied. */
  get #rules(): SlotRules {
    const { firstLevel, store } = this.#options;
    const { membership } = store.epoch;
    return rulesAt(membership === undefined ? firstLevel : levelOf(membership));
  }

  #usesForeignLease(
    work: SlotWork,
    sender: LeaseUser,
    { operation }: ClientCommand,
  ): Generator<Pause, boolean, void> {
    return withScans(
      work,
      (bytes) => this.#goesOn(bytes),
      (view) => usesForeignLease(view, sender, operation),
    );
  }

  *#applyCommand(
    work: SlotWork,
    command: ClientCommand,
    rules: SlotRules,
  ): Generator<Pause, void, void> {
    const { limits, store } = this.#options;
    const { quotas, revision, timeMs } = work;
    const { tokens, users } = work.access;
    const owner = rules.leaseOwners ? command.by : undefined;
    const createdBy = owner && tokens.get(owner.name)?.createdRevision;
    const moment = {
      rules,
      id: command.id,
      revision,
      timeMs,
      ballot: store.ballot,
      deferredAnswers: work.waiting.answers,
      quotas,
      tokens,
      users,
      createdBy,
      claim: rules.lockClaims ? claimOf(command, createdBy) : undefined,
    };
    const goesOn = (bytes: number): boolean => this.#goesOn(bytes);
    const { answer, deferred, timers, writes } = yield* withScans(work, goesOn, (view) => {
      return commandSteps(view, command, moment, limits);
    });
    work.timers = timers ?? work.timers;
    if (answer.type === 'compacted' && answer.revision > revision) {
      const { lastRevision = Infinity } = this.#options;
      // A replay may end at one of the skipped revisions, which all have the keys of this one.
      work.jumpTo(Math.min(answer.revision, lastRevision), writes);
    } else if (deferred === undefined) yield* work.addSteps(writes);
    else work.note(deferred);
    if (isAccessOperation(command.operation)) yield* changeAccess(work, writes, rules.pagedLists);
    if (answer.type === 'compacted') work.isCompaction = true;
    work.answers.push({ id: command.id, answer });
  }
}

/** The leader's wall clock when it proposed the command; 0 if that was not recorded. */
export function wallMsOf(command: Command): number {
  return command.type === 'batch' ? wallMsOfBatch(command.bytes) : 0;
}

function* changeAccess(
  work: SlotWork,
  writes: readonly Write[],
  hasPages: boolean,
): Pausable<void> {
  const isLong = writes.some(({ item }) => valueLength(item) > LONG_BYTES);
  if (isLong) yield Infinity;
  if (writes.length > 0) work.access = yield* accessAfter(work.access, writes);
  const { roles, tokens, users } = work.access;
  if (isLong || (!hasPages && tokens.size + users.size + roles.size > MANY_TOKENS)) yield Infinity;
}

/** The key whose content type a put may have to keep. */
function keyWithType(work: SlotWork, { operation }: ClientCommand): readonly Key[] {
  return operation.type === 'put' && usesOldType(operation, work) ? [operation.key] : NO_KEYS;
}

/** One read for the puts that follow in a slot costs far less than a read for each. */
function typesAhead(work: SlotWork, commands: readonly Uint8Array[]): ValueRead {
  const from = work.answers.length;
  const short = commands
    .slice(from, from + STEPS_AHEAD)
    .filter(({ length }) => length <= LONG_BYTES);
  return { keys: short.flatMap((bytes) => keyWithType(work, decodeCommand(bytes))) };
}

/**
 * Fast path that applies a simple command without yielding, and returns the size of the value it
 * read. Returns `undefined`, and changes nothing, if the command must be applied incrementally.
 */
function applyPlain(work: SlotWork, command: ClientCommand, rules: SlotRules): number | undefined {
  const operation = plainOperation(command);
  if (operation === undefined) return undefined;
  const before = work.item(operation.key);
  if (before?.lifetime !== undefined) return undefined;
  if (!areInMemory(work, usedByAction(operation, { item: () => before }))) return undefined;
  const { quotas, revision } = work;
  const applied = applyToKey(work, before, operation, work, rules);
  const { answer, writes } =
    quotas.current.size === 0 ? applied : runToEnd(charged(work, quotas, applied, revision));
  work.add(writes);
  work.answers.push({ id: command.id, answer });
  return valueLength(before);
}

/** Runs a command's steps on the slot's view of the store, performing the reads they request. */
function* withScans<Result>(
  work: SlotWork,
  goesOn: (bytes: number) => boolean,
  begin: (view: View) => Applying<Result>,
): Generator<Pause, Result, void> {
  let read: Reading | undefined;
  const steps = begin({
    item: (key) => work.item(key),
    timers: work.timers,
    scan: (range, limit) => keysOf(read, range, limit),
    isInMemory: (key) => work.isInMemory(key),
    minKeysIn: (range) => work.minKeysIn(range),
    maxKeysIn: (range) => work.maxKeysIn(range),
    goesOn,
  });
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (typeof step.value === 'number' || 'keys' in step.value) yield step.value;
    else read = yield* readRange(work, step.value, goesOn);
  }
}

/** Lists the keys in a range, taking the current slot's writes and deletes into account. */
function* readRange(
  work: SlotWork,
  { limit, range }: RangeRead,
  goesOn: (bytes: number) => boolean,
): Generator<Pause, Reading, void> {
  const scanStore = (read: RangeRead) => work.tombstones.scan(read, readStore);
  const keys = yield* work.changedKeys.scan({ range, limit }, scanStore, { goesOn });
  return { range, limit, keys };
}

function* readStore(
  range: RangeRead['range'],
  limit: number,
): Generator<Pause, readonly Key[], void> {
  const reading: Reading = { range, limit, keys: [] };
  yield reading;
  return reading.keys;
}

function keysOf(
  read: Reading | undefined,
  range: RangeRead['range'],
  limit: number,
): readonly Key[] {
  if (read?.range !== range) throw new Error('a command used a range of keys that was not read');
  return read.keys.slice(0, limit);
}

/**
 * The commands to apply for a slot. A batch from a ballot below the latest leader's is skipped, as
 * its commands may have been resubmitted (applier/stamp.ts). The ballots are comparable because a
 * batch is only chosen in the epoch of its ballot.
 */
export function commandsToApply(command: Command, mark: Ballot): readonly Uint8Array[] {
  if (command.type !== 'batch') return [];
  const ballot = ballotOfBatch(command.bytes);
  return ballot !== undefined && isHigher(mark, ballot) ? [] : decodeBatch(command.bytes);
}
