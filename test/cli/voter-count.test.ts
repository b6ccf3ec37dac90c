import { expect, test } from 'vitest';
import { countVoters } from '../../src/cli/cluster/cluster-view.ts';
import { memberWith, statusWith } from '../ui/kit/status.ts';

test('a suspect is one of the voters, but not of those that answer', () => {
  const members = [
    memberWith(1),
    memberWith(2, { role: 'suspect' }),
    memberWith(3, { reachable: false }),
  ];
  const view = statusWith({ members, quorums: { phase1: 2, phase2: 2 } });
  expect(countVoters(view)).toEqual({ all: 3, answering: 1, spare: -1, canWrite: false });
});
