/** Picks the part of a value that differs from another version, and makes all of it visible. */
import { textOf } from '../../client/bytes.ts';
import { plainTextOf } from '../kit/plain-text.ts';
import { commonEnds } from './diff-rows.ts';

/** A value of `size` bytes, of which `bytes` may be only the start. */
export interface ValueStart {
  readonly bytes: Uint8Array;
  readonly size: number;
}

export interface Excerpt {
  /** `changed` is empty if there is nothing to point out. */
  readonly parts: readonly [start: string, changed: string, end: string];
  readonly isBinary: boolean;
  /** Whether the parts show all of the value. */
  readonly isWhole: boolean;
}

/**
 * The length of an excerpt, and of its context before the difference, in characters or in bytes of
 * a binary value. A start of up to twice the context is not cut.
 */
const TEXT_LENGTHS = { shown: 60, context: 20 };
const BINARY_LENGTHS = { shown: 20, context: 7 };
const CHARACTER_BYTES = 4;
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\u00a0\u200b\u2028\u2029\ufeff]/gu;
const BLANK = /^[\s\p{Default_Ignorable_Code_Point}]+$/u;
const SIGNS: Readonly<Record<string, string>> = {
  ' ': '·',
  '\t': '⇥',
  '\n': '↵',
  '\r': '‹CR›',
  '\ufeff': '‹BOM›',
};

/** Replaces the characters that have no shape, break the line or reorder their neighbours. */
export function visibleText(text: string): string {
  return text.replaceAll(INVISIBLE, signOf);
}

function signOf(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
  return SIGNS[character] ?? `‹U+${code}›`;
}

export function excerptOf(value: ValueStart, other?: ValueStart): Excerpt {
  const { bytes, size } = value;
  const isBinary = plainTextOf(bytes) === undefined;
  const { context, shown } = isBinary ? BINARY_LENGTHS : TEXT_LENGTHS;
  const [from, to] = other === undefined ? [0, 0] : changedBytes(value, other, isBinary);
  const units = (part: Uint8Array): readonly string[] =>
    isBinary
      ? Array.from(part, (byte) => `${byte.toString(16).padStart(2, '0')} `)
      : Array.from(textOf(part));
  // Decode only near the difference. A character that this cuts lies beyond what is shown.
  const reach = (shown + 1) * CHARACTER_BYTES;
  const lead = units(bytes.subarray(Math.max(0, from - reach), from));
  const start = lead.length > 2 * context ? lead.slice(-context) : lead;
  const middle = units(bytes.subarray(from, Math.min(to, from + reach)));
  const changed = middle.slice(0, shown - start.length);
  const rest = units(bytes.subarray(to, to + reach));
  const end = rest.slice(0, shown - start.length - changed.length);
  const isStartCut = start.length < lead.length;
  const isEndCut = changed.length + end.length < middle.length + rest.length || bytes.length < size;
  const [first, marked, last] = [start.join(''), changed.join(''), end.join('')];
  const parts = [
    `${isStartCut ? '… ' : ''}${visibleText(first)}`,
    BLANK.test(marked) ? Array.from(marked, signOf).join('') : visibleText(marked),
    `${visibleText(last)}${isEndCut ? ' …' : ''}`,
  ] as const;
  return { parts, isBinary, isWhole: !isStartCut && !isEndCut };
}

/** The range of `value` that differs, in whole characters. It is empty if its end is unknown. */
function changedBytes(
  value: ValueStart,
  other: ValueStart,
  isBinary: boolean,
): readonly [from: number, to: number] {
  const { bytes } = value;
  const [head, tail] = commonEnds(bytes, other.bytes);
  const isInside = (at: number): boolean => !isBinary && (bytes[at] ?? 0) >> 6 === 0b10;
  let [from, to] = [head, bytes.length - tail];
  while (isInside(from)) from -= 1;
  while (isInside(to)) to += 1;
  if (!showsDifference(value, other, head)) return [0, 0];
  return isComplete(value) && isComplete(other) ? [from, to] : [from, from];
}

function isComplete({ bytes, size }: ValueStart): boolean {
  return bytes.length === size;
}

/** Whether the bytes at hand show where two values part. `head` is how many they share. */
export function showsDifference(
  one: ValueStart,
  other: ValueStart,
  head = commonEnds(one.bytes, other.bytes)[0],
): boolean {
  const isKnown = (value: ValueStart): boolean => head < value.bytes.length || isComplete(value);
  return isKnown(one) && isKnown(other) && head < Math.max(one.size, other.size);
}
