/** Filters the steps of a recorded run, and searches the sorted list of matching indexes. */
import { EVERYONE, type Kind, type Step } from './recording.ts';

export interface Filter {
  readonly hidden: readonly Kind[];
  /** The name of the replica to filter by, or `EVERYONE` for no replica filter. */
  readonly lane: string;
  readonly search: string;
}

export const FIRST_FILTER: Filter = { hidden: ['heartbeat', 'status'], lane: EVERYONE, search: '' };

export function shownSteps(
  steps: readonly Step[],
  { hidden, lane, search }: Filter,
): readonly number[] {
  const pattern = patternOf(search.trim());
  const isShown = ({ detail = '', from, kind, on, text }: Step): boolean => {
    if (kind === 'violation') return true;
    if (hidden.includes(kind)) return false;
    if (lane !== EVERYONE && on !== EVERYONE && on !== lane && from !== lane) return false;
    return pattern === undefined || pattern.test(text) || pattern.test(detail);
  };
  const shown: number[] = [];
  steps.forEach((step, index) => {
    if (isShown(step)) shown.push(index);
  });
  return shown;
}

/** Match whole numbers only, so that a search for `slot 5` does not find slot 50. */
function patternOf(search: string): RegExp | undefined {
  if (search === '') return undefined;
  const literal = search.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  const start = /^\d/.test(search) ? String.raw`(?<!\d)` : '';
  const end = /\d$/.test(search) ? String.raw`(?!\d)` : '';
  return new RegExp(start + literal + end, 'i');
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
