/** Probes for the operations of etcd's clients, by the answers of the model. */
import type { ActionResult, KeptAnswer } from '../../../../src/kv/answer.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import type { Action, Transaction } from '../../../../src/kv/transactions/transaction.ts';
import type { ProbeName, Probes } from './probes.ts';

const ANSWERED: ReadonlyMap<KeptAnswer['type'], ProbeName> = new Map([
  ['keyAbsent', 'keyAbsent'],
  ['tooManyScanned', 'tooManyScanned'],
  ['leaseExists', 'leaseExists'],
  ['compacted', 'compacted'],
  ['alreadyCompacted', 'alreadyCompacted'],
  ['futureRevision', 'futureRevision'],
]);

type Results = Extract<ActionResult, { readonly type: 'transaction' }>;

/** `revision`: that of the store before the operation. */
export function extendedAnswered(
  probes: Probes,
  operation: Operation,
  answer: KeptAnswer,
  revision: number,
): void {
  const name = ANSWERED.get(answer.type);
  if (name !== undefined) probes.reached(name);
  if (answer.type === 'compacted' && answer.revision > revision) probes.reached('revisionRaised');
  if (answer.type === 'hasRevision' && revision === 0) probes.reached('firstRevision');
  if (operation.type === 'leaseGrant' && operation.lease !== undefined) {
    if (answer.type === 'leaseGranted') probes.reached('leaseNamed');
  }
  if (operation.type !== 'transaction') return;
  if (answer.type === 'transaction') transactionDone(probes, operation, answer);
  if (answer.type !== 'guardsFailed') return;
  const isOnRange = answer.failed.some((at) => operation.guards[at]?.end !== undefined);
  if (isOnRange) probes.reached('rangeGuardFailed');
}

function transactionDone(probes: Probes, transaction: Transaction, done: Results): void {
  const { guards, otherwise = [], whenMet } = transaction;
  const namesLease = guards.some(
    (guard) => guard.type === 'lease' && guard.comparison === '=' && guard.operand > 0,
  );
  if (namesLease && done.succeeded) probes.reached('leaseGuardHeld');
  const written = new Set<string>();
  for (const [at, action] of (done.succeeded ? whenMet : otherwise).entries()) {
    const result = done.results[at];
    if (result !== undefined) actionDone(probes, action, result);
    if (action.type === 'put') written.add(action.key);
    if (action.type === 'transaction' && action.guards.some(({ key }) => written.has(key))) {
      probes.reached('innerAfterWrite');
    }
  }
}

function actionDone(probes: Probes, action: Action, result: ActionResult): void {
  if (action.type === 'put' && (action.keepValue === true || action.keepLifetime === true)) {
    probes.reached('keptValue');
  }
  if (result.type === 'deleted' && (result.prev?.length ?? 0) > 1) {
    probes.reached('deletedWithPrev');
  }
  if (action.type === 'list' && action.order !== undefined && result.type === 'listed') {
    if (result.more && result.items.length > 0) probes.reached('sortedListCut');
  }
  if (action.type !== 'transaction' || result.type !== 'transaction') return;
  if (!result.succeeded) probes.reached('innerGuardFailed');
  transactionDone(probes, action, result);
}
