/** Filters the steps of a recorded run, and searches the sorted list of matching indexes. */
import { EVERYONE, type Kind, type Step } from './recording.ts';
import { matcherOf } from './search.ts';
import type { StepWords } from './step-words.ts';

export interface Filter {
  readonly hidden: readonly Kind[];
  /** The name of the replica to filter by, or `EVERYONE` for no replica filter. */
  readonly lane: string;
  readonly search: string;
}

export const FIRST_FILTER: Filter = { hidden: ['heartbeat', 'status'], lane: EVERYONE, search: '' };

/** Returns the indexes of the steps from `start` to before `end` that pass the filter. */
export function shownSteps(
  steps: readonly Step[],
  { hidden, lane, search }: Filter,
  words: StepWords,
  [start, end]: readonly [start: number, end: number] = [0, steps.length],
): readonly number[] {
  const matches = search.trim() === '' ? undefined : matcherOf(search, words);
  const isShown = (step: Step): boolean => {
    const { from, kind, on } = step;
    if (kind === 'violation') return true;
    if (hidden.includes(kind)) return false;
    if (lane !== EVERYONE && on !== EVERYONE && on !== lane && from !== lane) return false;
    return matches === undefined || matches(step);
  };
  const shown: number[] = [];
  for (let index = start; index < end; index += 1) {
    const step = steps[index];
    if (step !== undefined && isShown(step)) shown.push(index);
  }
  return shown;
}

/** Counts the entries of a sorted array that are at most `index`, by binary search. */
export function countUpTo(indexes: readonly number[], index: number): number {
  let low = 0;
  let high = indexes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((indexes[middle] ?? Infinity) <= index) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function nextIn(indexes: readonly number[], index: number): number | undefined {
  return indexes[countUpTo(indexes, index)];
}

export function previousIn(indexes: readonly number[], index: number): number | undefined {
  return indexes[countUpTo(indexes, index - 1) - 1];
}
