/** What must be on the disk, and when. */
import type { Mutant } from '../mutant.ts';

const SYNCED_WRITE = `    this.#database.write(writes, { sync: true }, (error) => {
      this.#state = error === undefined ? 'ready' : 'failed';
      if (error === undefined) this.#noteDurable(batch.chosenUpTo);
      done(error);
    });`;

export const DURABILITY: readonly Mutant[] = [
  {
    id: 'M11',
    priority: 'P0',
    title: 'rounds start again from 1 after a restart',
    expected: ['I1', 'I2', 'I3'],
    mutations: [
      {
        file: 'paxos/core-state.ts',
        find: 'highestRound: Math.max(recovered.highestRound, recovered.promised.round),',
        replace: 'highestRound: 0,',
      },
    ],
    hints: [23],
  },
  {
    id: 'M12',
    priority: 'P0',
    title: 'a prepare is sent before its round is durable',
    expected: ['I2', 'I6'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: 'sendAfter(context, core.acceptor.promisedWrite, peer, message);',
        replace: 'sendAfter(context, 0, peer, message);',
      },
    ],
    hints: [1],
  },
  {
    id: 'M13',
    priority: 'P0',
    title: 'a promise is sent before it is durable',
    expected: ['I4', 'I6'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: 'sendAfter(context, core.writes, to, answer);',
        replace: 'sendAfter(context, 0, to, answer);',
      },
    ],
    hints: [1],
  },
  {
    id: 'M14',
    priority: 'P0',
    title: 'the log is not synced',
    expected: ['I1', 'I4', 'I5', 'I6', 'I14'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: '.write(writes, { sync: true }',
        replace: '.write(writes, { sync: false }',
      },
    ],
    hints: [2],
  },
  {
    id: 'M18',
    priority: 'P0',
    title: 'two writes of the log run at once and can finish in the wrong order',
    expected: ['I4', 'I5', 'I6'],
    mutations: [
      {
        file: 'replica/log/group-commit.ts',
        find: 'return (this.#records.length > 0 || this.#isProbed) && !this.isBusy;',
        replace: 'return this.#records.length > 0 || this.#isProbed;',
      },
      {
        file: 'storage/log/acceptor-log.ts',
        find: "    assert(this.#state === 'ready', `cannot append while the log is ${this.#state}`);\n",
        replace: '',
      },
      {
        file: 'storage/log/acceptor-log.ts',
        find: SYNCED_WRITE,
        replace: `    const put = (): void => {
${SYNCED_WRITE}
    };
    const gte = slotKey(this.#epoch, 0);
    if (this.#sequence % 2 === 0) put();
    else this.#database.scan({ gte, lt: gte, limit: 1 }, put);`,
      },
    ],
    hints: [3],
  },
  {
    id: 'M19a',
    priority: 'P0',
    title: 'accepting raises the promise in memory, but not in the same write',
    expected: ['I4', 'I13', 'P1a', 'the promised ballot never decreases'],
    mutations: [
      {
        file: 'paxos/acceptor-record.ts',
        find: '  promise(context, ballot);\n  if (slot > core.learner.appliedUpTo)',
        replace: '  acceptor.promised = ballot;\n  if (slot > core.learner.appliedUpTo)',
      },
    ],
    hints: [1],
  },
  {
    id: 'M19b',
    priority: 'P0',
    title: 'the promise is written separately, and nothing waits for it',
    expected: ['I4', 'I6', 'I7', 'I13', 'I9'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: SYNCED_WRITE,
        replace: `    const { length } = promiseKey(this.#epoch);
    const promises = writes.filter(({ key }) => key.length === length);
    const others = writes.filter(({ key }) => key.length !== length);
    this.#database.write(others, { sync: true }, (error) => {
      this.#state = error === undefined ? 'ready' : 'failed';
      if (error === undefined) this.#noteDurable(batch.chosenUpTo);
      done(error);
    });
    if (promises.length > 0) this.#database.write(promises, { sync: true }, () => undefined);`,
      },
    ],
    hints: [40],
  },
];
