/** Which commands of the log the rules let somebody see. */
import { mayDo } from '../../kv/access/access-check.ts';
import { mayReadAccess, mayReadKey, mayReadLeases, type Rules } from '../../kv/access/rules.ts';
import type { Key } from '../../kv/key.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Transaction } from '../../kv/transactions/transaction.ts';

/** Whether the rules allow to read everything that the operation contains. */
export function maySee(rules: Rules, operation: Operation): boolean {
  if (operation.type === 'accessBegin') return mayReadAccess(rules);
  if (operation.type === 'expire') {
    return mayReadLeases(rules) && operation.keys.every(({ key }) => mayReadKey(rules, key));
  }
  if (operation.type === 'transaction' && !maySeeEmptyRanges(rules, operation)) return false;
  return mayDo(asWrites(rules), { operation });
}

/** Everybody may use a range without keys, but its bounds can be the names of hidden keys. */
function maySeeEmptyRanges(rules: Rules, transaction: Transaction): boolean {
  const { guards, otherwise = [], whenMet } = transaction;
  const mayName = (start: Key, end: Key | undefined): boolean =>
    end === undefined || start < end || (mayReadKey(rules, start) && mayReadKey(rules, end));
  return (
    guards.every(({ end, key }) => mayName(key, end)) &&
    [...whenMet, ...otherwise].every((action) => {
      if (action.type === 'transaction') return maySeeEmptyRanges(rules, action);
      return !('start' in action) || mayName(action.start, action.end);
    })
  );
}

/** Whoever may read something may see how it was written. */
function asWrites(rules: Rules): Rules {
  return rules.map((rule) => ({ ...rule, allow: 'write' }));
}
