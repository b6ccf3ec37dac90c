/** The state machine and its state on disk. */
import type { Mutant } from '../mutant.ts';

export const STATE: readonly Mutant[] = [
  {
    id: 'M71',
    priority: 'P0',
    title: 'the promise is forgotten together with the applied slots',
    expected: ['I1', 'I4', 'I5', 'I7', 'I15', 'I19', 'P1a', 'the promised ballot never decreases'],
    mutations: [
      {
        file: 'paxos/learner.ts',
        find: '  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);',
        replace: `  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);
  const isIdle = context.core.role.name === 'follower' && acceptor.accepted.size === 0;
  if (isIdle) acceptor.promised = { round: 0, leader: 0 };`,
      },
    ],
    hints: [10],
  },
  {
    id: 'M75a',
    priority: 'P0',
    title: 'each replica stamps a slot with its own clock',
    expected: ['I12'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'timeMs,\n      wallMs',
        replace: 'timeMs: performance.now(), wallMs',
      },
    ],
    hints: [1],
  },
  {
    id: 'M75b',
    priority: 'P0',
    title: 'versions are random numbers',
    expected: ['I12'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: '(before?.version ?? 0) + 1;',
        replace: '(before?.version ?? 0) + 1 + Math.floor(2 * Math.random());',
      },
    ],
    hints: [1],
  },
  {
    id: 'M75d',
    priority: 'P0',
    title: 'an item contains the time at which its replica applied it',
    expected: ['I12'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: 'const item = { value, contentType, createRevision',
        replace:
          'const item = { value, contentType: `${contentType}; at=${Date.now()}`, createRevision',
      },
    ],
    hints: [1],
  },
];
