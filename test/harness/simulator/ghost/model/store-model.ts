/**
 * The intended behaviour of the store, in simple maps, to compare every replica's store with. It is
 * written from the API's description, without any code of the product.
 */
import type { AccessOperation } from '../../../../../src/kv/access/access-operations.ts';
import { tagOfQuota, tagOfToken, tagOfUser } from '../../../../../src/kv/access/grant-tags.ts';
import type { KeptAnswer } from '../../../../../src/kv/answer.ts';
import type { Item } from '../../../../../src/kv/item.ts';
import {
  DEFAULT_LEASE_LIMITS,
  type LeaseLimits,
  type LeaseOperation,
} from '../../../../../src/kv/leases/lease-operations.ts';
import type {
  AdminOperation,
  ClientCommand,
  Condition,
  Delete,
  Increment,
  Operation,
  Put,
  Revisions,
} from '../../../../../src/kv/operation.ts';
import type { Quotas } from '../../../../../src/kv/quotas/quota.ts';
import type { PutAction, Transaction } from '../../../../../src/kv/transactions/transaction.ts';
import { AccessModel } from './access-model.ts';
import { LeaseModel, type ModelMoment } from './lease-model.ts';
import { QuotaModel } from './quota-model.ts';
import { exceededBulkLimit, modelTransaction, sumOf } from './transaction-model.ts';
import { typeAfter, type TypeRules } from './type-model.ts';
import { type ContentHash, EMPTY_HASH, itemHash, minus, plus } from './content-hash.ts';

export interface ModelWrite {
  readonly key: string;
  readonly item: Item | undefined;
  readonly isExpired?: boolean;
}

export interface ModelResult {
  readonly answer: KeptAnswer;
  readonly writes: readonly ModelWrite[];
}

interface Version {
  readonly revision: number;
  readonly item: Item | undefined;
  readonly isExpired: boolean;
}

export class StoreModel {
  readonly #maxChangedKeys: number;
  readonly #items = new Map<string, Item>();
  /** All versions of every key that ever existed, ascending by revision. */
  readonly #versions = new Map<string, Version[]>();
  #hash: ContentHash = EMPTY_HASH;
  #revision = 0;
  #compacted: number | undefined;
  readonly #destinations = new Set<string>();
  readonly #quotas = new QuotaModel();
  #isDryRun = false;
  readonly leases: LeaseModel;
  readonly access = new AccessModel();
  /** From level 5, a range that is deleted without `prev` has limits of its own. */
  hasBulkDeletes = false;
  /** From level 9, a put can keep the content type of a literal. */
  keepsTypes = false;
  /** From level 10, a put cannot give a boolean another value. */
  checksTypes = false;
  /** From level 10, the bytes that a transaction reads have a limit. */
  hasReadBudget = false;
  hasUntypedLists = false;

  constructor(maxChangedKeys: number, leases: LeaseLimits = DEFAULT_LEASE_LIMITS) {
    this.#maxChangedKeys = maxChangedKeys;
    this.leases = new LeaseModel(leases, maxChangedKeys);
  }

  get revision(): number {
    return this.#revision;
  }

  /** The revision of the last compaction, or 0. */
  get compactedRevision(): number {
    return this.#compacted ?? 0;
  }

  /** The hash of all items. */
  get hash(): ContentHash {
    return this.#hash;
  }

  /** Every key that was ever written. */
  get keys(): Iterable<string> {
    return this.#versions.keys();
  }

  get quotas(): Quotas {
    return this.#quotas.over(this.#items);
  }

  /** The refusal that the operation would get from a quota, if any. Changes nothing. */
  quotaRefusal(operation: Operation, at: ModelMoment): KeptAnswer | undefined {
    if (!['put', 'increment', 'transaction'].includes(operation.type)) return undefined;
    this.#isDryRun = true;
    const { answer } = this.apply(operation, at);
    this.#isDryRun = false;
    return answer.type === 'quotaExceeded' ? answer : undefined;
  }

