/** Translates a transaction of `/v1/txn` into one of etcd, and its response back. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { z } from 'zod';
import { WrongResponse } from '../client.ts';
import { deleteOp, getOp, hasValue, isCreatedAt, isPresent, putOp } from './requests.ts';
import type { ResponseOp, Responses, TxnResponse } from './responses.ts';

const guarded = { key: z.string(), op: z.literal('!=').optional() };
const guardSchema = z.union([
  z.strictObject({ ...guarded, value: z.string() }),
  z.strictObject({ ...guarded, exists: z.boolean() }),
]);
const actionSchema = z.union([
  z.strictObject({ op: z.enum(['get', 'delete']), key: z.string() }),
  z.strictObject({ op: z.literal('put'), key: z.string(), value: z.string() }),
]);
const transactionSchema = z.strictObject({
  if: z.array(guardSchema).default([]),
  then: z.array(actionSchema).default([]),
  else: z.array(actionSchema).optional(),
});

type Guard = z.infer<typeof guardSchema>;

export interface TranslatedTxn {
  readonly request: object;
  /** The body with which `/v1/txn` would have answered; `undefined` if it would have refused. */
  responseOf(response: Responses['txn']): object | undefined;
}

/**
 * etcd's `NOT_EQUAL` is false for the value of an absent key, and our `!=` is true. So each such
 * guard becomes a nested transaction that asks for `EQUAL`, and has its branches exchanged.
 */
export function translateTxn(body: string): TranslatedTxn {
  const transaction = transactionSchema.parse(JSON.parse(body));
  const opposites = transaction.if.filter(isOpposite);
  const failure = transaction.else?.map(opOf) ?? [];
  const success = opposites.reduceRight<readonly object[]>(
    (rest, guard) => [
      { request_txn: { compare: [compareOf(guard)], success: failure, failure: rest } },
    ],
    transaction.then.map(opOf),
  );
  const compare = transaction.if.filter((guard) => !isOpposite(guard)).map(compareOf);
  return {
    request: { compare, success, failure },
    responseOf: (response) => {
      const { succeeded, responses } = unnested(response, opposites.length);
      if (!succeeded && transaction.else === undefined) return undefined;
      return { succeeded, revision: response.header.revision, results: responses.map(resultOf) };
    },
  };
}

function isOpposite(guard: Guard): boolean {
  return 'value' in guard && guard.op === '!=';
}

function compareOf(guard: Guard): object {
  if ('value' in guard) return hasValue(guard.key, guard.value);
  const mustExist = guard.exists === (guard.op === undefined);
  return mustExist ? isPresent(guard.key) : isCreatedAt(guard.key, 0);
}

function opOf(action: z.infer<typeof actionSchema>): object {
  if (action.op === 'put') return putOp(action.key, action.value);
  return action.op === 'get' ? getOp(action.key) : deleteOp(action.key);
}

function unnested({ succeeded, responses }: TxnResponse, depth: number): TxnResponse {
  if (!succeeded || depth === 0) return { succeeded, responses };
  const nested = responses[0]?.response_txn;
  if (nested === undefined) throw new WrongResponse('a nested transaction has no response');
  return unnested({ ...nested, succeeded: !nested.succeeded }, depth - 1);
}

function resultOf(response: ResponseOp): object | null {
  const { response_range: range, response_delete_range: deletion } = response;
  if (range !== undefined) return range.kvs[0] ?? null;
  if (deletion !== undefined) return { deleted: deletion.deleted };
  if (response.response_put !== undefined) return {};
  throw new WrongResponse(`not the response to an operation: ${JSON.stringify(response)}`);
}
