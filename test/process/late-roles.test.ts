import { expect, test } from 'vitest';
import { withLateRoles } from '../../src/process/late-roles.ts';
import type { ReplicaEvent } from '../../src/replica/ports.ts';

const ROLE: ReplicaEvent = {
  type: 'role',
  role: 'leader',
  ballot: { round: 1, leader: 1 },
  leader: 1,
  why: 'a quorum promised',
};
const OTHER: ReplicaEvent = { type: 'diverged', reason: 'another hash' };

function observer() {
  const reported: ReplicaEvent[] = [];
  const deferred: (() => void)[] = [];
  const observe = withLateRoles(
    (event) => reported.push(event),
    (run) => deferred.push(run),
  );
  return { observe, reported, endTurn: () => deferred.splice(0).forEach((run) => run()) };
}

test('a change of role is reported after its turn', () => {
  const { endTurn, observe, reported } = observer();
  observe(ROLE);
  expect(reported).toEqual([]);
  endTurn();
  expect(reported).toEqual([ROLE]);
});

test('another event is reported at once, after the roles before it', () => {
  const { endTurn, observe, reported } = observer();
  observe(ROLE);
  observe(OTHER);
  expect(reported).toEqual([ROLE, OTHER]);
  endTurn();
  expect(reported).toHaveLength(2);
});
