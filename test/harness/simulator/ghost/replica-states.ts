/**
 * Checks each replica's store after each slot. Slots are applied in order, only when they are
 * chosen, and with the model's result (I11, I12). After a restart, the store has the complete state
 * after one slot (I13), and the log still holds what the state does not (I18).
 */
import type { Item } from '../../../../src/kv/item.ts';
import { decodeLock, lockKey } from '../../../../src/kv/leases/lease-records.ts';
import {
  decodeQuota,
  prefixOfQuotaKey,
  readQuotas,
} from '../../../../src/kv/quotas/quota-records.ts';
import type { Quota } from '../../../../src/kv/quotas/quota.ts';
import { isSystemKey } from '../../../../src/kv/system-records.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { AcceptorLog } from '../../../../src/storage/log/acceptor-log.ts';
import type { State, StateChange } from '../../../../src/storage/state/state.ts';
import {
  caught,
  DamagedRecordError,
  StorageError,
} from '../../../../src/storage/database/storage-error.ts';
import type { ChosenLog, SlotResult } from './chosen-log.ts';
import {
  type ContentHash,
  EMPTY_HASH,
  isSameHash,
  itemHash,
  minus,
  plus,
} from './model/content-hash.ts';
import { areSameQuotas } from './model/quota-model.ts';
import { violate } from './invariant.ts';
import { rankOf } from './ranks.ts';
import { SoundState } from './sound-state.ts';
import type { WholeLog } from './learners.ts';

/** A restart checks this many slots again that had been checked before. */
const LOOK_BACK_SLOTS = 16;

type HeldLog = Pick<AcceptorLog, 'get' | 'floor'>;

interface Content {
  hash: ContentHash;
  readonly items: Map<string, ContentHash>;
}

interface ReplicaState extends Content {
  /** What the state machine keeps for itself. It is only compared between replicas. */
  readonly system: Content;
  readonly quotas: Map<string, Quota>;
  appliedUpTo: Slot;
  /** The log was seen to hold every slot up to here. */
  heldUpTo: Slot;
}

export class ReplicaStates {
  readonly #log: ChosenLog;
  readonly #whole: WholeLog;
  readonly #damagedLogs = new Set<ReplicaId>();
  readonly #states = new Map<ReplicaId, ReplicaState>();
  /** The product's own hash, as first seen after each slot. */
  readonly #hashes = new Map<Slot, string>();
  readonly #systemKeys = new Set<string>();
  /** The hash of the system items, as first seen after each slot. */
  readonly #systems = new Map<Slot, ContentHash>();
  readonly #sound = new SoundState();
  #highestApplied: Slot = 0;

  constructor(log: ChosenLog, whole: WholeLog) {
    this.#log = log;
    this.#whole = whole;
  }

  /** The highest slot that any replica ever applied. */
  get highestApplied(): Slot {
    return this.#highestApplied;
  }

  appliedUpTo(id: ReplicaId): Slot {
    return this.#states.get(id)?.appliedUpTo ?? 0;
  }

  /** I13, I18: the storage with which a replica starts. */
  opened(id: ReplicaId, store: State, log: HeldLog): void {
    const { durablyApplied } = store;
    const state: ReplicaState = {
      appliedUpTo: durablyApplied,
      hash: EMPTY_HASH,
      items: new Map(),
      system: { hash: EMPTY_HASH, items: new Map() },
      quotas: new Map(readQuotas(store)),
      heldUpTo: Math.min(this.#states.get(id)?.heldUpTo ?? 0, durablyApplied),
    };
    this.#states.set(id, state);
    for (const key of this.#log.model.keys) put(state, key, store.item(key));
    for (const key of this.#systemKeys) put(state.system, key, store.item(key));
    this.#checkSystem(id, durablyApplied, state.system);
    if (!this.#isWhole(store, state.hash)) {
      const isInstalled = store.base > 0 && store.base === durablyApplied;
      const rule = isInstalled
        ? 'I18: a snapshot is the state after its slot'
        : 'I13: a restart finds the complete state after some slot';
      violate(rule, where(id, durablyApplied));
    }
    this.#checkHash(id, store);
    this.#checkCompaction(id, store);
    this.#checkQuotas(id, state);
    this.#checkHeld(id, state, log, store.base);
  }

  #checkQuotas(id: ReplicaId, { appliedUpTo, quotas }: ReplicaState): void {
    const expected = this.#log.resultOf(appliedUpTo)?.quotas;
    if (areSameQuotas(quotas, expected)) return;
    violate('I32: the stored quotas count exactly the stored keys', where(id, appliedUpTo));
  }

  #checkClaim(id: ReplicaId, slot: Slot, lock: Item): void {
    const { claim, owner } = decodeLock(lock.value);
    const sent = this.#log.model.leases.claims.get(owner);
    const fields = ['name', 'createdRevision', 'subject', 'note'] as const;
    if (fields.some((field) => claim?.[field] !== sent?.[field]))
      violate('I24: a lock names the client that asked for it', where(id, slot));
  }

  #checkSystem(id: ReplicaId, slot: Slot, { hash }: Content): void {
    const first = this.#systems.get(slot);
    if (first === undefined) this.#systems.set(slot, hash);
    else if (!isSameHash(first, hash))
      violate('I12: all replicas have the same state after a slot', where(id, slot));
  }

