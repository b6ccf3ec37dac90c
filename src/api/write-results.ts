/**
 * The answer to a write cannot wait for memory, because it exists as soon as the write is applied. So a
 * write that returns values waits before it is submitted.
 */
import type { Operation } from '../kv/operation.ts';
import type { Action } from '../kv/transactions/transaction.ts';

/** What it waits for, which is a guess. The most that a write can return would allow only a few of them at a time. */
export const RESULT_BYTES = 256 * 1024;

export function returnsValues(step: Operation | Action): boolean {
  if (step.type === 'transaction')
    return step.whenMet.some(returnsValues) || step.otherwise?.some(returnsValues) === true;
  return step.type === 'get' || step.type === 'list' || ('prev' in step && step.prev);
}
