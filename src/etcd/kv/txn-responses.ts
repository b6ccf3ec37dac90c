/** Converts the state machine's transaction results to etcd responses. */
import { mapInSteps, type Steps } from '../../api/admission/turns.ts';
import type { ActionResult, ListedItem, TransactionDone } from '../../kv/answer.ts';
import { withoutValue } from '../../kv/item.ts';
import { ListSelection } from '../../kv/list-selection.ts';
import { assert } from '../../runtime/assert.ts';
import { keyValueOf } from '../keys.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { RangeQuery } from './range-query.ts';
import type { Plan, Step } from './txn-plan.ts';

type Results = Pick<TransactionDone, 'succeeded' | 'results'>;
type Header = Outgoing<'ResponseHeader'>;

/** Response building yields after a nested transaction with more responses than this. */
const MANY_RESPONSES = 32;

/**
 * Builds the response to each operation of a transaction. Responses before the first change carry
 * the old revision, and the rest carry the new one.
 */
export function responsesOf(
  plan: Plan,
  done: TransactionDone,
): Steps<readonly Outgoing<'ResponseOp'>[]> {
  const after = { revision: done.revision };
  const plainPut = { response_put: { header: after } };
  let header = done.results.some(isChange) ? { revision: done.revision - 1 } : after;
  function* respond(
    { failure, success }: Plan,
    { results, succeeded }: Results,
  ): Steps<readonly Outgoing<'ResponseOp'>[]> {
    const responses: Outgoing<'ResponseOp'>[] = [];
    for (const step of succeeded ? success : failure) {
      const result = results[responses.length];
      assert(result !== undefined, 'each action has a result');
      if (step.type === 'plan' && result.type === 'transaction') {
        // As in etcd, the header of an inner transaction is empty.
        const inner = yield* respond(step, result);
        responses.push({
          response_txn: { header: {}, succeeded: result.succeeded, responses: inner },
        });
        if (inner.length > MANY_RESPONSES) yield;
        continue;
      }
      if (isChange(result)) header = after;
      if (result.type !== 'put') responses.push(yield* responseOf(step, result, header));
      else if (!result.prev) responses.push(plainPut);
      else
        responses.push({ response_put: { header, prev_kv: keyValueOf(result.key, result.prev) } });
    }
    return responses;
  }
  return respond(plan, done);
}

function isChange(result: ActionResult): boolean {
  if (result.type === 'transaction') return result.results.some(isChange);
  return result.type === 'put' || (result.type === 'deleted' && result.deleted > 0);
}

function* responseOf(
  step: Step,
  result: ActionResult,
  header: Header,
): Steps<Outgoing<'ResponseOp'>> {
  if (result.type === 'deleted') {
    return {
      response_delete_range: {
        header,
        deleted: result.deleted,
        prev_kvs: yield* keyValuesOf(result.prev ?? []),
      },
    };
  }
  assert(step.type === 'range', 'a read result must belong to a range');
  if (result.type === 'got') return { response_range: gotResponse(step.query, result, header) };
  assert(result.type === 'listed', 'a range must produce a get or list result');
  const { items, count = items.length, more } = result;
  return {
    response_range: {
      header,
      kvs: yield* keyValuesOf(items),
      more: more && step.query.limit > 0,
      count,
    },
  };
}

function gotResponse(
  { keysOnly, limit, options }: RangeQuery,
  { item, key }: Extract<ActionResult, { readonly type: 'got' }>,
  header: Header,
): Outgoing<'RangeResponse'> {
  const selection = new ListSelection(limit, options);
  if (item !== null) selection.add({ key, item: keysOnly ? withoutValue(item) : item });
  const kvs = selection.entries().map((entry) => keyValueOf(key, entry.item));
  return { header, kvs, count: selection.count };
}

function keyValuesOf(items: readonly ListedItem[]): Steps<readonly Outgoing<'KeyValue'>[]> {
  return mapInSteps(items, ({ item, key }) => item && keyValueOf(key, item));
}
