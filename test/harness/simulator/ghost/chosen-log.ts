/**
 * Runs the chosen log through a simple model of the store, slot by slot. The results show what each
 * slot changes, the state of the store after it, and the answer to every command (I12, I14).
 */
import { encodeAnswer } from '../../../../src/kv/answer-codec.ts';
import type { CommandAnswer, KeptAnswer } from '../../../../src/kv/answer.ts';
import { ballotOfBatch, decodeBatch } from '../../../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import {
  MAX_DEFERRED_ANSWER_BYTES,
  MAX_DEFERRED_ANSWERS,
} from '../../../../src/kv/deferred-writes.ts';
import type { IdempotencyLimits } from '../../../../src/kv/idempotency.ts';
import type { LeaseLimits } from '../../../../src/kv/leases/lease-operations.ts';
import { type ClientCommand, isAdminOperation } from '../../../../src/kv/operation.ts';
import type { Quotas } from '../../../../src/kv/quotas/quota.ts';
import { type Ballot, ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import type { Command, Slot } from '../../../../src/paxos/command.ts';
import { type Level, levelOf, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import { unreachable } from '../../../../src/runtime/assert.ts';
import { leaseAnswered } from '../probes/client-probes.ts';
import { extendedAnswered } from '../probes/extended-probes.ts';
import type { Probes } from '../probes/probes.ts';
import { quotaAnswered } from '../probes/quota-probes.ts';
import { RELEASED_LEVEL, unknownIn } from '../replica/released-shapes.ts';
import { creationOf, type ModelAccess } from './model/access-model.ts';
import { type ContentHash, EMPTY_HASH } from './model/content-hash.ts';
import { violate } from './invariant.ts';
import { IdempotencyModel } from './model/idempotency-model.ts';
import { NO_RANK, type Rank, rankOf } from './ranks.ts';
import { type ModelWrite, StoreModel } from './model/store-model.ts';

export interface RevisionOfSlot {
  readonly revision: number;
  readonly writes: readonly ModelWrite[];
  /** From level 8: the command that made it. */
  readonly author?: ClientCommand | undefined;
  /** The revision that created its sender. */
  readonly senderCreated?: number | undefined;
}

export interface CommandOfSlot {
  readonly command: ClientCommand;
  readonly answer: CommandAnswer;
  /** The revision that the command made. Undefined: it changed nothing. */
  readonly made: number | undefined;
}

export interface RevisionChange {
  readonly revision: number;
  readonly key: string;
}

/** What a slot does, and the state of the store after it. */
export interface SlotResult {
  readonly slot: Slot;
  readonly commands: readonly CommandOfSlot[];
  readonly revisions: readonly RevisionOfSlot[];
  readonly hash: ContentHash;
  readonly revision: number;
  /** The revision of the last compaction, or 0. */
  readonly compactedRevision: number;
  readonly timeMs: number;
  readonly ballot: Rank;
  /** Whether the slot belongs to an epoch of level 4 or higher. */
  readonly hasMark: boolean;
  /** Whether the next slot belongs to an epoch whose level is too old to serve. */
  readonly isOld: boolean;
  /** The first slot of the epoch to which the next slot belongs. */
  readonly epochFrom: Slot;
  readonly access: ModelAccess;
  readonly quotas: Quotas;
}

export interface ModelLimits {
  readonly changedKeys: number;
  readonly idempotency: IdempotencyLimits;
  readonly leases: LeaseLimits;
}

interface CommandResult {
  readonly answer: KeptAnswer;
  readonly writes: readonly ModelWrite[];
}

const BEFORE_ALL: SlotResult = {
  slot: 0,
  commands: [],
  revisions: [],
  hash: EMPTY_HASH,
  revision: 0,
  compactedRevision: 0,
  timeMs: 0,
  ballot: NO_RANK,
  hasMark: false,
  isOld: false,
  epochFrom: 1,
  quotas: new Map(),
  access: { isOn: undefined, tokens: new Map(), users: new Map(), roles: new Map() },
};

export class ChosenLog {
  readonly #chosen: ReadonlyMap<Slot, Command>;
  readonly #probes: Probes;
  readonly model: StoreModel;
  authorlessUpTo = 0;
  readonly #results: SlotResult[] = [BEFORE_ALL];
  readonly #slotOf = new Map<string, Slot>();
  readonly #idempotency: IdempotencyModel;
  readonly #firstLevel: () => Level;
  /** The level of the epoch to which the next slot belongs. Undefined: the first level. */
  #level: Level | undefined;
  /** The number of kept answers and compactions since the last revision. */
  #waiting = 0;
  /** The mark: from level 4 the highest ballot of the epoch's NOOPs, below it that of the last. */
  #ballot: Ballot = ZERO_BALLOT;
  /** The mark at the end of the epoch before. */
  #rankBefore: Rank = NO_RANK;

  /** `firstLevel`: the level of the cluster's first epoch. */
  constructor(
    chosen: ReadonlyMap<Slot, Command>,
    limits: ModelLimits,
    probes: Probes,
    firstLevel: () => Level = () => NEWEST_LEVEL,
  ) {
    this.#firstLevel = firstLevel;
    this.#probes = probes;
    this.#chosen = chosen;
    this.model = new StoreModel(limits.changedKeys, limits.leases);
    this.#idempotency = new IdempotencyModel(limits.idempotency);
  }

  /** Undefined if a slot up to this one is not chosen. */
  resultOf(slot: Slot): SlotResult | undefined {
    while (this.#results.length <= slot) {
      const next = this.#results.length;
      const command = this.#chosen.get(next);
      if (command === undefined) return undefined;
      this.#results.push(this.#run(next, command));
    }
    return this.#results[slot];
  }

  /** The results of all slots that are chosen so far without a gap. */
  *results(): Iterable<SlotResult> {
    for (let slot = 1; ; slot += 1) {
      const result = this.resultOf(slot);
      if (result === undefined) return;
      yield result;
    }
  }

  /** A key or lease that should have expired by this cluster time but still exists. */
  overdue(timeMs: number): string | undefined {
    while (this.resultOf(this.#results.length) !== undefined);
    return this.model.overdue(timeMs);
  }

  /** The revisions that commands have made above `after`, up to another. */
  revisionsIn(after: number, upTo: number): readonly number[] {
    return this.madeIn(after, upTo).map(({ revision }) => revision);
  }

  madeIn(after: number, upTo: number): readonly RevisionOfSlot[] {
    const all = this.#results.flatMap(({ revisions }) => revisions);
    return all.filter(({ revision }) => revision > after && revision <= upTo);
  }

  /** A legacy store has applied the revisions up to this one, and it keeps no authors. */
  forgetAuthors(revision: number): void {
    this.authorlessUpTo = Math.max(this.authorlessUpTo, revision);
  }

  /** I23: the changes above the revision `after`, up to another revision that exists, in order. */
  changesAfter(after: number, upTo: number): readonly RevisionChange[] {
    while (this.resultOf(this.#results.length) !== undefined);
    if (upTo > this.model.revision)
      violate('I23: a watch only receives chosen changes', `revision ${upTo}`);
    const last = this.#results.findLastIndex(({ revision }) => revision <= after);
    const changes: RevisionChange[] = [];
    for (const { revisions } of this.#results.slice(last + 1)) {
      for (const { revision, writes } of revisions) {
        if (revision <= after || revision > upTo) continue;
        for (const { item, key } of writes) {
          const isNothing =
            item === undefined && this.model.itemAt(key, revision - 1) === undefined;
          if (!isNothing) changes.push({ revision, key });
        }
      }
    }
    return changes;
  }

  #run(slot: Slot, command: Command): SlotResult {
    const before = this.#results[slot - 1] ?? BEFORE_ALL;
    const hasMark = this.#hasMark;
    const timeMs = Math.max(before.timeMs, this.#movesTime(command) ? command.timeMs : 0);
    const commands: CommandOfSlot[] = [];
    const revisions: RevisionOfSlot[] = [];
    if (command.type === 'batch' && !this.#isVoid(command.bytes, slot)) {
      for (const bytes of decodeBatch(command.bytes)) {
        const decoded = decodeCommand(bytes);
        this.#checkOnce(decoded, slot);
        this.#checkLevel(decoded, slot);
        const revision = this.model.revision;
        const { answer, writes } = this.#apply(decoded, timeMs);
        const made = this.model.revision > revision ? this.model.revision : undefined;
        if (made !== undefined) this.#waiting = 0;
        else if (answer.type === 'compacted' && decoded.idempotency === undefined)
          this.#waiting += 1;
        commands.push({ command: decoded, answer, made });
        const author = (this.#level ?? this.#firstLevel()) >= 8 ? decoded : undefined;
        const senderCreated = creationOf(this.model.access.state, author?.by?.name);
        if (made !== undefined) revisions.push({ revision: made, writes, author, senderCreated });
      }
    }
    if (commands.length > 1) this.#probes.reached('slotOfSeveralCommands');
    if (command.type === 'noop') this.#announce(command.ballot);
    if (command.type === 'stop') this.#beginEpoch(levelOf(command.membership));
    const ballot = rankOf(this.#ballot);
    const { compactedRevision, hash, revision } = this.model;
    const { state: access } = this.model.access;
    const epochFrom = command.type === 'stop' ? slot + 1 : before.epochFrom;
    const state = { hash, revision, compactedRevision, timeMs, ballot, epochFrom, access };
    const isOld = (this.#level ?? this.#firstLevel()) < 9;
    return { slot, commands, revisions, hasMark, isOld, quotas: this.model.quotas, ...state };
  }

  get #hasMark(): boolean {
    return (this.#level ?? this.#firstLevel()) >= 4;
  }

  /** From level 4, only a stamp of a ballot that is not below the mark does. */
  #movesTime(command: Command): boolean {
    if (!this.#hasMark) return true;
    if (command.type === 'stop') return false;
    const ballot = command.type === 'noop' ? command.ballot : ballotOfBatch(command.bytes);
    return ballot === undefined || rankOf(ballot) >= rankOf(this.#ballot);
  }

  #announce(ballot: Ballot): void {
    const isLower = this.#hasMark && rankOf(ballot) < rankOf(this.#ballot);
    if (isLower) this.#probes.reached('lowerNoop');
    else this.#ballot = ballot;
    if (rankOf(this.#ballot) < this.#rankBefore) this.#probes.reached('lowerBallotInEpoch');
  }

  #beginEpoch(level: Level): void {
    this.#level = level;
    if (!this.#hasMark) return;
    this.#rankBefore = rankOf(this.#ballot);
    this.#ballot = ZERO_BALLOT;
  }

  /** From level 4, a batch names its ballot, and does nothing if that is below the mark. */
  #isVoid(bytes: Uint8Array, slot: Slot): boolean {
    const ballot = ballotOfBatch(bytes);
    if ((ballot !== undefined) !== this.#hasMark) {
      violate('I27: the log holds only what its level allows', `the batch in slot ${slot}`);
    }
    if (ballot === undefined || rankOf(ballot) >= rankOf(this.#ballot)) return false;
    this.#probes.reached('voidBatch');
    return true;
  }

  /** A command with an idempotency key takes effect once, since its answer is kept. */
  #apply(
    command: ClientCommand,
    timeMs: number,
  ): Pick<CommandResult, 'writes'> & { readonly answer: CommandAnswer } {
    const { idempotency } = command;
    const { revision } = this.model;
    if (this.model.forbids(command, timeMs)) {
      this.#probes.reached('forbidden');
      const isForLease = !this.model.access.forbids(command, timeMs, () => undefined);
      if (isForLease && this.#tokenOf(command.by)) this.#probes.reached('foreignLease');
      return { writes: [], answer: { type: 'forbidden', revision } };
    }
    if (idempotency === undefined) return this.#applyFenced(command, timeMs);
    if ((this.#level ?? this.#firstLevel()) >= 5) this.#idempotency.useGenerations();
    const verdict = this.#idempotency.judge(idempotency, timeMs);
    switch (verdict.type) {
      case 'isKnown': {
        this.#probes.reached('replayed');
        const { answer } = verdict;
        return { writes: [], answer: { type: 'replayed', revision, answer, isCut: false } };
      }
      case 'isOther':
        this.#probes.reached('onceMismatch');
        return { writes: [], answer: { type: 'onceMismatch', revision } };
      case 'isFull': {
        this.#probes.reached('onceFull');
        const at = { id: command.id, timeMs, ballot: this.#ballot };
        if (command.operation.type === 'leaseGrant' && this.model.leases.isFull)
          return { writes: [], answer: { type: 'tooManyLeases', revision } };
        const refusal = this.model.quotaRefusal(command.operation, at);
        return { writes: [], answer: refusal ?? { type: 'onceFull', revision } };
      }
      case 'isNew': {
        const { answer, writes } = this.#applyFenced(command, timeMs);
        if (answer.type === 'quotaExceeded' || answer.type === 'tooManyLeases')
          return { writes, answer };
        const waits = this.model.revision === revision && this.#mayWait(answer);
        if (this.model.revision === revision && !waits) this.model.touch();
        if (waits) this.#waiting += 1;
        if (answer.type === 'compacted') this.#probes.reached('compactedOnce');
        const kept = { ...answer, revision: this.model.revision };
        this.#idempotency.keep(idempotency, timeMs, kept);
        return { writes, answer: kept };
      }
      default:
        return unreachable(verdict);
    }
  }

  /** From level 2 on, a command that changes nothing makes no revision, up to a limit. */
  #mayWait(answer: KeptAnswer): boolean {
    const isShort = encodeAnswer(answer).length <= MAX_DEFERRED_ANSWER_BYTES;
    const level = this.#level ?? this.#firstLevel();
    return level >= 2 && isShort && this.#waiting < MAX_DEFERRED_ANSWERS;
  }

  /** Does nothing unless the command's fence is the current one of its lock. */
  #applyFenced({ by, fence, id, note, operation }: ClientCommand, timeMs: number): CommandResult {
    const { leases, quotas: before, revision } = this.model;
    const current = fence === undefined ? undefined : leases.fenceOf(fence.name);
    if (fence !== undefined && current !== fence.fence) {
      this.#probes.reached('staleFence');
      const answer = { type: 'staleFence', revision } as const;
      return { writes: [], answer: current === undefined ? answer : { ...answer, current } };
    }
    if (operation.type === 'expire' && operation.responses) this.model.touch();
    const { passedIds } = leases;
    const level = this.#level ?? this.#firstLevel();
    this.model.hasBulkDeletes = level >= 5;
    this.model.keepsTypes = level >= 9;
    this.model.checksTypes = level >= 10;
    this.model.hasReadBudget = level >= 10;
    this.model.hasUntypedLists = level >= 10;
    leases.isLevel8 = (this.#level ?? this.#firstLevel()) >= 8;
    const token = this.#tokenOf(by);
    if (operation.type === 'lockAcquire' && level >= 9)
      leases.claims.set(id, {
        name: by?.name,
        createdRevision: token?.created,
        subject: by?.subject,
        note,
      });
    const fenced = level >= 10 ? fence?.name : undefined;
    const at = { id, timeMs, ballot: this.#ballot, token: token?.identity, fenced };
    const result = this.model.apply(operation, at);
    if (
      result.answer.type === 'leaseRenewed' &&
      operation.type === 'leaseRenew' &&
      token?.rules.some((rule) => 'ownLeases' in rule)
    )
      this.#probes.reached('ownLeaseRenewed');
    if (isAdminOperation(operation) && operation.condition?.ifMatch !== undefined)
      this.#probes.reached(result.answer.type === 'conditionFailed' ? 'tagOutdated' : 'tagMatched');
    leaseAnswered(this.#probes, operation, result.answer);
    extendedAnswered(this.#probes, operation, result.answer, revision);
    quotaAnswered(this.#probes, operation, result.answer, { before, after: this.model.quotas });
    if (leases.passedIds > passedIds) this.#probes.reached('leaseIdSkipped');
    return result;
  }

  /** The sender's token, if leases have owners at this level. */
  #tokenOf(by: ClientCommand['by']) {
    const hasOwners = (this.#level ?? this.#firstLevel()) >= 7;
    return hasOwners && by ? this.model.access.state.tokens.get(by.name) : undefined;
  }

  /** I27: a member may run the version that brought the level. */
  #checkLevel(command: ClientCommand, slot: Slot): void {
    if ((this.#level ?? this.#firstLevel()) > RELEASED_LEVEL) return;
    const unknown = unknownIn('clientCommand', command);
    if (unknown === undefined) return;
    violate('I27: the log holds only what its level allows', `${unknown} in slot ${slot}`);
  }

  /** I14: a command takes effect once. */
  #checkOnce({ id }: ClientCommand, slot: Slot): void {
    const before = this.#slotOf.get(id);
    if (before !== undefined) {
      violate('I14: a command is in one slot only', `${id} in slots ${before} and ${slot}`);
    }
    this.#slotOf.set(id, slot);
  }
}
