/** The state machine and its state on disk. */
import type { Mutant } from '../mutant.ts';

const FLUSH = `    this.#database.write(writes, { sync: true }, (error) => {
      if (error !== undefined) {
        this.#state = 'failed';
        return done(error);
      }
      this.#endFlush(layers, meta, done);
    });`;

export const STATE: readonly Mutant[] = [
  {
    id: 'M67a',
    priority: 'P0',
    title: 'the items are written first, and the applied slot in a separate write',
    expected: ['I12', 'I13', 'I14'],
    mutations: [
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: FLUSH,
        replace: `    const all = [...writes];
    const position = all.slice(-1);
    this.#database.write(all.slice(0, -1), { sync: true }, () => {
${FLUSH.replace('writes,', 'position,')}
    });`,
      },
    ],
    hints: [13],
  },
  {
    id: 'M67b',
    priority: 'P0',
    title: 'the applied slot is written first, and the items in a separate write',
    expected: ['I12', 'I13', 'I14', 'meta record'],
    mutations: [
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: FLUSH,
        replace: `    const all = [...writes];
    const position = all.slice(-1);
    const items = all.slice(0, -1);
    this.#database.write(position, { sync: true }, () => {
${FLUSH.replace('writes,', 'items,')}
    });`,
      },
    ],
    hints: [13],
  },
  {
    id: 'M71',
    priority: 'P0',
    title: 'the promise is forgotten together with the applied slots',
    expected: ['I1', 'I4', 'I5', 'I7', 'I15', 'I19', 'P1a', 'the promised ballot never decreases'],
    mutations: [
      {
        file: 'paxos/learner.ts',
        find: '  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);',
        replace: `  learner.appliedUpTo = Math.max(learner.appliedUpTo, upTo);
  const isIdle = context.core.role.name === 'follower' && acceptor.accepted.size === 0;
  if (isIdle) acceptor.promised = { round: 0, leader: 0 };`,
      },
    ],
    hints: [2],
  },
  {
    id: 'M75a',
    priority: 'P0',
    title: 'each replica stamps a slot with its own clock',
    expected: ['I12'],
    mutations: [
      {
        file: 'applier/applier.ts',
        find: 'timeMs,\n      wallMs',
        replace: 'timeMs: performance.now(), wallMs',
      },
    ],
    hints: [1],
  },
  {
    id: 'M75b',
    priority: 'P0',
    title: 'versions are random numbers',
    expected: ['I12'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: '(before?.version ?? 0) + 1;',
        replace: '(before?.version ?? 0) + 1 + Math.floor(2 * Math.random());',
      },
    ],
    hints: [1],
  },
  {
    id: 'M75c',
    priority: 'P0',
    title: "a key that is not in the replica's memory is treated as absent",
    expected: ['I12', 'I13'],
    mutations: [
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: 'layered ?? this.#cache.get(key) ?? this.#read(key)',
        replace: 'layered ?? this.#cache.get(key) ?? ABSENT',
      },
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: 'export class LegacyStore extends StateReader implements State {',
        replace:
          'const ABSENT: Held = heldOf(undefined);\n\nexport class LegacyStore extends StateReader implements State {',
      },
    ],
    hints: [3],
  },
  {
    id: 'M75d',
    priority: 'P0',
    title: 'an item contains the time at which its replica applied it',
    expected: ['I12'],
    mutations: [
      {
        file: 'kv/item-changes.ts',
        find: 'const item = { value, contentType, createRevision',
        replace:
          'const item = { value, contentType: `${contentType}; at=${Date.now()}`, createRevision',
      },
    ],
    hints: [1],
  },
];
