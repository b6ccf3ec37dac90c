/** Permission checks that a route can make only after it has parsed the request. */
import { naming, type Right } from '../../api/access/rights.ts';
import { mayReadRange, mayWriteCluster } from '../../kv/access/rules.ts';
import type { KeyRange } from '../../kv/key-range.ts';
import type { HttpExchange } from '../exchange.ts';
import { prefersLeader } from '../request/prefer-header.ts';
import { notDone } from '../response/outcome.ts';
import { lacksRight, uncheckedToken } from './refusals.ts';

/** Calls `serve` if the caller has `right`, or else refuses. `serve` may throw a `Problem`. */
export function withRight(exchange: HttpExchange, right: Right, serve: () => void): void {
  const { caller, context } = exchange;
  if (caller.has(right)) return serve();
  caller.catchUp(() => {
    if (caller.has(right)) exchange.attempt(serve);
    else exchange.refuse(uncheckedToken(caller, context.replica) ?? lacksRight(caller, right));
  });
}

/** Requires read access to at least part of a range. The response omits unreadable keys. */
export function mayReadSome(range: KeyRange): Right {
  return naming(
    (rules) => mayReadRange(rules, range) !== 'none',
    () => ({ allow: 'read', range }),
  );
}

/**
 * Calls `change` if the caller may still change the cluster, or refuses the request. Cluster
 * changes are not client commands, so the sender is not checked again when they take effect. This
 * replica may not know yet that the token was revoked, so it catches up first.
 */
export function whileAllowed(exchange: HttpExchange, change: () => void): void {
  const { caller, context } = exchange;
  if (caller.rules === undefined) return change();
  context.replica.read(
    {
      consistency: 'linearizable',
      deadlineMs: context.limits.requestMs,
      requiresLeader: prefersLeader(exchange),
    },
    (grant) => {
      if (grant.type === 'refused') exchange.refuse(notDone(grant.reason));
      else if (caller.has(mayWriteCluster)) change();
      else exchange.refuse(lacksRight(caller, mayWriteCluster));
    },
  );
}
