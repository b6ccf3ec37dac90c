import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatJson, isMeantAsJson, jsonProblem } from '../../../src/ui/keys/json-text.ts';

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

test('accepts exactly what JSON.parse accepts', () => {
  const pieces = [
    '',
    ...'{}[]:,"\\ \n\t01-.e+ux键\0\x7f'.split(''),
    '"a"',
    'true',
    'null',
    '\\u00e9',
  ];
  const damaged = fc
    .tuple(fc.json({ maxDepth: 2 }), fc.nat(), fc.nat(1), fc.constantFrom(...pieces))
    .map(([json, place, cut, piece]) => {
      const at = place % (json.length + 1);
      return `${json.slice(0, at)}${piece}${json.slice(at + cut)}`;
    });
  const noise = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 6 });
  fc.assert(
    fc.property(fc.oneof(damaged, noise), (text) => {
      expect(jsonProblem(text) === undefined).toBe(parses(text));
    }),
    { numRuns: 2_000 },
  );
});

test.each([
  ['', 'value', 1, 1],
  ['{\n  "a": 1,\n}', 'name', 3, 1],
  ['{\n  "a": 1\n  "b": 2\n}', 'restOfObject', 3, 3],
  ['{"a" 1}', 'colon', 1, 6],
  ['[1, 2\n\n', 'restOfArray', 1, 6],
  ['[01]', 'value', 1, 2],
  ['["a\n"]', 'quote', 1, 4],
  [String.raw`"C:\dir"`, 'escape', 1, 4],
  ['[true，1]', 'restOfArray', 1, 6],
  ['{} {}', 'end', 1, 4],
])('finds what %j lacks', (text, expected, line, column) => {
  expect(jsonProblem(text)).toMatchObject({ expected, line, column });
  expect(formatJson(text)).toBeUndefined();
});

test('formats as JSON.stringify does', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      expect(formatJson(JSON.stringify(value, null, '\t'))).toBe(JSON.stringify(value, null, 2));
    }),
  );
});

test('keeps numbers, the order of names, duplicates, escapes and the last line end', () => {
  const text = String.raw`{"2":12345678901234567890,"1":1.0E+2,"1":-0,"\u00e9":"\/ ,{"}`;
  expect(formatJson(`${text}\n`)).toBe(String.raw`{
  "2": 12345678901234567890,
  "1": 1.0E+2,
  "1": -0,
  "\u00e9": "\/ ,{"
}
`);
});

test('checks the deepest nesting and the longest string', () => {
  const deep = `${'['.repeat(130_000)}${']'.repeat(130_000)}`;
  expect([jsonProblem(deep), formatJson(deep)]).toEqual([undefined, undefined]);
  expect(jsonProblem(deep.slice(0, -1))).toBeDefined();
  expect(jsonProblem(`"${'\\n'.repeat(2 ** 21)}`)?.expected).toBe('quote');
});

test.each([
  ['oops', 'application/problem+json; charset=utf-8', true],
  ['{a', 'text/plain', true],
  ['[1, 2', 'application/x-www-form-urlencoded', true],
  ['{a: 1}', 'application/yaml', false],
  ['{}\n{}', 'application/x-ndjson', false],
  ['[section]', 'text/plain', false],
  ['[2025-01-01] started', 'text/plain', false],
  ['{{name}}', 'text/plain', false],
])('%j as %s is meant as JSON: %s', (text, contentType, isJson) => {
  expect(isMeantAsJson(text, contentType)).toBe(isJson);
});
