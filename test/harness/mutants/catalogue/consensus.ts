/** Mistakes that are possible in the code of the core. */
import type { Mutant } from '../mutant.ts';
import { OVERLAPPING_READS } from '../plans.ts';

export const CONSENSUS: readonly Mutant[] = [
  {
    id: 'O01',
    priority: 'P0',
    title:
      'a promise waits for its ballot to be durable, but not for the proposals that it reports',
    expected: ['I6', 'I7'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: 'sendAfter(context, core.writes, to, answer);',
        replace: 'sendAfter(context, core.acceptor.promisedWrite, to, answer);',
      },
    ],
    hints: [16],
  },
  {
    id: 'O02',
    priority: 'P0',
    title:
      'a promise gives the applied slots as chosen, but reports only proposals above the chosen ones',
    expected: ['I1', 'I7', 'I8', 'I10'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: '      chosenUpTo: core.learner.chosenUpTo,\n      part,',
        replace: '      chosenUpTo: core.learner.appliedUpTo,\n      part,',
      },
    ],
    hints: [7],
  },
  {
    id: 'O03',
    priority: 'P0',
    title: 'a leader counts its own vote before it is durable',
    expected: ['I1', 'I6', 'I9', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: 'sendAfter(context, core.writes, core.self, vote);',
        replace: 'sendAfter(context, 0, core.self, vote);',
      },
    ],
    hints: [1],
  },
  {
    id: 'O04',
    priority: 'P0',
    title: 'a command that is sent again gets a new timestamp',
    expected: ['I3'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: '    command: entry.command,\n    chosenUpTo: core.learner.chosenUpTo,',
        replace: `    command: { ...entry.command, timeMs: clusterTimeMs(context) },
    chosenUpTo: core.learner.chosenUpTo,`,
      },
    ],
    hints: [1],
  },
  {
    id: 'O05',
    priority: 'P0',
    title: 'an accept announces slots as chosen that are only proposed',
    expected: ['I1', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: '    command: entry.command,\n    chosenUpTo: core.learner.chosenUpTo,',
        replace: '    command: entry.command,\n    chosenUpTo: role.nextSlot - 2,',
      },
    ],
    hints: [3],
  },
  {
    id: 'O06',
    priority: 'P0',
    title: 'a read joins a round of confirmations that is already in progress',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: '  if (queue.length < MAX_WAITERS) queue.push(waiter);',
        replace: `  if (role.reads.round !== undefined) {
    role.reads.round = { ...role.reads.round, waiters: [...role.reads.round.waiters, waiter] };
    return;
  }
  if (queue.length < MAX_WAITERS) queue.push(waiter);`,
      },
    ],
    plan: OVERLAPPING_READS,
    hints: [98],
  },
  {
    id: 'O07',
    priority: 'P0',
    title: 'an acceptor confirms a leader although it has promised a higher ballot',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: `  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    return;
  }
  yieldTo(context, message.ballot);
  hearLeader(context, message.ballot, false);
  if (hasOpenStop`,
        replace: '  if (hasOpenStop',
      },
    ],
    plan: { directed: 'sleepers' },
    hints: [1],
  },
  {
    id: 'O08',
    priority: 'P0',
    title: 'phase 1 only waits for a phase 2 quorum',
    expected: ['I1', 'I8', 'I9', 'I10'],
    mutations: [
      {
        file: 'paxos/membership.ts',
        find: 'countVoters(membership, ids) >= membership.quorums.phase1',
        replace: 'countVoters(membership, ids) >= membership.quorums.phase2',
      },
    ],
    hints: [2],
  },
  {
    id: 'O09',
    priority: 'P0',
    title: 'a campaign uses the highest known round instead of a higher one',
    expected: ['I1', 'I2', 'I3', 'I8'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: 'round: core.election.highestRound + 1, leader',
        replace: 'round: Math.max(1, core.election.highestRound), leader',
      },
    ],
    hints: [3],
  },
  {
    id: 'O10',
    priority: 'P1',
    title: 'parts of an old and a new promise are combined',
    expected: ['I1', 'I7', 'I8', 'I9', 'I10'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: '  return known?.parts === message.parts && known.chosenUpTo === message.chosenUpTo;',
        replace: '  return known !== undefined && message.part >= 0;',
      },
    ],
    plan: { directed: 'shrinkingPromise' },
    hints: [1],
  },
  {
    id: 'O11',
    priority: 'P0',
    title: 'catching up overwrites a proposal of a higher ballot',
    expected: ['I1', 'I5', 'I8'],
    mutations: [
      {
        file: 'paxos/catch-up/fetches.ts',
        find: '  if (own !== undefined && isAtLeast(own.ballot, proposal.ballot)) {',
        replace:
          '  if (own !== undefined && own.ballot.round === proposal.ballot.round && own.ballot.leader === proposal.ballot.leader) {',
      },
    ],
    hints: [65],
  },
  {
    id: 'O12',
    priority: 'P0',
    title: 'a new leader proposes each inherited command one slot too high',
    expected: ['I1', 'I8'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: 'inherited.get(role.nextSlot)?.command ?? noop(context, ballot)',
        replace: 'inherited.get(role.nextSlot - 1)?.command ?? noop(context, ballot)',
      },
    ],
    hints: [7],
  },
  {
    id: 'O129',
    priority: 'P1',
    title: 'an acceptor limits the slots that it holds, but not their bytes',
    expected: ['I25'],
    mutations: [
      {
        file: 'paxos/acceptor-record.ts',
        find: 'acceptor.openBytes < limits.openBytes ||',
        replace: 'acceptor.openBytes < Infinity ||',
      },
    ],
    hints: [49],
  },
];
