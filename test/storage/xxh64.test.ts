import { expect, test } from 'vitest';
import xxhash from 'xxhash-wasm';
import { xxh64 } from '../../src/storage/xxh64.ts';

function hashOf(bytes: Uint8Array, start = 0, end = bytes.length): bigint {
  const out = new Int32Array(2);
  xxh64(bytes, start, end, out);
  const [low = 0, high = 0] = out;
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

test('gives the known hashes of XXH64', () => {
  expect(hashOf(Buffer.from(''))).toBe(0xef_46_db_37_51_d8_e9_99n);
  expect(hashOf(Buffer.from('abc'))).toBe(0x44_bc_2c_f5_ad_77_09_99n);
});

test('hashes a part of a view, also one that is longer than the window', async () => {
  const whole = await xxhash();
  const bytes = Buffer.alloc(400_000, 'a pattern of 23 letters').subarray(5);
  for (const length of [0, 1, 31, 32, 33, 300, 130_943, 130_944, 130_945, 399_000, 261_888, 7]) {
    expect(hashOf(bytes, 3, 3 + length)).toBe(whole.h64Raw(bytes.subarray(3, 3 + length)));
  }
});

test('does not read beyond a view', () => {
  expect(() => hashOf(new Uint8Array(16).subarray(0, 8), 4, 12)).toThrow('within bounds');
});
