/** Applying commands, flushing the state, and recovery. */
import type { Mutant } from '../mutant.ts';
import { REPLAYED_LOGS } from '../plans.ts';

export const STORAGE: readonly Mutant[] = [
  {
    id: 'O40',
    priority: 'P0',
    title: 'the state is flushed ahead of the log',
    expected: ['I13', 'I18'],
    mutations: [
      {
        file: 'replica/state/state-flusher.ts',
        find: 'return loop.commit.settledUpTo(store.appliedUpTo) >= store.appliedUpTo;',
        replace: 'return loop.commit.settledUpTo(store.appliedUpTo) >= 0;',
      },
    ],
    plan: { directed: 'stuckLog' },
    hints: [1],
  },
  {
    id: 'O41',
    priority: 'P0',
    title: 'recovery keeps the promise, but drops accepted proposals above the chosen slots',
    expected: ['I1', 'I4', 'I5', 'I7'],
    mutations: [
      {
        file: 'storage/log/log-recovery.ts',
        find: 'if (slot > this.#from) this.#proposals.push(proposal);',
        replace: `const chosenUpTo = this.#last?.record.chosenUpTo ?? 0;
    if (slot > this.#from && slot <= chosenUpTo) this.#proposals.push(proposal);`,
      },
    ],
    hints: [3],
  },
  {
    id: 'O42',
    priority: 'P0',
    title: 'conditions are checked when a command arrives, not when it is applied',
    expected: ['I14', 'I16'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: 'this.requests.proposer.add(operation, options, done);',
        replace: 'this.requests.proposer.add(decided(operation, this.store), options, done);',
      },
      {
        file: 'replica/replica.ts',
        find: 'export class Replica {',
        replace: `function decided(operation: Operation, store: State): Operation {
  if (operation.type !== 'put' || !isMet(operation.condition, store.item(operation.key))) {
    return operation;
  }
  const { condition, ...unconditional } = operation;
  return condition === undefined ? operation : unconditional;
}

export class Replica {`,
      },
      {
        file: 'replica/replica.ts',
        find: "import { Applier } from '../applier/applier.ts';",
        replace:
          "import { isMet } from '../kv/apply.ts';\nimport { Applier } from '../applier/applier.ts';",
      },
    ],
    hints: [1],
  },
  {
    id: 'O43',
    priority: 'P0',
    title:
      'the previous value of a key is read when the answer is sent, not when the command is applied',
    expected: ['I14', 'I16'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'for (const { id, answer } of work.answers) onAnswer(id, slot, answer);',
        replace: `for (const { id, answer } of work.answers) {
      const isPrev = answer.type === 'put' && answer.prev !== undefined;
      const prev = isPrev ? (store.itemToReplace(answer.key) ?? null) : undefined;
      onAnswer(id, slot, isPrev && prev !== undefined ? { ...answer, prev } : answer);
    }`,
      },
    ],
    hints: [1],
  },
  {
    id: 'O44',
    priority: 'P0',
    title: 'after a failed condition, the rest of the batch is skipped',
    expected: ['I12', 'I14', 'I16'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: '      yield readBytes ?? COMMAND_BYTES;\n',
        replace: `      yield readBytes ?? COMMAND_BYTES;
      if (work.answers.at(-1)?.answer.type === 'conditionFailed') break;
`,
      },
    ],
    hints: [20],
  },
  {
    id: 'O45',
    priority: 'P0',
    title: 'a command does not see the changes of earlier commands in its slot',
    expected: ['I12', 'I14', 'I16'],
    mutations: [
      {
        file: 'applier/slot-work.ts',
        find: 'changed ?? undefined',
        replace: 'this.#store.itemToReplace(key)',
      },
    ],
    hints: [3],
  },
  {
    id: 'O47',
    priority: 'P1',
    title: 'the checksums of the log are not checked',
    expected: ['I1', 'I3', 'I4', 'I5', 'I7', 'I11', 'I18', 'I21'],
    mutations: [
      {
        file: 'storage/log/log-records.ts',
        find: '    if (checksum(bound) !== given) {',
        replace: '    if (checksum(bound).length < 0) {',
      },
    ],
    plan: { ...REPLAYED_LOGS, flippedBitEveryMs: 400 },
    hints: [5],
  },
  {
    id: 'O48',
    priority: 'P1',
    title: 'a damaged proposal is treated as if it had never existed',
    expected: ['I1', 'I4', 'I5', 'I7', 'I21'],
    mutations: [
      {
        file: 'storage/log/log-recovery.ts',
        find: 'if (slot > this.#from) this.#takeProposal(decodeAccepted(this.#seal, key, value));',
        replace: `if (slot > this.#from) {
      const proposal = caught(() => decodeAccepted(this.#seal, key, value));
      if (proposal instanceof StorageError) this.#expected.foundUnread(epoch, slot);
      else this.#takeProposal(proposal);
    }`,
      },
    ],
    plan: { ...REPLAYED_LOGS, flippedBitEveryMs: 400 },
    hints: [6],
  },
  {
    id: 'O49',
    priority: 'P1',
    title: 'the witness records a write before it is durable',
    expected: ['I9', 'L1', 'L2', 'L4', 'L5'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: '    this.#database.write(writes, { sync: true }, (error) => {',
        replace: `    this.#noteDurable(batch.chosenUpTo);
    this.#database.write(writes, { sync: true }, (error) => {`,
      },
    ],
    hints: [10],
  },
];
