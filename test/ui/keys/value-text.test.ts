import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesOf } from '../../../src/client/bytes.ts';
import { bytesIn, draftOf } from '../../../src/ui/keys/value-text.ts';

test('a value that nobody edits keeps every byte', () => {
  const text = fc.string({ unit: fc.constantFrom('a', '\r', '\n', '\r\n', '\ufeff', '键', '\0') });
  fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), text.map(bytesOf)), (bytes) => {
      expect(bytesIn(draftOf(bytes))).toEqual(bytes);
    }),
  );
});

test('only what a text area can hold is edited as text', () => {
  const values = ['a\nb', '\ufeffa\r\nb', 'a\r\nb\n', 'a\0', 'a'.repeat(300_000)];
  expect(values.map((value) => draftOf(bytesOf(value)).type)).toEqual([
    'text',
    'text',
    'hex',
    'hex',
    'file',
  ]);
});

test.each(['0', '0 0', 'fg', '0x00'])('“%s” is not a value in hexadecimal', (text) => {
  expect(bytesIn({ type: 'hex', text })).toBeUndefined();
});
