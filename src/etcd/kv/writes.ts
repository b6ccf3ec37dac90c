/** Converts `Put` and `DeleteRange` requests to state machine actions. */
import type { DeleteAction, DeleteKeys, PutAction } from '../../kv/transactions/transaction.ts';
import { Failure, FAILURES } from '../failures.ts';
import { checkedKeyOf, CONTENT_TYPE, keyOf, rangeOf } from '../keys.ts';
import type { EtcdLimits } from '../limits.ts';
import type { Incoming } from '../protocol/messages.ts';
import { refusalOfKeys } from './range-query.ts';

export function putOf(
  request: Incoming<'PutRequest'>,
  { valueBytes }: EtcdLimits,
): (PutAction & { readonly prev: boolean }) | Failure {
  const { ignore_lease, ignore_value, lease, prev_kv: prev, value } = request;
  const key = checkedKeyOf(request.key);
  if (key instanceof Failure) return key;
  if (ignore_value && value.length > 0) return FAILURES.valueProvided;
  if (ignore_lease && lease !== 0) return FAILURES.leaseProvided;
  if (value.length > valueBytes) return FAILURES.tooLarge;
  if (lease < 0 || !Number.isSafeInteger(lease)) return FAILURES.leaseNotFound;
  const lifetime = lease === 0 ? undefined : ({ type: 'lease', lease } as const);
  const put = { type: 'put', key, value, contentType: CONTENT_TYPE, lifetime, prev } as const;
  return ignore_value || ignore_lease
    ? { ...put, keepValue: ignore_value, keepLifetime: ignore_lease }
    : put;
}

export function deleteOf(
  request: Incoming<'DeleteRangeRequest'>,
): ((DeleteAction | DeleteKeys) & { readonly prev: boolean }) | Failure {
  const { key, prev_kv: prev, range_end } = request;
  const refusal = refusalOfKeys(request);
  if (refusal !== undefined) return refusal;
  if (range_end.length === 0) return { type: 'delete', key: keyOf(key), prev };
  const { end, start } = rangeOf(key, range_end);
  return { type: 'deleteKeys', start, ...(end === undefined ? {} : { end }), prev };
}
