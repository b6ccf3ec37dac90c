/** Input that is late, repeated, or from a stranger must not change what the protocol decides. */
import { describe, expect, test } from 'vitest';
import { isSameCommand } from '../../src/paxos/command.ts';
import type { Input } from '../../src/paxos/effects.ts';
import { bytesInFlight } from '../../src/paxos/phase2.ts';
import {
  latestOf,
  MAX_MEMBERS,
  membershipProblem,
  successorProblem,
} from '../../src/paxos/membership.ts';
import { newLearner, stepLearner } from '../../src/paxos/single-decree/learner.ts';
import { newProposer, stepProposer } from '../../src/paxos/single-decree/proposer.ts';
import { Cores } from './cores.ts';
import { foundingMembership } from './founding.ts';

const ballot = { round: 1, leader: 1 };
const from = (id: number) => ({ type: 'message', from: { role: 'acceptor', id } }) as const;

describe('single-decree Paxos', () => {
  test('a learner does not count the vote of a stranger', () => {
    const learner = newLearner(1, [1, 2, 3]);
    const message = { type: 'accepted', ballot, value: 'a' } as const;
    const effects = [1, 9, 2].map((id) => stepLearner(learner, { ...from(id), message }));
    expect(effects).toEqual([[], [], [{ type: 'learned', ballot, value: 'a' }]]);
  });

  test('a proposer does not count the promise of a stranger', () => {
    const proposer = newProposer(1, [1, 2, 3]);
    stepProposer(proposer, { type: 'propose', value: 'a' });
    const message = { type: 'promise', ballot } as const;
    const sent = [1, 9, 2].map((id) => stepProposer(proposer, { ...from(id), message }).length);
    expect(sent).toEqual([0, 0, 3]);
  });

  test('a proposer is not preempted by its own ballot', () => {
    const proposer = newProposer(1, [1, 2, 3]);
    stepProposer(proposer, { type: 'propose', value: 'a' });
    stepProposer(proposer, { ...from(2), message: { type: 'rejected', ballot, promised: ballot } });
    expect(proposer.attempt.phase).toBe('preparing');
  });

  test('an idle proposer retransmits nothing', () => {
    expect(stepProposer(newProposer(1, [1, 2, 3]), { type: 'retransmit' })).toEqual([]);
  });
});

describe('a core', () => {
  test('throws on an input of an unknown type', () => {
    const input: Input = JSON.parse('{"type":"rain"}');
    expect(() => new Cores({ replicas: 3 }).input(1, input)).toThrow(/unreachable.*rain/);
  });

  test.each(['snapshotFailed', 'fetchProgress'] as const)(
    'keeps downloading a snapshot after a late %s from another peer',
    (type) => {
      const cores = new Cores({ replicas: 3 });
      const { catchUp } = cores.core(3);
      catchUp.fetching = {
        from: 1,
        what: 'snapshot',
        fromLeader: true,
        ticks: 0,
        isArriving: false,
      };
      cores.input(3, { type, from: 2 });
      expect(catchUp.fetching).toMatchObject({ from: 1, what: 'snapshot' });
    },
  );

  test('remembers the trim floors of its peers in the next epoch', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.core(1).catchUp.floors.set(2, 1);
    cores.stop(1, [1, 2]);
    cores.deliver();
    expect(cores.core(1).membership.epoch).toBe(2);
    expect(cores.core(1).catchUp.floors.get(2)).toBe(1);
  });

  test('steps down only once as a suspect, and then has nothing in flight', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'abc');
    expect(bytesInFlight(cores.core(1))).toBe(3);
    cores.input(1, { type: 'suspect' });
    expect(cores.input(1, { type: 'suspect' })).toEqual([]);
    expect(bytesInFlight(cores.core(1))).toBe(0);
  });
});

test('commands with different timestamps differ', () => {
  const noop = { type: 'noop', ballot, timeMs: 1 } as const;
  expect([1, 2].map((timeMs) => isSameCommand(noop, { ...noop, timeMs }))).toEqual([true, false]);
});

describe('a membership', () => {
  const three = foundingMembership({ replicas: 3 });

  test('is invalid with too many members', () => {
    expect(membershipProblem(foundingMembership({ replicas: MAX_MEMBERS }))).toBeUndefined();
    expect(membershipProblem(foundingMembership({ replicas: MAX_MEMBERS + 1 }))).toMatch(
      /more than/,
    );
  });

  test('is invalid if a voter replaces another member', () => {
    const members = three.members.map((one) => (one.id === 3 ? { ...one, replaces: 2 } : one));
    expect(membershipProblem({ ...three, members })).toMatch(/only a joining member/);
  });

  test('cannot lower the cluster level', () => {
    expect(successorProblem({ ...three, level: 3 }, { ...three, epoch: 2, level: 2 })).toMatch(
      /level is lower/,
    );
  });

  test('is the latest if it has the highest epoch', () => {
    expect(
      latestOf([three, undefined, { ...three, epoch: 10 }, { ...three, epoch: 9 }])?.epoch,
    ).toBe(10);
  });
});
