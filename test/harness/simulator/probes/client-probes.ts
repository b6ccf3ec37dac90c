/** Probes for the answers that clients get. */
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { unreachable } from '../../../../src/runtime/assert.ts';
import type {
  NotDoneReason,
  ReadGrant,
  ReadOptions,
  WriteOutcome,
} from '../../../../src/replica/outcomes.ts';
import type { Page } from '../../../../src/storage/state/state.ts';
import type { ProbeName, Probes } from './probes.ts';

const REFUSALS: { readonly [Reason in NotDoneReason]?: ProbeName } = {
  noLeader: 'refusedNoLeader',
  overloaded: 'requestsFull',
  deadline: 'deadlineBeforeProposal',
  notReady: 'refusedNotReady',
  closing: 'refusedClosing',
  removed: 'refusedRemoved',
  diskFull: 'refusedDiskFull',
  // No plan limits the memory.
  memoryFull: 'refusedDiskFull',
  responsesFull: 'onceFull',
};

export function writeAnswered(probes: Probes, outcome: WriteOutcome): void {
  switch (outcome.type) {
    case 'applied': {
      const { answer } = outcome;
      if (answer.type === 'conditionFailed') probes.reached('conditionFailed');
      if (answer.type === 'tooManyKeys') probes.reached('tooManyKeys');
      if (answer.type === 'guardsFailed') probes.reached('guardsFailed');
      if (answer.type === 'notANumber') probes.reached('notANumber');
      if (answer.type === 'transaction' && !answer.succeeded) probes.reached('elseTaken');
      return undefined;
    }
    case 'notApplied':
      return refused(probes, outcome.reason);
    case 'unknown':
      return probes.reached(unknownProbe(outcome.reason));
    default:
      return unreachable(outcome);
  }
}

function refused(probes: Probes, reason: NotDoneReason): void {
  const probe = REFUSALS[reason];
  if (probe !== undefined) probes.reached(probe);
}

function unknownProbe(reason: Extract<WriteOutcome, { type: 'unknown' }>['reason']): ProbeName {
  switch (reason) {
    case 'deadline':
      return 'deadlineUnknown';
    case 'interrupted':
      return 'unknownInterrupted';
    default:
      return unreachable(reason);
  }
}

export function readAnswered(
  probes: Probes,
  consistency: ReadOptions['consistency'],
  grant: ReadGrant,
): void {
  if (grant.type === 'granted' && consistency === 'lease') {
    probes.reached(grant.consistency === 'lease' ? 'leaseRead' : 'leaseReadWithout');
  }
  if (grant.type === 'granted') return;
  if (grant.reason === 'overloaded') probes.reached('readsFull');
  else if (grant.reason === 'deadline') probes.reached('readDeadline');
  else refused(probes, grant.reason);
}

export function pageAnswered(probes: Probes, page: Page, isOld: boolean): void {
  if (page.type !== 'page') return;
  if (isOld) probes.reached('oldPageRead');
  if (page.next !== undefined) probes.reached('pageCutShort');
}

const ANSWERED: ReadonlyMap<CommandAnswer['type'], ProbeName> = new Map([
  ['leaseGranted', 'leaseGranted'],
  ['leaseRenewed', 'leaseRenewed'],
  ['leaseRevoked', 'leaseRevoked'],
  ['leaseGone', 'leaseGone'],
  ['lockHeld', 'lockHeld'],
  ['lockQueued', 'lockQueued'],
  ['lockBusy', 'lockBusy'],
  ['tooManyWaiters', 'tooManyWaiters'],
  ['tooManyLeases', 'tooManyLeases'],
]);

/** Probes for leases and locks, by the answers of the model. */
export function leaseAnswered(probes: Probes, operation: Operation, answer: CommandAnswer): void {
  const name = ANSWERED.get(answer.type);
  if (name !== undefined) probes.reached(name);
  if (answer.type !== 'expired' || operation.type !== 'expire') return;
  if (operation.responses) return probes.reached('responsesExpired');
  if (answer.deleted > 0) probes.reached('keyExpired');
  const requested = operation.keys.length + operation.leases.length;
  if (answer.deleted === 0 && requested > 0) probes.reached('expiredNothing');
}
