/** The rights that a route can check only once it has read the request. */
import { mayReadRange, mayWriteCluster } from '../../kv/access/rules.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { lacksRight } from './refusals.ts';

/** Refuses a read of keys of which the caller may read none. Otherwise the read leaves those out. */
export function refusesRange(exchange: HttpExchange, range: KeyRange): boolean {
  if (exchange.caller.has((rules) => mayReadRange(rules, range) !== 'none')) return false;
  exchange.refuse(lacksRight(exchange.caller));
  return true;
}

/**
 * Calls `change` if the caller may still change the cluster, or refuses the request. Such a change is
 * not a command in the log, so its sender is not judged again when it takes effect. This replica may
 * not know yet that the token was revoked, so it catches up first.
 */
export function whileAllowed(exchange: HttpExchange, change: () => void): void {
  const { caller, context } = exchange;
  if (caller.rules === undefined) return change();
  context.replica.read(
    { consistency: 'linearizable', deadlineMs: context.limits.requestMs },
    (grant) => {
      if (grant.type === 'refused') exchange.refuse(notDone(grant.reason));
      else if (caller.has(mayWriteCluster)) change();
      else exchange.refuse(lacksRight(caller));
    },
  );
}
