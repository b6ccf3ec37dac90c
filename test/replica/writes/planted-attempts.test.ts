/** Two planted bugs that simulated worlds rarely show. Each story runs with and without its bug. */
import { expect, test } from 'vitest';
import * as forwarding from '../../../src/replica/writes/forwarding.ts';
import * as pending from '../../../src/replica/writes/pending-writes.ts';
import { importMutant, type Mutation } from '../../support/mutant.ts';
import { REFUSAL_IGNORES_STAMP, STAMP_IGNORES_EPOCH } from '../../support/mutations.ts';

type Code = typeof forwarding & typeof pending;

const REAL: Code = { ...forwarding, ...pending };
const STAMP = { epoch: 2, ballot: { round: 5, leader: 2 } };

function planted(bug: Mutation): Promise<Code> {
  const modules = ['replica/writes/forwarding.ts', 'replica/writes/pending-writes.ts'];
  return importMutant([bug], modules, ['paxos', 'levels', 'kv', 'runtime', 'applier', 'replica']);
}

/** One write, whose attempt is under way at replica 2. */
function forwarded({ PendingWrites }: Code) {
  const writes = new PendingWrites({ pendingRequests: 1, pendingBytes: 1 });
  const request = { id: 'a', bytes: new Uint8Array(), deadlineAtMs: 1, origin: undefined };
  writes.add({ ...request, isTimeless: true, sent: undefined, settle: () => undefined });
  writes.take({ to: 2, stamp: STAMP, sentAtMs: 0, repeats: 0 });
  return writes;
}

function resubmittedAtOlderMark(code: Code): number {
  const writes = forwarded(code);
  writes.passed({ epoch: 1, ballot: { round: 9, leader: 1 } });
  return writes.resubmitted;
}

function resubmittedAtOldRefusal(code: Code): number {
  const writes = forwarded(code);
  // A refusal touches nothing else.
  const follower = new code.Forwarding(Object.assign(Object.create(null), { writes }));
  const stamp = { ...STAMP, ballot: { round: 3, leader: 2 } };
  const outcome = { type: 'notApplied', reason: 'noLeader' } as const;
  follower.receiveForwarded(2, { type: 'forwarded', id: 'a', outcome, stamp });
  return writes.resubmitted;
}

test('a higher ballot of an earlier epoch does not send a write twice (O203)', async () => {
  const bug = await planted(STAMP_IGNORES_EPOCH);
  expect([REAL, bug].map(resubmittedAtOlderMark)).toEqual([0, 1]);
});

test('a repeated refusal of an earlier attempt does not send a write twice (O205)', async () => {
  const bug = await planted(REFUSAL_IGNORES_STAMP);
  expect([REAL, bug].map(resubmittedAtOldRefusal)).toEqual([0, 1]);
});
