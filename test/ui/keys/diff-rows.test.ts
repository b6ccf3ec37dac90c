import { expect, test } from 'vitest';
import { bytesOf } from '../../../src/client/bytes.ts';
import { diffOf } from '../../../src/ui/keys/diff-rows.ts';

const SIGNS = { same: ' ', removed: '-', added: '+' };

function diff(before: string | Uint8Array, after: string | Uint8Array): readonly string[] {
  const contentType = 'text/plain';
  const { rows } = diffOf(
    { bytes: bytesOf(before), contentType },
    { bytes: bytesOf(after), contentType },
  );
  return rows.map((row) => {
    if (row.type === 'gap') return `${row.lines} ${row.of}`;
    const [start, changed, end] = row.parts;
    return `${SIGNS[row.type]}${start}${changed && `«${changed}»`}${end}`;
  });
}

function lines(count: number, word: string): string {
  return Array.from({ length: count }, (_, at) => `${word}${at}`).join('\n');
}

test('shows a change with three lines around it', () => {
  const text = lines(12, 'a');
  expect(diff(text, text.replace('a5', 'a😀5'))).toEqual([
    '2 same',
    ' a2',
    ' a3',
    ' a4',
    '-a5',
    '+a«😀»5',
    ' a6',
    ' a7',
    ' a8',
    '3 same',
  ]);
});

test('compares JSON formatted, unless only its spaces differ', () => {
  expect(diff('{"a":1,"b":2}', '{"a":1,"b":3}')).toEqual([
    ' {',
    '   "a": 1,',
    '-  "b": «2»',
    '+  "b": «3»',
    ' }',
  ]);
  expect(diff('{"a":1}', '{"a": 1}')).toEqual(['-{"a":1}', '+{"a":« »1}']);
});

test('shows changes that one cannot see', () => {
  expect(diff('\ufeffa\r\nb', 'a\nb')).toEqual(['-«‹BOM›a‹CR›»', '+«a»', ' b']);
  expect(diff('a\r\nb', 'a\r\nb\r\n')).toEqual([' a', ' b', '+']);
});

test('compares binary values in hexadecimal', () => {
  expect(diff(Uint8Array.of(0, 0xfe), Uint8Array.of(0, 0xff))).toEqual([
    expect.stringMatching(/^-0000 {2}00 f«e» +\.\.$/),
    expect.stringMatching(/^\+0000 {2}00 f«f» +\.\.$/),
  ]);
});

test('stays small for large values, and says what it leaves out', () => {
  const rows = diff(lines(50_000, 'a'), lines(50_000, 'b'));
  expect([rows.length, rows[100], rows[201]]).toEqual([202, '49900 removed', '49900 added']);
  const half = 'x'.repeat(500_000);
  expect(diff(`${half}1${half}`, `${half}2${half}`)[1]).toMatch(/^\+… x{200}«2»x{200} …$/);
});
