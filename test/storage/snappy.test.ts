import { expect, test } from 'vitest';
import { FormatError } from '../../src/storage/database/damage-check/byte-reader.ts';
import { decompressSnappy } from '../../src/storage/database/damage-check/snappy.ts';

test.each([
  ['too little output', '050041'],
  ['too much output', '01044142'],
  ['a literal length that is negative as an int32', '05fcfaffffff00'],
])('rejects a snappy block with %s', (_, hex) => {
  expect(() => decompressSnappy(Buffer.from(hex, 'hex'))).toThrow(FormatError);
});
