/** Changes of the membership, and the epochs that they begin. */
import type { Mutant } from '../mutant.ts';
import { CHANGING_MEMBERS } from '../plans.ts';

const NOTHING_ABOVE_A_STOP = {
  file: 'paxos/phase2.ts',
  find: "  assert(role.stop === undefined, 'I20: nothing is proposed above a stop');\n",
  replace: '',
};
const NO_PROPOSAL_AFTER_A_STOP = {
  file: 'paxos/additions/in-phase2.ts',
  find: '  if (role.stop !== undefined) return false;\n',
  replace: '',
};

export const EPOCHS: readonly Mutant[] = [
  {
    id: 'M85',
    priority: 'P0',
    title: 'a new membership takes effect when it is accepted, not when it is chosen',
    expected: ['I20', 'I9', 'I11'],
    mutations: [
      {
        file: 'paxos/acceptor-record.ts',
        find: '  acceptor.highestSlot = Math.max(acceptor.highestSlot, slot);\n  write',
        replace: `  if (command.type === 'stop') core.ended = { slot, membership: command.membership };
  acceptor.highestSlot = Math.max(acceptor.highestSlot, slot);
  write`,
      },
    ],
    hints: [7],
  },
  {
    id: 'M87',
    priority: 'P0',
    title: 'phase 1 in a new epoch uses the promises of the previous one',
    expected: ['I8', 'I9', 'I10'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: '  if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;',
        replace: `  const ids = new Set(complete.map(([id]) => id));
  if (core.membership.epoch === 1 && !isPhase1Quorum(core.membership, ids)) return;`,
      },
    ],
    hints: [7],
  },
  {
    id: 'M90',
    priority: 'P0',
    title: 'a membership change can start while another one is in progress',
    expected: ['I20'],
    mutations: [NO_PROPOSAL_AFTER_A_STOP, NOTHING_ABOVE_A_STOP],
    hints: [50],
  },
  {
    id: 'M91',
    priority: 'P0',
    title: 'slots above a stop are carried over to the next epoch',
    expected: ['I20', 'I11', 'I1', 'I14'],
    mutations: [
      {
        file: 'paxos/reconfiguration/stops.ts',
        find: '  core.ended = { slot, membership: command.membership };',
        replace: '',
      },
      NO_PROPOSAL_AFTER_A_STOP,
      NOTHING_ABOVE_A_STOP,
    ],
    hints: [7],
  },
  {
    id: 'M96',
    priority: 'P1',
    title: 'after a restart, the first membership overrides the one in the log',
    expected: ['I20'],
    mutations: [
      {
        file: 'storage/opened-storage.ts',
        find: '  return resolveEpochs(begin, Math.max(chosenUpTo, store.appliedUpTo), proposals);',
        replace: `  return begin.epochFrom + chosenUpTo < 0
    ? resolveEpochs(begin, chosenUpTo, proposals)
    : { membership: genesis, epochFrom: 1, proposals };`,
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [1],
  },
  {
    id: 'M97',
    priority: 'P1',
    title: 'the stored membership makes every member a voter',
    expected: ['I20'],
    mutations: [
      {
        file: 'storage/state/state-meta.ts',
        find: '    membership: membership ?? last.membership,',
        replace: `      membership:
        membership === undefined
          ? last.membership
          : {
              ...membership,
              members: membership.members.map((one) => ({ ...one, role: 'voter' as const })),
            },`,
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [1],
  },
  {
    id: 'O80',
    priority: 'P0',
    title: 'the writes of a new epoch are numbered from 1 again',
    expected: ['I6'],
    mutations: [
      {
        file: 'paxos/reconfiguration/epochs.ts',
        find: '  core.writes = before.writes;\n',
        replace: '',
      },
    ],
    hints: [7],
  },
  {
    id: 'O81',
    priority: 'P0',
    title: 'a slot is read from the first epoch that has it, where it does not count',
    expected: ['I11', 'I18'],
    mutations: [
      {
        file: 'storage/log/epoch-starts.ts',
        find: 'this.#starts.findLast(({ from }) => from <= slot)',
        replace: 'this.#starts.find(({ from }) => from <= slot)',
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [2],
  },
  {
    id: 'O82',
    priority: 'P0',
    title: 'a joining replica assumes that the log begins with its epoch',
    expected: ['I11', 'I12', 'I20', 'L5'],
    mutations: [
      {
        file: 'repair/missing-state.ts',
        find: 'if (epoch >= genesis.epoch) return undefined;',
        replace: 'if (epoch >= 1) return undefined;',
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [1],
  },
  {
    id: 'O83',
    priority: 'P0',
    title: 'a joining replica votes immediately, whatever its role',
    expected: ['I9'],
    mutations: [
      {
        file: 'replica/membership/change-rules.ts',
        find: '  if (voters.some(({ id }) => !isVoter(present, id))) return true;',
        replace: '',
      },
      {
        file: 'paxos/membership.ts',
        find: "  return membership.members.filter((member) => member.role === 'voter');",
        replace: "  return membership.members.filter((member) => member.role !== 'nonVoting');",
      },
      {
        file: 'paxos/membership.ts',
        find: "    if (member.role === 'voter' && ids.has(member.id)) count += 1;",
        replace: "    if (member.role !== 'nonVoting' && ids.has(member.id)) count += 1;",
      },
      {
        file: 'paxos/membership.ts',
        find: "  return membership.members.some((member) => member.id === id && member.role === 'voter');",
        replace:
          "  return membership.members.some((member) => member.id === id && member.role !== 'nonVoting');",
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [5],
  },
];
