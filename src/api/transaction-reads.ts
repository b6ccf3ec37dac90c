/**
 * Evaluates transactions outside the log, at the replica that was asked. Writes go on meanwhile,
 * whereas a transaction in the log holds up all later ones at every replica.
 */
import type { ReplicaApi } from '../host/api.ts';
import type { KeptAnswer } from '../kv/answer.ts';
import { staleFence } from '../kv/apply-command.ts';
import { type Applying, MAX_CHANGED_KEYS, type View } from '../kv/apply-context.ts';
import type { Fence } from '../kv/leases/lease-operations.ts';
import { transactionSteps } from '../kv/transactions/apply-transaction.ts';
import { MAX_READ_BYTES } from '../kv/transactions/read-budget.ts';
import { countRanges, hasAction, type Transaction } from '../kv/transactions/transaction.ts';
import { rulesAt } from '../levels/applying-table.ts';
import { NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import type { WriteOutcome } from '../replica/outcomes.ts';
import type { Clock } from '../runtime/clock.ts';
import { Deadline } from './admission/deadline.ts';
import { FairQueue } from './admission/fair-queue.ts';
import type { Requester } from './admission/request-queues.ts';
import type { Turns } from './admission/turns.ts';

type Reader = Pick<Requester, 'attempt' | 'connection' | 'isOver'> & {
  readonly replica: Pick<ReplicaApi, 'status' | 'store'>;
};

interface TransactionRead {
  readonly operation: Transaction;
  readonly fence?: Fence | undefined;
  readonly deadlineMs: number;
}

type Unread = Extract<WriteOutcome, { readonly type: 'notApplied' }>;
type ReadDone = (result: KeptAnswer | Unread) => void;

/** Each may hold as much memory as its budget lets it read. */
const PLACES = 2;
const LATE: Unread = { type: 'notApplied', reason: 'deadline' };
const UNREADABLE: Unread = { type: 'notApplied', reason: 'notReady' };
/** So many guards on the largest values stay within the budget. */
const FEW_VALUE_GUARDS = 15;

export class TransactionReads {
  readonly #clock: Clock;
  readonly #turns: Turns;
  readonly #reads: FairQueue;
  /** Writes that are tried out do not wait behind reads. */
  readonly #trials: FairQueue;

  constructor(clock: Clock, turns: Turns) {
    this.#clock = clock;
    this.#turns = turns;
    this.#reads = new FairQueue({ clock, places: PLACES });
    this.#trials = new FairQueue({ clock, places: 1 });
  }

  /** The transaction's answer on this replica's present state. Its writes are discarded. */
  read(by: Reader, read: TransactionRead, done: ReadDone): void {
    this.#inTurn(this.#reads, { by, read }, done);
  }

  #inTurn(
    queue: FairQueue,
    { by, read }: { by: Reader; read: TransactionRead },
    done: ReadDone,
  ): void {
    const deadline = new Deadline(this.#clock, read.deadlineMs);
    const isWanted = (): boolean => !by.isOver && !deadline.isPast;
    const finish: ReadDone = (result) => by.attempt(() => done(result));
    const start = (): void =>
      this.#turns.soon(() =>
        this.#evaluate({ replica: by.replica, isWanted }, read, (result) => {
          queue.leave(1);
          finish(result);
        }),
      );
    if (queue.tryEnter(1)) start();
    else queue.wait(by.connection, { places: 1, isWanted, start, drop: () => finish(LATE) });
  }

  /**
   * Below the level of `readBudget`, the log takes a transaction whatever it reads. So one that may
   * read much is tried out first. `done` gets the refusal, or nothing if it may be proposed.
   */
  checkBudget(
    by: Reader,
    read: TransactionRead,
    done: (refusal?: KeptAnswer | Unread) => void,
  ): void {
    if (!mayReadMuch(read.operation) || rulesAt(by.replica.status().level).readBudget)
      return done();
    this.#inTurn(this.#trials, { by, read }, (result) => {
      const isOver = result.type === 'tooManyScanned' && result.max === MAX_READ_BYTES;
      done(isOver || result.type === 'notApplied' ? result : undefined);
    });
  }

  #evaluate(
    { isWanted, replica }: Pick<Reader, 'replica'> & { readonly isWanted: () => boolean },
    read: TransactionRead,
    done: ReadDone,
  ): void {
    const { store } = replica;
    if (store === undefined) return done(UNREADABLE);
    const { revision, timeMs } = store;
    const pause = (resume: (error?: Error) => void): void =>
      this.#turns.soon(() => {
        const goesOn = isWanted() && replica.store === store;
        resume(goesOn ? undefined : new Error('the read was given up'));
      });
    const begin = (view: View) => answerSteps(view, read, { revision, timeMs });
    store.evaluate({ begin, pause }, (_error, answer) =>
      done(answer ?? (isWanted() ? UNREADABLE : LATE)),
    );
  }
}

function* answerSteps(
  view: View,
  { fence, operation }: TransactionRead,
  moment: { readonly revision: number; readonly timeMs: number },
): Applying<KeptAnswer> {
  const context = { rules: rulesAt(NEWEST_LEVEL), ...moment };
  const refusal = fence && (yield* staleFence(view, fence, moment));
  const limits = { changedKeys: MAX_CHANGED_KEYS };
  return (refusal ?? (yield* transactionSteps(view, operation, context, limits))).answer;
}

function mayReadMuch(transaction: Transaction): boolean {
  const deletesRange = hasAction(
    transaction,
    ({ type }) => type === 'deleteKeys' || type === 'deletePrefix',
  );
  const isOneDelete =
    deletesRange && transaction.whenMet.length === 1 && !transaction.otherwise?.length;
  return (
    countRanges(transaction) > Number(isOneDelete) || valueGuardsIn(transaction) > FEW_VALUE_GUARDS
  );
}

function valueGuardsIn({ guards, otherwise = [], whenMet }: Transaction): number {
  let count = guards.filter(({ type }) => type === 'value').length;
  for (const action of [...whenMet, ...otherwise]) {
    if (action.type === 'transaction') count += valueGuardsIn(action);
  }
  return count;
}
