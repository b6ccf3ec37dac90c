/**
 * Carries numbers through a read-modify-write of JSON. `JSON.parse` rounds what a double cannot hold,
 * such as a 64-bit id, and not every runtime shows it the source text. So the digits are put back
 * afterwards, wherever it is certain which stored number a written one stands for.
 */
import { InvalidValue } from './schema.ts';

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const UNCERTAIN =
  'this may be the rounded form of a stored number that JavaScript cannot hold, so nothing was ' +
  'written: leave that number where it is, or change the text with the untyped `update`';

interface Numbered {
  /** The parsed JSON, in which each number is an index into `numbers`. */
  readonly tree: unknown;
  readonly numbers: readonly string[];
}

/** A written number, with the stored one at the same path. */
interface Pair {
  readonly at: number;
  readonly path: readonly string[];
  readonly stored: string | undefined;
  /** Set in an array that has changed, where an index may belong to another element. */
  readonly mayHaveMoved: boolean;
}

/** Returns `written` with the digits of `stored`. Throws `InvalidValue` rather than guess. */
export function withExactNumbers(key: string, stored: string, written: string): string {
  const before = numbered(stored.replace(/^\uFEFF/, ''));
  if (before.numbers.every((text) => text === String(Number(text)))) return written;
  const after = numbered(written);
  const rounded = new Map(
    before.numbers.filter(isRounded).map((text) => [Number(text), new Set<string>()]),
  );
  for (const text of before.numbers) rounded.get(Number(text))?.add(text);
  const exact = [...after.numbers];
  for (const pair of pairsOf(before, after)) {
    const text = after.numbers[pair.at] ?? '';
    const source = sourceOf(text, pair, rounded.get(Number(text)) ?? new Set());
    if (source === undefined)
      throw new InvalidValue(key, [{ message: UNCERTAIN, path: pair.path }]);
    exact[pair.at] = source;
  }
  return mapNumbers(written, (text, at) => exact[at] ?? text);
}

/** `candidates` are the stored numbers that parse to `text`, if any of them is rounded by that. */
function sourceOf(
  text: string,
  { mayHaveMoved, stored }: Pair,
  candidates: ReadonlySet<string>,
): string | undefined {
  if (Number(stored) === Number(text))
    return mayHaveMoved && candidates.size > 1 ? undefined : stored;
  const isLarge = Math.abs(Number(text)) > Number.MAX_SAFE_INTEGER;
  if (candidates.size > 0) return isLarge && candidates.size === 1 ? [...candidates][0] : undefined;
  const mayBeComputed = isLarge && stored !== undefined && isRounded(stored);
  return mayBeComputed ? undefined : text;
}

function pairsOf(before: Numbered, after: Numbered): readonly Pair[] {
  const pairs: Pair[] = [];
  const visit = (
    old: unknown,
    part: unknown,
    path: readonly string[],
    mayHaveMoved: boolean,
  ): void => {
    const stored = typeof old === 'number' ? before.numbers[old] : undefined;
    if (typeof part === 'number') pairs.push({ at: part, path, stored, mayHaveMoved });
    if (typeof part !== 'object' || part === null) return;
    const isChanged =
      mayHaveMoved ||
      (Array.isArray(part) && roundedJson(old, before) !== roundedJson(part, after));
    const fields = new Map(typeof old === 'object' ? Object.entries(old ?? {}) : []);
    for (const [name, inner] of Object.entries(part))
      visit(fields.get(name), inner, [...path, name], isChanged);
  };
  visit(before.tree, after.tree, [], false);
  return pairs;
}

function roundedJson(part: unknown, { numbers }: Numbered): string {
  return JSON.stringify(part, (_, one) => (typeof one === 'number' ? Number(numbers[one]) : one));
}

function numbered(json: string): Numbered {
  const numbers: string[] = [];
  return { tree: JSON.parse(mapNumbers(json, (text) => `${numbers.push(text) - 1}`)), numbers };
}

function mapNumbers(json: string, map: (text: string, at: number) => string): string {
  let at = 0;
  return json.replaceAll(STRING_OR_NUMBER, (text) =>
    text.startsWith('"') ? text : map(text, at++),
  );
}

function isRounded(text: string): boolean {
  return significantDigits(text) !== significantDigits(String(Number(text)));
}

function significantDigits(text: string): string | undefined {
  return /[1-9](?:\d*[1-9])?/.exec(text.replaceAll(/\.|e.*/gi, ''))?.[0];
}
