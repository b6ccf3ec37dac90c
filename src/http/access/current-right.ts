/**
 * Changes of the cluster itself are not commands in the log, so their sender is not judged again when
 * they take effect. This replica may be behind, and not know yet that the token was revoked. So it
 * catches up first.
 */
import { mayWriteCluster } from '../../kv/access/rules.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { forbidden } from './refusals.ts';

/** Calls `change` if the caller may still change the cluster. Otherwise the request is refused. */
export function whileAllowed(exchange: HttpExchange, change: () => void): void {
  const { limits, replica } = exchange.context;
  if (exchange.caller === undefined) return change();
  replica.read({ consistency: 'linearizable', deadlineMs: limits.requestMs }, (grant) => {
    const { caller } = exchange;
    if (grant.type === 'refused') exchange.refuse(notDone(grant.reason));
    else if (caller !== undefined && !mayWriteCluster(caller.rules)) exchange.refuse(forbidden());
    else change();
  });
}
