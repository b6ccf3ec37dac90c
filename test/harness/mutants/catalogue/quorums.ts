/** Which votes count, and how many are needed. */
import type { Mutant } from '../mutant.ts';
import { SUSPECTS } from '../plans.ts';

export const ON_ACCEPTED_QUORUM = '  entry.chosen = isPhase2Quorum(core.membership, entry.votes);';
const ON_PROMISED_QUORUM =
  '  if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;';
const ON_REJECTED =
  '  if (!isSame(role.ballot, message.ballot) || !isHigher(message.promised, role.ballot)) return;';

export const QUORUMS: readonly Mutant[] = [
  {
    id: 'M08a',
    priority: 'P0',
    title: 'votes are counted without checking who sent them',
    expected: ['I1', 'I9', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: ON_ACCEPTED_QUORUM,
        replace: `  const counter: InFlight & { count?: number } = entry;
  counter.count = (counter.count ?? 0) + 1;
  entry.chosen = counter.count >= core.membership.quorums.phase2;`,
      },
    ],
    hints: [1],
  },
  {
    id: 'M08b',
    priority: 'P0',
    title: 'promises are counted without checking who sent them',
    expected: ['I1', 'I8', 'I9', 'I10'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: '  if (isComplete(known)) return;\n',
        replace: '  if (isComplete(known)) role.reports.set(-role.reports.size, known);\n',
      },
      {
        file: 'paxos/phase1.ts',
        find: ON_PROMISED_QUORUM,
        replace: '  if (complete.length < core.membership.quorums.phase1) return;',
      },
    ],
    hints: [20],
  },
  {
    id: 'M21a',
    priority: 'P0',
    title: 'a refusal counts as a vote',
    expected: ['I1', 'I9', 'I11'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: ON_REJECTED,
        replace: `  if (role.name === 'leader') {
    for (const entry of role.inFlight.values()) entry.votes.add(from);
    return;
  }`,
      },
    ],
    hints: [38],
  },
  {
    id: 'M21b',
    priority: 'P0',
    title: 'a refusal counts as an empty promise',
    expected: ['I1', 'I8', 'I9', 'I10'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: ON_REJECTED,
        replace: `  if (!isSame(role.ballot, message.ballot)) return;
  if (role.name === 'candidate') {
    role.reports.set(from, { parts: 0, chosenUpTo: 0, received: new Map() });
    leadIfReady(context);
    return;
  }
  if (!isHigher(message.promised, role.ballot)) return;`,
      },
    ],
    hints: [10],
  },
  {
    id: 'M21c',
    priority: 'P0',
    title: 'a replica answers "accepted" even if it did not accept',
    expected: ['I1', 'I6', 'I9'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: '  if (canStore(core, message)) {\n    isNews = ',
        replace: '  {\n    isNews = canStore(core, message) && ',
      },
    ],
    hints: [2],
  },
  {
    id: 'M23a',
    priority: 'P0',
    title: 'half of the voters are a quorum',
    expected: ['I1', 'I9'],
    mutations: [
      {
        file: 'paxos/membership.ts',
        find: 'Math.floor(voters / 2) + 1',
        replace: 'Math.max(1, Math.floor(voters / 2))',
      },
    ],
    hints: [3],
  },
  {
    id: 'M23b',
    priority: 'P0',
    title: 'a quorum is a majority of the reachable replicas',
    expected: ['I1', 'I9', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: ON_ACCEPTED_QUORUM,
        replace: `  const near = [...role.ticksSinceHeard.values()].filter((ticks) => ticks < 1).length + 1;
  entry.chosen ||= entry.votes.size > near / 2;`,
      },
    ],
    hints: [3],
  },
  {
    id: 'M26a',
    priority: 'P0',
    title: 'a suspect votes although it may have forgotten votes',
    expected: ['I1', 'I4', 'I5', 'I7', 'I9', 'I21'],
    mutations: [
      {
        file: 'paxos/core-state.ts',
        find: 'isSuspect: options.isSuspect ?? false,',
        replace: 'isSuspect: false,',
      },
      { file: 'paxos/lost-votes/suspect.ts', find: '  core.isSuspect = true;\n', replace: '' },
    ],
    hints: [139],
  },
  {
    id: 'M26b',
    priority: 'P0',
    title: 'a suspect does not vote for others, but campaigns',
    expected: ['I1', 'I2', 'I4', 'I7', 'I9', 'I21'],
    mutations: [
      {
        file: 'paxos/lost-votes/suspect.ts',
        find: 'return mayVote(core) && isVoter(core.membership, core.self);',
        replace: 'return isVoter(core.membership, core.self);',
      },
      // Without the assertion, so that the simulator has to find the harm.
      {
        file: 'paxos/lost-votes/suspect.ts',
        find: "assert(context.core.role.name === 'follower',",
        replace: 'assert(true,',
      },
    ],
    plan: SUSPECTS,
    hints: [1],
  },
];
