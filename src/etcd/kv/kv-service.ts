/** etcd's KV service. */
import { auditedRange } from '../../monitoring/audited-names.ts';
import { RESULT_BYTES, returnsValues } from '../../api/admission/memory-estimates.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { mayPropose, mayReadAll } from '../../api/access/rights.ts';
import {
  countParts,
  countRanges,
  hasAction,
  MAX_TRANSACTION_PARTS,
  MAX_TRANSACTION_RANGES,
  type Transaction,
} from '../../kv/transactions/transaction.ts';
import { ReadBudget } from '../../kv/transactions/read-budget.ts';
import type { CommandAnswer } from '../../kv/answer.ts';
import { MAX_DELETED_KEYS } from '../../kv/apply-context.ts';
import { grows, type Operation } from '../../kv/operation.ts';
import { assert } from '../../runtime/assert.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES, notDone, ofServer, READS_TOO_MUCH } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import { keyValueOf } from '../keys.ts';
import { PARTS_AT_ONCE } from '../limits.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { RequestOf } from '../protocol/methods.ts';
import { hasDuplicates } from './duplicates.ts';
import { queryOf } from './range-query.ts';
import { rangeStream } from './range-stream.ts';
import { readRange } from './range.ts';
import { readTxn } from './read-only-txn.ts';
import { respondByReading, deadlineOf } from './reading.ts';
import { leavesOf, type Plan, planOf, type Step, transactionOf } from './txn-plan.ts';
import { responsesOf } from './txn-responses.ts';
import { deleteOf, putOf } from './writes.ts';

/** A write transaction cannot read old revisions, as each replica retains different history. */
const OLD_RANGE = ofServer(
  'unimplemented',
  'a txn that writes cannot read at a revision: leave the revision out',
);

const MAX_DELETE_MS = 60_000;

const LARGE_DELETE = ofServer(
  'invalidArgument',
  `request is too large: one request deletes at most ${MAX_DELETED_KEYS} keys, and fewer with ` +
    'prev_kv or with very many leases; "synod del" deletes a range of any size',
);

const NO_SPACE_TO_DELETE = ofServer(
  'resourceExhausted',
  'too little disk space to delete this many keys at once: "synod del" deletes them in steps',
);

export const KV_SERVICE: Handlers = {
  Range: range,
  RangeStream: rangeStream,
  Put: put,
  DeleteRange: deleteRange,
  Txn: (request, call) => call.port.api.capacity.turns.run(txn(request, call), ignore),
  Compact: compact,
};

function range(request: RequestOf<'Range'>, call: CallOf<'Range'>): void {
  const query = queryOf(request);
  if (query instanceof Failure) return call.fail(query);
  call.asksFor(() => [auditedRange(query.range)]);
  // `etcdctl endpoint health` reads this key, to find out whether a quorum responds.
  const latest = query.key === 'health' ? 'linearizable' : call.port.api.defaultConsistency;
  respondByReading(call, {
    consistency: request.serializable ? 'local' : latest,
    keys: query.key === undefined || query.revision > 0 ? undefined : [query.key],
    revision: query.revision,
    right: mayReadAll(query.range),
    work: (reading) => readRange(query, { reading, header: call.header(reading.revision) }),
  });
}

function put(request: RequestOf<'Put'>, call: CallOf<'Put'>): void {
  const action = putOf(request, call.port.limits);
  if (action instanceof Failure) return call.fail(action);
  if (request.ignore_value || request.ignore_lease) {
    return writeAlone(call, action, (header, { response_put }) =>
      call.respond({ ...response_put, header }),
    );
  }
  write(call, action, (answer) => {
    assert(answer.type === 'put', 'an unconditional put must succeed');
    const { key, prev, revision } = answer;
    call.respond({
      header: call.header(revision),
      prev_kv: prev ? keyValueOf(key, prev) : undefined,
    });
  });
}

function deleteRange(request: RequestOf<'DeleteRange'>, call: CallOf<'DeleteRange'>): void {
  const action = deleteOf(request);
  if (action instanceof Failure) return call.fail(action);
  if (action.type === 'deleteKeys') {
    return writeAlone(call, action, (header, { response_delete_range }) =>
      call.respond({ ...response_delete_range, header }),
    );
  }
  write(call, action, (answer) => {
    const header = call.header(answer.revision);
    if (answer.type === 'absent') return call.respond({ header });
    assert(answer.type === 'deleted', 'an unconditional delete must succeed');
    const { deleted, prev } = answer;
    call.respond({ header, deleted, prev_kvs: prev ? [keyValueOf(action.key, prev)] : undefined });
  });
}

function ignore(): void {}

