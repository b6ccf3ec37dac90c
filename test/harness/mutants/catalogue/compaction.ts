/** Trimming the log, and installing the state of a peer. */
import type { Mutant } from '../mutant.ts';
import { SHORT_LOGS } from '../plans.ts';

/** Both ends check this, so one alone would not show the mistake. */
const FLOOR_ASSERTIONS = [
  {
    file: 'paxos/acceptor-record.ts',
    find: "  assert(slot > acceptor.floor, 'I19: nothing is accepted at or below the trim floor');\n",
    replace: '',
  },
  {
    file: 'storage/log/acceptor-log.ts',
    find: "      assert(slot > floor, 'I19: nothing is accepted at or below the trim floor');\n",
    replace: '',
  },
];

export const COMPACTION: readonly Mutant[] = [
  {
    id: 'M69',
    priority: 'P0',
    title: 'the log is trimmed up to the applied slots, before the state is durable',
    expected: ['I18'],
    mutations: [
      {
        file: 'replica/log/log-trimmer.ts',
        find: 'const upTo = loop.commit.settledUpTo(store.durablyApplied);',
        replace: 'const upTo = loop.commit.settledUpTo(loop.core.learner.appliedUpTo);',
      },
    ],
    hints: [4],
  },
  {
    id: 'M71b',
    priority: 'P0',
    title: 'an acceptor accepts a proposal for a slot that it has trimmed',
    expected: ['I19'],
    mutations: [
      {
        file: 'paxos/acceptor-record.ts',
        find: 'proposal.slot > core.acceptor.floor && ',
        replace: '',
      },
      ...FLOOR_ASSERTIONS,
    ],
    hints: [27],
  },
  {
    id: 'M73a',
    priority: 'P0',
    title: 'a snapshot is installed as soon as its first chunk has arrived',
    // Without its meta record, the state is discarded on the next start, though nobody damaged it:
    // I21.
    expected: ['I13', 'I18', 'I21', 'meta record'],
    mutations: [
      {
        file: 'host/snapshots/snapshot-receiver.ts',
        find: "      if (added === 'more') return this.#ask(staging);\n",
        replace: `      if (added === 'more') {
        this.stop();
        return this.#options.onComplete({ appliedUpTo: answer.slot } as StateMeta);
      }
`,
      },
    ],
    hints: [20],
  },
  {
    id: 'O60',
    priority: 'P0',
    title: 'trimmed slots are deleted before the new start of the log is durable',
    expected: ['I19', 'I9'],
    mutations: [
      {
        file: 'storage/log/trim-floor-keeper.ts',
        find: '    this.#next = floor;\n',
        replace: '    this.#next = floor;\n    this.#sweeper.sweep(floor);\n',
      },
    ],
    hints: [77],
  },
  {
    id: 'O61',
    priority: 'P0',
    title: 'the start of the log names a chain record that is about to be deleted',
    expected: ['I9'],
    mutations: [
      {
        file: 'storage/log/trim-floor.ts',
        find: '      sequence,\n      checksum: Buffer.from(checksum),',
        replace: '      sequence: sequence - 1,\n      checksum: Buffer.from(checksum),',
      },
    ],
    plan: { directed: 'lateSlot' },
    hints: [1],
  },
  {
    id: 'O62',
    priority: 'P0',
    title: 'a peer that asks for trimmed slots is told that there are none',
    expected: ['L1', 'L5'],
    mutations: [
      {
        file: 'replica/log/serve-chosen.ts',
        find: "    done({ type: 'trimmed', floor });",
        replace: "    done({ type: 'chosenSlots', chosenUpTo, proposals: [] });",
      },
    ],
    hints: [7],
  },
  {
    id: 'O63',
    priority: 'P0',
    title: 'trimmed slots are read for a peer',
    expected: ['I19'],
    mutations: [
      {
        file: 'replica/log/serve-chosen.ts',
        find: '  if (request.from <= floor) {',
        replace: '  if (request.from < 0) {',
      },
    ],
    hints: [7],
  },
  {
    id: 'O64',
    priority: 'P1',
    title: 'a snapshot is installed although the replica has applied more slots meanwhile',
    expected: ['I18'],
    mutations: [
      {
        file: 'host/lifecycle.ts',
        find: 'if (slot <= storage.store.appliedUpTo || slot < Math.max(base, floor)) return false;',
        replace: 'if (base + floor < 0) return false;',
      },
    ],
    plan: { ...SHORT_LOGS, crashEveryMs: 0, slowness: 0.2, slowMs: 150, loss: 0.1 },
    hints: [9],
  },
  {
    id: 'O332',
    priority: 'P1',
    title: 'the log depends on a snapshot before that is installed',
    expected: ['I18'],
    mutations: [
      {
        file: 'host/lifecycle.ts',
        find: 'staging.adopt();\n      done();',
        replace: 'storage.log.noteBase(slot, (error) => { staging.adopt(); done(error); });',
      },
    ],
    plan: { directed: 'interruptedInstall' },
    hints: [1],
  },
  {
    id: 'O66',
    priority: 'P0',
    title: 'a replica starts although its state ends before its log begins',
    expected: ['I11', 'I18', 'I19', 'L1'],
    mutations: [
      {
        file: 'repair/missing-state.ts',
        find: 'if (durablyApplied < Math.max(base, floor)) {',
        replace: 'if (floor < 0) {',
      },
    ],
    plan: { ...SHORT_LOGS, lostStateEveryMs: 200 },
    hints: [6],
  },
  {
    id: 'O67',
    priority: 'P0',
    title: 'a log that lacks the slots of an installed snapshot is served as if it were complete',
    expected: ['I11', 'I19', 'L1', 'L5'],
    mutations: [
      {
        file: 'replica/replica-options.ts',
        find: 'floor: Math.max(recovered.floor, store.base),',
        replace: 'floor: recovered.floor,',
      },
    ],
    plan: { directed: 'interruptedInstall' },
    hints: [2],
  },
  {
    id: 'O68',
    priority: 'P0',
    title: 'entries of a snapshot are left out, and the checksum of the state is not compared',
    expected: ['I13', 'I18', 'L5'],
    mutations: [
      {
        file: 'storage/engine/staged-engine.ts',
        find: 'if (engine.contentSum !== meta.contentSum) return done(undefined, false);',
        replace: '',
      },
      {
        file: 'storage/engine/staged-engine.ts',
        find: 'entries.forEach((entry) => importChecked(engine, entry))',
        replace:
          'entries.filter((_, at) => at % 3 !== 2).forEach((entry) => importChecked(engine, entry))',
      },
    ],
    plan: SHORT_LOGS,
    hints: [3],
  },
  {
    id: 'O69',
    priority: 'P0',
    title: 'a restart reports a loss because an old trimmed record is gone',
    expected: ['I9'],
    mutations: [
      {
        file: 'storage/log/log-recovery.ts',
        find: '      if (slot !== PROMISE_SLOT && isGone(this.#floor, epoch, slot)) continue;\n',
        replace: '',
      },
    ],
    plan: { directed: 'lateSlot' },
    hints: [1],
  },
  {
    id: 'O70',
    priority: 'P0',
    title: 'a replica that needs a snapshot keeps asking for the slots instead',
    expected: ['L1', 'L5'],
    mutations: [
      {
        file: 'paxos/catch-up/fetches.ts',
        find: '  if (floor !== undefined) catchUp.floors.set(from, floor);\n',
        replace: '',
      },
    ],
    hints: [7],
  },
];
