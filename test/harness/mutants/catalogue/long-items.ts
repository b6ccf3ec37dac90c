/** The second records of long items. */
import type { Mutant } from '../mutant.ts';

export const LONG_ITEMS: readonly Mutant[] = [
  {
    id: 'O140',
    priority: 'P0',
    title: 'deleting an item from the history deletes the value of the item that replaced it',
    expected: ['I12', 'I13', 'I21', 'its value is missing'],
    mutations: [
      {
        file: 'storage/legacy-store/change-list.ts',
        find: 'yield longItemKey(current, longItem);',
        replace: 'yield longItemKey(current, revision);',
      },
    ],
    hints: [23],
  },
  {
    id: 'O141',
    priority: 'P0',
    title: 'deleting an item from the history leaves its value on the disk',
    expected: ['I13'],
    mutations: [
      {
        file: 'storage/legacy-store/change-list.ts',
        find: 'if (longItem !== undefined) yield',
        replace: 'if (longItem !== undefined && end > to) yield',
      },
    ],
    hints: [23],
  },
  {
    id: 'O142',
    priority: 'P0',
    title: 'an old long item gets a head, and its value is lost',
    expected: ['I12', 'I13', 'I21', 'its value is missing'],
    mutations: [
      {
        file: 'storage/legacy-store/state-layer.ts',
        find: `    this.#longItems.push({ key: longItemKey(recordKey, item.revision), value: whole });
`,
        replace: '',
      },
    ],
    hints: [25],
  },
  {
    id: 'O143',
    priority: 'P0',
    title: 'an old long item gets a second record although it has just been replaced',
    expected: ['I12', 'I13'],
    mutations: [
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: 'if (heldIn(this.#pending, key) === undefined) layer.move(key, whole);',
        replace: 'layer.move(key, whole);',
      },
    ],
    hints: [25],
  },
  {
    id: 'O144',
    priority: 'P0',
    title: 'the cache keeps what a key held before it got a long item',
    expected: ['I12', 'I13', 'I14', 'I15', 'I21', 'its value is missing'],
    mutations: [
      {
        file: 'storage/legacy-store/legacy-store.ts',
        find: 'this.#cache.put(write.key, this.#held(write.key));',
        replace: `const current = this.#held(write.key);
          if (current.stored?.[4] !== 3) this.#cache.put(write.key, current);`,
      },
    ],
    hints: [4],
  },
];
