/**
 * The key of an election has the name and the lease of a lock. Without that lease it would outlive
 * its leader, and no later candidate could write it.
 */
import type { View } from '../apply-context.ts';
import type { Key } from '../key.ts';
import type { Operation } from '../operation.ts';
import type { Action, PutAction, Transaction } from '../transactions/transaction.ts';
import { lockOf } from './lease-draft.ts';

/** Gives the lease of the lock `name` to those puts of its elected key that name no lifetime. */
export function keepingElectedKey(
  view: Pick<View, 'item'>,
  name: Key,
  operation: Operation,
): Operation {
  if (operation.type !== 'put' && operation.type !== 'transaction') return operation;
  const lifetime = view.item(name)?.lifetime;
  if (lifetime?.type !== 'lease' || lifetime.lease !== lockOf(view, name)?.lease) return operation;
  const inPut = <Put extends PutAction>(put: Put): Put =>
    put.key === name && put.lifetime === undefined ? { ...put, lifetime } : put;
  const inAction = (action: Action): Action => {
    if (action.type === 'transaction') return inBranches(action);
    return action.type === 'put' ? inPut(action) : action;
  };
  const inBranches = (transaction: Transaction): Transaction => ({
    ...transaction,
    whenMet: transaction.whenMet.map(inAction),
    ...(transaction.otherwise && { otherwise: transaction.otherwise.map(inAction) }),
  });
  return operation.type === 'put' ? inPut(operation) : inBranches(operation);
}
