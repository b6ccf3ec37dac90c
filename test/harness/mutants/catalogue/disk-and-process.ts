/** Disk errors, damaged values, and the limits of a process. */
import type { Mutant } from '../mutant.ts';
import { CALM } from '../plans.ts';

const APPENDED = `      this.#state = error === undefined ? 'ready' : 'failed';
      if (error === undefined) this.#noteDurable(batch.chosenUpTo);
      done(error);`;

export const DISK_AND_PROCESS: readonly Mutant[] = [
  {
    id: 'M99a',
    priority: 'P0',
    title: 'a failed write of the log is ignored',
    expected: ['I1', 'I4', 'I5', 'I6', 'I14'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: APPENDED,
        replace: `      this.#state = 'ready';
      if (this.#state === 'ready') this.#noteDurable(batch.chosenUpTo);
      done(error && undefined);`,
      },
    ],
    plan: { ...CALM, diskErrorEveryMs: 100 },
    hints: [1],
  },
  {
    id: 'M99b',
    priority: 'P0',
    title: 'a failed write of the log is tried again',
    expected: ['I1', 'I4', 'I5', 'I6', 'I14', 'I19'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: `    this.#database.write(writes, { sync: true }, (error) => {
${APPENDED}
    });`,
        replace: `    const put = (): void => {
      this.#database.write(writes, { sync: true }, (error) => {
        if (error !== undefined) return put();
        this.#state = 'ready';
        this.#noteDurable(batch.chosenUpTo);
        done(undefined);
      });
    };
    put();`,
      },
    ],
    hints: [147],
  },
  {
    id: 'M100',
    priority: 'P0',
    title: 'a start checks neither the witness nor the peers for a lost end of the log',
    expected: ['I1', 'I4', 'I5', 'I7', 'I9', 'I21'],
    mutations: [
      {
        file: 'repair/rejoin-rules.ts',
        find: 'return sequence < witnessed;',
        replace: 'return false;',
      },
    ],
    hints: [139],
  },
  {
    id: 'M103b',
    priority: 'P1',
    title: 'values are converted to strings, which destroys invalid UTF-8',
    expected: ['I12', 'I14', 'I15', 'I16'],
    mutations: [
      {
        file: 'kv/command-codec.ts',
        find: 'const value = reader.readBytes(reader.remaining);',
        replace: `const text = new TextDecoder().decode(reader.readBytes(reader.remaining));
  const value = new TextEncoder().encode(text);`,
      },
    ],
    hints: [1],
  },
  {
    id: 'M105',
    priority: 'P1',
    title: 'an error while applying is swallowed, so heartbeats continue and nothing is applied',
    expected: ['I25', 'L1', 'L2', 'L5'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: '  const version = (before?.version ?? 0) + 1;',
        replace: `  const version = (before?.version ?? 0) + 1;
  if (version > 5) throw new Error('a version too many');`,
      },
      {
        file: 'replica/loop.ts',
        find: '      this.fail(toError(error));',
        replace: '      if (this.#isStopped) throw error;',
      },
    ],
    hints: [46],
  },
  {
    id: 'M106a',
    priority: 'P1',
    title: 'any number of commands can wait for a leader',
    expected: ['I25'],
    mutations: [
      {
        file: 'replica/writes/pending-writes.ts',
        find: 'if (areTooMany || this.#bytes',
        replace: 'if (this.#bytes',
      },
    ],
    hints: [4],
  },
  {
    id: 'M106b',
    priority: 'P1',
    title: 'any number of reads can wait for a leader',
    expected: ['I25'],
    mutations: [
      {
        file: 'replica/reads/pending-reads.ts',
        find: `    if (this.size >= this.#maxReads) this.#refuseOverloaded(request);
    else this.#arrived.push(request);`,
        replace: '    this.#arrived.push(request);',
      },
    ],
    hints: [13],
  },
  {
    id: 'M107',
    priority: 'P0',
    title: 'incarnations are not checked, so an empty disk passes for the lost one',
    expected: ['I1', 'I4', 'I5', 'I9', 'I20', 'I22'],
    mutations: [
      {
        file: 'host/bootstrap.ts',
        find: '} else if (memberOf(genesis, from)?.incarnation === incarnation) {',
        replace: '} else if (memberOf(genesis, from) !== undefined || incarnation === undefined) {',
      },
      {
        file: 'storage/directory/genesis-choice.ts',
        find: 'if (member.incarnation === incarnation) return undefined;',
        replace: "if (member.incarnation !== '') return undefined;",
      },
      {
        file: 'transport/peer-directory.ts',
        find: '    return frame.fromIncarnation === this.#incarnationOf(frame.from)',
        replace: '    return this.#incarnationOf(frame.from) !== undefined',
      },
      {
        file: 'transport/peer-directory.ts',
        find: '    if (frame.toIncarnation !== this.self.incarnation && !this.#isFirstGenesis(type)) {',
        replace: '    if (frame.to !== this.self.replicaId && !this.#isFirstGenesis(type)) {',
      },
    ],
    hints: [1],
  },
];
