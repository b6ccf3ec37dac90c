/** The log: phase 1, gaps, and applying chosen slots. */
import type { Mutant } from '../mutant.ts';

const OWN_BALLOT_ONLY = 'if (entry === undefined || !isSame(entry.ballot, ballot)) return;';
const WHATEVER_BALLOT = {
  file: 'paxos/learner.ts',
  find: OWN_BALLOT_ONLY,
  replace: 'if (entry === undefined) return;',
};

export const LOG: readonly Mutant[] = [
  {
    id: 'M27',
    priority: 'P0',
    title: 'phase 1 covers only the first open slot',
    expected: ['I1', 'I7', 'I8', 'I10'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: 'slot <= acceptor.highestSlot; slot += 1',
        replace: 'slot <= Math.max(from, learner.chosenUpTo + 1); slot += 1',
      },
    ],
    hints: [3],
  },
  {
    id: 'M29',
    priority: 'P0',
    title: 'the first part of a promise is taken for the whole',
    expected: ['I1', 'I7', 'I8', 'I10'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: '  return parts;',
        replace: '  return parts.slice(0, 1);',
      },
    ],
    hints: [3],
  },
  {
    id: 'M30a',
    priority: 'P0',
    title: 'a candidate fills slots that it has not fetched yet with NOOPs',
    expected: ['I1', 'I8', 'I10'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: '  if (learner.chosenUpTo < horizon) {',
        replace: '  if (learner.chosenUpTo < 0 * horizon) {',
      },
    ],
    hints: [10],
  },
  {
    id: 'M30b',
    priority: 'P0',
    title: 'a timer fills a slot with a NOOP if it gets no quorum for a long time',
    expected: ['I1', 'I3', 'I8'],
    mutations: [
      {
        file: 'paxos/leadership/retransmission.ts',
        find: '    entry.ticks = 0;\n',
        replace: '    entry.ticks = 0;\n    entry.command = noop(context, role.ballot);\n',
      },
      {
        file: 'paxos/leadership/retransmission.ts',
        find: '{ acceptOf,',
        replace: '{ noop, acceptOf,',
      },
      { file: 'paxos/phase2.ts', find: 'function noop(', replace: 'export function noop(' },
    ],
    hints: [3],
  },
  {
    id: 'M31a',
    priority: 'P0',
    title: 'gaps are not filled',
    expected: ['L1', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: `    const command = inherited.get(role.nextSlot)?.command ?? noop(context, ballot);
    proposeCommand(context, role, command);`,
        replace: `    const command = inherited.get(role.nextSlot)?.command;
    if (command === undefined) role.nextSlot += 1;
    else proposeCommand(context, role, command);`,
      },
    ],
    plan: { directed: 'inheritedGap' },
    hints: [1],
  },
  {
    id: 'M31b',
    priority: 'P0',
    title: 'only gaps between inherited slots are filled',
    expected: ['L1', 'I11'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: 'nextSlot: core.learner.chosenUpTo + 1,',
        replace: 'nextSlot: Math.min(lastInherited + 1, ...inherited.keys()),',
      },
    ],
    plan: { directed: 'inheritedGap' },
    hints: [1],
  },
  {
    id: 'M33',
    priority: 'P0',
    title: 'a follower treats its own proposal as chosen, whatever its ballot',
    expected: ['I1', 'I11', 'I12'],
    mutations: [WHATEVER_BALLOT],
    plan: { directed: 'stuckLog' },
    hints: [1],
  },
  {
    id: 'M35',
    priority: 'P0',
    title: 'a chosen slot is applied before earlier ones',
    expected: ['I11', 'I12'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: '  deliverChosen(context, role);\n  if (from',
        replace: `  const entry = role.inFlight.get(message.slot);
  if (entry?.chosen) context.effects.push({ type: 'chosen', slot: message.slot, command: entry.command });
  deliverChosen(context, role);
  if (from`,
      },
    ],
    hints: [1],
  },
  {
    id: 'M37',
    priority: 'P0',
    title: 'a waiting client gets the answer of whatever command is applied in its slot',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/pending-writes.ts',
        find: '    const request = this.#byId.get(id);\n    if (request === undefined) return;',
        replace: `    const any = [...this.#byId.values()].find(({ sent }) => sent?.to === 'log');
    const request = this.#byId.get(id) ?? any;
    if (request === undefined) return;`,
      },
    ],
    hints: [3],
  },
  {
    id: 'M40',
    priority: 'P0',
    title: 'two commands get the same slot',
    expected: ['I3'],
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: '  role.nextSlot += 1;\n  const entry',
        replace: '  if (role.inFlight.size !== 2) role.nextSlot += 1;\n  const entry',
      },
    ],
    hints: [31],
  },
  {
    id: 'M43',
    priority: 'P0',
    title: 'with M33: a different chosen command is accepted without an error',
    expected: ['I1', 'I11', 'I12'],
    mutations: [
      WHATEVER_BALLOT,
      {
        file: 'paxos/acceptor-record.ts',
        find: "      assertAgreed(isSameCommand(existing.command, command), slot, 'I3, I1: one command per slot');",
        replace: '',
      },
      {
        file: 'paxos/catch-up/fetches.ts',
        find: 'const isSame = isSameCommand(own.command, proposal.command);',
        replace: 'const isSame = true;',
      },
    ],
    plan: { directed: 'stuckLog' },
    hints: [1],
  },
];
