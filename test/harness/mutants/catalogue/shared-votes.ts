/** Reads and writes that take one round trip at a follower. */
import type { Mutant } from '../mutant.ts';
import { DISTANT_FIVE } from '../plans.ts';

const THREE = { replicas: 3, quorums: { phase1: 2, phase2: 2 } };

export const SHARED_VOTES: readonly Mutant[] = [
  {
    id: 'O760',
    priority: 'P0',
    title: 'a follower counts its own vote before it is durable',
    expected: ['I11'],
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: 'sendAfter(context, core.writes, core.self',
        replace: 'sendAfter(context, 0, core.self',
      },
    ],
    plan: THREE,
    hints: [5],
  },
  {
    id: 'O761',
    priority: 'P0',
    title: 'a follower counts its own vote for a slot that it has not accepted yet',
    expected: ['I11'],
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '  if (!hasVoted(core, ballot, slot)) return false;\n',
        replace: '',
      },
    ],
    plan: THREE,
    hints: [3],
  },
  {
    id: 'O762',
    priority: 'P0',
    title: 'the leader shares a vote that is not its own',
    expected: ['I6', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: 'if (from === core.self) additions.afterOwnVote',
        replace: 'additions.afterOwnVote',
      },
    ],
    plan: THREE,
    hints: [3],
  },
  {
    id: 'O763',
    priority: 'P0',
    title: 'a read round ignores shared votes',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: 'readIndex: readBound(core),',
        replace: 'readIndex: core.learner.chosenUpTo,',
      },
    ],
    plan: THREE,
    hints: [4],
  },
  {
    id: 'O764',
    priority: 'P0',
    title: 'a read that a follower confirms ignores shared votes',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: 'nonce }, readBound(core));',
        replace: 'nonce }, core.learner.chosenUpTo);',
      },
    ],
    plan: THREE,
    hints: [5],
  },
  {
    id: 'O765',
    priority: 'P0',
    title: 'a follower takes an open read index for chosen',
    expected: ['I11'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: 'message.chosenUpTo ?? readIndex',
        replace: 'readIndex',
      },
    ],
    plan: THREE,
    hints: [3],
  },
  {
    id: 'O766',
    priority: 'P0',
    title: 'one follower confirms a read, whatever the size of a quorum',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: 'isConfirmed && isQuorumWith(core, from)',
        replace: 'isConfirmed',
      },
    ],
    plan: { replicas: 5, quorums: { phase1: 3, phase2: 3 } },
    hints: [2],
  },
  {
    id: 'O850',
    priority: 'P0',
    title: "a follower takes the leader's unconfirmed bound as its read index",
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: ' || !isPhase2Quorum(core.membership, open.confirmed)',
        replace: '',
      },
    ],
    plan: DISTANT_FIVE,
    hints: [1],
  },
  {
    id: 'O851',
    priority: 'P0',
    title: 'a confirmation counts for a later read',
    expected: ['I15'],
    mutations: [
      { file: 'paxos/reads/quorum-reads.ts', find: ' || open.nonce !== nonce', replace: '' },
    ],
    plan: DISTANT_FIVE,
    hints: [6],
  },
  {
    id: 'O852',
    priority: 'P0',
    title: "a voter confirms a follower's read in spite of a higher promise",
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: 'if (mayConfirm(core, ballot)) sendNow',
        replace: 'sendNow',
      },
    ],
    plan: { ...DISTANT_FIVE, transferEveryMs: 100 },
    hints: [8],
  },
  {
    id: 'O853',
    priority: 'P0',
    title: "a follower of five learns from the leader's vote and its own",
    expected: ['I11'],
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '  if (!isPhase2Quorum(membership, voted)) return false;\n',
        replace: '',
      },
    ],
    plan: DISTANT_FIVE,
    hints: [2],
  },
  {
    id: 'O854',
    priority: 'P0',
    title: 'a follower learns from a quorum that lacks the leader',
    expected: ['I15'],
    mutations: [
      { file: 'paxos/shared-votes/tally.ts', find: 'chosenUpTo < leaderUpTo && ', replace: '' },
      { file: 'paxos/shared-votes/tally.ts', find: '.add(ballot.leader)', replace: '' },
    ],
    plan: DISTANT_FIVE,
    hints: [4],
  },
];
