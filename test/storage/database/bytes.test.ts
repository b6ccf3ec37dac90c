/** Short and long bytes are copied in different ways, with the same result. */
import { assert, property, uint8Array } from 'fast-check';
import { expect, test } from 'vitest';
import { writeByteString } from '../../../src/storage/database/bytes.ts';

const MARGIN = 3;
const UNTOUCHED = Buffer.alloc(MARGIN, 0xaa);
const anyBytes = uint8Array({ maxLength: 200, size: 'max' }).map((bytes) => Buffer.from(bytes));

test('writeByteString writes the bytes and nothing else, and returns where they end', () => {
  assert(
    property(anyBytes, (bytes) => {
      const target = Buffer.alloc(bytes.length + 2 * MARGIN, 0xaa);
      expect(writeByteString(target, bytes.toString('latin1'), MARGIN)).toBe(MARGIN + bytes.length);
      expect(target).toEqual(Buffer.concat([UNTOUCHED, bytes, UNTOUCHED]));
    }),
  );
});
