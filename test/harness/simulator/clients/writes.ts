/**
 * The writes of all clients, and what happened to each (I14). An answered write is in the slot that
 * its answer names, with the model's answer for that slot. A refused write never happens. Nothing
 * happens twice.
 *
 * The content type of a put contains its number, so its value can be anything. Other writes have
 * their number in a condition that is always met. Deletions of a range and operations on
 * revisions, leases, locks and tokens cannot be told apart, so they are counted.
 */
import { isAccessOperation } from '../../../../src/kv/access/access-codec.ts';
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { isQuotaOperation } from '../../../../src/kv/quotas/quota.ts';
import type { Guard, Transaction } from '../../../../src/kv/transactions/transaction.ts';
import { isOnOneKey } from '../../../../src/kv/apply.ts';
import { isLeaseOperation } from '../../../../src/kv/leases/lease-codec.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { WriteOutcome } from '../../../../src/replica/outcomes.ts';
import type { CommandOfSlot } from '../ghost/chosen-log.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { violate } from '../ghost/invariant.ts';
import { unknownIn } from '../replica/released-shapes.ts';
import { operationText } from '../trace/message-body.ts';
import { markedRevision, numberOfMark, numberOfPut } from './content.ts';
import { isSameAnswer, isSameOperation } from './equality.ts';

export interface Write {
  readonly number: number;
  readonly operation: Operation;
  readonly invoked: number;
  /** Undefined: the client does not know when it ended, or how. */
  returned: number | undefined;
  outcome: WriteOutcome | undefined;
}

export class Writes {
  readonly #ghost: Pick<Ghost, 'log' | 'highestApplied'>;
  readonly #writes: Write[] = [];
  /** Of the writes that cannot be told apart, the ids of those that were matched with an answer. */
  readonly #claimed = new Set<string>();

  constructor(ghost: Pick<Ghost, 'log' | 'highestApplied'>) {
    this.#ghost = ghost;
  }

  get all(): readonly Write[] {
    return this.#writes;
  }

  /**
   * `make` gets the number that identifies the write. `invoked`: its position among all events of
   * clients.
   */
  add(make: (number: number) => Operation, invoked: number): Write {
    const number = this.#writes.length;
    const operation = make(number);
    const write: Write = {
      number,
      operation,
      invoked,
      returned: undefined,
      outcome: undefined,
    };
    this.#writes.push(write);
    return write;
  }

  settle(write: Write, at: ReplicaId, outcome: WriteOutcome, note?: string): void {
    const text = describeWrite(write, at);
    if (write.outcome !== undefined) violate('I14: a request gets one answer', text);
    write.outcome = outcome;
    if (outcome.type === 'applied') this.#checkApplied(write, outcome, text, note);
    if (outcome.type !== 'notApplied' || outcome.reason !== 'levelTooLow') return;
    if (unknownIn('operation', write.operation) === undefined)
      violate('I27: every level accepts what the last release does', text);
  }

