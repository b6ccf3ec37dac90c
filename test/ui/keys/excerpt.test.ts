import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesOf } from '../../../src/client/bytes.ts';
import { excerptOf, showsDifference, type ValueStart } from '../../../src/ui/keys/excerpt.ts';

type Value = string | Uint8Array;

function startOf(value: Value, cut = Infinity): ValueStart {
  return { bytes: bytesOf(value).subarray(0, cut), size: bytesOf(value).length };
}

/** Both excerpts, with the marked part in brackets. */
function shown(before: Value, after: Value, cut?: number): readonly string[] {
  const [one, other] = [startOf(before, cut), startOf(after, cut)];
  return [excerptOf(one, other), excerptOf(other, one)].map(
    ({ parts: [start, changed, end] }) => `${start}${changed && `[${changed}]`}${end}`,
  );
}

const x = (count: number): string => 'x'.repeat(count);

test.each([
  ['a trailing newline', 'on', 'on\n', ['on', 'on[↵]']],
  ['line ends', 'a\nb', 'a\r\nb', ['a↵b', 'a[‹CR›]↵b']],
  ['white space', 'a b ', 'a b\t', ['a b[·]', 'a b[⇥]']],
  ['a character without a shape', 'ab', 'a\u200db', ['ab', 'a[‹U+200D›]b']],
  ['a bidi override', 'a', 'a\u202eb', ['a', 'a[‹U+202E›b]']],
  ['characters with the same first bytes', 'a😀b', 'a😁b', ['a[😀]b', 'a[😁]b']],
  ['characters with the same last byte', 'aéb', 'aĩb', ['a[é]b', 'a[ĩ]b']],
  ['the end of a long value', x(999), `${x(999)}\n`, [`… ${x(20)}`, `… ${x(20)}[↵]`]],
  [
    'the middle of a long value',
    `${'😀'.repeat(500)}1${x(500)}`,
    `${'😀'.repeat(500)}22${x(500)}`,
    [`… ${'😀'.repeat(20)}[1]${x(39)} …`, `… ${'😀'.repeat(20)}[22]${x(38)} …`],
  ],
  ['nothing', x(99), x(99), [`${x(60)} …`, `${x(60)} …`]],
])('shows a change of %s', (_, before, after, expected) => {
  expect(shown(before, after)).toEqual(expected);
});

test('shows the byte that differs in a binary value', () => {
  const [before, after] = [new Uint8Array(500), new Uint8Array(500).fill(0xfe, 498, 499)];
  expect(shown(before, after)[1]).toBe(`… ${'00 '.repeat(7)}[fe ]00 `);
});

test('the starts of two values show where they part, but mark nothing', () => {
  const [before, after] = [`${x(100)}1${x(100)}`, `${x(100)}2${x(100)}`];
  expect(shown(before, after, 128)[1]).toBe(`… ${x(20)}2${x(27)} …`);
  expect(showsDifference(startOf(before, 100), startOf(after, 100))).toBe(false);
  expect(showsDifference(startOf(x(100)), startOf(after, 100))).toBe(false);
});

test('different texts never have the same excerpt, and no character is split', () => {
  const unit = fc.constantFrom('a', ' ', '\r', '\n', '键', '锁', '😀', '😁');
  const text = fc.string({ unit, maxLength: 200, size: 'max' });
  fc.assert(
    fc.property(text, text, text, text, (head, one, other, tail) => {
      fc.pre(one !== other);
      const [before, after] = shown(head + one + tail, head + other + tail);
      expect(before).not.toBe(after);
      expect(`${before}${after}`).not.toMatch(/[\ufffd\p{Surrogate}\r\n]/u);
    }),
  );
});
