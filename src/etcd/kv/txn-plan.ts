/** Turns a `Txn` request into a plan, with all validation that does not need the store. */
import type { Steps } from '../../api/admission/turns.ts';
import {
  type Action,
  ALL_ITEMS,
  type Comparison,
  type DeleteAction,
  type DeleteKeys,
  type Guard,
  type PutAction,
  type Transaction,
} from '../../kv/transactions/transaction.ts';
import { Failure, FAILURES, ofServer } from '../failures.ts';
import type { EtcdLimits } from '../limits.ts';
import type { Incoming } from '../protocol/messages.ts';
import { queryOf, type RangeQuery, refusalOfKeys } from './range-query.ts';
import { deleteOf, putOf } from './writes.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { rangeOf } from '../keys.ts';

export interface Plan {
  readonly type: 'plan';
  readonly guards: readonly Guard[];
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
}

interface RangeStep {
  readonly type: 'range';
  readonly query: RangeQuery;
  readonly isSerializable: boolean;
}

type Leaf = RangeStep | PutAction | DeleteAction | DeleteKeys;
export type Step = Leaf | Plan;

/** Validates and plans a transaction. `room` is how many operations its parents leave for it. */
export function* planOf(
  request: Incoming<'TxnRequest'>,
  limits: EtcdLimits,
  room: number = limits.transactionOperations,
): Steps<Plan | Failure> {
  const used = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (used > room) return FAILURES.tooManyOperations;
  const guards = flatMapAll(request.compare, guardsOf);
  if (guards instanceof Failure) return guards;
  const success = yield* stepsOf(request.success, limits, room - used);
  if (success instanceof Failure) return success;
  const failure = yield* stepsOf(request.failure, limits, room - used);
  return failure instanceof Failure ? failure : { type: 'plan', guards, success, failure };
}

/** Plans one branch. Yields only before nested transactions, since a flat one is always small. */
function* stepsOf(
  operations: readonly Incoming<'RequestOp'>[],
  limits: EtcdLimits,
  room: number,
): Steps<readonly Step[] | Failure> {
  const steps: Step[] = [];
  for (const operation of operations) {
    const { request_delete_range, request_put, request_txn } = operation;
    const isInner = request_txn !== null && request_put === null && request_delete_range === null;
    if (isInner) yield;
    const step = isInner ? yield* planOf(request_txn, limits, room) : leafOf(operation, limits);
    if (step instanceof Failure) return step;
    steps.push(step);
  }
  return steps;
}

function leafOf(operation: Incoming<'RequestOp'>, limits: EtcdLimits): Leaf | Failure {
  const { request_delete_range, request_put, request_range } = operation;
  if (request_put !== null) return putOf(request_put, limits);
  if (request_delete_range !== null) return deleteOf(request_delete_range);
  // etcd returns this error for an empty operation.
  if (request_range === null) return FAILURES.keyNotFound;
  const query = queryOf(request_range);
  return query instanceof Failure
    ? query
    : { type: 'range', query, isSerializable: request_range.serializable };
}

function flatMapAll<From, To>(
  all: readonly From[],
  map: (one: From) => readonly To[] | Failure,
): readonly To[] | Failure {
  const mapped: To[] = [];
  for (const one of all) {
    const result = map(one);
    if (result instanceof Failure) return result;
    mapped.push(...result);
  }
  return mapped;
}

/** Flattens a transaction into the reads and writes of all its branches, including nested ones. */
export function leavesOf(plan: Plan, leaves: Leaf[] = []): readonly Leaf[] {
  for (const branch of [plan.success, plan.failure]) {
    for (const step of branch) {
      if (step.type === 'plan') leavesOf(step, leaves);
      else leaves.push(step);
    }
  }
  return leaves;
}

/** Converts a plan to a state machine transaction, ignoring any revision given in a range. */
export function transactionOf({ failure, guards, success }: Plan): Transaction {
  return {
    type: 'transaction',
    guards,
    whenMet: success.map(actionOf),
    otherwise: failure.map(actionOf),
  };
}

function actionOf(step: Step): Action {
  if (step.type === 'plan') return transactionOf(step);
  if (step.type !== 'range') return step;
  const { key, keysOnly, limit, range, options } = step.query;
  // Use `get` for one key: a `list` would scan the disk while all later commands wait.
  if (key !== undefined) return { type: 'get', key };
  return {
    type: 'list',
    start: range.start,
    ...(range.end === undefined ? {} : { end: range.end }),
    limit: Math.min(limit, ALL_ITEMS),
    keysOnly: false,
    withoutValues: keysOnly,
    ...options,
    // Without a limit or filter, the count is simply the length of the list.
    count: limit !== Infinity || options.filter !== undefined,
  };
}

/** Comparison operators, indexed by etcd's `CompareResult` enum. */
const COMPARISONS: readonly Comparison[] = ['=', '>', '<', '!='];
/** Guard type and operand field, indexed by etcd's `CompareTarget` enum. */
const TARGETS = [
  ['version', 'version'],
  ['createRevision', 'create_revision'],
  ['revision', 'mod_revision'],
  ['value', 'value'],
  ['lease', 'lease'],
] as const;

const UNKNOWN = ofServer('invalidArgument', 'a comparison has an unknown target or result');
const NO_BYTES = new Uint8Array();

/** Converts an etcd comparison to guards (Synod's transaction conditions) that must all hold. */
function guardsOf(compare: Incoming<'Compare'>): readonly Guard[] | Failure {
  const comparison = COMPARISONS[compare.result];
  const target = TARGETS[compare.target];
  const refusal = refusalOfKeys(compare);
  if (refusal !== undefined) return refusal;
  if (comparison === undefined || target === undefined) return UNKNOWN;
  const { end = END_OF_KEYS, start: key } = rangeOf(compare.key, compare.range_end);
  const keys = compare.range_end.length === 0 ? { key } : { key, end };
  if (target[0] === 'value') {
    const guard: Guard = { type: 'value', ...keys, comparison, operand: compare.value ?? NO_BYTES };
    // In etcd, `!=` on a value is false if the key is absent.
    return comparison === '!=' ? [guard, { type: 'exists', ...keys, operand: true }] : [guard];
  }
  const [type, field] = target;
  const operand = compare[field] ?? 0;
  if (operand >= 0 && Number.isSafeInteger(operand))
    return [{ type, ...keys, comparison, operand }];
  // No key has a negative or unsafe integer in this field, so the comparison's result is constant.
  const never: Guard = { type, ...keys, comparison: '<', operand: 0 };
  return comparison === '!=' || comparison === (operand < 0 ? '>' : '<') ? [] : [never];
}
