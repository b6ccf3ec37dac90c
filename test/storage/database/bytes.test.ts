/** Short and long bytes are copied in different ways, with the same result. */
import { assert, property, uint8Array } from 'fast-check';
import { expect, test } from 'vitest';
import { copyBytes, writeByteString } from '../../../src/storage/database/bytes.ts';

const MARGIN = 3;
const UNTOUCHED = Buffer.alloc(MARGIN, 0xaa);
const anyBytes = uint8Array({ maxLength: 200, size: 'max' }).map((bytes) => Buffer.from(bytes));

test.each([
  [
    'copyBytes',
    (bytes: Buffer, target: Buffer): number =>
      copyBytes(Buffer.from([1, ...bytes, 2]), 1, 1 + bytes.length, target, MARGIN),
  ],
  [
    'writeByteString',
    (bytes: Buffer, target: Buffer): number =>
      writeByteString(target, bytes.toString('latin1'), MARGIN),
  ],
])('%s writes the bytes and nothing else, and returns where they end', (_, write) => {
  assert(
    property(anyBytes, (bytes) => {
      const target = Buffer.alloc(bytes.length + 2 * MARGIN, 0xaa);
      expect(write(bytes, target)).toBe(MARGIN + bytes.length);
      expect(target).toEqual(Buffer.concat([UNTOUCHED, bytes, UNTOUCHED]));
    }),
  );
});
