/** `If-Match` and `If-None-Match` on a change of a token, a user or a quota. */
import type { AdminOperation } from '../../kv/operation.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { parseCondition } from '../request/conditions.ts';
import { write, type WriteOptions } from '../request/write.ts';
import type { Done } from '../response/outcome.ts';

export const CONDITION_HEADERS = ['If-Match', 'If-None-Match', 'Prefer'] as const;

/** Like `write`, with the request's condition. */
export function writeIfMatching(
  exchange: HttpExchange,
  operation: AdminOperation,
  options: WriteOptions,
  done: (answer: Done) => void,
): void {
  const condition = parseCondition(exchange);
  if (condition === undefined) return write(exchange, operation, options, done);
  const thing = 'prefix' in operation ? 'quota' : 'name' in operation ? 'token' : 'user';
  const why =
    condition.ifMatch === undefined
      ? `there is such a ${thing} already`
      : `the ${thing} was changed or deleted since you read it`;
  const detail = `the condition does not hold: ${why}; look at the list again, then decide`;
  const refuse = (problem: Problem, revision: number | undefined): void =>
    exchange.refuse(
      problem.code === 'condition_failed' ? new Problem('condition_failed', detail) : problem,
      revision,
    );
  write(exchange, { condition, ...operation }, { ...options, refuse }, done);
}