function* txn(request: RequestOf<'Txn'>, call: CallOf<'Txn'>): Steps<void> {
  const plan = yield* planOf(request, call.port.limits);
  if (plan instanceof Failure) return call.fail(plan);
  const operation = transactionOf(plan);
  const parts = countParts(operation);
  if (parts > MAX_TRANSACTION_PARTS) return call.fail(FAILURES.tooLarge);
  if (parts > PARTS_AT_ONCE) yield;
  const leaves = leavesOf(plan);
  const ranges = leaves.filter((step) => step.type === 'range');
  if (ranges.length === leaves.length) {
    const isLocal = ranges.length > 0 && ranges.every(({ isSerializable }) => isSerializable);
    call.asksFor(() => operation);
    return respondByReading(call, {
      consistency: isLocal ? 'local' : call.port.api.defaultConsistency,
      revision: Math.max(0, ...ranges.map(({ query }) => query.revision)),
      right: mayPropose({ operation }),
      work(reading) {
        const header = call.header(reading.revision);
        reading.budget = new ReadBudget();
        return readTxn(plan, header, { reading, header: { revision: header.revision } });
      },
    });
  }
  if (leaves.length > 1 && hasDuplicates(plan)) return call.fail(FAILURES.duplicateKey);
  if (ranges.some(({ query }) => query.revision > 0)) return call.fail(OLD_RANGE);
  if (countRanges(operation) > MAX_TRANSACTION_RANGES) return call.fail(FAILURES.tooLarge);
  if (parts > PARTS_AT_ONCE) yield;
  if (call.isOver) return undefined;
  return writeWithinBudget(call, operation, (answer) => {
    assert(answer.type === 'transaction', 'a transaction with both branches must succeed');
    const { revision, succeeded } = answer;
    call.port.api.capacity.turns.run(responsesOf(plan, answer), (responses) =>
      call.respond({ header: call.header(revision), succeeded, responses }),
    );
  });
}

function writeWithinBudget(
  call: Call<unknown>,
  operation: Transaction,
  done: (answer: CommandAnswer) => void,
): void {
  const { caller, deadlineMs, port } = call;
  if (!caller.has(mayPropose({ operation }))) return write(call, operation, done);
  port.api.capacity.transactions.checkBudget(call, { operation, deadlineMs }, (refusal) => {
    if (refusal === undefined) write(call, operation, done);
    else call.fail(refusal.type === 'notApplied' ? notDone(refusal.reason) : READS_TOO_MUCH);
  });
}

/** Wraps a write in a transaction, for actions that the state machine supports only there. */
function writeAlone(
  call: Call<unknown>,
  step: Step,
  done: (header: Outgoing<'ResponseHeader'>, response: Outgoing<'ResponseOp'>) => void,
): void {
  const plan: Plan = { type: 'plan', guards: [], success: [step], failure: [] };
  write(call, transactionOf(plan), (answer) => {
    assert(answer.type === 'transaction', 'a transaction without guards must succeed');
    call.port.api.capacity.turns.run(responsesOf(plan, answer), ([response = {}]) =>
      done(call.header(answer.revision), response),
    );
  });
}

function write(
  call: Call<unknown>,
  operation: Operation,
  done: (answer: CommandAnswer) => void,
): void {
  const finish = (result: CommandAnswer | Failure): void => {
    if (result instanceof Failure) call.fail(explained(result, operation));
    else done(result);
  };
  const submit = (): void => call.tryWrite(operation, finish, deadlineMsOf(call, operation));
  if (!returnsValues(operation) || call.share.take(RESULT_BYTES)) return submit();
  call.share.takeLater(RESULT_BYTES, deadlineOf(call), (hasRoom) => {
    if (hasRoom && !call.isOver) submit();
    else call.fail(FAILURES.tooManyRequests);
  });
}

function deletesRange(operation: Operation): boolean {
  return (
    operation.type === 'transaction' && hasAction(operation, ({ type }) => type === 'deleteKeys')
  );
}

/** Deleting a million keys can outlast `requestMs`, so a longer client deadline is honoured. */
function deadlineMsOf({ deadlineMs, timeLeftMs }: Call<unknown>, operation: Operation): number {
  if (timeLeftMs === Infinity || !deletesRange(operation)) return deadlineMs;
  return Math.max(deadlineMs, Math.min(MAX_DELETE_MS, Math.ceil(timeLeftMs)));
}

/** Adds advice to the error when a range delete is too large, since etcd has no such limit. */
function explained(failure: Failure, operation: Operation): Failure {
  if (!deletesRange(operation)) return failure;
  if (failure === FAILURES.noSpace && !grows(operation)) return NO_SPACE_TO_DELETE;
  return failure === FAILURES.tooLarge ? LARGE_DELETE : failure;
}

function compact({ revision }: RequestOf<'Compact'>, call: CallOf<'Compact'>): void {
  if (revision < 0) return call.fail(FAILURES.compacted);
  if (!Number.isSafeInteger(revision)) return call.fail(FAILURES.futureRevision);
  call.write({ type: 'compact', revision }, (answer) =>
    call.respond({ header: call.header(answer.revision) }),
  );
}
