/** Serves a read-only `Txn` at a single revision, without going through the replicated log. */
import { END_OF_KEYS } from '../../kv/system-records.ts';
import { holds } from '../../kv/transactions/guards.ts';
import type { Guard } from '../../kv/transactions/transaction.ts';
import { assert } from '../../runtime/assert.ts';
import type { Outgoing } from '../protocol/messages.ts';
import { type RangeTools, readRange } from './range.ts';
import type { Reading, Work } from './reading.ts';
import type { Plan } from './txn-plan.ts';

/** Runs a read-only transaction. `header` goes on its response, but not on the ranges in it. */
export function* readTxn(
  plan: Plan,
  header: Outgoing<'ResponseHeader'>,
  tools: RangeTools,
): Work<Outgoing<'TxnResponse'>> {
  let succeeded = true;
  for (const guard of plan.guards) succeeded &&= yield* isMet(guard, tools.reading);
  const responses: Outgoing<'ResponseOp'>[] = [];
  for (const step of succeeded ? plan.success : plan.failure) {
    assert(step.type === 'range' || step.type === 'plan', 'the transaction only reads');
    if (step.type === 'plan') responses.push({ response_txn: yield* readTxn(step, {}, tools) });
    else responses.push({ response_range: yield* readRange(step.query, tools) });
  }
  return { header, succeeded, responses };
}

function* isMet(guard: Guard, reading: Reading): Work<boolean> {
  const { end, key } = guard;
  const usesValue = guard.type === 'value';
  if (end === undefined) return holds(guard, yield* reading.guarded(key, usesValue));
  if (end <= key) return holds(guard, undefined);
  let isMetSoFar: boolean | undefined;
  yield* reading.walk({
    start: key,
    end: end === END_OF_KEYS ? undefined : end,
    revision: reading.revision,
    detailOf: usesValue ? undefined : () => 'facts',
    take({ entries, next }) {
      reading.pass(entries, usesValue);
      if (entries.length > 0) isMetSoFar = entries.every(({ item }) => holds(guard, item));
      return isMetSoFar === false ? undefined : next;
    },
  });
  return isMetSoFar ?? holds(guard, undefined);
}
