/** Reads. For read leases, see `read-leases.ts`. */
import type { Mutant } from '../mutant.ts';
import { OVERLAPPING_READS } from '../plans.ts';
import { ON_ACCEPTED_QUORUM } from './quorums.ts';

const ASK_THE_LEADER = '    sendNow(context, leader, requestOf(core, nonce));';

export const READS: readonly Mutant[] = [
  {
    id: 'M49',
    priority: 'P0',
    title: 'the leader gives a read index without asking anyone',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: '  if (!isPhase2Quorum(core.membership, round.confirmed)) return;',
        replace: '',
      },
    ],
    hints: [3],
  },
  {
    id: 'M50',
    priority: 'P0',
    title: "a read index is given before the NOOP of the leader's own ballot is chosen",
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/read-bound.ts',
        find: 'isNoopChosen(core) && ',
        replace: '',
      },
      // Without the assertion, so that the simulator has to find the harm.
      {
        file: 'paxos/reads/read-index.ts',
        find: 'assert(readIndex >= firstOwnSlot,',
        replace: 'assert(true,',
      },
    ],
    plan: { directed: 'unannouncedWrite' },
    hints: [1],
  },
  {
    id: 'M51a',
    priority: 'P0',
    title: 'the nonce of a read round is reused',
    expected: ['I15'],
    mutations: [
      { file: 'paxos/reads/read-index.ts', find: '  core.nextNonce += 1;\n', replace: '' },
    ],
    hints: [10],
  },
  {
    id: 'M51b',
    priority: 'P0',
    title: 'confirmations of earlier read rounds count',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: '  if (round === undefined || round.nonce !== message.nonce) return;',
        replace: '  if (round === undefined) return;',
      },
    ],
    plan: OVERLAPPING_READS,
    hints: [1],
  },
  {
    id: 'O126a',
    priority: 'P1',
    title: 'a leader ignores late answers when it asks for confirmations again',
    expected: ['L2'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: '  if (round.ticks >= retransmitTicksOf(context.core)) probe(context, role, round);',
        replace:
          '  if (round.ticks < retransmitTicksOf(context.core)) return;\n  context.core.nextNonce += 1;\n  Object.assign(round, { nonce: context.core.nextNonce });\n  probe(context, role, round);',
      },
    ],
    hints: [24, 26],
  },
  {
    id: 'O126b',
    priority: 'P1',
    title: 'a replica ignores a late answer when it asks for a read index again',
    expected: ['L2'],
    mutations: [
      {
        file: 'replica/reads/pending-reads.ts',
        find: 'this.#ask(this.#confirmation.nonce, true);',
        replace: 'this.refused(this.#confirmation.nonce);',
      },
    ],
    hints: [254],
  },
  {
    id: 'M54a',
    priority: 'P0',
    title: 'a read index is the highest slot that a majority has learnt, without the leader',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: ASK_THE_LEADER,
        replace: `    for (const peer of peersOf(core)) {
      sendNow(context, peer, { type: 'readIndex', epoch: core.membership.epoch, nonce });
    }`,
      },
      {
        file: 'paxos/reads/read-index.ts',
        find: 'sendNow(context, from, refusal(core, nonce));',
        replace:
          'sendNow(context, from, { ...refusal(core, nonce), readIndex: core.learner.chosenUpTo });',
      },
      {
        file: 'paxos/reads/read-index.ts',
        find: '  learnFromBound(context, ballot, readIndex, message.chosenUpTo ?? readIndex);\n',
        replace: '',
      },
    ],
    hints: [1],
  },
  {
    id: 'M54b',
    priority: 'P0',
    title: "a read index is the highest slot in the peers' status messages",
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'paxos/reads/read-index.ts',
        find: ASK_THE_LEADER,
        replace: `    const known = core.catchUp.peersChosenUpTo.values();
    const readIndex = Math.max(core.learner.chosenUpTo, ...known);
    const ballot = core.election.heard;
    context.effects.push({ type: 'readIndexed', nonce, readIndex, ballot });`,
      },
    ],
    hints: [1],
  },
  {
    id: 'M61',
    priority: 'P1',
    title: 'a command that only the leader has accepted is applied and read',
    expected: ['I9', 'I11', 'I15', 'I16'],
    mutations: [
      { file: 'paxos/phase2.ts', find: ON_ACCEPTED_QUORUM, replace: '  entry.chosen = true;' },
    ],
    hints: [1],
  },
  {
    id: 'O16',
    priority: 'P0',
    title: "the age of a local read starts when the leader's message arrives, not when it was sent",
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/freshness.ts',
        find: '  const atMs = answeredAtMs - fresh.ageMs;',
        replace: '  const atMs = nowMs;',
      },
    ],
    plan: { directed: 'sleepers' },
    hints: [1],
  },
  {
    id: 'O17',
    priority: 'P0',
    title: 'a leader reports its chosen slots as fresh although others may lead by now',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/reads/freshness.ts',
        find: '  return atMs === undefined ? undefined : { atMs, upTo };',
        replace: '  return atMs === undefined ? undefined : { atMs: nowMs, upTo };',
      },
    ],
    plan: { directed: 'sleepers' },
    hints: [1],
  },
];
