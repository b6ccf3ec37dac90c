/** Compares CRC-32C with published values, and long input with the definition of the checksum. */
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { crc32c } from '../../../../src/storage/database/damage-check/crc32c.ts';

function bitByBit(bytes: Buffer): number {
  let sum = ~0;
  for (const byte of bytes) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit += 1) sum = (sum >>> 1) ^ ((sum & 1) * 0x82_f6_3b_78);
  }
  return ~sum >>> 0;
}

test('CRC-32C matches the standard', () => {
  expect(crc32c(Buffer.from('123456789'), 0, 9)).toBe(0xe3_06_92_83);
  const zeros = Buffer.alloc(32);
  expect(crc32c(zeros, 0, 32)).toBe(0x8a_91_36_aa);
  const rising = Buffer.from(Array.from({ length: 32 }, (_, n) => n));
  expect(crc32c(rising, 0, 32)).toBe(0x46_dd_79_4e);
  expect(crc32c(Buffer.concat([zeros, rising, zeros]), 32, 64)).toBe(0x46_dd_79_4e);
});

test.each([16, 32 * 1024])(
  'about %i bytes have the checksum that its definition gives, at any alignment',
  (about) => {
    const bytes = randomBytes(about + 32);
    for (let start = 0; start <= 18; start += 1) {
      const end = about + 9;
      expect(crc32c(bytes, start, end)).toBe(bitByBit(bytes.subarray(start, end)));
    }
  },
);
