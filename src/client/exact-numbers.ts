/**
 * Carries numbers through a read-modify-write of JSON. `JSON.parse` rounds what a double cannot hold,
 * such as a 64-bit id, and not every runtime shows it the source text. So the digits are put back
 * afterwards, wherever it is certain which stored number a written one stands for. Integers that
 * round alike are first moved apart, or nobody could tell where each of them has gone.
 */
import { InvalidValue } from './schema.ts';

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A longer one may parse to infinity. */
const LONG_INTEGER = /^-?\d{16,300}$/;
const UNCERTAIN =
  'this may be the rounded form of a stored number that JavaScript cannot hold, so nothing was ' +
  'written: change `item.text` in the untyped `update`, or store such numbers as strings';
const ROUNDED =
  'it would replace a stored integer with its rounded form, so nothing was written: use ' +
  '`update`, which keeps the digits';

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
}

export class ExactNumbers {
  readonly #key: string;
  readonly #json: string;
  readonly #stored: Numbered;
  readonly #moved: ReadonlyMap<string, number>;

  constructor(key: string, json: string) {
    this.#key = key;
    this.#json = json;
    this.#stored = numbered(this.#json);
    this.#moved = movedApart(this.#stored.numbers);
  }

  /** The value to change. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- as `Item.json` does
  parse<Value>(): Value {
    return JSON.parse(mapNumbers(this.#json, (text) => `${this.#moved.get(text) ?? text}`));
  }

  /** Returns `written` with the stored digits. Throws `InvalidValue` rather than guess. */
  restore(written: string): string {
    if (this.#stored.numbers.every((text) => text === String(this.#valueOf(text)))) return written;
    const [after, meanings] = [numbered(written), this.#meanings()];
    const exact = [...after.numbers];
    for (const { at, path, stored } of pairsOf(this.#stored, after)) {
      const text = after.numbers[at] ?? '';
      // `JSON.stringify` never writes such digits, so the caller has chosen them.
      if (text !== String(Number(text))) continue;
      const source = this.#sourceOf(text, stored, meanings.get(Number(text)));
      if (source === undefined) throw new InvalidValue(this.#key, [{ message: UNCERTAIN, path }]);
      exact[at] = source;
    }
    return mapNumbers(written, (text, at) => exact[at] ?? text);
  }

  #valueOf(text: string): number {
    return this.#moved.get(text) ?? Number(text);
  }

  /** The stored numbers behind each inexact value. The old value of a moved number has none. */
  #meanings(): ReadonlyMap<number, ReadonlySet<string>> {
    const { numbers } = this.#stored;
    const inexact = numbers.filter((text) => this.#moved.has(text) || isRounded(text));
    const values = inexact.flatMap((text) => [Number(text), this.#valueOf(text)]);
    const meanings = new Map(values.map((value) => [value, new Set<string>()]));
    for (const text of numbers) meanings.get(this.#valueOf(text))?.add(text);
    return meanings;
  }

  #sourceOf(text: string, stored: Pair['stored'], meant?: ReadonlySet<string>): string | undefined {
    if (meant !== undefined && meant.size !== 1) return undefined;
    if (stored !== undefined && this.#valueOf(stored) === Number(text)) return stored;
    if (Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER) return meant ? undefined : text;
    if (meant !== undefined) return [...meant][0];
    const mayBeComputed = stored !== undefined && (this.#moved.has(stored) || isRounded(stored));
    return mayBeComputed ? undefined : text;
  }
}

/** The integers in JSON that are too large for a double to hold every one of their size. */
export function longIntegersIn(json: string): readonly string[] {
  const texts = /\d{16}/.test(json) ? (json.match(STRING_OR_NUMBER) ?? []) : [];
  return texts.filter((text) => LONG_INTEGER.test(text) && !Number.isSafeInteger(Number(text)));
}

export function hasRoundedInteger(json: string): boolean {
  return longIntegersIn(json).some(isRounded);
}

/** Throws `InvalidValue` if `written` has an integer of `stored` as `JSON.parse` rounds it. */
export function refuseRounded(key: string, stored: string, written: string): void {
  const rounded = new Set(longIntegersIn(stored).filter(isRounded).map(Number));
  if (longIntegersIn(written).some((text) => rounded.has(Number(text))))
    throw new InvalidValue(key, [{ message: ROUNDED }]);
}

/** Gives large integers that round alike nearby values that no other number has, in their order. */
function movedApart(numbers: readonly string[]): ReadonlyMap<string, number> {
  const texts = [...new Set(numbers)];
  const counts = new Map<number, number>();
  for (const value of texts.map(Number)) counts.set(value, (counts.get(value) ?? 0) + 1);
  const large = texts
    .filter((text) => LONG_INTEGER.test(text) && !Number.isSafeInteger(Number(text)))
    .toSorted((a, b) => Number(BigInt(a) - BigInt(b)));
  const moved = new Map<string, number>();
  let last = -Infinity;
  for (const text of large) {
    const isApart = Number(text) > last && counts.get(Number(text)) === 1;
    last = Math.max(last, Number(text));
    if (isApart) continue;
    do last += Math.abs(last) * Number.EPSILON;
    while (counts.has(last));
    moved.set(text, last);
  }
  return moved;
}

function pairsOf(before: Numbered, after: Numbered): readonly Pair[] {
  const pairs: Pair[] = [];
  const visit = (old: unknown, part: unknown, path: readonly string[]): void => {
    const stored = typeof old === 'number' ? before.numbers[old] : undefined;
    if (typeof part === 'number') pairs.push({ at: part, path, stored });
    if (typeof part !== 'object' || part === null) return;
    const fields = new Map(typeof old === 'object' ? Object.entries(old ?? {}) : []);
    for (const [name, inner] of Object.entries(part))
      visit(fields.get(name), inner, [...path, name]);
  };
  visit(before.tree, after.tree, []);
  return pairs;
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
