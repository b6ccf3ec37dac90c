import { expect, test } from 'vitest';
import { rehearseElection } from '../../src/process/election-rehearsal.ts';

test('the rehearsal gets through a whole hand-over, so all of its code has run', () => {
  const cores = rehearseElection();
  expect(cores.map(({ role }) => role.name)).toEqual(['follower', 'leader', 'follower']);
  // Two NOOPs and the batch.
  expect(cores.map(({ learner }) => learner.appliedUpTo)).toEqual([3, 3, 3]);
});
