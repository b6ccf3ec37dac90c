/** When a put keeps the content type of a boolean, a number, a null or a list. */
import { expect, test } from 'vitest';
import { rulesAt } from '../../src/levels/applying-table.ts';
import type { Item } from '../../src/kv/item.ts';
import {
  BOOLEAN_TYPE,
  keptType,
  LITERAL_TYPE,
  typeAfter as checkedType,
} from '../../src/kv/literal-types.ts';

const stored = (contentType: string): Item => ({
  value: Buffer.from('1'),
  contentType,
  createRevision: 1,
  revision: 1,
  version: 1,
});
const typeAfter = (before: string, text: string, contentType = 'text/plain'): string =>
  keptType(stored(before), { value: Buffer.from(text), contentType });

test.each([
  'false',
  'False\r\n',
  'maybe',
  'not now',
  'false ',
  '"false "',
  '',
  '~',
  ' -1.10e+3 ',
  '0x1F',
  '-.inf',
  '9'.repeat(64),
  ` [${'1,'.repeat(1_000)}1]`,
])('a put keeps the type of a literal: %#', (text) => {
  expect(typeAfter(LITERAL_TYPE, text)).toBe(LITERAL_TYPE);
  expect(typeAfter('application/json', text)).toBe('text/plain');
});

test.each(['{}', '30s', 'http://proxy', '9'.repeat(65)])('a put of %s leaves a string', (text) =>
  expect(typeAfter(LITERAL_TYPE, text)).toBe('text/plain'),
);

test('only a default type gives way', () => {
  for (const type of ['text/plain;charset=UTF-8', 'application/json; charset=utf-8'])
    expect(typeAfter(BOOLEAN_TYPE, 'false', type)).toBe(BOOLEAN_TYPE);
  for (const type of ['text/html', 'application/octet-stream; flags=4', LITERAL_TYPE])
    expect(typeAfter(BOOLEAN_TYPE, 'false', type)).toBe(type);
});

test.each([
  ['auto', BOOLEAN_TYPE, undefined],
  ['n/a', 'text/plain', undefined],
  ['false'.padEnd(7), BOOLEAN_TYPE, BOOLEAN_TYPE],
  ['false'.padEnd(8), BOOLEAN_TYPE, undefined],
])('%j over a boolean leaves %s at level 9, and %s at level 10', (text, ...types) => {
  const put = { value: Buffer.from(text), contentType: 'text/plain' };
  const longest = { ...stored(BOOLEAN_TYPE), value: Buffer.from('true'.padEnd(7)) };
  expect([9, 10].map((level) => checkedType(longest, put, rulesAt(level), false))).toEqual(types);
});
