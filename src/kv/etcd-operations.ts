/**
 * Detects transactions that need cluster level 3 (levels/gates.ts). Older replicas cannot
 * decode them, so they must stay out of the log below that level.
 */
import { needsWholeRange } from './list-selection.ts';
import {
  type Action,
  type Guard,
  isOnRange,
  MAX_LISTED_ITEMS,
  type Transaction,
} from './transactions/transaction.ts';
import { unreachable } from '../runtime/assert.ts';

/** Maximum range actions in a transaction, counting both branches, below cluster level 3. */
const MAX_BASIC_RANGES = 16;

export function isEtcdTransaction({ guards, otherwise = [], whenMet }: Transaction): boolean {
  const actions = [...whenMet, ...otherwise];
  return (
    guards.some(isEtcdGuard) ||
    actions.some(isEtcdAction) ||
    actions.filter(isOnRange).length > MAX_BASIC_RANGES
  );
}

function isEtcdGuard({ end, type }: Guard): boolean {
  return end !== undefined || type === 'createRevision' || type === 'lease';
}

function isEtcdAction(action: Action): boolean {
  switch (action.type) {
    case 'put':
      return action.prev === true || action.keepValue === true || action.keepLifetime === true;
    case 'delete':
      return action.prev === true;
    case 'list': {
      const isUsualLimit = action.limit >= 1 && action.limit <= MAX_LISTED_ITEMS;
      return !isUsualLimit || needsWholeRange(action) || action.withoutValues === true;
    }
    case 'deleteKeys':
    case 'transaction':
      return true;
    case 'deletePrefix':
    case 'get':
    case 'increment':
      return false;
    default:
      return unreachable(action);
  }
}