  apply(operation: Operation, at: ModelMoment): ModelResult {
    switch (operation.type) {
      case 'put':
        return this.#put(operation, at);
      case 'delete':
        return this.#delete(operation);
      case 'deleteRange':
        return this.#deleteRange(operation.prefix);
      case 'increment':
        return this.#increment(operation);
      case 'transaction':
        return this.#transaction(operation, at);
      case 'compact':
        return this.#compact(operation.revision, operation.raises);
      case 'firstRevision':
        if (this.#revision > 0) return this.#unchanged({ type: 'hasRevision', revision: 0 });
        return this.#changed({ type: 'hasRevision', revision: 1 }, []);
      case 'recordBackup': {
        const { event, name = '' } = operation.destination ?? {};
        const isAbsent = event === 'retired' && !this.#destinations.delete(name);
        if (event === 'good' || event === 'expected') this.#destinations.add(name);
        if (this.#destinations.size > 64 && this.#destinations.delete(name))
          return this.#unchanged({ type: 'tooManyDestinations', revision: 0 });
        return this.#unchanged({
          type: isAbsent ? 'destinationAbsent' : 'hasRevision',
          revision: 0,
        });
      }
      case 'quotaSet':
      case 'quotaDelete':
      case 'accessBegin':
      case 'accessSwitch':
      case 'tokenCreate':
      case 'tokenChange':
      case 'tokenRenew':
      case 'tokenDelete':
      case 'usersChange':
        return this.#administer(operation, at);
      default:
        return this.#lease(operation, at);
    }
  }

  forbids(command: ClientCommand, timeMs: number): boolean {
    return this.access.forbids(command, timeMs, (lease) =>
      this.leases.holdingOf(lease, this.#items),
    );
  }

  #compact(upTo: number, raises = false): ModelResult {
    if (raises && upTo > this.#revision && upTo <= 1e13) {
      [this.#revision, this.#compacted] = [upTo - 1, upTo];
      return this.#changed({ type: 'compacted', compacted: upTo, revision: upTo }, []);
    }
    if (upTo > this.#revision) return this.#unchanged({ type: 'futureRevision', revision: 0 });
    const compacted = Math.max(upTo, this.compactedRevision);
    const type = compacted === this.#compacted ? 'alreadyCompacted' : 'compacted';
    this.#compacted = compacted;
    return this.#unchanged({ type, compacted, revision: 0 });
  }

  #lease(operation: LeaseOperation, at: ModelMoment): ModelResult {
    const next = this.#revision + 1;
    const { answer, gone, hasChanged } = this.leases.apply(operation, this.#items, at, next);
    if (!hasChanged) return this.#unchanged({ ...answer, revision: 0 });
    const writes = gone.map(({ isExpired, key }) => ({ key, item: undefined, isExpired }));
    return this.#changed({ ...answer, revision: next }, writes);
  }

  /** The tag of what the operation names. Only the hash is the product's: the fields are the model's. */
  tagOf(operation: AdminOperation): number | undefined {
    const { tokens, users } = this.access.state;
    if ('prefix' in operation) {
      const quota = this.quotas.get(operation.prefix);
      return quota && tagOfQuota(quota);
    }
    if ('name' in operation) {
      const token = tokens.get(operation.name);
      return token && tagOfToken({ ...token, issuedRevision: [...token.ends.keys()].at(-1) ?? 0 });
    }
    const change = 'change' in operation ? operation.change : undefined;
    const user = change && 'user' in change ? users.get(change.user) : undefined;
    return user && tagOfUser({ ...user, createdRevision: user.created });
  }

  #administer(operation: AdminOperation, at: ModelMoment): ModelResult {
    const tag = operation.condition && this.tagOf(operation);
    if (!allows(operation.condition, tag === undefined ? undefined : { revision: tag }))
      return this.#failed(undefined);
    if (!('prefix' in operation)) return this.#changeAccess(operation, at);
    return this.#quotas.apply(operation)
      ? this.#changed({ type: 'quotaChanged', revision: this.#revision + 1 }, [])
      : this.#unchanged({ type: 'quotaAbsent', revision: 0 });
  }

  #changeAccess(operation: AccessOperation, { timeMs }: ModelMoment): ModelResult {
    const next = this.#revision + 1;
    const { answer, hasChanged } = this.access.apply(operation, next, timeMs);
    if (!hasChanged) return this.#unchanged({ ...answer, revision: 0 });
    return this.#changed({ ...answer, revision: next }, []);
  }

