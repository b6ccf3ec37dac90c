/** Writes that survive their leader (src/applier/stamp.ts). See also O22. */
import type { Mutant } from '../mutant.ts';
import { CALM, SHORT_LOGS } from '../plans.ts';

export const RESUBMISSION: readonly Mutant[] = [
  {
    id: 'O200',
    priority: 'P0',
    title: 'a void command is applied',
    expected: ['I12', 'I14'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'isHigher(mark, ballot) ? []',
        replace: 'isHigher(ballot, ballot) && mark.round > 0 ? []',
      },
    ],
    plan: { directed: 'voidSlots' },
    hints: [1],
  },
  {
    id: 'O201',
    priority: 'P0',
    title: 'the mark is the ballot of the last NOOP, not the highest',
    expected: ['I12'],
    mutations: [
      {
        file: 'applier/stamp.ts',
        find: 'rules.highestBallot && isHigher(before, command.ballot)',
        replace: 'false',
      },
    ],
    plan: { directed: 'voidSlots' },
    hints: [1],
  },
  {
    id: 'O202',
    priority: 'P0',
    title: 'the mark keeps its ballot in a new epoch',
    expected: ['I12'],
    mutations: [
      {
        file: 'applier/stamp.ts',
        find: 'rulesAt(levelOf(command.membership)).ballotsPerEpoch ? ZERO_BALLOT : before',
        replace: 'before',
      },
    ],
    hints: [9],
  },
  {
    id: 'O204',
    priority: 'P0',
    title: 'a snapshot leaves the mark behind',
    expected: ['I18', 'I13'],
    mutations: [
      {
        file: 'storage/state/snapshot-staging.ts',
        find: '{ ...meta, base: meta.appliedUpTo }',
        replace: '{ ...meta, base: meta.appliedUpTo, ballot: { round: 0, leader: 0 } }',
      },
    ],
    plan: SHORT_LOGS,
    hints: [1],
  },
  {
    id: 'O206',
    priority: 'P0',
    title: 'a lost forward is not repeated',
    expected: ['I30'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: '    this.#repeat(stamp, nowMs);\n',
        replace: '',
      },
    ],
    plan: { ...CALM, lostType: 'forward' },
    hints: [1],
  },
  {
    id: 'O207',
    priority: 'P1',
    title: 'a lost refusal is not repeated',
    expected: ['I30'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: 'const reason = this.#filter.refusalOf(id);',
        replace: 'const reason = new ForwardFilter().refusalOf(id);',
      },
    ],
    like: 72,
    hints: [17],
  },
  {
    id: 'O209',
    priority: 'P0',
    title: 'a follower takes results only from its leader, not from the slots that it applies',
    expected: ['I14', 'I30'],
    mutations: [
      {
        file: 'replica/writes/pending-writes.ts',
        find: "    this.settle(request, { type: 'applied', slot, answer });",
        replace:
          "    if (request.sent?.to === 'log') this.settle(request, { type: 'applied', slot, answer });",
      },
    ],
    hints: [10],
  },
  {
    id: 'O210',
    priority: 'P0',
    title: 'a write that the old leader refused goes back to its client',
    expected: ['I30'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: '    this.#resigned = stamp;\n    writes.submitAgain(request);',
        replace: "    writes.settle(request, { type: 'notApplied', reason: 'noLeader' });",
      },
    ],
    hints: [20],
  },
  {
    id: 'O211',
    priority: 'P0',
    title: 'a request that could wait is refused while there is no leader',
    expected: ['I30'],
    mutations: [
      {
        file: 'replica/request-sweep.ts',
        find: 'return requiresLeader !== true;',
        replace: 'return false;',
      },
    ],
    hints: [3],
  },
];
