/** Suggests the right name for a misspelled one. */

/** Minimum length of a mistyped name to be matched as an abbreviation of a longer one. */
const MIN_LETTERS = 4;
const SUGGESTION = '; did you mean ';

/** Returns the error suffix `; did you mean NAME?`, or an empty string if no name is similar. */
export function nearestOf(name: string, known: readonly string[]): string {
  const nearest = nearestName(name, known);
  return nearest === undefined ? '' : `${SUGGESTION}${nearest}?`;
}

/** A message without the suffix of `nearestOf`. */
export function withoutNearest(message: string): string {
  return message.split(SUGGESTION)[0] ?? message;
}

/**
 * Finds the closest known name, or `undefined` if none is close. Ignores case and punctuation, so
 * that `logLevel` matches `log.level`.
 */
export function nearestName(written: string, known: readonly string[]): string | undefined {
  const bare = lettersOf(written);
  if (bare === '') return undefined;
  let nearest: string | undefined;
  let least = Math.max(1, Math.floor(bare.length / 3)) + 1;
  for (const name of known) {
    const distance = distanceOf(bare, lettersOf(name));
    if (distance >= least) continue;
    least = distance;
    nearest = name;
  }
  if (nearest !== undefined || bare.length < MIN_LETTERS) return nearest;
  return known.find((name) => leavesWordsOut(written, name));
}

/**
 * Whether `written` is `name` with some words missing, such as `--client-port` for
 * `--listen-client-port`.
 */
function leavesWordsOut(written: string, name: string): boolean {
  const words = wordsOf(written);
  for (const word of wordsOf(name)) if (word === words[0]) words.shift();
  return words.length === 0;
}

function wordsOf(name: string): string[] {
  const apart = name.replaceAll(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
  return apart.split(/[^a-z0-9]+/).filter((word) => word !== '');
}

function lettersOf(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z0-9]/g, '');
}

/** Edit distance, counting insertions, deletions, substitutions and adjacent swaps. */
function distanceOf(from: string, to: string): number {
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (let row = 1; row <= from.length; row += 1) {
    const next = [row];
    for (let column = 1; column <= to.length; column += 1) {
      const isSame = from[row - 1] === to[column - 1];
      const isSwapped = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];
      next.push(
        Math.min(
          at(last, column) + 1,
          at(next, column - 1) + 1,
          at(last, column - 1) + (isSame ? 0 : 1),
          isSwapped ? at(beforeLast, column - 2) + 1 : Infinity,
        ),
      );
    }
    beforeLast = last;
    last = next;
  }
  return at(last, to.length);
}

function at(row: readonly number[], column: number): number {
  return row[column] ?? Infinity;
}
