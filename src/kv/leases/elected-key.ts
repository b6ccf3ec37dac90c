/**
 * The key of an election has the name and the lease of a lock. Without that lease it would outlive
 * its leader, and no later candidate could write it.
 */
import type { View } from '../apply-context.ts';
import type { Key } from '../key.ts';
import type { Operation } from '../operation.ts';
import type {
  Action,
  IncrementAction,
  PutAction,
  Transaction,
} from '../transactions/transaction.ts';
import { lockOf } from './lease-draft.ts';

/** Gives the lease of the lock `name` to every write of its elected key, whatever that names. */
export function keepingElectedKey(
  view: Pick<View, 'item'>,
  name: Key,
  operation: Operation,
): Operation {
  if (operation.type !== 'put' && operation.type !== 'transaction') return operation;
  const lifetime = view.item(name)?.lifetime;
  if (lifetime?.type !== 'lease' || lifetime.lease !== lockOf(view, name)?.lease) return operation;
  const inWrite = <Write extends PutAction | IncrementAction>(write: Write): Write =>
    write.key === name ? { ...write, lifetime } : write;
  const inAction = (action: Action): Action => {
    if (action.type === 'transaction') return inBranches(action);
    return action.type === 'put' || action.type === 'increment' ? inWrite(action) : action;
  };
  const inBranches = (transaction: Transaction): Transaction => ({
    ...transaction,
    whenMet: transaction.whenMet.map(inAction),
    ...(transaction.otherwise && { otherwise: transaction.otherwise.map(inAction) }),
  });
  return operation.type === 'put' ? inWrite(operation) : inBranches(operation);
}