  /** I12: the hash that replicas exchange depends only on the content. */
  #checkHash(id: ReplicaId, { appliedUpTo, hash }: State): void {
    const first = this.#hashes.get(appliedUpTo);
    if (first === undefined) this.#hashes.set(appliedUpTo, hash);
    else if (first !== hash)
      violate('I12: all replicas have the same state hash after a slot', where(id, appliedUpTo));
  }

  #checkCompaction(id: ReplicaId, { appliedUpTo, compactedRevision }: State): void {
    const expected = this.#log.resultOf(appliedUpTo)?.compactedRevision ?? compactedRevision;
    if (compactedRevision === expected) return;
    const text = `${compactedRevision} instead of ${expected}, ${where(id, appliedUpTo)}`;
    violate('I29: a replica knows the last compaction that it has applied', text);
  }

  /** I12: checks everything that the store shows now. */
  inspect(id: ReplicaId, store: State): void {
    const state: Content = { hash: EMPTY_HASH, items: new Map() };
    for (const key of this.#log.model.keys) put(state, key, store.item(key));
    if (this.#isWhole(store, state.hash)) return;
    violate('I12: a store shows the state after its last slot', where(id, store.appliedUpTo));
  }

  #isWhole(store: State, hash: ContentHash): boolean {
    const result = this.#log.resultOf(store.appliedUpTo);
    return result !== undefined && isAt(store, result) && isSameHash(hash, result.hash);
  }

  /** The world has damaged a record of its log. */
  damagedLog(id: ReplicaId): void {
    this.#damagedLogs.add(id);
  }

  gotNewLog(id: ReplicaId): void {
    this.#damagedLogs.delete(id);
  }

  /**
   * The durable state is ahead of the log only if it was installed from a snapshot. Otherwise every
   * applied slot above the floor can still be served, except those whose records the world has
   * damaged.
   */
  #checkHeld(id: ReplicaId, state: ReplicaState, log: HeldLog, base: Slot): void {
    const from = Math.max(1, state.heldUpTo - LOOK_BACK_SLOTS, log.floor + 1, base + 1);
    for (let slot = from; slot <= state.appliedUpTo; slot += 1) {
      const held = caught(() => log.get(slot));
      if (held instanceof DamagedRecordError && this.#damagedLogs.has(id)) continue;
      if (held instanceof StorageError) throw held;
      if (held !== undefined) this.#whole.found(id, held);
      if (held !== undefined && this.#whole.isChosen(slot, held.command)) continue;
      violate('I18: the log holds the applied slots', where(id, slot));
    }
    state.heldUpTo = state.appliedUpTo;
  }

  /** I11, I12: call before the store applies a slot. */
  beforeApply(id: ReplicaId, change: StateChange): void {
    const { slot, revisions } = change;
    const state = this.#states.get(id);
    if (state === undefined || slot !== state.appliedUpTo + 1) {
      violate('I11: slots are applied in order, each once', where(id, slot));
    }
    const result = this.#log.resultOf(slot);
    if (result === undefined) violate('I11: only chosen slots are applied', where(id, slot));
    state.appliedUpTo = slot;
    this.#highestApplied = Math.max(this.#highestApplied, slot);
    let isSame = revisions.length === result.revisions.length;
    for (const [index, { revision, writes }] of revisions.entries()) {
      isSame &&= revision === result.revisions[index]?.revision;
      for (const { isExpired, key, item } of writes) {
        if (isExpired === true && !this.#log.model.expiredAt(key, revision)) {
          violate('I24: a renewed key does not expire', `${key}, ${where(id, slot)}`);
        }
        if (isSystemKey(key)) this.#systemKeys.add(key);
        put(isSystemKey(key) ? state.system : state, key, item);
        if (item !== undefined && key.startsWith(lockKey(''))) this.#checkClaim(id, slot, item);
        const prefix = prefixOfQuotaKey(key);
        if (prefix === undefined) continue;
        if (item === undefined) state.quotas.delete(prefix);
        else state.quotas.set(prefix, decodeQuota(prefix, item));
      }
    }
    this.#checkQuotas(id, state);
    this.#checkSystem(id, slot, state.system);
    if (isSame && isSameHash(state.hash, result.hash)) return this.#sound.apply(change);
    violate('I12: all replicas have the same state after a slot', where(id, slot));
  }

  /** I12: call after the store has applied a slot. */
  afterApply(id: ReplicaId, store: State): void {
    this.#checkHash(id, store);
    this.#checkCompaction(id, store);
    const result = this.#log.resultOf(store.appliedUpTo);
    if (result !== undefined && isAt(store, result)) return;
    violate(
      'I12: all replicas have the same revision, time and ballot after a slot',
      where(id, store.appliedUpTo),
    );
  }
}

function isAt(store: State, result: SlotResult): boolean {
  return (
    store.appliedUpTo === result.slot &&
    store.revision === result.revision &&
    store.timeMs === result.timeMs &&
    rankOf(store.ballot) === result.ballot &&
    store.epoch.epochFrom === result.epochFrom
  );
}

function where(id: ReplicaId, slot: Slot): string {
  return `slot ${slot} at replica ${id}`;
}

function put(content: Content, key: string, item: Item | undefined): void {
  const before = content.items.get(key);
  if (before !== undefined) content.hash = minus(content.hash, before);
  if (item === undefined) {
    content.items.delete(key);
    return;
  }
  const hash = itemHash(key, item);
  content.items.set(key, hash);
  content.hash = plus(content.hash, hash);
}
