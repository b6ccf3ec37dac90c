/** Evaluates the guards of a transaction, and of nested transactions in the chosen branches. */
import { type Applying, scanned, type View } from '../apply-context.ts';
import { compareBytes } from '../bytes.ts';
import { type Item, valueLength } from '../item.ts';
import type { Key } from '../key.ts';
import { END_OF_KEYS } from '../system-records.ts';
import { unreachable } from '../../runtime/assert.ts';
import { readBefore, usedByGuard } from '../used-values.ts';
import type { ScanBudget } from './scan-budget.ts';
import type { Action, Comparison, Guard, NumberGuard, Transaction } from './transaction.ts';

/** The branch of a transaction that its guards have selected. */
export interface Branch {
  readonly type: 'branch';
  /** The indexes, from 0, of the guards that do not hold. */
  readonly failed: readonly number[];
  readonly steps: readonly Step[];
}

export type Step = Exclude<Action, Transaction> | Branch;

/**
 * Chooses a transaction's branch by evaluating its guards before any of its writes. The result is
 * invalid if the scan budget was exceeded.
 */
export function* chooseBranch(
  view: View,
  transaction: Transaction,
  budget: ScanBudget,
): Applying<Branch> {
  const failed: number[] = [];
  for (const [at, guard] of transaction.guards.entries()) {
    const read = readBefore(view, transaction.guards, at, usedByGuard);
    if (read !== undefined) yield read;
    const { end, key } = guard;
    const item = end === undefined ? view.item(key) : undefined;
    const isMet =
      end === undefined ? holds(guard, item) : yield* holdsUpTo(view, guard, end, budget);
    if (!isMet) failed.push(at);
    budget.pace.add(guard.type === 'value' ? valueLength(item) : 0);
    if (budget.pace.isPauseDue) yield budget.pace.take();
  }
  const actions = failed.length === 0 ? transaction.whenMet : (transaction.otherwise ?? []);
  const steps: Step[] = [];
  for (const action of actions) {
    steps.push(action.type === 'transaction' ? yield* chooseBranch(view, action, budget) : action);
  }
  return { type: 'branch', failed, steps };
}

function* holdsUpTo(view: View, guard: Guard, end: Key, budget: ScanBudget): Applying<boolean> {
  const range = { start: guard.key, end: end === END_OF_KEYS ? undefined : end };
  let isMet: boolean | undefined;
  yield* budget.walk(view, range, {
    scan: (rest, limit) => scanned(view, rest, limit),
    usesValue: () => guard.type === 'value' && isMet !== false,
    visit(key) {
      if (isMet === false) return 0;
      const item = view.item(key);
      isMet = holds(guard, item);
      return valueLength(item);
    },
  });
  return isMet ?? holds(guard, undefined);
}

/** Whether the guard holds for one key. `item` is `undefined` if the key is absent. */
export function holds(guard: Guard, item: Item | undefined): boolean {
  switch (guard.type) {
    case 'revision':
    case 'version':
    case 'createRevision':
    case 'lease':
      return compares(numberOf(item, guard.type) - guard.operand, guard.comparison);
    case 'exists':
      return (item !== undefined) === guard.operand;
    case 'value':
      if (item === undefined) return guard.comparison === '!=';
      return compares(compareBytes(item.value, guard.operand), guard.comparison);
    default:
      return unreachable(guard);
  }
}

function numberOf(item: Item | undefined, type: NumberGuard['type']): number {
  if (item === undefined) return 0;
  if (type !== 'lease') return item[type];
  return item.lifetime?.type === 'lease' ? item.lifetime.lease : 0;
}

/** Applies a guard's operator. `order` is negative if the actual value is less than the operand. */
function compares(order: number, comparison: Comparison): boolean {
  switch (comparison) {
    case '=':
      return order === 0;
    case '!=':
      return order !== 0;
    case '<':
      return order < 0;
    case '>':
      return order > 0;
    default:
      return unreachable(comparison);
  }
}