  #checkApplied(
    write: Write,
    { answer, slot }: Extract<WriteOutcome, { readonly type: 'applied' }>,
    text: string,
    note: string | undefined,
  ): void {
    const found = this.#find(write, slot, answer);
    if (found === undefined) violate('I14: an answered write is chosen', `${text}, slot ${slot}`);
    if (slot > this.#ghost.highestApplied) {
      violate('I14: an answered write is applied', `${text}, slot ${slot}`);
    }
    const hasNote = isAlike(write.operation) || found.command.note === note;
    if (!isSameOperation(found.command.operation, write.operation) || !hasNote) {
      violate('I14: the chosen command is the requested one', `${text}, slot ${slot}`);
    }
    if (!isSameAnswer(answer, found.answer)) {
      const actual = `${answer.type} ${answer.revision}`;
      const expected = `${found.answer.type} ${found.answer.revision}`;
      violate(
        'I14: an answer matches its slot',
        `${text}, slot ${slot}: ${actual} instead of ${expected}`,
      );
    }
  }

  /** If several commands in the slot cannot be told apart, this takes one with the same answer. */
  #find(
    { number, operation }: Write,
    slot: Slot,
    answer: CommandAnswer,
  ): CommandOfSlot | undefined {
    const commands = this.#ghost.log.resultOf(slot)?.commands ?? [];
    if (!isAlike(operation)) {
      return commands.find(({ command }) => numberOf(command.operation) === number);
    }
    const alike = commands.filter(
      ({ command }) =>
        isSameOperation(command.operation, operation) && !this.#claimed.has(command.id),
    );
    const found = alike.find((each) => isSameAnswer(answer, each.answer)) ?? alike[0];
    if (found !== undefined) this.#claimed.add(found.command.id);
    return found;
  }

  /** Call at the end: refused writes never happened, and nothing happened twice. */
  checkAll(): void {
    const counts = new Map<number, number>();
    const ranges = new Map<string, number>();
    for (const { commands } of this.#ghost.log.results()) {
      for (const { command } of commands) {
        const { operation } = command;
        const number = numberOf(operation);
        if (number !== undefined) counts.set(number, (counts.get(number) ?? 0) + 1);
        if (isAlike(operation)) add(ranges, operationText(operation), 1);
      }
    }
    for (const write of this.#writes) this.#checkCount(write, counts, ranges);
    for (const [text, surplus] of ranges) {
      if (surplus > 0) violate('I14: nothing happens without a request', text);
    }
  }

  #checkCount(
    write: Write,
    counts: ReadonlyMap<number, number>,
    ranges: Map<string, number>,
  ): void {
    const { number, operation, outcome } = write;
    const text = `write ${number}`;
    if (isAlike(operation)) {
      if (outcome?.type !== 'notApplied') add(ranges, operationText(operation), -1);
      return;
    }
    const count = counts.get(number) ?? 0;
    if (count > 1) violate('I14: a command is in one slot only', text);
    if (outcome?.type === 'notApplied' && count > 0) {
      violate('I14: a refused write never happens', text);
    }
    if (outcome?.type === 'applied' && count === 0) {
      violate('I14: no acknowledged write is lost', text);
    }
  }
}

/** Leaders propose some commands by themselves, as often as they like. */
function isAlike(operation: Operation): boolean {
  const { type } = operation;
  if (type === 'expire' || type === 'accessBegin') return false;
  if (type === 'compact' || type === 'firstRevision' || type === 'recordBackup') return true;
  if (isQuotaOperation(operation)) return true;
  return type === 'deleteRange' || isLeaseOperation(operation) || isAccessOperation(operation);
}

/** The number of a client's write. Undefined if it cannot be told apart from others. */
export function numberOf(operation: Operation): number | undefined {
  if (operation.type === 'transaction') return numberOfTransaction(operation);
  if (!isOnOneKey(operation)) return undefined;
  const ofPut = operation.type === 'put' ? numberOfPut(operation) : undefined;
  if (ofPut !== undefined) return ofPut;
  const revisions = operation.condition?.ifNoneMatch;
  const mark = typeof revisions === 'object' ? revisions.at(-1) : undefined;
  return mark === undefined ? undefined : numberOfMark(mark);
}

/** A guard that always holds and identifies the transaction. */
export function identifyingGuard(number: number): Guard {
  return { type: 'revision', key: 'k1', comparison: '!=', operand: markedRevision(number) };
}

function numberOfTransaction({ guards: [first] }: Transaction): number | undefined {
  return first?.type === 'revision' ? numberOfMark(first.operand) : undefined;
}

function describeWrite({ number, operation }: Write, at: ReplicaId): string {
  return `write ${number}, a ${operation.type}, at replica ${at}`;
}

function add(counts: Map<string, number>, name: string, by: number): void {
  counts.set(name, (counts.get(name) ?? 0) + by);
}