  /** A leader's key stays under the lease of its lock, whatever end the write names. */
  #lifetimeOf(
    { key, lifetime }: Pick<PutAction, 'key' | 'lifetime'>,
    { fenced, timeMs }: ModelMoment,
    before?: Item,
  ) {
    const held = this.#items.get(key)?.lifetime;
    const isElected =
      key === fenced && held?.type === 'lease' && held.lease === this.leases.leaseOf(key);
    return this.leases.lifetimeOf(isElected ? held : lifetime, timeMs, before?.lifetime);
  }

  #put(operation: Put, at: ModelMoment): ModelResult {
    const { key, value, condition, prev } = operation;
    const before = this.#items.get(key);
    const contentType = typeAfter(before, operation, this.#typeRules(operation));
    if (!allows(condition, before)) return this.#failed(before);
    const lifetime = this.#lifetimeOf(operation, at, before);
    if (lifetime === 'gone') return this.#unchanged({ type: 'leaseGone', revision: 0 });
    if (contentType === undefined) return this.#unchanged({ type: 'wrongType', revision: 0, key });
    const mortal = lifetime === undefined ? {} : { lifetime };
    const revision = this.#revision + 1;
    const version = before === undefined ? 1 : before.version + 1;
    const createRevision = before === undefined ? revision : before.createRevision;
    const created = before === undefined;
    const answer: KeptAnswer = { type: 'put', revision, version, created, key };
    const answered = prev ? { ...answer, prev: before ?? null } : answer;
    const item = { value, contentType, createRevision, revision, version, ...mortal };
    return this.#changed(answered, [{ key, item }]);
  }

  #delete({ key, condition, prev }: Delete): ModelResult {
    const before = this.#items.get(key);
    if (!allows(condition, before)) return this.#failed(before);
    if (before === undefined) return this.#unchanged({ type: 'absent', revision: 0 });
    const answer: KeptAnswer = { type: 'deleted', deleted: 1, revision: this.#revision + 1 };
    const answered = prev ? { ...answer, prev: before } : answer;
    return this.#changed(answered, [{ key, item: undefined }]);
  }

  #deleteRange(prefix: string): ModelResult {
    const keys = [...this.#items.keys()].filter((key) => key.startsWith(prefix)).toSorted();
    const limit = this.#maxChangedKeys;
    const exceeded = keys.length > limit ? limit : undefined;
    const items = keys.map((key) => this.#items.get(key));
    const max = this.hasBulkDeletes ? exceededBulkLimit(items, limit) : exceeded;
    if (max !== undefined) {
      return this.#unchanged({ type: 'tooManyKeys', revision: 0, max, actual: max + 1 });
    }
    if (keys.length === 0) return this.#unchanged({ type: 'deleted', deleted: 0, revision: 0 });
    const revision = this.#revision + 1;
    const writes = keys.map((key) => ({ key, item: undefined }));
    return this.#changed({ type: 'deleted', deleted: keys.length, revision }, writes);
  }

  #increment({ by, condition, key }: Increment): ModelResult {
    const before = this.#items.get(key);
    if (!allows(condition, before)) return this.#failed(before);
    const number = sumOf(before, by);
    if (number === undefined) return this.#unchanged({ type: 'notANumber', revision: 0 });
    const revision = this.#revision + 1;
    const version = before === undefined ? 1 : before.version + 1;
    const createRevision = before === undefined ? revision : before.createRevision;
    const contentType = before === undefined ? 'text/plain' : before.contentType;
    const created = before === undefined;
    const value = new TextEncoder().encode(String(number));
    const mortal = before?.lifetime === undefined ? {} : { lifetime: before.lifetime };
    const item = { value, contentType, createRevision, revision, version, ...mortal };
    return this.#changed({ type: 'incremented', key, number, revision, version, created }, [
      { key, item },
    ]);
  }

  #transaction(transaction: Transaction, at: ModelMoment): ModelResult {
    const next = this.#revision + 1;
    const maxChangedKeys = this.#maxChangedKeys;
    const lifetimeOf = (put: Pick<PutAction, 'key' | 'lifetime'>, before?: Item) =>
      this.#lifetimeOf(put, at, before);
    const types = this.#typeRules(transaction);
    const { hasBulkDeletes, hasReadBudget, hasUntypedLists } = this;
    const bounds = {
      maxChangedKeys,
      lifetimeOf,
      hasBulkDeletes,
      hasReadBudget,
      hasUntypedLists,
      ...types,
    };
    const outcome = modelTransaction(this.#items, transaction, next, bounds);
    const { after, answer, written } = outcome;
    if (after === undefined) return this.#unchanged({ ...answer, revision: 0 });
    const writes = Array.from(written, (key) => ({ key, item: after.get(key) }));
    return this.#changed({ ...answer, revision: next }, writes);
  }

  #typeRules({ exactType }: Put | Transaction): TypeRules {
    return { keepsTypes: this.keepsTypes && !exactType, checksTypes: this.checksTypes };
  }

  #failed(before: Item | undefined): ModelResult {
    const answer = { type: 'conditionFailed', revision: this.#revision } as const;
    if (before === undefined) return { answer, writes: [] };
    return { answer: { ...answer, current: before.revision }, writes: [] };
  }

  #unchanged(answer: KeptAnswer): ModelResult {
    return { answer: { ...answer, revision: this.#revision }, writes: [] };
  }

  #changed(answer: KeptAnswer, writes: readonly ModelWrite[]): ModelResult {
    if (!this.#quotas.isEmpty) {
      const after = new Map([
        ...this.#items,
        ...writes.map(({ item, key }) => [key, item] as const),
      ]);
      const refusal = this.#quotas.refusal(this.#items, after, this.#revision);
      if (refusal !== undefined) return this.#unchanged(refusal);
    }
    if (this.#isDryRun) return { answer, writes };
    this.#revision += 1;
    for (const { key, item, isExpired = false } of writes) {
      const before = this.#items.get(key);
      if (before !== undefined) this.#hash = minus(this.#hash, itemHash(key, before));
      if (item === undefined) this.#items.delete(key);
      else {
        this.#items.set(key, item);
        this.#hash = plus(this.#hash, itemHash(key, item));
      }
      const versions = this.#versions.get(key);
      const version = { revision: this.#revision, item, isExpired };
      if (versions === undefined) this.#versions.set(key, [version]);
      else versions.push(version);
    }
    return { answer, writes };
  }

  /** Makes a revision for a change that clients do not see. */
  touch(): number {
    this.#revision += 1;
    return this.#revision;
  }

  /** The item of a key at a revision. */
  itemAt(key: string, revision: number): Item | undefined {
    const versions = this.#versions.get(key) ?? [];
    for (let index = versions.length - 1; index >= 0; index -= 1) {
      const version = versions[index];
      if (version !== undefined && version.revision <= revision) return version.item;
    }
    return undefined;
  }

  overdue(timeMs: number): string | undefined {
    const key = [...this.#items].find(
      ([, { lifetime }]) => lifetime?.type === 'until' && lifetime.untilMs <= timeMs,
    );
    return key?.[0] ?? this.leases.overdue(timeMs);
  }

  /** Whether the key was deleted at this revision because its time was up. */
  expiredAt(key: string, revision: number): boolean {
    const versions = this.#versions.get(key) ?? [];
    return versions.find((version) => version.revision === revision)?.isExpired ?? false;
  }

  /** Keys that had an item at the revision, from `start` to before `end`, in order. */
  keysAt(revision: number, start: string, end: string | undefined): string[] {
    const keys: string[] = [];
    for (const key of this.#versions.keys()) {
      if (key < start || (end !== undefined && key >= end)) continue;
      if (this.itemAt(key, revision) !== undefined) keys.push(key);
    }
    return keys.toSorted();
  }
}

function allows(
  condition: Condition | undefined,
  item: Pick<Item, 'revision'> | undefined,
): boolean {
  const { ifMatch, ifNoneMatch } = condition ?? {};
  if (ifMatch !== undefined && !names(ifMatch, item)) return false;
  return ifNoneMatch === undefined || !names(ifNoneMatch, item);
}

/** An absent item matches no revision. */
function names(revisions: Revisions, item: Pick<Item, 'revision'> | undefined): boolean {
  return item !== undefined && (revisions === '*' || revisions.includes(item.revision));
}
